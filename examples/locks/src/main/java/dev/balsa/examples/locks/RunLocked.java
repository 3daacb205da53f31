// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Runs a program under a lock. {@code bin/locks run} parses the options, and passes ENDPOINTS
 * LEASE_SECONDS LOCK PROGRAM [ARGUMENT...].
 */
public final class RunLocked {
  private static final int BAD_ARGUMENT = 2;
  private static final int NO_LOCK = 75; // EX_TEMPFAIL
  private static final int CANNOT_START = 127;

  private final Lease lease;
  private final Program program;
  private volatile boolean isExiting;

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
    Lease lease = new Lease(client, args[2], Integer.parseInt(args[1]));
    RunLocked run = new RunLocked(lease, new Program(List.of(args).subList(3, args.length)));
    // Every exit goes through this hook, also one by Ctrl-C or SIGTERM.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> run.cleanUp(client)));
    System.exit(run.run());
  }

  private int run() throws InterruptedException {
    String failure = "did not get the lock: ";
    try {
      CompletableFuture<Integer> exit = program.start(lease.acquire());
      failure = "lost the lock, stopping the program: ";
      while (!lease.holdFor(exit)) {
        program.trackDescendants();
      }
      return exit.join();
    } catch (ExecutionException e) {
      return fail(NO_LOCK, failure + RaftException.from(e).getMessage());
    } catch (TimeoutException e) {
      return fail(
          NO_LOCK, failure + "no renewal succeeded in time; check the service, or raise --lease");
    } catch (IOException | CancellationException e) {
      return fail(CANNOT_START, String.valueOf(e.getMessage()));
    }
  }

  private int fail(int code, String message) {
    if (!isExiting) {
      System.err.println("locks: " + message);
    }
    return code;
  }

  private void cleanUp(RemoteClient<?, ?, ?, ?> client) {
    isExiting = true;
    // In this order, or the next holder would run beside the program.
    program.stop(lease.grace());
    lease.release();
    client.close();
  }
}
