// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Inspects and signals processes by pid. Uses {@code /proc} where it exists and {@code ps} on other
 * POSIX systems. Thread-safe.
 */
@NullMarked
public final class Processes {
  /** The encoding of file names and process arguments. */
  static final Charset NATIVE = Charset.forName(System.getProperty("native.encoding", "UTF-8"));

  private static final boolean HAS_PROC = Files.exists(Path.of("/proc/self/status"));
  static final long POLL_MILLIS = 20;

  private Processes() {}

  /** Sends a signal by its name, such as {@code STOP}, and returns whether that succeeded. */
  public static boolean signal(long pid, String name) {
    if (WindowsProcesses.IS_WINDOWS) {
      return WindowsProcesses.signal(pid, name);
    }
    // The shell's built-in command: minimal systems have no kill program.
    return run(List.of("sh", "-c", "kill -s \"$0\" \"$1\"", name, Long.toString(pid))).isPresent();
  }

  /** The last lines of a log; empty if it cannot be read. */
  public static String tail(Path log, int count) {
    List<String> lines = read(log).lines().toList();
    return String.join("\n", lines.subList(Math.max(0, lines.size() - count), lines.size()));
  }

  /** Whether the process has released its ports and locks: it is gone, or a zombie. */
  static boolean hasEnded(long pid) {
    String state = state(pid);
    return state.isEmpty() || state.startsWith("Z") || state.startsWith("X");
  }

  static boolean isPaused(long pid) {
    return state(pid).startsWith("T");
  }

  private static String state(long pid) {
    if (WindowsProcesses.IS_WINDOWS) {
      return ProcessHandle.of(pid).isPresent() ? "R" : "";
    }
    if (!HAS_PROC) {
      return ps(pid, "state=");
    }
    String status = read(Path.of("/proc/" + pid + "/status"));
    int start = status.indexOf("\nState:\t");
    String state = start < 0 ? "" : status.substring(start + "\nState:\t".length());
    // The main thread is a zombie before the other threads have exited and closed the files.
    return state.startsWith("Z") && !status.contains("\nThreads:\t1\n") ? "R" : state;
  }

  /** Whether the process has this option, followed by this value, among its arguments. */
  static boolean hasOption(long pid, String option, String value) {
    if (!HAS_PROC) {
      return (" " + ps(pid, "args=") + " ").contains(" " + option + " " + value + " ");
    }
    // The arguments are empty for a moment during exec.
    for (int attempt = 0; attempt < 100 && !hasEnded(pid); attempt++) {
      String arguments = readOnce(Path.of("/proc/" + pid + "/cmdline"));
      if (!arguments.isEmpty()) {
        return arguments.contains("\0" + option + "\0" + value + "\0");
      }
      sleep(POLL_MILLIS);
    }
    return false;
  }

  /** One system call, so that an exec cannot mix the arguments of two programs. */
  private static String readOnce(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] buffer = new byte[1 << 16];
      return new String(buffer, 0, Math.max(0, in.read(buffer)), NATIVE);
    } catch (IOException e) {
      return "";
    }
  }

  private static String ps(long pid, String column) {
    return run(List.of("ps", "-ww", "-p", Long.toString(pid), "-o", column)).orElse("");
  }

  /** The output of a command, or nothing if its exit status is not 0. */
  static Optional<String> run(List<String> command) {
    try {
      Process process = new ProcessBuilder(command).redirectError(Redirect.DISCARD).start();
      String output = new String(process.getInputStream().readAllBytes(), NATIVE).strip();
      return process.onExit().join().exitValue() == 0 ? Optional.of(output) : Optional.empty();
    } catch (IOException e) {
      throw new LaunchException("cannot run " + command.get(0), e);
    }
  }

  /** The text of a file; empty if it cannot be read. */
  static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), NATIVE);
    } catch (IOException e) {
      return "";
    }
  }

  /** Polls until the condition holds, and returns whether it did before the timeout. */
  static boolean await(Duration timeout, BooleanSupplier condition) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        return false;
      }
      sleep(POLL_MILLIS);
    }
    return true;
  }

  static void sleep(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LaunchException("interrupted", e);
    }
  }
}
