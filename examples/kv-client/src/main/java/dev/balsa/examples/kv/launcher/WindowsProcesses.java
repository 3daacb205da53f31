// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Starts, recognizes and ends members on Windows, which has no signals and no exec. Thread-safe.
 */
@NullMarked
final class WindowsProcesses {
  static final boolean IS_WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

  private WindowsProcesses() {}

  /**
   * Starts a JVM on this one's class path and returns its pid. A script in between would have a pid
   * of its own, and would interpret the flags.
   *
   * @param argumentFile holds the JVM's options and the main class
   */
  static long start(String argumentFile, List<String> flags, Path log) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(
            List.of(java, "-cp", System.getProperty("java.class.path"), "@" + argumentFile));
    flags.forEach(flag -> command.add(quote(flag)));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    String options = System.getenv("BALSA_JAVA_OPTS");
    if (options != null) {
      builder.environment().merge("JDK_JAVA_OPTIONS", options, (first, next) -> first + " " + next);
    }
    try {
      return builder.start().pid();
    } catch (IOException e) {
      throw new LaunchException("cannot run " + java, e);
    }
  }

  /** ProcessBuilder would let java.exe expand wildcards to file names, and drop quotation marks. */
  private static String quote(String argument) {
    if (argument.chars().noneMatch(c -> c == '*' || c == '?' || c == '"')) {
      return argument;
    }
    // Backslashes are special only before a quotation mark.
    return '"' + argument.replaceAll("(\\\\+)(?=\"|\\z)", "$1$1").replace("\"", "\\\"") + '"';
  }

  /**
   * The text of a running member's pid file. Java cannot read a process's arguments here, so the
   * start time rules out a reused pid, and the directory a copied file.
   */
  static Optional<String> identity(long pid, Path dataDirectory) {
    return ProcessHandle.of(pid)
        .flatMap(process -> process.info().startInstant())
        .map(
            start ->
                pid
                    + "\n"
                    + start
                    + "\n"
                    + dataDirectory.toUri().toASCIIString().replaceFirst("/$", "")
                    + "\n");
  }

  /** TERM and KILL both end the process at once. */
  static boolean signal(long pid, String name) {
    if (!name.equals("TERM") && !name.equals("KILL")) {
      throw new LaunchException(
          "Windows has no SIG" + name + "; kill and restart the member instead");
    }
    return ProcessHandle.of(pid).map(ProcessHandle::destroyForcibly).orElse(false);
  }
}
