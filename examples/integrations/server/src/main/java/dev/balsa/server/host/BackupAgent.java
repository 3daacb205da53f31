// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs up one member whenever that is due.
 *
 * <p>After a failure, such as a lack of disk space, it pauses for 5 s. The pause doubles with each
 * further failure, up to the backup interval or an hour, whichever is shorter.
 *
 * <p><b>Threads.</b> One calls {@link #poll}, which blocks. Any may read the metrics, which never
 * touch a disk.
 */
@NullMarked
final class BackupAgent {
  private static final Logger LOG = LoggerFactory.getLogger(BackupAgent.class);
  private static final long FIRST_RETRY_MILLIS = TimeUnit.SECONDS.toMillis(5);
  private static final long MAX_RETRY_MILLIS = TimeUnit.HOURS.toMillis(1);

  /** After an outage all members are due at once. They spread over this time. */
  private static final long CATCH_UP_MILLIS = TimeUnit.SECONDS.toMillis(15);

  /** How often the folder is listed between backups. */
  private static final long INSPECT_MILLIS = TimeUnit.SECONDS.toMillis(10);

  /** {@code atMillis} is on the monotonic clock. */
  private record Verified(BackupPart part, long atMillis) {}

  private final RaftNode<?> node;
  private final BackupPlan plan;
  private final BackupSpace space;
  private final NanoClock clock;
  private final RewindReach reach;
  private final FolderWatch watch;
  private final AtomicLong failures = new AtomicLong();
  private volatile @Nullable Verified last;
  private @Nullable BackupFolder resumed;
  private long servingSinceMillis;
  private long failedAtMillis;
  private long inspectedAtMillis;

  /** 0 unless the latest attempt has failed. */
  private volatile long retryMillis;

  BackupAgent(
      RaftNode<?> node,
      @Nullable LogEngine log,
      BackupPlan plan,
      BackupSpace space,
      NanoClock clock) {
    this.node = node;
    this.plan = plan;
    this.space = space;
    this.clock = clock;
    this.reach = new RewindReach(node, log);
    this.watch = new FolderWatch(space.layout().root());
    servingSinceMillis = nowMillis();
    inspectedAtMillis = nowMillis() - INSPECT_MILLIS;
  }

  void poll() {
    maybeInspect();
    if (retryMillis > 0 && nowMillis() - failedAtMillis < retryMillis) {
      return;
    }
    try {
      BackupFolder folder = currentFolder();
      if (!folder.equals(resumed)) {
        resume(folder);
      }
      if (node.status().leader() == 0 || !node.condition().permits(Use.READ)) {
        servingSinceMillis = nowMillis();
      } else if (isDue()) {
        backUp(folder);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | ExecutionException | RuntimeException | OutOfMemoryError e) {
      if (!Thread.currentThread().isInterrupted()) {
        onFailure(e);
      }
    }
  }

  /** Updates the gauges, also while backups pause. If the folder is unusable, those report it. */
  private void maybeInspect() {
    if (nowMillis() - inspectedAtMillis < INSPECT_MILLIS && !reach.isOutdated()) {
      return;
    }
    inspectedAtMillis = nowMillis();
    try {
      BackupFolder folder = currentFolder();
      watch.check(folder);
      var _ = reach.update(folder);
    } catch (IOException | RuntimeException e) {
      LOG.debug("cannot inspect {}", plan.directory(), e);
    }
  }

  /** Continues from the newest file, so that restarts do not push out the older ones. */
  private void resume(BackupFolder folder) throws IOException {
    last = null;
    for (Path file : folder.upTo(node.status().last().index())) {
      try {
        BackupPart part = BackupFolder.verify(file);
        if (reach.isOfOtherHistory(part)) {
          continue;
        }
        long ageMillis = Math.abs(clock.epochMillis() - part.takenAt().toEpochMilli());
        last = new Verified(part, nowMillis() - ageMillis);
        break;
      } catch (IOException e) {
        if (Thread.currentThread().isInterrupted()) {
          throw e;
        }
        LOG.warn("the backup {} is unusable; check its disk: {}", file, e.toString());
      }
    }
    resumed = folder;
    retryMillis = 0;
  }

  /**
   * Each member has its own slot in every interval of the wall clock. It skips a slot that comes
   * within half an interval of its last backup. That is measured on the monotonic clock, so backups
   * stay between 0.5 and 1.5 intervals apart however the wall clock jumps.
   */
  private boolean isDue() {
    long interval = plan.intervalMillis();
    if (nowMillis() - servingSinceMillis < offsetIn(Math.min(interval, CATCH_UP_MILLIS))) {
      return false;
    }
    long slot = nowMillis() - millisSinceSlot();
    Verified backup = last;
    return backup == null || slot - backup.atMillis >= interval / 2;
  }

  long millisSinceSlot() {
    long interval = plan.intervalMillis();
    return Math.floorMod(clock.epochMillis() - offsetIn(interval), interval);
  }

  /** Spreads the members evenly over a period, in the order of their ids. */
  private long offsetIn(long periodMillis) {
    List<Member> members = node.status().membership().members();
    long rank = members.stream().filter(each -> each.id() < node.self().id()).count();
    return periodMillis * rank / Math.max(1, members.size());
  }

  private BackupFolder currentFolder() {
    return BackupFolder.of(plan.directory(), node);
  }

  private void backUp(BackupFolder folder)
      throws IOException, ExecutionException, InterruptedException {
    // A new member learns its founding only as it catches up.
    node.readIndex().get();
    if (!folder.equals(currentFolder())) {
      return;
    }
    watch.prepare(folder);
    try (BackupWriter writer = folder.begin()) {
      Runnable spaceCheck = space.requireForCapture();
      // Fails on an odd member, and on one that lacks an acknowledged command.
      node.backup(writer.onProgress(progress -> spaceCheck.run()));
    }
    // A state that was recovered meanwhile must not replace the backups of the old history.
    if (folder.equals(currentFolder())) {
      publishAndPrune(folder);
    }
  }

  private void publishAndPrune(BackupFolder folder) throws IOException {
    BackupPart part = folder.publish();
    last = new Verified(part, nowMillis());
    retryMillis = 0;
    long self = node.self().id();
    LOG.info("member {} has written and verified the backup {}", self, folder.fileOf(part));
    Optional<Path> oldestReached = reach.update(folder);
    if (node.oddMembers().contains(self)
        || RunningNode.of(node).undecidedMembers().contains(self)) {
      // The older backups may be the only correct ones.
      LOG.warn("member {} deletes no backups while replicas differ; run balsa-admin status", self);
    } else {
      folder.prune(part, plan.keep(), oldestReached, reach::isAbandoned);
      var _ = reach.update(folder);
    }
  }

  private void onFailure(Throwable cause) {
    long doubled = Math.max(FIRST_RETRY_MILLIS, 2 * retryMillis);
    retryMillis = Math.min(doubled, Math.min(plan.intervalMillis(), MAX_RETRY_MILLIS));
    failedAtMillis = nowMillis();
    failures.incrementAndGet();
    LOG.warn(
        "member {}: the scheduled backup in {} has failed, and pauses for {} s: {}",
        node.self().id(),
        plan.directory(),
        retryMillis / 1000,
        cause.toString());
  }

  private long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime());
  }

  /** The age covers an attempt that hangs, and a member that cannot make one. */
  boolean isOverdue() {
    Verified backup = last;
    boolean isRecent = backup != null && nowMillis() - backup.atMillis <= 2 * plan.intervalMillis();
    return node.state() != NodeState.REMOVED && (!isRecent || retryMillis > 0);
  }

  boolean isRewindable() {
    Verified backup = last;
    return backup != null && reach.reaches(backup.part.index());
  }

  long reachEpochSeconds() {
    return reach.epochSeconds();
  }

  boolean hasFolderVanished() {
    return watch.hasVanished();
  }

  long lastEpochSeconds() {
    Verified backup = last;
    return backup == null ? 0 : backup.part.takenAt().getEpochSecond();
  }

  long failures() {
    return failures.get();
  }
}
