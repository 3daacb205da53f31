// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.service.control.TypedControl;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader of a new group whose machine has migrations or an earlier release: raises the
 * application version to the highest that all members support. {@link SettingsRecorder} keeps
 * commands waiting until then. Each leader makes one attempt, so a refused migration is tried again
 * after it was corrected.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class FirstRaise implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private enum Step {
    MARK,
    POLL,
    PROPOSING,
    PROPOSED,
    REFUSED,
    NOT_NEEDED
  }

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MigrationPolls polls;
  private final TypedControl control;
  private final Runnable wake;
  private Step step = Step.MARK;
  private long term = -1;

  /** Until this index is applied, the log may hold commands that the machine does not show. */
  private long barrier;

  private int version;
  private @Nullable Poll<byte[]> poll;
  private boolean isWaiting;

  public FirstRaise(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MigrationPolls polls,
      TypedControl control,
      Runnable wake) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.polls = polls;
    this.control = control;
    this.wake = wake;
    this.isWaiting = polls.migrations.awaitsFirstRaise();
    polls.migrations.logAs(group.id(), context.clock::nanoTime);
  }

  /** Whether this member leads, and must append no command yet. */
  boolean holdsCommands() {
    if (!polls.migrations.awaitsFirstRaise() || core.status().role() != RoleType.LEADER) {
      return false;
    }
    Status status = core.status();
    if (term != status.hardState().term()) {
      stop();
      term = status.hardState().term();
      step = Step.MARK;
      barrier = status.last().index();
      version = Math.min(control.supportedVersion(), polls.migrations.firstRaiseLimit());
    }
    // Ahead of the settings, after which the group would no longer look new. The second look at the
    // machine sees what it has applied since the first.
    if (step == Step.MARK
        && status.appliedIndex() >= barrier
        && polls.migrations.awaitsFirstRaise()) {
      wake.run();
      ProposeResult mark = core.proposeUnchecked(List.of(polls.migrations.newGroupEntry()));
      step = mark.isAccepted() ? Step.POLL : Step.MARK;
    }
    return step != Step.PROPOSING && step != Step.NOT_NEEDED;
  }

  @Override
  public boolean hasWork() {
    return isWaiting;
  }

  @Override
  public void beforeTick() {
    isWaiting = holdsCommands() && step != Step.PROPOSED && step != Step.REFUSED;
    if (!isWaiting) {
      stop();
    } else if (step == Step.POLL && MemberQueries.isAvailable(core.status())) {
      ask(core.status().membership());
    }
  }

  private void ask(Membership members) {
    long now = group.ticks();
    long timeout = context.options.electionTicks();
    Poll<byte[]> asked = poll == null ? polls.open(version).schedule(now, 1, timeout) : poll;
    poll = asked;
    asked.ask(members, now);
    List<Long> awaited = new ArrayList<>();
    for (Member member : members.members()) {
      MigrationPolls.Answer answer = MigrationPolls.Answer.of(asked, member.id());
      if (answer != null && answer.supportedVersion() < version) {
        version = answer.supportedVersion();
        stop(); // the digests are those of the higher version
        return;
      } else if (answer == null || answer.differsFrom(polls.migrations.digest(version))) {
        awaited.add(member.id());
      }
    }
    String failure = polls.migrations.trialFailure(version);
    if (version <= control.version()) {
      step = Step.NOT_NEEDED;
    } else if (awaited.isEmpty() && failure != null) {
      // The other founders have the same schema and migrations. In the log these would halt them.
      LOG.error(
          "group {} is new, and takes no command because its migrations fail: {}. Correct them, and restart the members",
          group.id(),
          failure);
      step = Step.REFUSED;
    } else if (awaited.isEmpty()) {
      wake.run();
      step = Step.PROPOSING; // so that only the settings and the time come first
      ProposeResult raise = core.propose(List.of(control.versionEntry(version)));
      step = raise.isAccepted() ? Step.PROPOSED : Step.POLL;
    } else if (asked.isOverdue(now)) {
      LOG.warn(
          "group {} is new, and takes no command before it has run its migrations: members {} do not answer, or have other migrations; start them with the same code",
          group.id(),
          awaited);
      stop();
    }
  }

  @Override
  public long dueTick() {
    return isWaiting ? EACH_TICK : NEVER;
  }

  @Override
  public void stop() {
    if (poll != null) {
      poll.close();
      poll = null;
    }
  }
}
