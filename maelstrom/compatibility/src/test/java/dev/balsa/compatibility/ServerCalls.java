// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * What {@link ServerScenario} adds from level 7: a full session table, JSON and a backup folder.
 */
final class ServerCalls {
  private static final String FULL = "LIMIT_REACHED";
  private static final String BACKUP = "\\d{8}T\\d{6}Z-index-\\d+\\.tar\\.gz";

  private final Path home;
  private final ServiceMember first;
  private final Answers answers;
  private final Answers json;

  ServerCalls(Path home, ServiceMember first, Answers answers) throws IOException {
    this.home = home;
    this.first = first;
    this.answers = answers;
    json = new Answers(home.resolve("json.txt"));
  }

  /** With these, a member keeps one recent backup. */
  List<String> backupFlags() {
    return List.of(
        "--backup.dir=" + home.resolve("backups"), "--backup.interval=1s", "--backup.keep=1");
  }

  /** Makes room for the keys of this round. */
  void raiseLimit(int round) {
    order(first, "max-bytes " + 1500 * round);
  }

  /** Call it after the snapshot, so that the reader must apply the full table's rules itself. */
  void fill(int round) {
    answers.record(first, "encode", "[0-9a-f]+");
    recordJson(round);
    for (int i = 0; !first.call("zero-once " + round + "-" + i).equals(FULL); i++) {
      assertThat(i).as("keys in a small session table").isLessThan(100);
    }
    answers.record(first, "zero-once one-too-many", FULL);
    answers.record(first, "zero-in-session " + first.call("open"), "\\d+ at \\d+");
    Waits.await("a scheduled backup", () -> !backups().isEmpty());
  }

  /** The command repeats one of a Java client, so it must be encoded to the same bytes. */
  private void recordJson(int round) {
    try (JsonClient client = new JsonClient(first.call("remote"))) {
      String answer = client.call("query 0");
      json.put("query 0", answer);
      String samples = answer.replaceFirst(".*?(\"samples\":.*\\])\\},\\s*\"at\".*", "$1");
      String repeat = "command in-log-%s {\"value\":1,%s}".formatted(round, samples);
      json.put(repeat, "\"" + 2 * round + "\"");
      json.verify("the writer", client::call);
    }
  }

  /** Copies the backups that the writer has left, because the reader will delete them. */
  List<Path> copyBackups() throws IOException {
    List<Path> copies = new ArrayList<>();
    Path directory = Files.createTempDirectory(home, "copies");
    for (Path file : backups()) {
      copies.add(Files.copy(file, directory.resolve(file.getFileName())));
    }
    assertThat(copies).as("scheduled backups").isNotEmpty();
    return copies;
  }

  void verify(List<Path> copies) {
    try (JsonClient client = new JsonClient(first.call("remote"))) {
      json.verify(first.toString(), client::call);
    }
    for (Path copy : copies) {
      assertThat(copy.toString())
          .endsWith("-index-" + first.call("backup-index " + copy) + ".tar.gz");
    }
    // The reader prunes the writer's files only if it knows their folder and their names.
    List<Path> names = copies.stream().map(Path::getFileName).toList();
    Waits.awaitAsserted(
        () ->
            assertThat(backups().stream().map(Path::getFileName))
                .isNotEmpty()
                .doesNotContainAnyElementsOf(names));
  }

  /** By name only, because the member deletes files meanwhile. */
  private List<Path> backups() {
    return list(home.resolve("backups"))
        .flatMap(ServerCalls::list)
        .filter(file -> file.getFileName().toString().matches(BACKUP))
        .toList();
  }

  private static Stream<Path> list(Path directory) {
    return Stream.ofNullable(directory.toFile().list()).flatMap(Stream::of).map(directory::resolve);
  }
}
