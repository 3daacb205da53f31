// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.ci;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Appends each test class's CPU time in milliseconds to the file that {@code BALSA_TEST_CPU} names.
 * {@code .ci/run} registers it in every module. Needs Linux.
 *
 * <p>The time is that of the whole JVM, and of its child processes once they have ended. Classes
 * that run at the same time share it equally.
 */
public final class TestCpuListener implements TestExecutionListener {
  private static final int MILLIS_PER_CLOCK_TICK = 10;

  /** Some tests launch other tests, whose time must not be counted twice. */
  private static final AtomicReference<TestCpuListener> outermost = new AtomicReference<>();

  private final Map<String, Long> runningMillis = new HashMap<>();
  private long chargedMillis;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    outermost.compareAndSet(null, this);
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    outermost.compareAndSet(this, null);
  }

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    String name = measuredClass(test);
    if (name != null) {
      chargeRunningClasses();
      runningMillis.put(name, 0L);
    }
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    String name = measuredClass(test);
    if (name != null) {
      chargeRunningClasses();
      String line = runningMillis.remove(name) + " " + name + "\n";
      try {
        Files.writeString(Path.of(System.getenv("BALSA_TEST_CPU")), line, CREATE, APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns null unless this is a top-level class of the outermost launcher. */
  private String measuredClass(TestIdentifier test) {
    boolean isTopLevel = test.getUniqueIdObject().getSegments().size() == 2;
    return outermost.get() == this
            && isTopLevel
            && test.getSource().orElse(null) instanceof ClassSource source
        ? source.getClassName()
        : null;
  }

  private void chargeRunningClasses() {
    long now = processMillis();
    long share = (now - chargedMillis) / Math.max(1, runningMillis.size());
    runningMillis.replaceAll((name, millis) -> millis + share);
    chargedMillis = now;
  }

  private static long processMillis() {
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long ticks = 0;
      // utime, stime, cutime and cstime; see proc(5).
      for (int field = 11; field <= 14; field++) {
        ticks += Long.parseLong(afterName[field]);
      }
      return ticks * MILLIS_PER_CLOCK_TICK;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
