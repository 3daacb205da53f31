// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.tool;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.inspect.LogReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The command line of the write-ahead log: {@code inspect}, {@code verify} and {@code dump}, which
 * change nothing, and the {@link RecoveryCommands}. Its exit status is 0 if all is well, 1 if the
 * log is damaged or cannot be read, 2 if it was called wrongly.
 */
@Command(
    name = "wal",
    description = "Inspects a stopped member's write-ahead log, or recovers a cluster from it.",
    mixinStandardHelpOptions = true,
    versionProvider = WalTool.Version.class,
    synopsisSubcommandLabel = "COMMAND",
    exitCodeListHeading = "%nExit status:%n",
    exitCodeList = {"0:all is well", "1:the log is damaged, or cannot be read", "2:wrong usage"},
    subcommands = {
      WalTool.Inspect.class,
      WalTool.Verify.class,
      WalTool.Dump.class,
      RecoveryCommands.Compare.class,
      RecoveryCommands.Force.class,
      RecoveryCommands.SetAddresses.class,
      RecoveryCommands.Reinstate.class,
      RecoveryCommands.Export.class
    })
public final class WalTool implements Runnable {
  private static final int DAMAGED = 1;
  private static final int USAGE = 2;

  @Spec private CommandSpec spec;

  private WalTool() {}

  public static void main(String[] arguments) {
    PrintWriter out = new PrintWriter(System.out, false);
    PrintWriter err = new PrintWriter(System.err, true);
    int status = run(out, err, arguments);
    out.flush();
    System.exit(status);
  }

  /** Runs a command line; returns its exit status. */
  static int run(PrintWriter out, PrintWriter err, String... arguments) {
    CommandLine line = new CommandLine(new WalTool()).setOut(out).setErr(err);
    line.setParameterExceptionHandler(
        (misuse, given) -> {
          CommandLine command = misuse.getCommandLine();
          command.getErr().println("wal: " + misuse.getMessage());
          command.getErr().println("try: " + command.getCommandSpec().qualifiedName() + " --help");
          return USAGE;
        });
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> {
          boolean told = failure instanceof WalException || failure instanceof IOException;
          if (told) {
            // The message of such an exception is often only the file's name.
            command
                .getErr()
                .println(
                    "wal: "
                        + (failure instanceof FileSystemException
                            ? failure
                            : failure.getMessage()));
          } else {
            failure.printStackTrace(command.getErr());
          }
          return DAMAGED;
        });
    return line.execute(arguments);
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "say what to do: " + String.join(", ", spec.subcommands().keySet()));
  }

  /** The version of the jar that this runs from. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"wal " + BalsaRelease.CURRENT};
    }
  }

  /** What all commands have in common. */
  abstract static class DirectoryCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(paramLabel = "DIR", description = "The log's directory, with its *.wal files.")
    private Path directory;

    LogInspector inspector() {
      return new LogInspector(WalConfig.of(directory));
    }

    /** By group, as far as the log can be read. */
    Map<Long, Founding> foundings() throws IOException {
      Map<Long, Founding> found = new TreeMap<>();
      try {
        OfflineRecovery.of(directory)
            .inspect()
            .memberships()
            .forEach((group, last) -> found.put(group, last.founding()));
      } catch (WalException e) {
        out().println("founding     unknown; the log cannot be read");
      }
      return found;
    }

    PrintWriter out() {
      return spec.commandLine().getOut();
    }
  }

  @Command(
      name = "inspect",
      mixinStandardHelpOptions = true,
      description = "Shows whose log it is, its segments, groups and snapshots.")
  static final class Inspect extends DirectoryCommand {
    @Override
    public Integer call() throws IOException {
      LogReport report = inspector().inspect();
      ReportPrinter printer = new ReportPrinter(out());
      printer.contents(report);
      foundings()
          .forEach(
              (group, founding) -> out().printf("founding     %s (group %d)%n", founding, group));
      return printer.verdict(report, inspector().forecastRepair()) ? 0 : DAMAGED;
    }
  }

  @Command(
      name = "verify",
      mixinStandardHelpOptions = true,
      description = {
        "Compares every byte with its checksum. Shows what is damaged and where, which entries stood"
            + " there, and what will happen when the member starts."
      })
  static final class Verify extends DirectoryCommand {
    @Override
    public Integer call() throws IOException {
      LogReport report = inspector().inspect();
      return new ReportPrinter(out()).verdict(report, inspector().forecastRepair()) ? 0 : DAMAGED;
    }
  }

  @Command(
      name = "dump",
      mixinStandardHelpOptions = true,
      description = {
        "Shows the records, a line each, also those that stand after damage: log position, type,"
            + " group, index, term and length."
      })
  static final class Dump extends DirectoryCommand {
    @Option(names = "--group", paramLabel = "ID", description = "Only this group's records.")
    private Long group;

    @Option(names = "--from", paramLabel = "INDEX", description = "Only from this index on.")
    private long from;

    @Option(names = "--to", paramLabel = "INDEX", description = "Only up to this index.")
    private long to = Long.MAX_VALUE;

    @Option(
        names = "--data",
        paramLabel = "FORM",
        description = "Shows the payload too: ${COMPLETION-CANDIDATES}.")
    private RecordPrinter.Form form;

    @Override
    public Integer call() throws IOException {
      if (from > to) {
        throw new ParameterException(spec.commandLine(), "--from is greater than --to");
      }
      RecordPrinter printer = new RecordPrinter(out(), form);
      inspector()
          .forEachRecord(
              record -> {
                boolean wanted =
                    (group == null || record.group() == group)
                        && record.index() >= from
                        && record.index() <= to;
                if (wanted) {
                  printer.print(record);
                }
              });
      return 0;
    }
  }
}
