// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import dev.balsa.examples.kv.backup.SnapshotCommand;
import dev.balsa.examples.kv.rejoin.FeatureLevelCommand;
import dev.balsa.examples.kv.rejoin.RejoinCommand;
import dev.balsa.examples.kv.rejoin.SetPeerUrlsCommand;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.MemberConfig;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.Supervisor;
import dev.balsa.examples.kv.settings.LogOutputs;
import java.io.PrintStream;
import java.nio.file.InvalidPathException;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Runs one member of the key-value cluster in the foreground. */
public final class Main {
  /** Held, because a logger that nobody holds forgets its level. */
  private static final Logger GRPC = Logger.getLogger("io.grpc");

  private Main() {}

  public static void main(String[] args) {
    run(args, System.getenv());
  }

  /** Does not return, except after printing the help or the version. */
  static void run(String[] args, Map<String, String> environment) {
    disableNameCache();
    String[] rest = args.length == 0 ? args : Arrays.copyOfRange(args, 1, args.length);
    if (args.length > 0 && args[0].equals("rejoin")) {
      System.exit(RejoinCommand.run(rest, environment::get));
    }
    if (args.length > 0 && args[0].equals("feature-level")) {
      System.exit(FeatureLevelCommand.run(rest));
    }
    if (args.length > 0 && args[0].equals("set-peer-urls")) {
      System.exit(SetPeerUrlsCommand.run(rest));
    }
    if (args.length > 0 && args[0].equals("snapshot")) {
      System.exit(SnapshotCommand.run(rest, environment::get));
    }
    CommandLine parser = ServerCommand.parser(environment::get);
    MemberConfig config;
    try {
      CommandLine.ParseResult parsed = parser.parseArgs(args);
      if (CommandLine.printHelpIfRequested(parsed)) {
        return;
      }
      ServerCommand command = parser.getCommand();
      // First, because validating the peer URLs creates a logger, which fixes the log settings.
      setUpLogging(command.logLevel());
      sendLogTo(command.logOutputs(), parser);
      routeGrpcLog(command.logLevel());
      config = command.call();
      command.prepareDataDirectory();
      command.warnings(environment).forEach(LoggerFactory.getLogger(Main.class)::warn);
    } catch (ParameterException | InvalidPathException e) {
      System.err.println("balsa-kv: " + e.getMessage());
      System.err.println("balsa-kv --help lists the flags");
      System.exit(Ending.MISUSED);
      return;
    }
    serve(config, environment.get("NOTIFY_SOCKET"));
  }

  private static void serve(MemberConfig config, String notifySocket) {
    Supervisor supervisor =
        new Supervisor(
            config, () -> SystemdNotifier.notifyReady(notifySocket, config.dataDirectory()));
    Thread stop =
        new Thread(
            () -> {
              supervisor.stop();
              // The JVM would end with the signal's number; an orderly end is a success.
              Runtime.getRuntime().halt(0);
            },
            "kv-stop");
    Runtime.getRuntime().addShutdownHook(stop);
    int status = Ending.FAILED;
    try {
      status = tell(supervisor.run());
    } catch (RuntimeException | Error e) {
      e.printStackTrace();
    } finally {
      // Not exit(), which would run the hook above and end with 0.
      Runtime.getRuntime().halt(status);
    }
  }

  /**
   * A member's name appears or moves when its container starts, so the JVM must not cache names.
   * Must come before anything uses InetAddress. An operator's own settings are kept.
   */
  private static void disableNameCache() {
    String found = "networkaddress.cache.ttl";
    if (Security.getProperty(found) == null) {
      Security.setProperty(found, System.getProperty("sun.net.inetaddr.ttl", "0"));
    }
    // The JDK ships with 10 in its java.security, which cannot be told from an operator's 10.
    String unknown = "networkaddress.cache.negative.ttl";
    if (Security.getProperty(unknown) == null || Security.getProperty(unknown).equals("10")) {
      Security.setProperty(unknown, System.getProperty("sun.net.inetaddr.negative.ttl", "0"));
    }
  }

  /** Says the last lines; returns the exit status. */
  private static int tell(Ending ending) {
    ending.lines().forEach(line -> System.err.println("balsa-kv: " + line));
    return ending.status();
  }

  /** The logger keeps the stream that is stderr when it starts; fatal errors go to the real one. */
  private static void sendLogTo(List<String> outputs, CommandLine parser) {
    PrintStream stderr = System.err;
    try {
      System.setErr(LogOutputs.open(outputs));
      System.setProperty("org.slf4j.simpleLogger.cacheOutputStream", "true");
      LoggerFactory.getILoggerFactory();
      // At the debug level gRPC uses the root handler, which likewise keeps its first stream.
      Logger.getLogger("").getHandlers();
    } catch (IllegalArgumentException e) {
      throw new ParameterException(parser, e.getMessage(), e);
    } finally {
      System.setErr(stderr);
    }
  }

  /** Must come before anything logs. */
  private static void setUpLogging(String name) {
    String level = name.equals("panic") || name.equals("fatal") ? "off" : name;
    String prefix = "org.slf4j.simpleLogger.";
    System.setProperty(prefix + "defaultLogLevel", level.equals("info") ? "warn" : level);
    System.setProperty(prefix + "log.dev.balsa", level);
    System.setProperty(prefix + "showDateTime", "true");
    System.setProperty(prefix + "dateTimeFormat", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX");
    System.setProperty(prefix + "showThreadName", "false");
    System.setProperty(prefix + "showShortLogName", "true");
  }

  /** Must come after {@link #sendLogTo}: the handler creates a logger, which fixes the stream. */
  private static void routeGrpcLog(String level) {
    // gRPC logs by java.util.logging, and tells of every client that breaks off.
    GRPC.setLevel(level.equals("debug") ? Level.FINE : Level.WARNING);
    if (!level.equals("debug")) {
      GRPC.setUseParentHandlers(false);
      GRPC.addHandler(new GrpcLogHandler());
    }
  }
}
