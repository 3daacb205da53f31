// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.server.host.DataLayout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class OfflineCommandTest extends Servers {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private int run(String verb, String... options) {
    out.reset();
    err.reset();
    String[] arguments =
        Stream.concat(Stream.of(verb, "--data-dir=" + data()), Stream.of(options))
            .toArray(String[]::new);
    return new OfflineCommand(arguments)
        .run(Total.server(), new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
  }

  @Test
  void findsAndUndoesACommand() throws Exception {
    Path backups = Files.createDirectory(directory.resolve("backups"));
    Files.writeString(backups.resolve("other.tar.gz"), "no backup");
    var server = startReady("--backup.dir=" + backups);
    await(
        () ->
            DataLayout.list(backups).stream()
                .flatMap(own -> DataLayout.list(own).stream())
                .anyMatch(file -> file.toString().contains("-index-")));
    long good = server.group().execute(5L).get().index();
    long bad = server.group().proposeOnce("a\n\t\033[2J\\", -100L).get().index();
    server.group().execute(7L).get();
    assertThat(run("history")).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("Stop it first");
    server.close();

    assertThat(run("history", "--to", "" + good)).isZero();
    assertThat(out.toString(UTF_8)).matches(good + "\t-\tcommitted\tsession=\\d+ sequence=1\t5\\R");
    assertThat(run("history", "--from=" + bad, "--to=" + bad)).isZero();
    assertThat(out.toString(UTF_8).lines())
        .containsExactly(bad + "\t-\tcommitted\tkey=a\\u000a\\u0009\\u001b[2J\\\\\t-100");

    Path first = directory.resolve("first.tar");
    String[] arguments = {
      "rewind",
      "--data-dir=" + data(),
      "--backup=" + backups,
      "--before=" + good,
      "--output=" + first
    };
    assertThat(ServerProcess.run(Total.server(), arguments)).isZero();
    assertThat(Backup.open(first).part(1).index()).isEqualTo(good - 1);

    Path copy = Files.move(data(), directory.resolve("copy"));
    Path output = directory.resolve("rewound.tar.gz");
    StoppedMember member = StoppedMember.in(copy);
    member.history(new Total(), 0, Long.MAX_VALUE, System.out::println);
    member.rewind(new Total(), backups, bad, output);
    assertThat(total(startReady("--restore-from=" + output, "--cluster-token=restore-1")))
        .isEqualTo(5);
  }

  @Test
  void removesOneCommandAndListsTheResultsThatChange() throws Exception {
    var server = startReady();
    Path backups = directory.resolve("backup.tar");
    server.group().node().backup(BackupWriter.to(backups));
    long good = server.group().execute(5L).get().index();
    long bad = server.group().proposeOnce("bad", -100L).get().index();
    server.group().proposeOnce("bad", -100L).get();
    long last = server.group().proposeOnce("last", 7L).get().index();
    server.close();

    String backup = "--backup=" + backups;
    assertThat(run("history", backup, "--from=" + bad)).isZero();
    assertThat(out.toString(UTF_8).lines().map(line -> line.split("\t", 3)[2]))
        .containsExactly(
            "committed\tkey=bad\t-100\treturned -95",
            "committed\tkey=bad\t-100\tretry of index " + bad,
            "committed\tkey=last\t7\treturned -88");
    assertThat(run("history", "--json", backup, "--from=" + last)).isZero();
    assertThat(out.toString(UTF_8).lines())
        .containsExactly(
            "{'index':'%s','time':null,'status':'committed','request':'key=last','command':'7','outcome':'returned','result':'-88'}"
                .formatted(last)
                .replace('\'', '"'));

    Path both = directory.resolve("both.tar");
    assertThat(
            run(
                "rewind",
                backup,
                "--without",
                "" + bad,
                "--without=" + good,
                "--accept-changes",
                "--output=" + both))
        .isZero();
    assertThat(out.toString(UTF_8))
        .contains("without " + List.of(good, bad), "java.lang.Long: 1 with another result, 0 now");
    assertThat(Files.readAllLines(directory.resolve("both.tar.changes.txt")))
        .containsExactly(last + "\t-\tcommitted\tkey=last\t7\treturned -88\treturned 7");

    Path copy = Files.move(data(), directory.resolve("copy"));
    Path output = directory.resolve("rewound.tar.gz");
    StoppedMember member = StoppedMember.in(copy);
    member.history(new Total(), backups, 0, Long.MAX_VALUE, System.out::println);
    UndoOptions options = UndoOptions.without(bad).acceptChanges();
    UndoResult result = member.rewind(new Total(), backups, options, output);
    result.changes().forEach(System.out::println);
    var restored = startReady("--restore-from=" + output, "--cluster-token=restore-1");
    assertThatThrownBy(() -> restored.group().proposeOnce("bad", -100L).get())
        .hasMessageContainingAll("SKIPPED", "has skipped it", "has undone it");
    assertThat(restored.group().proposeOnce("last", 7L).get().index()).isEqualTo(last);
    assertThat(total(restored)).isEqualTo(12);
  }

  @Test
  void jsonKeepsAClientsTextAsText() {
    String text = "\",\"a\":\\ $1\n\033\u2028\u00e4\udb40\udc01\ud800";
    String json =
        new LoggedCommand(1, Optional.empty(), LoggedCommand.Status.COMMITTED, text, text).toJson();
    assertThat(json).matches("[ -~\u00e4]+");
    assertThat(JsonParser.parseString(json).getAsJsonObject().get("command").getAsString())
        .isEqualTo(text);
  }

  /** Ends its process at the first command, without any cleanup. */
  static final class Killed extends Total {
    public static void main(String[] args) {
      BalsaServer.of(new Killed()).run(args);
    }

    @Override
    protected Long apply(Long amount, long index) {
      Runtime.getRuntime().halt(137);
      return amount;
    }
  }

  @Test
  void aKilledRewindChangesNoInputAndCanBeRepeated() throws Exception {
    var server = startReady();
    Path backup = directory.resolve("backup.tar");
    server.group().node().backup(BackupWriter.to(backup));
    server.group().execute(5L).get();
    long bad = server.group().execute(-100L).get().index();
    server.close();
    Map<Path, byte[]> inputs = new HashMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        inputs.put(file, Files.readAllBytes(file));
      }
    }

    Path output = directory.resolve("rewound.tar");
    String[] options = {"--backup=" + backup, "--before=" + bad, "--output=" + output};
    var command = smallJvm(Killed.class, "rewind", "--data-dir=" + data());
    command.command().addAll(List.of(options));
    assertExits(137, command);
    assertThat(output).doesNotExist();
    inputs.forEach((file, bytes) -> assertThat(file).hasBinaryContent(bytes));
    assertThat(run("rewind", options)).isZero();
    assertThat(Backup.open(output).part(1).index()).isEqualTo(bad - 1);
  }

  @Test
  void refusesACorruptLogAndLeavesItAsItIs() throws Exception {
    var server = startReady();
    server.group().proposeOnce("corrupt me", 1L).get();
    server.group().execute(2L).get();
    server.close();
    Path segment =
        DataLayout.list(data().resolve("wal")).stream()
            .filter(file -> file.toString().endsWith(".wal"))
            .findFirst()
            .orElseThrow();
    String corrupt =
        Files.readString(segment, StandardCharsets.ISO_8859_1).replace("corrupt me", "CORRUPTED!");
    Files.writeString(segment, corrupt, StandardCharsets.ISO_8859_1);

    assertThat(run("history")).isEqualTo(1);
    assertThat(err.toString(UTF_8))
        .contains("the log is corrupt", segment.toString(), "another member");
    assertThat(segment).hasBinaryContent(corrupt.getBytes(StandardCharsets.ISO_8859_1));
  }

  @Test
  void refusesWrongArguments() throws IOException {
    assertThat(run("history")).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("there is no log");
    assertThat(data()).doesNotExist();
    Files.createDirectory(data());
    Path file = Files.createFile(directory.resolve("backup.tar"));
    String backup = "--backup=" + file;
    String output = "--output=" + directory.resolve("new.tar");

    assertWrong("is not a log index", "history", "--from=-1");
    assertWrong("is not a log index", "history", "--to=9223372036854775808");
    assertWrong("at most to=1", "history", "--from=2", "--to=1");
    assertWrong("is unknown", "history", "--before=2");
    assertWrong("--before: needs a value", "rewind", "--before", backup, output);
    assertWrong("--without: needs a value", "rewind", backup, output);
    assertWrong("'' is not a log index", "rewind", "--without=3,", backup, output);
    assertWrong("each 1 or more", "rewind", "--without=0", backup, output);
    assertWrong("name only lower ones", "rewind", "--without=3", "--before=3", backup, output);
    assertWrong("needs --without", "rewind", "--before=3", "--accept-rejections", backup, output);
    assertWrong("takes no value", "history", "--json=no");
    assertWrong("exists; name a new file", "rewind", "--before=2", backup, "--output=" + file);
    assertWrong(
        "must not change", "rewind", "--before=2", backup, "--output=" + data().resolve("a"));
    assertWrong("must not change", "rewind", "--before=2", "--backup=" + directory, output);
    assertWrong("hold no *.tar", "rewind", "--before=2", "--backup=" + data(), output);
    assertWrong("correct the path", "rewind", "--before=2", backup + "x", output);
  }

  private void assertWrong(String message, String verb, String... options) {
    assertThat(run(verb, options)).isEqualTo(2);
    assertThat(err.toString(UTF_8)).contains(message, "--before=INDEX");
  }
}
