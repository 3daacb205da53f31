// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.check.Operations;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Rejection;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.service.Conversation;
import dev.balsa.raft.simulator.time.Trace;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One attempt of a request that goes through the service's own code on a member. */
@NullMarked
final class ServiceRequest<R> {
  private final World<R> world;
  private final SimulatedMember<R> member;
  private final String name;
  private final Conversation.Question<R> question;
  private final Client.Outcome then;
  private boolean hasEnded;

  ServiceRequest(
      World<R> world,
      SimulatedMember<R> member,
      String name,
      Conversation.Question<R> question,
      Client.Outcome then) {
    this.world = world;
    this.member = member;
    this.name = name;
    this.question = question;
    this.then = then;
  }

  void begin() {
    world.trace().note("call", member.id(), name + ": " + question);
    question.called(world.scheduler().now());
    member.onCrash(
        () -> {
          if (!hasEnded) {
            end(null, new OutcomeUnknownException("the member crashed"));
          }
        });
    CompletableFuture<?> unused =
        question
            .request(member.instance())
            .handle(
                (output, failure) -> {
                  if (member.isRunning()) {
                    member.afterwards(
                        () ->
                            end(
                                output,
                                failure instanceof CompletionException
                                    ? failure.getCause()
                                    : failure));
                  }
                  return name;
                });
  }

  private void end(@Nullable Object output, @Nullable Throwable failure) {
    hasEnded = true;
    long now = world.scheduler().now();
    Operations operations = world.checkers().operations();
    world.trace().note("end", member.id(), name + " " + Trace.outcome(output, failure));
    Rejection rejection = Rejection.of(failure);
    if (failure == null || rejection != null) {
      operations.onRequestSucceeded();
      question.answered(now, rejection == null ? output : rejection);
    } else if (failure instanceof OutcomeUnknownException) {
      operations.onRequestFailed(false);
      question.unknown(now);
    } else if (failure instanceof RefusedException) {
      operations.onRequestFailed(true);
      question.refused(now);
    } else if (failure instanceof RejectedException rejected && isExpected(rejected)) {
      operations.onRequestFailed(true);
      question.rejected(now);
    } else {
      world
          .verdict()
          .violated(
              Property.OUTCOMES,
              name + " (" + question + ") ended with " + Verdict.describe(failure));
    }
    then.ended(failure == null || rejection != null);
  }

  /** The other reasons are bugs in a codec or in the choice of keys. */
  private static boolean isExpected(RejectedException rejected) {
    return switch (rejected.reason()) {
      case SESSION_EXPIRED, LIMIT_REACHED, ALREADY_ACKNOWLEDGED, VERSION_TOO_LOW -> true;
      default -> false;
    };
  }
}
