// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.message.MemberPoll;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.service.control.TypedControl;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Asks a group's members for their wall clocks and application versions, and answers them.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise.
 */
@NullMarked
public final class MemberPolls implements GroupPart {
  /** About 35,000 years. Readings are clamped to it, so that no sum overflows. */
  private static final long MAX_EPOCH_MILLIS = 1L << 50;

  private final HostContext context;
  private final GroupCore core;
  private final TypedControl control;
  private final Map<RequestId, Poll<Answer>> open = new ConcurrentHashMap<>();

  /** The time that this member reports, and what receives the time in a peer's question. */
  LongSupplier time;

  LongConsumer onQuestion = millis -> {};

  /** {@code offsetMillis} is the member's time minus this host's monotonic clock. */
  public record Answer(long offsetMillis, int supportedVersion) {}

  public MemberPolls(HostContext context, GroupCore core, TypedControl control) {
    this.context = context;
    this.core = core;
    this.control = control;
    this.time = context.clock::epochMillis;
  }

  /** For any thread. */
  public TypedControl control() {
    return control;
  }

  /** A poll that has only this member's answer so far, and must be closed. For any thread. */
  public Poll<Answer> open(long ownMillis) {
    RequestId id = context.nextPollId();
    Poll<Answer> poll = new Poll<>(id, (any, to) -> send(to, id, false), open::remove);
    poll.record(context.identity.member().id(), answer(ownMillis, control.supportedVersion()));
    open.put(id, poll);
    return poll;
  }

  private Answer answer(long epochMillis, int version) {
    long clamped = Math.max(0, Math.min(epochMillis, MAX_EPOCH_MILLIS));
    return new Answer(clamped - monotonicMillis(), version);
  }

  /** Shows a peer this member's time. The answer is ignored. */
  void announce(MemberId to) {
    send(to, context.nextPollId(), false);
  }

  long monotonicMillis() {
    return Math.floorDiv(context.clock.nanoTime(), 1_000_000);
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof MemberPoll received)) {
      return false;
    }
    Poll<Answer> poll = open.get(received.request());
    if (!received.isAnswer()) {
      send(received.route().from(), received.request(), true);
      onQuestion.accept(received.epochMillis());
    } else if (poll != null) {
      Answer answer = answer(received.epochMillis(), received.supportedVersion());
      poll.onAnswer(core.status(), received.route(), answer);
    }
    return true;
  }

  private void send(MemberId to, RequestId id, boolean isAnswer) {
    Status status = core.status();
    context.transport.send(
        status.group(),
        new MemberPoll(
            Route.of(status, to), id, isAnswer, time.getAsLong(), control.supportedVersion()));
    context.transport.flush();
  }
}
