// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.machine.UnsupportedVersionException;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.SettingException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a server does as the owner of its process: help, signals and the exit code. */
@NullMarked
final class ServerProcess {
  private static final Logger LOG = LoggerFactory.getLogger(BalsaServer.class);
  static final int FAILED = 1;
  static final int WRONG_SETTING = 2;

  /** By its peers, or because of its build. A restart does not help. */
  private static final int REFUSED = WrongBuildException.EXIT_STATUS;

  private static final String USAGE =
      """
      Runs one member of a replicated service.

        To try it:   --dev
        To found:    --id=1 --data-dir=DIR --members=1=HOST:PORT,2=HOST:PORT,3=HOST:PORT
        To join:     --id=4 --data-dir=DIR --join=HOST:PORT --peer.bind=HOST:PORT
        Its release: --version

      %s
      Each setting is read from the file (balsa.data-dir=DIR), then from the environment
      (BALSA_DATA_DIR), then from the arguments. The last one counts. Defaults follow the = sign.
      Names that begin with app. (APP_ in the environment) are the service's own settings.
      """
          .formatted(OfflineCommand.USAGE);

  private ServerProcess() {}

  /** Ends the process unless the program returns 0. */
  @SuppressWarnings("SystemExitOutsideMain") // it is the body of main
  static void exitOnFailure(IntSupplier program) {
    int code = FAILED;
    try {
      code = program.getAsInt();
    } finally {
      // Also if the report fails, as on a full heap: other threads would keep the process alive.
      if (code != 0) {
        System.exit(code);
      }
    }
  }

  /** The rest of main could reach real data, and its threads would keep the build waiting. */
  @SuppressWarnings("SystemExitOutsideMain") // it is the body of main
  static void exitAfterTraining(String[] arguments) {
    if (isTraining(arguments)) {
      System.exit(0);
    }
  }

  private static boolean isTraining(String[] arguments) {
    return arguments.length == 3 && arguments[0].equals("train");
  }

  static int run(BalsaServer.Builder<?, ?, ?> builder, String[] arguments) {
    if (builder.training != null && isTraining(arguments)) {
      try {
        builder.training.run(Path.of(arguments[1]), Integer.parseInt(arguments[2]));
        return 0;
      } catch (Throwable e) {
        return report(e);
      }
    }
    return run(
        builder.setup,
        arguments,
        () -> TypedControl.find(builder.machine()).orElseThrow().supportedVersion(),
        () -> new OfflineCommand(arguments).run(builder, System.out, System.err));
  }

  /** Blocks until the server has stopped, or runs {@code offline}, and returns the exit code. */
  static int run(
      ServerSetup<?> setup, String[] arguments, IntSupplier supportedVersion, IntSupplier offline) {
    if (Stream.of(arguments).anyMatch(Set.of("--help", "-h")::contains)) {
      System.out.println(USAGE);
      System.out.print(Setting.help());
      return 0;
    }
    if (Stream.of(arguments).anyMatch("--version"::equals)) {
      System.out.println("Balsa " + BalsaRelease.CURRENT);
      System.out.println("supports application version " + supportedVersion.getAsInt());
      return 0;
    }
    if (OfflineCommand.isNamedBy(arguments)) {
      return offline.getAsInt();
    }
    new OutOfMemoryExit().install();
    for (String name : System.getProperties().stringPropertyNames()) {
      if (name.startsWith("balsa.") && Setting.named(name).isPresent()) {
        LOG.warn("ignoring the system property {}; pass --{} to the program instead", name, name);
      }
    }
    try (RunningMember member = setup.newMember(setup.read(arguments))) {
      setup.start(
          member,
          () -> Runtime.getRuntime().addShutdownHook(new Thread(member::close, "balsa-shutdown")));
      LOG.info(
          "running as process {}; stop it with Ctrl-C or SIGTERM", ProcessHandle.current().pid());
      member.terminated.join();
      return 0;
    } catch (SettingException e) {
      System.err.println(e.getMessage());
      // Supervisors do not restart after a wrong setting, but DNS may only be late.
      if (e.getCause() instanceof UnknownHostException) {
        System.err.println("the name does not resolve; correct it, or start again once it does");
        return FAILED;
      }
      return WRONG_SETTING;
    } catch (Throwable e) {
      return report(
          e instanceof CompletionException ? Objects.requireNonNullElse(e.getCause(), e) : e);
    }
  }

  /** Also on standard error, because the application's logging may be off or buffered. */
  private static int report(Throwable failure) {
    if (failure instanceof IOException || WrongBuildException.isCauseOf(failure)) {
      LOG.debug("the member has failed", failure);
    } else {
      LOG.error("the member has failed", failure);
    }
    System.err.println(
        "the member has stopped: " + Objects.requireNonNullElse(failure.getMessage(), failure));
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnsupportedVersionException
          || (cause instanceof PeerRefusalException refusal && !refusal.isRepairedByRestart())) {
        return REFUSED;
      }
    }
    return WrongBuildException.isCauseOf(failure) ? REFUSED : FAILED;
  }
}
