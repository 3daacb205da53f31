// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.copy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * What Linux has counted for a process, with its children that have ended. The bytes are those of
 * system calls, so they include sockets and the page cache.
 */
@NullMarked
public record ProcessUsage(double cpuSeconds, long readBytes, long writtenBytes) {
  private static final double TICKS_PER_SECOND = 100;

  public static ProcessUsage of(long pid) throws IOException {
    String stat = Files.readString(file(pid, "stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    // These are utime, stime, cutime and cstime.
    long ticks = Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum();
    return new ProcessUsage(
        ticks / TICKS_PER_SECOND, number(pid, "io", "rchar:"), number(pid, "io", "wchar:"));
  }

  /** The highest resident memory so far, or 0 if the process has ended. */
  static long peakBytes(long pid) {
    try {
      return number(pid, "status", "VmHWM:") << 10;
    } catch (IOException e) {
      return 0;
    }
  }

  private static long number(long pid, String name, String label) throws IOException {
    for (String line : Files.readAllLines(file(pid, name))) {
      if (line.startsWith(label)) {
        return Long.parseLong(line.replaceAll("\\D", ""));
      }
    }
    throw new IOException(file(pid, name) + " has no line " + label);
  }

  private static Path file(long pid, String name) {
    return Path.of("/proc", Long.toString(pid), name);
  }

  ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(
        cpuSeconds + other.cpuSeconds,
        readBytes + other.readBytes,
        writtenBytes + other.writtenBytes);
  }
}
