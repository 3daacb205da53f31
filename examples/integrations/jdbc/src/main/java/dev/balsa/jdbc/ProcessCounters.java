// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** What Linux counts, since the driver reports no use of memory. Always 0 on other systems. */
@NullMarked
final class ProcessCounters {
  private ProcessCounters() {}

  /** The memory that the whole process has allocated outside the heap. */
  static long nativeBytes() {
    long heap = Runtime.getRuntime().totalMemory();
    long all = read("/proc/self/status", "VmData") << 10;
    boolean wasHeapResized = heap != Runtime.getRuntime().totalMemory();
    return wasHeapResized ? nativeBytes() : all == 0 ? 0 : all - heap;
  }

  static long bytesWrittenByThread() {
    return read("/proc/thread-self/io", "wchar");
  }

  private static long read(String file, String name) {
    try (var in = new FileInputStream(file)) {
      String text = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      Matcher line = Pattern.compile(name + ":\\s*(\\d+)").matcher(text);
      return line.find() ? Long.parseLong(line.group(1)) : 0;
    } catch (IOException e) {
      return 0;
    }
  }
}
