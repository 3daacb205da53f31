// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.storage.LogWorker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes one group's obsolete snapshots once the log's record of a newer one is durable, and then
 * answers the callers of {@code takeSnapshot()}, who expect the disk space to be free.
 *
 * <p><b>Threads.</b> The loop's alone; the snapshot worker removes the files.
 */
@NullMarked
final class SnapshotCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private record Answer(SnapshotAsk ask, long index) {}

  private final HostContext context;
  private final GroupHandle group;
  private final LogWorker log;

  /** Callers whose snapshot exists, and who wait until the space that it frees is released. */
  private final List<Answer> answers = new ArrayList<>();

  /** How many of the first answers wait only for a release that has begun. */
  private int releasing;

  /** The core has compacted its log, and no Ready has carried the record of that yet. */
  private boolean isRecordDue;

  /** The snapshot of the latest record that is being written to the log. */
  private @Nullable EntryId recorded;

  /** The Ready that carries that record. */
  private long recordedBy;

  SnapshotCleaner(HostContext context, GroupHandle group, LogWorker log) {
    this.context = context;
    this.group = group;
    this.log = log;
  }

  boolean isRecording() {
    return isRecordDue || recorded != null;
  }

  boolean isRecordedBy(long ready) {
    return ready == recordedBy;
  }

  void onCompacted() {
    isRecordDue = true;
  }

  /** These callers are to be answered with this index when the space is released. */
  void answerLater(List<SnapshotAsk> asks, long index) {
    for (SnapshotAsk ask : asks) {
      answers.add(new Answer(ask, index));
    }
    if (!isRecording()) {
      release(null);
    }
  }

  /** Returns the callers that have not been answered, and forgets them. */
  List<SnapshotAsk> stop() {
    List<SnapshotAsk> open = answers.stream().map(Answer::ask).toList();
    answers.clear();
    return open;
  }

  /** This Ready is on its way to the log. */
  void onReady(Ready ready) {
    Persist persist = ready.persist();
    if (persist.reset() != null) {
      recorded = persist.reset().id();
    } else if (persist.compaction() != null) {
      recorded = persist.compaction().snapshot().id();
    } else {
      return;
    }
    isRecordDue = false;
    recordedBy = ready.number();
  }

  /**
   * This Ready is durable; returns whether the latest record is among what it covers. Older
   * snapshots may go only then: after a crash the log would otherwise begin with one that is gone.
   */
  boolean onPersisted(long number) {
    EntryId oldest = recorded;
    if (oldest == null || number < recordedBy) {
      return false;
    }
    recorded = null;
    release(oldest);
    return true;
  }

  /**
   * Removes the snapshots before {@code oldest}, unless that is null, and then answers those who
   * asked for a snapshot, once the log engine has released its files as well.
   */
  private void release(@Nullable EntryId oldest) {
    int count = isRecordDue ? 0 : answers.size() - releasing;
    if (oldest == null && count == 0) {
      return;
    }
    releasing += count;
    Runnable removal =
        () -> {
          if (oldest != null) {
            retainFrom(oldest);
          }
          if (count > 0) {
            log.releaseSpace(() -> group.post(() -> answer(count)));
          }
        };
    // By way of the state machine's queue, where it may still wait to be restored from an older
    // one: it would find that gone, and the member would stop.
    group.applies().add(Task.of(() -> context.snapshotsOf(group.id()).add(Task.of(removal))));
  }

  private void answer(int count) {
    List<Answer> done = answers.subList(0, count);
    for (Answer answer : done) {
      group.applies().add(Task.of(() -> answer.ask().succeed(answer.index())));
    }
    done.clear();
    releasing -= count;
  }

  /** Called by the snapshot worker. */
  private void retainFrom(EntryId oldest) {
    try {
      context.storage.snapshots().retainFrom(group.id(), oldest);
    } catch (IOException e) {
      LOG.warn("group {}: snapshots before {} could not be removed", group.id(), oldest, e);
    }
  }
}
