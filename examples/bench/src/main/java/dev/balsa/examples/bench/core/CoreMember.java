// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.core;

import dev.balsa.examples.bench.measure.Questions;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import org.jspecify.annotations.NullMarked;

/**
 * Runs rounds in a JVM of its own, so that two builds of the core share no JIT profiles. A question
 * is a {@link CoreMode}, the entries and the payload bytes. The answer is the thread's CPU time in
 * nanoseconds.
 */
@NullMarked
public final class CoreMember {
  private CoreMember() {}

  public static void main(String[] arguments) {
    Questions.serve(() -> CoreMember::measure);
  }

  private static long measure(String mode, long[] numbers) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadCpuTime();
    CoreMode.valueOf(mode).measure((int) numbers[0], (int) numbers[1]);
    return threads.getCurrentThreadCpuTime() - before;
  }
}
