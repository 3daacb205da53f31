// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.server.host.DataLayout;
import dev.balsa.server.settings.SettingException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The arguments {@code history} and {@code rewind} of a service's main. */
@NullMarked
final class OfflineCommand {
  static final String USAGE =
      """
      To list a stopped member's commands, and to back up the state without some, or just before one:
        history --data-dir=DIR [--from=INDEX] [--to=INDEX] [--backup=FILE_OR_DIR] [--json]
        rewind --data-dir=DIR --backup=FILE_OR_DIR --without=INDEX,... --output=FILE
               [--before=INDEX] [--accept-rejections] [--accept-changes]
        rewind --data-dir=DIR --backup=FILE_OR_DIR --before=INDEX --output=FILE
      """;

  private static final Map<String, Set<String>> OPTIONS =
      Map.of(
          "history",
          Set.of("--from", "--to", "--backup", "--json"),
          "rewind",
          Set.of(
              "--backup",
              "--before",
              "--output",
              "--without",
              "--accept-rejections",
              "--accept-changes"));

  private final String verb;
  private final Map<String, String> options = new HashMap<>();

  /** The other arguments, such as {@code --data-dir} and {@code --config}. */
  private final List<String> settings = new ArrayList<>();

  static boolean isNamedBy(String[] arguments) {
    return arguments.length > 0 && OPTIONS.containsKey(arguments[0]);
  }

  OfflineCommand(String... arguments) {
    Deque<String> rest = new ArrayDeque<>(List.of(arguments));
    verb = rest.remove();
    while (!rest.isEmpty()) {
      String argument = rest.remove();
      String[] parts = argument.split("=", 2);
      if (!OPTIONS.getOrDefault(verb, Set.of()).contains(parts[0])) {
        settings.add(argument);
      } else if (parts.length == 2) {
        put(parts[0], parts[1]);
      } else {
        boolean hasValue = !rest.isEmpty() && !rest.element().startsWith("--");
        put(parts[0], hasValue ? rest.remove() : "");
      }
    }
  }

  private void put(String option, String value) {
    // If only the last one counted, a command that the operator has named would stay.
    options.merge(
        option, value, (old, next) -> option.equals("--without") ? old + "," + next : next);
  }

  /** Writes the result to {@code out} and all else to {@code err}. Returns the exit code. */
  int run(BalsaServer.Builder<?, ?, ?> service, PrintStream out, PrintStream err) {
    try {
      DataLayout layout = DataLayout.of(service.readSettings(settings.toArray(String[]::new)));
      StoppedMember member = new StoppedMember(layout, err::println);
      if (verb.equals("history")) {
        history(member, service.machine(), out);
      } else if (options.containsKey("--without")) {
        undo(member, service.machine(), out);
      } else {
        rewind(member, service.machine(), out);
      }
      return 0;
    } catch (SettingException e) {
      err.println(e.getMessage());
      err.print(USAGE);
      return ServerProcess.WRONG_SETTING;
    } catch (IOException | UncheckedIOException e) {
      // The message of a file system's error is only a path.
      boolean needsType = e instanceof FileSystemException || e.getMessage() == null;
      err.println(verb + " has failed: " + (needsType ? e : e.getMessage()));
      return ServerProcess.FAILED;
    } catch (RuntimeException | Error e) {
      err.print(verb + " has failed: ");
      e.printStackTrace(err);
      return ServerProcess.FAILED;
    }
  }

  private void history(StoppedMember member, TypedMachine<?, ?> machine, PrintStream out)
      throws IOException {
    long from = options.containsKey("--from") ? index("--from") : 0;
    long to = options.containsKey("--to") ? index("--to") : Long.MAX_VALUE;
    Function<LoggedCommand, String> format =
        isOn("--json") ? LoggedCommand::toJson : LoggedCommand::toString;
    Consumer<LoggedCommand> sink = command -> print(format.apply(command), out);
    if (options.containsKey("--backup")) {
      member.history(machine, Path.of(value("--backup")), from, to, sink);
    } else {
      member.history(machine, from, to, sink);
    }
  }

  private void rewind(StoppedMember member, TypedMachine<?, ?> machine, PrintStream out)
      throws IOException {
    require(options.containsKey("--before"), "--before or --without", "needs a value");
    require(!isOn("--accept-rejections"), "--accept-rejections", "needs --without");
    require(!isOn("--accept-changes"), "--accept-changes", "needs --without");
    long before = index("--before");
    Path output = Path.of(value("--output"));
    member.rewind(machine, Path.of(value("--backup")), before, output);
    out.println("wrote %s with the state before index %s".formatted(output, before));
  }

  private void undo(StoppedMember member, TypedMachine<?, ?> machine, PrintStream out)
      throws IOException {
    List<Long> indexes =
        Stream.of(value("--without").split(",", -1))
            .map(text -> index("--without", text.strip()))
            .toList();
    OptionalLong end =
        options.containsKey("--before") ? OptionalLong.of(index("--before")) : OptionalLong.empty();
    boolean accepts = isOn("--accept-rejections");
    UndoOptions undo =
        SettingException.naming(
            "--without", () -> new UndoOptions(indexes, end, accepts, isOn("--accept-changes")));
    Path output = Path.of(value("--output"));
    UndoResult result = member.rewind(machine, Path.of(value("--backup")), undo, output);
    out.println(
        "wrote %s with the state at index %s, without %s"
            .formatted(output, result.backup().parts().get(0).index(), undo.indexes()));
    out.println(
        result.changes().isEmpty()
            ? "no later result changes"
            : "later results change, as listed in " + result.changeList() + ":");
    result.changes().forEach(changes -> out.println("  " + changes));
  }

  private boolean isOn(String flag) {
    String value = options.getOrDefault(flag, "false");
    require(value.matches("|true|false"), flag, "takes no value, but has '" + value + "'");
    return !value.equals("false");
  }

  private static void print(String line, PrintStream out) {
    out.writeBytes((line + System.lineSeparator()).getBytes(StandardCharsets.UTF_8));
    if (out.checkError()) {
      throw new UncheckedIOException(
          "its output is closed, or the disk is full", new IOException());
    }
  }

  private String value(String option) {
    String value = options.getOrDefault(option, "");
    require(!value.isEmpty(), option, "needs a value");
    return value;
  }

  private long index(String option) {
    return index(option, value(option));
  }

  private static long index(String option, String text) {
    require(
        text.matches("\\d+") && new BigInteger(text).bitLength() < Long.SIZE,
        option,
        "'" + text + "' is not a log index; take one from the first column of history");
    return Long.parseLong(text);
  }
}
