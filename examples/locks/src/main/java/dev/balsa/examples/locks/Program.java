// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The program that runs under a lock, with the processes that it starts.
 *
 * <p>A process is no longer a descendant once its parent has exited. So the descendants are listed
 * twice a second, and those that were orphaned in between are found by an environment variable.
 *
 * <p><b>Threads.</b> Safe for any thread; a shutdown hook stops it.
 */
final class Program {
  private static final long TRACK_MILLIS = 500;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final List<String> command;
  private final Set<ProcessHandle> processes = new LinkedHashSet<>();

  /** The name is unique, so that a nested run does not overwrite it. */
  private final String marker = "LOCK_RUN_" + UUID.randomUUID().toString().replace("-", "");

  private boolean isStopped;

  Program(List<String> command) {
    this.command = command;
  }

  /** Starts the program with this process's standard streams, and returns its exit code. */
  synchronized CompletableFuture<Integer> start(long token) throws IOException {
    // After Ctrl-C the lock is released, and no hook would stop the program.
    if (isStopped) {
      throw new CancellationException();
    }
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    builder.environment().put("LOCK_TOKEN", Long.toString(token));
    builder.environment().put(marker, "1");
    Process process = builder.start();
    processes.add(process.toHandle());
    keepTracking();
    return process.onExit().thenApply(Process::exitValue);
  }

  /** Sends SIGTERM to all processes, and SIGKILL to those that outlive the grace period. */
  synchronized void stop(Duration grace) {
    isStopped = true;
    long killAt = System.nanoTime() + grace.toNanos();
    long giveUpAt = killAt + grace.toNanos();
    findAll();
    processes.forEach(ProcessHandle::destroy);
    // At least one more search: a process shows no environment while it is in exec.
    do {
      LockSupport.parkNanos(POLL_NANOS);
      findAll();
    } while (!processes.isEmpty() && System.nanoTime() - killAt < 0);
    // Repeated, because a process may fork just before it is killed.
    do {
      processes.forEach(ProcessHandle::destroyForcibly);
      LockSupport.parkNanos(POLL_NANOS);
      findAll();
    } while (!processes.isEmpty() && System.nanoTime() - giveUpAt < 0);
  }

  private synchronized void keepTracking() {
    if (!isStopped) {
      trackDescendants();
      CompletableFuture.delayedExecutor(TRACK_MILLIS, TimeUnit.MILLISECONDS)
          .execute(this::keepTracking);
    }
  }

  private void findAll() {
    processes.addAll(ProcessTable.withVariable(marker));
    trackDescendants();
  }

  private void trackDescendants() {
    processes.removeIf(ProcessTable::hasExited);
    for (ProcessHandle process : List.copyOf(processes)) {
      if (process.parent().filter(processes::contains).isEmpty()) {
        process.descendants().forEach(processes::add);
      }
    }
  }
}
