// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.kv.launcher.LaunchException;
import dev.balsa.raft.node.BalsaRelease;
import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The benchmarks' command line. */
@Command(
    name = "bench",
    description = "Benchmarks of the core and of whole clusters.",
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ClusterCommand.class,
      ColdStartCommand.class,
      GrownCommand.class,
      OrdersCommand.class,
      CoreCommand.class,
      DayCommand.class,
      ExpiryCommand.class,
      FailoverCommand.class,
      HeapCommand.class,
      HttpCommand.class,
      LibraryCommand.class,
      LinksCommand.class,
      MemoryCommand.class,
      OverloadCommand.class,
      StartCommand.class,
      WalCommand.class
    })
public final class Bench implements Runnable {
  @Spec private CommandSpec spec;

  private Bench() {}

  public static void main(String[] arguments) {
    PrintWriter out = new PrintWriter(System.out, true);
    PrintWriter err = new PrintWriter(System.err, true);
    System.exit(run(out, err, arguments));
  }

  /** The exit status: 0 success, 1 failure, 2 wrong usage. */
  static int run(PrintWriter out, PrintWriter err, String... arguments) {
    CommandLine line = new CommandLine(new Bench()).setOut(out).setErr(err);
    line.setParameterExceptionHandler(
        (misuse, given) -> {
          CommandLine command = misuse.getCommandLine();
          command.getErr().println("bench: " + misuse.getMessage());
          command.getErr().println("try: " + command.getCommandSpec().qualifiedName() + " --help");
          return 2;
        });
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> {
          if (failure instanceof BenchException || failure instanceof LaunchException) {
            command.getErr().println("bench: " + failure.getMessage());
          } else {
            failure.printStackTrace(command.getErr());
          }
          return 1;
        });
    return line.execute(arguments);
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "say what to measure: " + String.join(", ", spec.subcommands().keySet()));
  }

  /** As the jar has it. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"bench " + BalsaRelease.CURRENT};
    }
  }
}
