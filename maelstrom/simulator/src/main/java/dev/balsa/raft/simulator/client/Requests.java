// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.client;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.Payloads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Carries a request into a host's process, and its reply out. */
@NullMarked
public final class Requests {
  /** Receives the result of a request, or else its failure. */
  public interface Reply<T> {
    void accept(@Nullable T result, @Nullable Throwable failure);

    /** This reply, with a check of the result before it. */
    default <U extends T> Reply<U> checkedBy(Consumer<U> check) {
      return (result, failure) -> {
        if (result != null) {
          check.accept(result);
        }
        accept(result, failure);
      };
    }
  }

  private Requests() {}

  /** The failure of a request that no process has taken. */
  public static RefusedException undelivered(String why) {
    return new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0, why));
  }

  /**
   * Replies once, after the checkers have seen the event that completed the request. A paused host
   * takes the request when it resumes. A crash ends it as unknown, and a failure that the API does
   * not document fails the seed.
   */
  public static <T> void send(
      Cluster<?> cluster,
      Machine at,
      String what,
      Supplier<CompletableFuture<T>> request,
      Reply<T> then) {
    if (!at.isUp()) {
      then.accept(null, undelivered("the host is down"));
      return;
    }
    cluster.trace().note("call", at.id(), what);
    boolean[] hasEnded = {false};
    Reply<T> end =
        (result, wrapped) -> {
          hasEnded[0] = true;
          Throwable failure = wrapped instanceof CompletionException ? wrapped.getCause() : wrapped;
          String how =
              failure == null ? " returns " + Payloads.describe(result) : " fails: " + failure;
          // The result's text stays out of the hash, because it may contain an identity hash code.
          cluster
              .trace()
              .note("end", at.id(), what.hashCode() + (failure == null ? 0 : 1), what + how);
          if (failure != null && !(failure instanceof RaftException)) {
            cluster.violated(Property.OUTCOMES, what + " ended with " + Verdict.describe(failure));
          }
          then.accept(result, failure);
        };
    at.onCrash(
        () -> {
          if (!hasEnded[0]) {
            end.accept(null, new OutcomeUnknownException("the host crashed"));
          }
        });
    at.runOrHold(
        () -> {
          var _ =
              request
                  .get()
                  .handle(
                      (result, failure) -> {
                        // Nothing leaves a process that is crashing.
                        if (at.isRunning() && !hasEnded[0]) {
                          at.afterwards(() -> end.accept(result, failure));
                        }
                        return true;
                      });
        });
  }
}
