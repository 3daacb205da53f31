// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.rejoin;

import dev.balsa.examples.kv.proto.FeatureLevelResponse;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.LiteralParser;
import dev.balsa.examples.kv.tls.CallFlags;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** The command line of {@code balsa-kv feature-level}. */
@NullMarked
@Command(
    name = FeatureLevelCommand.NAME,
    sortOptions = false,
    usageHelpWidth = 100,
    header = "Shows or raises the cluster's feature level.",
    description = {
      "",
      "An upgraded cluster keeps its level, so that members can be rolled back. Raise it when all"
          + " members run the new release and no rollback is planned. That cannot be undone.",
      ""
    },
    footer = {"", "Exit status: 0 done, 1 not possible, with the reason, 2 wrong usage."})
public final class FeatureLevelCommand {
  static final String NAME = "balsa-kv feature-level";

  @Parameters(
      arity = "0..1",
      paramLabel = "raise",
      description = "raise it to the highest level of this release; every member must support that")
  private @Nullable String action;

  @Option(
      names = "--endpoints",
      paramLabel = "ENDPOINTS",
      split = ",",
      description =
          "client addresses, HOST:PORT or https://HOST:PORT,... (default: 127.0.0.1:2379)")
  private List<String> endpoints = List.of("127.0.0.1:2379");

  @Mixin private CallFlags certificates = new CallFlags();

  @Option(
      names = "--user",
      paramLabel = "NAME:PASSWORD",
      description = "an administrator, if authentication is enabled")
  private @Nullable String user;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this and exit")
  boolean isHelpWanted;

  private FeatureLevelCommand() {}

  /** Runs the command; returns the exit status. */
  public static int run(String[] arguments) {
    FeatureLevelCommand command = new FeatureLevelCommand();
    CommandLine parser = new LiteralParser(command, variable -> null);
    try {
      if (CommandLine.printHelpIfRequested(parser.parseArgs(arguments))) {
        return 0;
      }
      if (command.action != null && !command.action.equals("raise")) {
        throw new ParameterException(
            parser, "the only action is 'raise', not '" + command.action + "'");
      }
      if (command.user != null && command.user.indexOf(':') < 1) {
        throw new ParameterException(parser, "--user is of the form NAME:PASSWORD");
      }
      return command.call(command.certificates.context());
    } catch (ParameterException e) {
      System.err.println(NAME + ": " + e.getMessage());
      System.err.println(NAME + " --help lists the flags");
      return Ending.MISUSED;
    }
  }

  private int call(SslContext tls) {
    String problem;
    try (ClusterClient cluster =
        ClusterClient.connect(endpoints, tls, user, "the cluster may be down or have no quorum")) {
      FeatureLevelResponse reply =
          action == null ? cluster.featureLevel() : cluster.raiseFeatureLevel();
      System.out.println(
          "feature level " + reply.getLevel() + " (supported: " + reply.getSupported() + ")");
      return 0;
    } catch (RejoinException e) {
      problem = e.getMessage();
    } catch (StatusRuntimeException e) {
      problem = ClusterClient.reason(e);
    }
    System.err.println(NAME + ": " + problem);
    return Ending.FAILED;
  }
}
