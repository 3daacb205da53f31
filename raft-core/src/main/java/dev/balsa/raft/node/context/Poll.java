// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * One question to several members, with its answers, resend interval and timeout. A poll has no
 * timer: its owner passes the time, in a unit of its choice.
 *
 * <p><b>Threads.</b> One thread asks and records. Any may read the answers and close the poll.
 */
@NullMarked
public final class Poll<A> {
  /** Answers repeat it. Answers to other polls do not count, as they may be out of date. */
  public final RequestId id;

  /** By ascending member id. */
  public final Map<Long, A> answers = new ConcurrentSkipListMap<>();

  private final BiConsumer<Poll<A>, MemberId> send;
  private final Consumer<RequestId> onClose;
  private boolean isContinuous;
  private long startedAt;
  private long interval;
  private long timeout = Long.MAX_VALUE;
  private long resendAt = Long.MIN_VALUE;

  public Poll(RequestId id, BiConsumer<Poll<A>, MemberId> send, Consumer<RequestId> onClose) {
    this.id = id;
    this.send = send;
    this.onClose = onClose;
  }

  /** Without this, each {@link #ask} sends and the poll is never overdue. */
  public Poll<A> schedule(long now, long interval, long timeout) {
    this.startedAt = now;
    this.interval = interval;
    this.timeout = timeout;
    return this;
  }

  /** Also asks the members that have answered, and keeps their last answer instead of the first. */
  public Poll<A> continuous() {
    isContinuous = true;
    return this;
  }

  /** Asks the members that have not answered, at most once per interval. */
  public void ask(Membership members, long now) {
    if (now >= resendAt) {
      resendAt = now + interval;
      members.members().forEach(member -> ask(member.memberId()));
    }
  }

  public void ask(MemberId member) {
    if (isContinuous || !answers.containsKey(member.id())) {
      send.accept(this, member);
    }
  }

  /** Records an answer only if it comes from a member, and is addressed to this incarnation. */
  public void onAnswer(Status status, Route route, A answer) {
    if (status.membership().contains(route.from().id()) && route.to().equals(status.self())) {
      record(route.from().id(), answer);
    }
  }

  public void record(long member, A answer) {
    answers.merge(member, answer, (first, next) -> isContinuous ? next : first);
  }

  /** Drops a member's answer. The next {@link #ask} does not wait for the interval. */
  public void forget(long member) {
    answers.remove(member);
    resendAt = Long.MIN_VALUE;
  }

  public long age(long now) {
    return now - startedAt;
  }

  public boolean isOverdue(long now) {
    return age(now) >= timeout;
  }

  public void close() {
    onClose.accept(id);
  }
}
