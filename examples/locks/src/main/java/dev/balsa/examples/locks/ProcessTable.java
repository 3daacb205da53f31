// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What Linux's {@code /proc} adds to {@link ProcessHandle}. On other systems it finds nothing. */
final class ProcessTable {
  // Fields of /proc/PID/stat, counted from the one after the command's name.
  private static final int STATE = 0;
  private static final int SESSION = 3;

  private ProcessTable() {}

  /** The processes in this one's session that have inherited the environment variable. */
  static List<ProcessHandle> withVariable(String name) {
    String session = stat(ProcessHandle.current(), SESSION);
    return ProcessHandle.allProcesses()
        .filter(process -> stat(process, SESSION).equals(session))
        .filter(process -> read(process, "environ").contains(name + "="))
        .toList();
  }

  /**
   * An orphan that has exited counts as alive until it is reaped, which a container may never do.
   */
  static boolean hasExited(ProcessHandle process) {
    return !process.isAlive() || stat(process, STATE).equals("Z");
  }

  private static String stat(ProcessHandle process, int field) {
    String line = read(process, "stat");
    String[] fields = line.substring(line.lastIndexOf(')') + 1).strip().split(" ", -1);
    return field < fields.length ? fields[field] : "";
  }

  private static String read(ProcessHandle process, String file) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid(), file), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return ""; // it has ended, or belongs to another user
    }
  }
}
