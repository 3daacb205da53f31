// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.harness.plan.Plan;
import dev.balsa.raft.harness.process.Client;
import dev.balsa.raft.harness.process.Diagnostics;
import dev.balsa.raft.harness.workload.FinalReads;
import dev.balsa.raft.harness.workload.Recording;
import dev.balsa.raft.harness.workload.Workload;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** A client that asks one node, one request after the other. */
final class Worker implements Runnable {
  /** Final reads are retried at this interval, at least so often, and for at most so long. */
  private static final long RETRY_MILLIS = 200;

  private static final int MIN_RETRIES = 20;
  private static final long MAX_STALL_NANOS = TimeUnit.SECONDS.toNanos(24);

  /**
   * What the workers of a test share; {@code errors} is keyed by the recorded request's identity.
   */
  record Shared(
      Plan plan,
      Workload workload,
      Recorder<ObjectNode, ObjectNode> recorder,
      Map<ObjectNode, ObjectNode> errors,
      Diagnostics diagnostics,
      RandomGenerator random,
      long deadline) {}

  private final Shared shared;
  private final Client client;
  private final String node;
  private long process;

  Worker(Shared shared, Client client, String node, int process) {
    this.shared = shared;
    this.client = client;
    this.node = node;
    this.process = process;
  }

  @Override
  public void run() {
    try {
      double meanPauseNanos = 1e9 * shared.plan.clients() / shared.plan.rate();
      long due = System.nanoTime();
      while (true) {
        double pause;
        synchronized (shared.random) {
          pause = meanPauseNanos * shared.random.nextExponential();
        }
        long now = System.nanoTime();
        // The pause includes the last request's latency, so that slow nodes do not lower the rate.
        double wait = Math.max(0, due - now + pause);
        if (shared.plan.rate() == 0 || wait >= shared.deadline - now) {
          return;
        }
        due = now + (long) wait;
        TimeUnit.NANOSECONDS.sleep((long) wait);
        if (Thread.interrupted()) {
          return;
        }
        ObjectNode request;
        synchronized (shared.random) {
          request = shared.workload.next(shared.random);
        }
        ask(request);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Makes the final reads; returns whether the node answered all of them. */
  boolean read(FinalReads reads) throws InterruptedException {
    long retries = Math.max(MIN_RETRIES, shared.plan.recovery().toMillis() / RETRY_MILLIS);
    long lastProgress = System.nanoTime();
    int stalls = 0;
    for (ObjectNode request = reads.next(); request != null; request = reads.next()) {
      ObjectNode reply = ask(request);
      if (reply != null && reads.onReply(reply)) {
        stalls = 0;
        lastProgress = System.nanoTime();
      } else if (++stalls >= retries || System.nanoTime() - lastProgress > MAX_STALL_NANOS) {
        return false;
      } else {
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
    }
    return true;
  }

  /** Asks, and writes down how it ended; returns the reply if it is a well-formed result. */
  private ObjectNode ask(ObjectNode request) throws InterruptedException {
    ObjectNode sent = request.deepCopy();
    // A copy, so that a repeated request has an identity of its own.
    ObjectNode recorded = request.deepCopy();
    var call = shared.recorder.call(process, System.nanoTime(), recorded);
    ObjectNode answer = client.ask(node, sent, shared.plan.timeoutMillis(), TimeUnit.MILLISECONDS);
    long now = System.nanoTime();
    if (answer != null && !Recording.isError(answer)) {
      if (shared.workload.violation(request, answer) == null) {
        answer.remove("in_reply_to");
        call.ok(now, answer);
        synchronized (shared.random) {
          shared.workload.onAnswer(request, answer);
        }
        return answer;
      }
      // The verdict is certain, and the checker will quote the reply.
      shared.diagnostics.endTest();
    }
    if (answer != null) {
      shared.errors.put(recorded, answer);
    }
    if (shared.workload.isReadOnly(request) || answer != null && Recording.isDefinite(answer)) {
      call.failed(now);
    } else {
      call.unknown(now);
      // It may still be at it: the next request comes from somebody else.
      process += shared.plan.clients();
    }
    return null;
  }
}
