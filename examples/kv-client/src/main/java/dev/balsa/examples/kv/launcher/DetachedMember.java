// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member that outlives the command that started it. Later commands find it by its pid file. */
@NullMarked
final class DetachedMember extends Member {
  /**
   * Java cannot give a child its own process group, so bash's job control does. Ctrl-C and a closed
   * terminal then do not reach the member. The first trap keeps bash alive until it prints the pid.
   */
  private static final String DETACH =
      "trap : INT TERM HUP; set -m; log=$1; shift;"
          + " (trap '' HUP; exec \"$@\") </dev/null >>\"$log\" 2>&1 & echo $!";

  private static final Duration HTTP_PERIOD = Duration.ofSeconds(10);

  private final Path directory;
  private final Path pidFile;

  DetachedMember(int number, int clientPort, int peerPort, Path directory) {
    super(number, "member-" + number, clientPort, peerPort, directory, directory);
    this.directory = directory;
    this.pidFile = directory.resolve("member-" + number + ".pid");
  }

  /** Its pid, if it runs. */
  OptionalLong pid() {
    if (WindowsProcesses.IS_WINDOWS) {
      String text = Processes.read(pidFile);
      int pid = ClusterSettings.number(text.lines().findFirst().orElse(""));
      return pid > 1
              && WindowsProcesses.identity(pid, dataDirectory()).filter(text::equals).isPresent()
          ? OptionalLong.of(pid)
          : OptionalLong.empty();
    }
    int pid = ClusterSettings.number(Processes.read(pidFile).strip());
    // A pid file outlives its process, and the pid may have been reused. No signal may be sent
    // unless the process's own arguments show that it serves this data directory.
    return pid > 1 && Processes.hasOption(pid, "--data-dir", dataDirectory().toString())
        ? OptionalLong.of(pid)
        : OptionalLong.empty();
  }

  long requirePid() {
    return pid()
        .orElseThrow(
            () ->
                new LaunchException(
                    "member %s does not run; 'balsa-cluster restart %s --data-dir %s' starts it"
                        .formatted(number(), number(), directory)));
  }

  @Override
  public boolean isAlive() {
    return pid().isPresent();
  }

  boolean isPaused() {
    return pid().stream().anyMatch(Processes::isPaused);
  }

  /**
   * Asks over HTTP at first, because loading a gRPC client takes CPU time from the members while
   * they start. If that takes long or is not served, gRPC gives the answer and the reason.
   */
  @Override
  @Nullable String tryRead(Duration waited) {
    if (waited.compareTo(HTTP_PERIOD) >= 0) {
      return super.tryRead(waited);
    }
    return switch (Readiness.of(clientPort())) {
      case READY -> null;
      case NOT_READY -> "it is not ready";
      case UNKNOWN -> super.tryRead(waited);
    };
  }

  /** Without this check, another process on the client port could pass for the member. */
  void requireFreePorts() {
    for (int port : List.of(clientPort(), peerPort())) {
      try (Socket socket = new Socket(Proxy.NO_PROXY)) {
        socket.connect(
            new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port));
      } catch (IOException refused) {
        continue;
      }
      throw new LaunchException(
          "port %s, wanted by member %s, is in use by another process;".formatted(port, number())
              + " stop that, or start a cluster with other ports: --client-port, --peer-port");
    }
  }

  void start(String program, String initialCluster, boolean joins, List<String> commonFlags) {
    try {
      Files.write(logFile(), new byte[0], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new LaunchException(
          "cannot write "
              + logFile()
              + "; see its permissions, or choose another place with --data-dir");
    }
    List<String> command = new ArrayList<>();
    // Name and value are separate arguments: that is what pid() looks for.
    flags(initialCluster, joins).forEach(flag -> command.addAll(List.of(flag.split("=", 2))));
    command.addAll(commonFlags);
    if (WindowsProcesses.IS_WINDOWS) {
      long pid = WindowsProcesses.start(program, command, logFile());
      ClusterSettings.replace(pidFile, WindowsProcesses.identity(pid, dataDirectory()).orElse(""));
      return;
    }
    command.addAll(0, List.of("bash", "-c", DETACH, "detach", logFile().toString(), program));
    String pid =
        Processes.run(command)
            .orElseThrow(() -> new LaunchException("cannot start member " + number()));
    ClusterSettings.replace(pidFile, pid + "\n");
  }

  void signal(long pid, String signal) {
    if (!Processes.signal(pid, signal) && !Processes.hasEnded(pid)) {
      throw new LaunchException("cannot signal member %s (pid %s)".formatted(number(), pid));
    }
  }

  /** Sends SIGKILL and waits for its end. */
  void kill(long pid) {
    signal(pid, "KILL");
    if (!Processes.await(Duration.ofSeconds(5), () -> Processes.hasEnded(pid))) {
      throw new LaunchException(
          "member %s does not end, even killed: it may hang in the kernel on %s"
              .formatted(number(), directory));
    }
    deletePidFile();
  }

  void deletePidFile() {
    try {
      Files.deleteIfExists(pidFile);
    } catch (IOException e) {
      throw new LaunchException("cannot delete " + pidFile, e);
    }
  }
}
