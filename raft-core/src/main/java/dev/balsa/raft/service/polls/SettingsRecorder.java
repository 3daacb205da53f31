// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import static dev.balsa.raft.model.GatedFeature.STRICT_MODE_KEEPS_VALUES;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.ClusterMode;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.util.ExponentialBackoff;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a typed group's settings once its members state the same ones.
 *
 * <p>Only a leader whose own statement differs from the recorded settings polls the members: when
 * it is elected, when the configuration or version changes, when a follower reports a difference,
 * and otherwise at growing intervals. Polls do not wake a sleeping group. In a new group, and in
 * one whose members have all just started, commands wait for the first poll.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class SettingsRecorder implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** The questions: "state your settings", and "mine differ from the recorded ones". */
  private static final byte STATE = 0;

  private static final byte CHANGED = 1;

  /** Forwarded commands beyond this are dropped, as the network might drop them. */
  private static final long MAX_HELD_BYTES = 16 << 20;

  /** In election timeouts. The poll takes several round trips, which may be slow. */
  private static final int HOLD_TIMEOUTS = 10;

  /** The same for a group with data, whose members have all just started. */
  private static final int START_HOLD_TIMEOUTS = 2;

  private static final int MAX_PAUSE_TIMEOUTS = 64;

  /** What the recorder needs from the other parts of its group. */
  public record Hooks(
      Runnable wake,
      Runnable releaseProposals,
      Consumer<Message> deliver,
      @Nullable FirstRaise firstRaise,
      @Nullable FactsRecorder facts) {}

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final ShapeChecks checks;
  private final TypedControl control;
  private final SettingsControl settings;
  private final Hooks hooks;

  /** Forwarded commands that wait. Refusing them would be unsafe if one is a copy. */
  private final Queue<Propose> held = new ArrayDeque<>();

  private long heldBytes;
  private boolean holdsOwn;
  private long holdEndsAt;
  private long startHoldEndsAt;

  /** Whether the group has had no leader that accepted commands since this member started. */
  private boolean isStarting = true;

  private boolean hasWarnedOfLevel;

  private boolean leads;
  private long term = -1;
  private long reportedTerm = -1;

  /** Until this index is applied, the log may hold settings that the machine does not show. */
  private long barrier;

  private @Nullable Poll<byte[]> poll;
  private long dueAt;
  private long pauses;
  private boolean areShapesTooLarge;

  /** The last committed configuration that allows polls, and the application version. */
  private @Nullable EntryId configuration;

  private int version;

  public SettingsRecorder(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberQueries queries,
      ShapeChecks checks,
      TypedControl control,
      Hooks hooks) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.checks = checks;
    this.control = control;
    this.settings = control.settingsControl();
    this.hooks = hooks;
    var _ = reportMode(); // so that a group that starts next knows the mode of this one
    queries.answer(Topics.SETTINGS, this::onQuestion);
    core.beforeProposal(this::beforeProposal);
  }

  /** Shows this group's mode to the host, and returns whether the host wants strict mode. */
  private boolean reportMode() {
    boolean isRecorded = settings.isRecorded();
    return context.mode.onGroup(
        new ClusterMode.Group(
            settings.isNewGroup() || settings.isNewImport(),
            settings.isStrict(),
            isRecorded,
            !isRecorded && settings.wantsChange(/* strict= */ false)));
  }

  private boolean asksForStrict() {
    return reportMode() && (!settings.hasOldRows() || canKeepConversions());
  }

  /**
   * Strict mode binds decimals as numbers and reads times in UTC, so an old key would no longer
   * match, and an old time would move. Below this level, the log cannot say to keep the old rules.
   */
  private boolean canKeepConversions() {
    Membership members = core.status().membership();
    if (STRICT_MODE_KEEPS_VALUES.isOn(members.featureLevel())) {
      return true;
    }
    if (!hasWarnedOfLevel && EstablishedGroups.isEstablished(members)) {
      hasWarnedOfLevel = true;
      LOG.warn(
          "member {}: group {} has rows, and stays outside strict mode below feature level {}, because its stored values would change their meaning; run 'balsa-admin raise-level'",
          context.identity.member(),
          core.status().group(),
          STRICT_MODE_KEEPS_VALUES.level());
    }
    return false;
  }

  private boolean wantsChange() {
    return settings.wantsChange(asksForStrict());
  }

  private void onQuestion(long from, byte[] question, Consumer<byte[]> reply) {
    if (question.length == 1 && question[0] == STATE) {
      reply.accept(settings.statement(asksForStrict()));
    } else if (question.length == 1 && question[0] == CHANGED) {
      pollSoon();
      if (poll != null) {
        poll.forget(from); // the answer may be from before a restart
      }
    }
  }

  private void pollSoon() {
    dueAt = 0;
    pauses = 0;
  }

  // ---------------------------------------------------------------- the first commands

  private @Nullable Refusal beforeProposal() {
    if (!mustHold()) {
      return null;
    }
    // The proposer keeps commands that are refused for this reason, and tries them again.
    holdsOwn = true;
    return new Refusal(Refusal.Reason.TRANSFERRING, context.identity.member().id());
  }

  /** A leader checks each forwarded command. */
  @Override
  public boolean hasWork() {
    return leads || holdsOwn || !held.isEmpty();
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof Propose forwarded) || (held.isEmpty() && !mustHold())) {
      return false;
    }
    heldBytes = held.isEmpty() ? 0 : heldBytes;
    if (heldBytes < MAX_HELD_BYTES) {
      held.add(forwarded);
      heldBytes += Entry.OVERHEAD_BYTES;
      forwarded.payloads().forEach(command -> heldBytes += Entry.OVERHEAD_BYTES + command.length);
    }
    return true;
  }

  private boolean mustHold() {
    return precedesFacts() || (hooks.facts != null && hooks.facts.holdsCommands());
  }

  /** An entry before the settings would make a restarted member take its group for an old one. */
  private boolean precedesFacts() {
    return (hooks.firstRaise != null && hooks.firstRaise.holdsCommands()) || awaitsSettings();
  }

  /** A command that came first would run without strict mode, and be replayed unchecked. */
  private boolean awaitsSettings() {
    if (!(isStarting || settings.isNewGroup()) || !wantsChange()) {
      return false;
    }
    Status status = core.status();
    if (status.role() != RoleType.LEADER) {
      return false;
    }
    advance(status);
    if (settings.isNewGroup()) {
      return group.ticks() < holdEndsAt;
    }
    // All members may have a new schema step, under which a violation would halt them all.
    isStarting =
        group.ticks() < Math.min(holdEndsAt, startHoldEndsAt)
            && status.membership().members().stream().allMatch(this::isUp);
    return isStarting;
  }

  private boolean isUp(Member member) {
    return member.id() == context.identity.member().id()
        || context.transport.isReachable(member.id());
  }

  // ---------------------------------------------------------------- polls

  @Override
  public void beforeTick() {
    if (!leads || !wantsChange()) {
      closePoll();
      dueAt = 0;
    } else if (poll != null || dueAt <= group.ticks()) {
      advance(core.status());
    }
    if (hooks.facts != null && hooks.facts.dueTick() <= group.ticks() + 1) {
      if (!leads) {
        hooks.facts.report(core.status());
      } else if (!precedesFacts()) {
        hooks.facts.advance(core.status());
      }
    }
    if ((holdsOwn || !held.isEmpty()) && !mustHold()) {
      List<Propose> released = List.copyOf(held);
      held.clear();
      holdsOwn = false;
      released.forEach(hooks.deliver);
      hooks.releaseProposals.run();
    }
  }

  private void advance(Status status) {
    long now = group.ticks();
    if (status.role() != RoleType.LEADER) {
      return;
    }
    if (term != status.hardState().term()) {
      closePoll();
      pollSoon();
      term = status.hardState().term();
      barrier = status.last().index();
      holdEndsAt = now + (long) HOLD_TIMEOUTS * context.options.electionTicks();
      startHoldEndsAt = now + (long) START_HOLD_TIMEOUTS * context.options.electionTicks();
    }
    noteChanges(status);
    if (!MemberQueries.isAvailable(status)) {
      closePoll();
      dueAt = NEVER;
      return;
    }
    if (poll == null) {
      if (now < dueAt || status.appliedIndex() < barrier) {
        return;
      }
      poll = queries.open(Topics.SETTINGS, new byte[] {STATE});
      poll.schedule(now, context.options.heartbeatTicks(), context.options.electionTicks());
    }
    poll.ask(status.membership(), now);
    Map<Long, byte[]> answers = new TreeMap<>(poll.answers);
    boolean isOverdue = poll.isOverdue(now);
    if (isOverdue
        || status.membership().members().stream()
            .allMatch(member -> answers.containsKey(member.id()) || !isUp(member))) {
      decide(status, answers, isOverdue);
    }
  }

  private void decide(Status status, Map<Long, byte[]> answers, boolean isOverdue) {
    Membership members = status.membership();
    boolean isComplete = members.members().stream().allMatch(m -> answers.containsKey(m.id()));
    // A member that is down may run other code. Only a group without data does not wait for it.
    boolean mayDecide =
        isComplete || (settings.isNewGroup() && Quorum.of(members).isMetBy(answers::containsKey));
    Map<Long, byte[]> outliers = settings.outliers(answers, members);
    outliers.forEach(checks::send);
    // The other members would misread their commands, or stop at them.
    held.removeIf(forwarded -> outliers.containsKey(forwarded.from()));
    byte[] entry =
        mayDecide ? settings.entry(answers.values(), isComplete, !areShapesTooLarge) : null;
    if (group.isOut() || (entry != null && !append(entry) && !isOverdue)) {
      return; // the next iteration tries again
    }
    closePoll();
    holdEndsAt = mayDecide ? 0 : holdEndsAt;
    long timeouts = ExponentialBackoff.delay(1, MAX_PAUSE_TIMEOUTS, pauses++);
    dueAt = group.ticks() + timeouts * context.options.electionTicks();
  }

  private boolean append(byte[] entry) {
    hooks.wake.run();
    ProposeResult result = core.proposeUnchecked(List.of(entry));
    if (result.isAccepted()) {
      barrier = result.first().index();
    } else if (result.refusal().reason() == Refusal.Reason.TOO_LARGE && !areShapesTooLarge) {
      areShapesTooLarge = true;
      LOG.warn(
          "member {}: group {}: its record shapes take {} bytes, so changes to them are not detected; raise maxCommandBytes",
          context.identity.member(),
          group.id(),
          entry.length);
    }
    return result.isAccepted();
  }

  /** Answers count only for the configuration in which they were asked. */
  private void noteChanges(Status status) {
    EntryId current = MemberQueries.isAvailable(status) ? status.membership().id() : null;
    if (!Objects.equals(current, configuration) || version != control.version()) {
      configuration = current;
      version = control.version();
      closePoll();
      pollSoon();
    }
  }

  @Override
  public void onStatus(Status status) {
    if (hooks.facts != null) {
      hooks.facts.onStatus(status);
    }
    if (!wantsChange()) {
      return;
    }
    noteChanges(status);
    Member leader = status.membership().member(status.leader());
    if (leader != null
        && status.role() == RoleType.FOLLOWER
        && reportedTerm != status.hardState().term()
        && MemberQueries.isAvailable(status)) {
      reportedTerm = status.hardState().term();
      queries.notify(leader.memberId(), Topics.SETTINGS, new byte[] {CHANGED});
    }
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    leads = now.role() == RoleType.LEADER;
    isStarting &= leads || now.leader() == 0;
    reportedTerm = -1;
    dueAt = 0;
    if (hooks.facts != null) {
      hooks.facts.onSoftState();
    }
  }

  @Override
  public long dueTick() {
    return Math.min(settingsDueTick(), hooks.facts == null ? NEVER : hooks.facts.dueTick());
  }

  private long settingsDueTick() {
    if (holdsOwn || !held.isEmpty() || poll != null) {
      return EACH_TICK;
    }
    if (!leads || !wantsChange()) {
      return NEVER;
    }
    return dueAt <= group.ticks() ? EACH_TICK : dueAt;
  }

  @Override
  public void stop() {
    closePoll();
    if (hooks.facts != null) {
      hooks.facts.stop();
    }
  }

  private void closePoll() {
    if (poll != null) {
      poll.close();
      poll = null;
    }
  }
}
