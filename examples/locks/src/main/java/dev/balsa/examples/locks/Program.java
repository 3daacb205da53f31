// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The program that runs under a lock, with the processes that it starts.
 *
 * <p><b>Threads.</b> Safe for any thread; a shutdown hook stops it.
 */
final class Program {
  private final List<String> command;
  private final Set<ProcessHandle> processes = new LinkedHashSet<>();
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
    Process process = builder.start();
    processes.add(process.toHandle());
    return process.onExit().thenApply(Process::exitValue);
  }

  /** Remembers the current descendants, which cannot be found once their parent has exited. */
  synchronized void trackDescendants() {
    processes.removeIf(process -> !process.isAlive());
    for (ProcessHandle process : List.copyOf(processes)) {
      if (process.parent().filter(processes::contains).isEmpty()) {
        process.descendants().forEach(processes::add);
      }
    }
  }

  /** Sends SIGTERM to all processes, and SIGKILL to those that outlive the grace period. */
  synchronized void stop(Duration grace) {
    isStopped = true;
    long killAt = System.nanoTime() + grace.toNanos();
    trackDescendants();
    processes.forEach(ProcessHandle::destroy);
    awaitExit(killAt - System.nanoTime());
    trackDescendants();
    processes.forEach(ProcessHandle::destroyForcibly);
    awaitExit(grace.toNanos());
    processes.clear();
  }

  private void awaitExit(long nanos) {
    var exits = processes.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(exits).completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS).join();
  }
}
