// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.util.ExponentialBackoff;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this member can give a follower its state: whether checkpoints can be made, and
 * whether they and snapshots can be read. A leader that cannot transfers leadership.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class SnapshotSupply implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** After how many failed attempts a leader leaves the follower to another member. */
  public static final int MAX_FAILURES = 3;

  /** For how many election timeouts a failure is recent. A follower retries more often. */
  private static final int RECENT_TIMEOUTS = 10;

  /** For how many election timeouts an attempt may run at first; doubles, for one that is slow. */
  private static final int ATTEMPT_TIMEOUTS = 600;

  /** Watches the checkpoint that is being made. */
  public final Deadline checkpoint;

  /** Watches the snapshot that is being taken. */
  public final Deadline snapshot;

  private final HostContext context;
  private final GroupHandle group;
  private final long electionTicks;

  /** For the status: since the last success, while the last failure is recent. */
  private int failures;

  /** In this leadership. A checkpoint that was made may still be unreadable, so none resets it. */
  private int setbacks;

  private long failedAt;
  private boolean isLeader;
  private BooleanSupplier isAllowed = () -> true;

  public SnapshotSupply(HostContext context, GroupHandle group) {
    this.context = context;
    this.group = group;
    this.electionTicks = context.options.electionTicks();
    this.checkpoint = new Deadline("checkpoint");
    this.snapshot = new Deadline("snapshot");
  }

  /** Sets {@link #isAllowed}. Called before the group runs. */
  public void allowWhile(BooleanSupplier condition) {
    isAllowed = condition;
  }

  /** Whether this member may offer its state; false if a state check may have named it as odd. */
  public boolean isAllowed() {
    return isAllowed.getAsBoolean();
  }

  /** An attempt to make or send a follower's snapshot or checkpoint has failed. */
  public void onFailure(Exception cause) {
    long now = group.ticks();
    setbacks = now - failedAt > ATTEMPT_TIMEOUTS * electionTicks ? 1 : setbacks + 1;
    failedAt = now;
    failures++;
    if (cause instanceof TransferSpace.Shortage shortage) {
      group
          .health()
          .faults()
          .set(
              StorageFault.Step.SUPPLY,
              true,
              TransferSpace.describe(shortage.missingBytes, "make"));
    }
    context.metrics.snapshotFailures.add(1);
    group.touch();
    if (Integer.bitCount(failures) == 1 && !context.state.closing) {
      LOG.warn(
          "member {}: group {}: cannot provide a snapshot or checkpoint; if a follower needs one, this member transfers leadership when another can take it; failures in a row: {}",
          MemberId.text(context.identity.member().id()),
          group.id(),
          failures,
          cause);
    }
  }

  public void onCheckpointMade() {
    forgetFailures();
  }

  /** Ends the count unless a follower is still failing: a former leader has no other success. */
  public void onSnapshotStored() {
    if (!isLeader || !hasFailedRecently()) {
      forgetFailures();
    }
  }

  private void forgetFailures() {
    failures = 0;
    group.health().faults().clear(StorageFault.Step.SUPPLY);
  }

  public int failures() {
    return failures;
  }

  private boolean hasFailedRecently() {
    return group.ticks() - failedAt <= RECENT_TIMEOUTS * electionTicks;
  }

  /** Whether attempts keep failing, or the checkpoint is stuck. */
  public boolean isFailing() {
    return (setbacks >= MAX_FAILURES && hasFailedRecently()) || checkpoint.isOverdue();
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    isLeader = now.role() == RoleType.LEADER;
    setbacks = 0;
  }

  @Override
  public long dueTick() {
    return Math.min(failuresExpireAt(), Math.min(checkpoint.dueAt, snapshot.dueAt));
  }

  /** Once no follower asks any more, an idle member has no success that could end the count. */
  private long failuresExpireAt() {
    boolean isAttempting = checkpoint.isRunning() || snapshot.isRunning();
    return failures == 0 || isAttempting ? NEVER : failedAt + RECENT_TIMEOUTS * electionTicks + 1;
  }

  @Override
  public void onTick(long now) {
    checkpoint.check(now);
    snapshot.check(now);
    if (now >= failuresExpireAt()) {
      forgetFailures();
    }
  }

  /** The time limit of work that cannot be interrupted. */
  public final class Deadline {
    private final String what;
    private long timeouts;
    private long dueAt = NEVER;
    private boolean isOverdue;

    private Deadline(String what) {
      this.what = what;
    }

    public void start() {
      dueAt = group.ticks() + limit();
      group.touch();
    }

    private long limit() {
      return ExponentialBackoff.delay(ATTEMPT_TIMEOUTS * electionTicks, Long.MAX_VALUE, timeouts);
    }

    public void end() {
      dueAt = NEVER;
      isOverdue = false;
    }

    private boolean isRunning() {
      return dueAt != NEVER || isOverdue;
    }

    public boolean isOverdue() {
      return isOverdue;
    }

    private void check(long now) {
      if (now >= dueAt) {
        dueAt = NEVER;
        isOverdue = true;
        long seconds = context.options.tick().multipliedBy(limit()).toSeconds();
        timeouts++;
        onFailure(new IOException("the " + what + " is not complete after " + seconds + " s"));
      }
    }
  }
}
