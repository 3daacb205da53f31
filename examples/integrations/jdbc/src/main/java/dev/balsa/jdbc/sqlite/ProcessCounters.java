// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import java.io.FileInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** What Linux counts, since the driver reports no use of memory. Always 0 on other systems. */
@NullMarked
public final class ProcessCounters {
  private static final String STATUS = "/proc/self/status";

  private ProcessCounters() {}

  /**
   * The memory that the whole process uses outside the heap, as an estimate of which only the
   * changes count. SQLite's own limit would need its memory statistics, which the driver's build
   * turns off, and would also fail commands.
   */
  public static long nativeBytes() {
    // Resident pages, because some allocators never give up the addresses of freed memory.
    long resident = (read(STATUS, "RssAnon") + read(STATUS, "VmSwap")) << 10;
    return resident == 0 ? 0 : resident - touchedHeapBytes();
  }

  /** ZGC's heap is shared memory, which Linux counts apart. */
  private static long touchedHeapBytes() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP && !pool.getName().startsWith("Z"))
        .mapToLong(pool -> pool.getPeakUsage().getUsed())
        .sum();
  }

  public static long bytesWrittenByThread() {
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
