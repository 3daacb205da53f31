// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.message.MemberPoll;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.spi.MachineControl;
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
  private final MachineControl control;
  private final Map<RequestId, Poll> open = new ConcurrentHashMap<>();

  /** The time that this member reports, and what receives the time in a peer's question. */
  LongSupplier time;

  LongConsumer onQuestion = millis -> {};

  /** {@code offsetMillis} is the member's time minus this host's monotonic clock. */
  public record Answer(long offsetMillis, int supportedVersion) {}

  /**
   * One question to all members. Answers to other polls do not count, as they may be out of date.
   */
  public final class Poll {
    private final RequestId id =
        new RequestId(context.identity.bootEpoch(), context.pollsSent.incrementAndGet());

    /** By member id, this member's included. For any thread. */
    public final Map<Long, Answer> answers = new ConcurrentHashMap<>();

    /** Asks the members that have not answered. */
    public void ask() {
      Status status = core.status();
      for (Member member : status.membership().members()) {
        if (!answers.containsKey(member.id())) {
          send(status, member.memberId(), id, false);
        }
      }
    }

    /** For any thread. */
    public void close() {
      open.remove(id);
    }

    private void record(long member, long epochMillis, int version) {
      long clamped = Math.max(0, Math.min(epochMillis, MAX_EPOCH_MILLIS));
      answers.putIfAbsent(member, new Answer(clamped - monotonicMillis(), version));
    }
  }

  public MemberPolls(HostContext context, GroupCore core, MachineControl control) {
    this.context = context;
    this.core = core;
    this.control = control;
    this.time = context.clock::epochMillis;
  }

  /** For any thread. */
  public MachineControl control() {
    return control;
  }

  /** A poll that has asked no peer yet, and must be closed. For any thread. */
  public Poll open() {
    return open(context.clock.epochMillis());
  }

  Poll open(long ownMillis) {
    Poll poll = new Poll();
    poll.record(context.identity.member().id(), ownMillis, control.supportedVersion());
    open.put(poll.id, poll);
    return poll;
  }

  /** Shows a peer this member's time. The answer is ignored. */
  void announce(Status status, MemberId to) {
    send(status, to, new Poll().id, false);
  }

  long monotonicMillis() {
    return Math.floorDiv(context.clock.nanoTime(), 1_000_000);
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof MemberPoll received)) {
      return false;
    }
    Status status = core.status();
    MemberId sender = received.route().from();
    if (!received.isAnswer()) {
      send(status, sender, received.request(), true);
      onQuestion.accept(received.epochMillis());
      return true;
    }
    Poll poll = open.get(received.request());
    if (poll != null
        && status.membership().contains(sender.id())
        && received.route().to().equals(status.self())) {
      poll.record(sender.id(), received.epochMillis(), received.supportedVersion());
    }
    return true;
  }

  private void send(Status status, MemberId to, RequestId id, boolean isAnswer) {
    context.transport.send(
        status.group(),
        new MemberPoll(
            Route.of(status, to), id, isAnswer, time.getAsLong(), control.supportedVersion()));
    context.transport.flush();
  }
}
