// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Runs a program under a lock. {@code bin/locks run} parses the options, and passes ENDPOINTS
 * LEASE_SECONDS LOCK PROGRAM [ARGUMENT...], and any timeout in seconds as the system property
 * {@code locks.timeout}.
 */
public final class RunLocked {
  private static final int BAD_ARGUMENT = 2;
  private static final int NO_LOCK = 75; // EX_TEMPFAIL
  private static final int CANNOT_START = 127;

  private final Lease lease;
  private final Program program;
  private volatile boolean isExiting;
  private String lastRetryCause = "";

  private RunLocked(Lease lease, Program program) {
    this.lease = lease;
    this.program = program;
  }

  public static void main(String[] args) throws InterruptedException {
    RemoteClient<Locks.Command, Long, String, Long> client;
    try {
      client = RemoteClient.builder(args[0].split(",", -1)).build(Locks.PROTOCOL);
    } catch (IllegalArgumentException | IllegalStateException e) {
      System.err.println("locks: --endpoints: " + e.getMessage());
      System.exit(BAD_ARGUMENT);
      return;
    }
    Long seconds = Long.getLong("locks.timeout");
    Duration timeout = seconds == null ? null : Duration.ofSeconds(seconds);
    Lease lease = new Lease(new LockRequest(client, args[2], Integer.parseInt(args[1]), timeout));
    RunLocked run = new RunLocked(lease, new Program(List.of(args).subList(3, args.length)));
    // Every exit goes through this hook, also one by Ctrl-C or SIGTERM.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> run.cleanUp(client)));
    System.exit(run.run());
  }

  private int run() throws InterruptedException {
    String failure = "did not get the lock: ";
    try {
      CompletableFuture<Integer> exit = program.start(lease.acquire(this::onRetry));
      failure = "lost the lock, stopping the program: ";
      lease.holdFor(exit);
      return exit.join();
    } catch (ExecutionException e) {
      return fail(NO_LOCK, failure + RaftException.from(e).getMessage());
    } catch (TimeoutException e) {
      return fail(NO_LOCK, failure + e.getMessage());
    } catch (IOException | CancellationException e) {
      return fail(CANNOT_START, String.valueOf(e.getMessage()));
    }
  }

  private void onRetry(RaftException failure) {
    String cause = failure.reasonName() + " " + failure.code();
    if (!cause.equals(lastRetryCause)) {
      lastRetryCause = cause;
      report("queuing for the lock again: " + failure.getMessage());
    }
  }

  private int fail(int code, String message) {
    report(message);
    return code;
  }

  private void report(String message) {
    if (!isExiting) {
      System.err.println("locks: " + message);
    }
  }

  private void cleanUp(RemoteClient<?, ?, ?, ?> client) {
    isExiting = true;
    // In this order, or the next holder would run beside the program.
    program.stop(lease.grace());
    lease.release();
    client.close();
  }
}
