// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.ShardReport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Results on standard output; questions, progress and warnings on standard error. */
@NullMarked
final class Terminal {
  @Option(
      names = {"-j", "--json"},
      scope = ScopeType.INHERIT,
      description = "Print the result as a JSON array of objects.")
  private boolean isJson;

  @Option(
      names = {"-y", "--yes"},
      scope = ScopeType.INHERIT,
      description = "Do not ask for confirmation.")
  private boolean isConfirmed;

  private final BufferedReader in;
  final PrintWriter out;
  final PrintWriter err;
  final Streams streams;
  final ProgressBar bar;
  private final Map<String, String> shown = new HashMap<>();

  Terminal(BufferedReader in, PrintWriter out, PrintWriter err, Streams streams) {
    this.in = in;
    this.out = out;
    this.err = err;
    this.streams = streams;
    this.bar = new ProgressBar(err, streams.isErrTerminal());
  }

  void print(Table table) {
    bar.clear();
    if (isJson) {
      table.printJson(out);
    } else {
      table.print(out);
    }
  }

  /** Shows what a question is about. */
  void explain(Table table) {
    bar.clear();
    table.print(err);
  }

  void done(String result) {
    bar.clear();
    if (isJson) {
      print(new Table("result").add(result));
    } else {
      out.println(Table.escape(result));
    }
  }

  /** Adds a line to a result. Scripts take each JSON row for an item, so it is no row. */
  void notice(String message) {
    if (isJson) {
      warn("notice: " + message);
    } else {
      out.println(Table.escape("notice: " + message));
    }
  }

  void warn(String message) {
    bar.clear();
    err.println("balsa-admin: " + Table.escape(message));
  }

  /** Prints a subject's state if it has changed. */
  void progress(String subject, String state) {
    if (!state.equals(shown.put(subject, state))) {
      err.println(subject + ": " + Table.escape(state));
    }
  }

  void progress(ShardReport shard) {
    if (shard.getTo() != 0 || shard.getFrom() != 0) {
      String hosts =
          shard.getFrom() == 0
              ? "adding host " + shard.getTo()
              : shard.getTo() == 0
                  ? "removing host " + shard.getFrom()
                  : "host " + shard.getFrom() + " to " + shard.getTo();
      progress(
          "shard " + shard.getId(),
          shard.getPhase()
              + ", "
              + hosts
              + (shard.getProblem().isEmpty() ? "" : " (" + shard.getProblem() + ")"));
    }
  }

  boolean isJson() {
    return isJson;
  }

  boolean isConfirmed() {
    return isConfirmed;
  }

  /** Anything but "yes" or "y" refuses, the end of the input too. */
  void confirm(String consequence) throws IOException {
    if (isConfirmed) {
      return;
    }
    err.print("This " + consequence + ". Type yes to continue: ");
    err.flush();
    String answer = in.readLine();
    if (answer == null || !answer.strip().matches("(?i)y|yes")) {
      throw new AdminException("not confirmed, so nothing was changed; type yes, or pass --yes");
    }
  }
}
