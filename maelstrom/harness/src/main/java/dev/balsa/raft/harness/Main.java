// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import dev.balsa.examples.kv.launcher.JarReleases;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code maelstrom}: tests Maelstrom nodes, without Maelstrom. */
@Command(
    name = "maelstrom",
    mixinStandardHelpOptions = true,
    versionProvider = Main.Version.class,
    synopsisSubcommandLabel = "COMMAND",
    description = "Tests nodes of Maelstrom, and of the key-value cluster, under faults.")
public final class Main {
  /** What is on the jar. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"maelstrom " + JarReleases.describe()};
    }
  }

  private Main() {}

  /**
   * Runs a command.
   *
   * @param args what and how; {@code --help} tells
   */
  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    CommandLine line = new CommandLine(new Main());
    line.addSubcommand(new MaelstromTestCommand());
    line.addSubcommand(new KvTestCommand());
    line.addSubcommand(new CheckCommand());
    line.addSubcommand(new ServeCommand());
    // As in Maelstrom, the last of a repeated flag counts.
    line.setOverwrittenOptionsAllowed(true);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> {
          System.err.println("maelstrom: " + failure.getMessage());
          return TestCommand.UNKNOWN;
        });
    return line;
  }
}
