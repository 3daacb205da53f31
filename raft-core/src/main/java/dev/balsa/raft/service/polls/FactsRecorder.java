// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import static dev.balsa.raft.model.GatedFeature.RECORDED_FACTS;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.service.control.MachineFacts;
import dev.balsa.raft.service.control.MachineFacts.State;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.util.ExponentialBackoff;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the facts that a majority of the voters state. The {@link SettingsRecorder} drives it, after
 * the settings and the first raise, and holds commands for it.
 *
 * <p>The leader polls the members while its own facts are not the recorded ones, or when a follower
 * reports that. It does so at growing intervals, and wakes no sleeping group for it.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise. Times are in ticks.
 */
@NullMarked
public final class FactsRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** In election timeouts, as for the settings of a new group. */
  private static final int HOLD_TIMEOUTS = 10;

  private static final int MAX_PAUSE_TIMEOUTS = 64;

  /** The longest pause while commands wait. */
  private static final int SHORT_PAUSE_TIMEOUTS = 4;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final TypedControl control;
  private final MachineFacts facts;
  private final Runnable wake;

  private long lastIndex;
  private boolean isOn;
  private long term = -1;
  private int version;

  /** Until this index is applied, the log may hold facts that the machine does not show. */
  private long barrier;

  private long holdEndsAt;
  private boolean isReported;
  private String conflict = "";
  private @Nullable Poll<byte[]> poll;
  private long dueAt;
  private long pauses;

  public FactsRecorder(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberQueries queries,
      TypedControl control,
      Runnable wake) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.control = control;
    this.facts = control.facts().orElseThrow();
    this.wake = wake;
    onStatus(core.status());
    queries.answer(Topics.FACTS, this::onQuestion);
  }

  /** The question is an application version, or empty for "mine are not the recorded ones". */
  private void onQuestion(long from, byte[] question, Consumer<byte[]> reply) {
    if (question.length == Integer.BYTES) {
      reply.accept(facts.statement(ByteBuffer.wrap(question).getInt()));
    } else if (core.status().role() == RoleType.LEADER) {
      isReported = true;
      dueAt = 0;
      if (poll != null) {
        poll.forget(from); // the answer may be from before a restart
      }
    }
  }

  /** A poll for the members' facts, which must be closed. For any thread. */
  public Poll<byte[]> open() {
    byte[] question = ByteBuffer.allocate(Integer.BYTES).putInt(control.version()).array();
    return queries.open(Topics.FACTS, question);
  }

  void onStatus(Status status) {
    lastIndex = status.last().index();
    isOn =
        context.options.checkRelease() && RECORDED_FACTS.isOn(status.membership().featureLevel());
  }

  /** When {@link #advance} or {@link #report} must next be called. */
  long dueTick() {
    if (poll != null) {
      return GroupPart.EACH_TICK;
    }
    boolean isWanted = isOn && (isReported || facts.state(lastIndex) != State.RECORDED);
    return isWanted ? Math.max(dueAt, group.ticks() + 1) : GroupPart.NEVER;
  }

  /** Whether a command that came now would run on members whose facts are not checked. */
  boolean holdsCommands() {
    if (!context.options.checkRelease() || facts.state(lastIndex) != State.MISSING) {
      return false;
    }
    Status status = core.status();
    advance(status);
    return isOn
        && status.role() == RoleType.LEADER
        && (!conflict.isEmpty() || group.ticks() < holdEndsAt);
  }

  /** On a follower, tells the leader if this member runs with other facts. */
  void report(Status status) {
    stop();
    isReported = false;
    conflict = "";
    if (isOn && group.ticks() >= dueAt && facts.state(lastIndex) != State.RECORDED) {
      Member leader = status.membership().member(status.leader());
      if (leader != null && facts.state(lastIndex) == State.CHANGED) {
        queries.notify(leader.memberId(), Topics.FACTS, new byte[0]);
        pause(MAX_PAUSE_TIMEOUTS);
      } else {
        dueAt = group.ticks() + context.options.electionTicks();
      }
    }
  }

  /** The leader or the role has changed. */
  void onSoftState() {
    dueAt = 0;
    pauses = 0;
  }

  void advance(Status status) {
    onStatus(status);
    long now = group.ticks();
    if (!isOn || status.role() != RoleType.LEADER) {
      return;
    }
    if (term != status.hardState().term() || version != control.version()) {
      stop();
      onSoftState();
      term = status.hardState().term();
      version = control.version();
      barrier = status.last().index();
      holdEndsAt = now + (long) HOLD_TIMEOUTS * context.options.electionTicks();
    }
    if (poll == null) {
      if (now < dueAt || status.appliedIndex() < barrier || !MemberQueries.isAvailable(status)) {
        return;
      }
      isReported = false;
      poll =
          open().schedule(now, context.options.heartbeatTicks(), context.options.electionTicks());
    }
    poll.ask(status.membership(), now);
    Map<Long, byte[]> answers = new TreeMap<>(poll.answers);
    if (poll.isOverdue(now)
        || status.membership().members().stream()
            .allMatch(member -> answers.containsKey(member.id()) || !isUp(member))) {
      decide(status, answers, poll.isOverdue(now));
    }
  }

  private boolean isUp(Member member) {
    return member.id() == context.identity.member().id()
        || context.transport.isReachable(member.id());
  }

  private void decide(Status status, Map<Long, byte[]> answers, boolean isOverdue) {
    MachineFacts.Agreement agreed = facts.agree(answers, status.membership(), lastIndex);
    byte[] entry = agreed.entry();
    if (group.isOut() || (entry != null && !append(entry) && !isOverdue)) {
      return; // the next iteration tries again
    }
    if (!agreed.conflict().isEmpty() && !agreed.conflict().equals(conflict)) {
      LOG.error(
          "member {}: group {} takes no command, because its members have different builds or environments, and no majority has the same: {}. Start all with the same (see docs/4-operate/runbook.md#other-facts)",
          context.identity.member(),
          group.id(),
          agreed.conflict());
    }
    conflict = agreed.conflict();
    stop();
    holdEndsAt = 0;
    pause(conflict.isEmpty() ? MAX_PAUSE_TIMEOUTS : SHORT_PAUSE_TIMEOUTS);
  }

  private void pause(int maxTimeouts) {
    long timeouts = ExponentialBackoff.delay(1, maxTimeouts, pauses++);
    dueAt = group.ticks() + timeouts * context.options.electionTicks();
  }

  private boolean append(byte[] entry) {
    wake.run();
    ProposeResult result = core.proposeUnchecked(List.of(entry));
    if (result.isAccepted()) {
      barrier = result.first().index();
    }
    return result.isAccepted();
  }

  void stop() {
    if (poll != null) {
      poll.close();
      poll = null;
    }
  }
}
