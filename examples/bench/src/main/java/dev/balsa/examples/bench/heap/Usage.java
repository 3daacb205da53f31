// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** The heap and the CPU time that this JVM uses. */
@NullMarked
final class Usage {
  private Usage() {}

  /** After a full GC. */
  static long heapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /** Of the threads whose names end with {@code suffix}, since they started. */
  static long cpuNanosOfThreads(String suffix) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
        .filter(thread -> thread != null && thread.getThreadName().endsWith(suffix))
        .mapToLong(thread -> threads.getThreadCpuTime(thread.getThreadId()))
        .sum();
  }

  static long cpuNanosOfThisThread() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
