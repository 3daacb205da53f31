// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.WorkerAgent;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes what the groups promise, and vouches for it: everything that waits, of all groups, with
 * one write and one sync; while that runs, the next batch gathers.
 *
 * <p>A turn takes one step of what is under way, such as the write or the sync, so that whoever
 * turns the worker decides how long each takes and what happens in between. Nothing is vouched for
 * before the last step. A write for which the disk has no room waits for some; one that still waits
 * when the host is to stop is given up, as a crash would.
 *
 * <p>While writes are held back for lack of disk space, their compactions overtake them, since
 * those free the space. That is safe: a compaction concerns only entries that are applied, and so
 * durable.
 *
 * <p>It sends the acknowledgements itself, so that a follower's answer does not wait for a turn of
 * the loop, and only then tells the loop.
 */
public final class LogWorker extends WorkerAgent {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** How long a write that found no room on the disk waits before it looks again. */
  public static final long LOOK_AGAIN_NANOS = 500_000_000;

  private final HostContext context;
  private final Mailbox mailbox;
  private final List<GroupWrite> writes = new ArrayList<>();
  private final List<Task> others = new ArrayList<>();
  private Runnable onStopped;
  private final LogBudget budget;
  private final GroupChanges changes;
  private final DirectoryWatch directory;
  private final EntryCopies copies = new EntryCopies();
  private final DurableEndTimer durableEnd = new DurableEndTimer();

  /** The first and last task that are taken from the mailbox and not submitted; null if none. */
  private Task waiting;

  private Task lastWaiting;

  /** The log engine has no space for the first of them. */
  private boolean isHeldBack;

  /** Whose compactions are being written ahead of their turn. */
  private final List<LogWrite> overtaking = new ArrayList<>();

  /** A compaction has been written, and the engine may have space to reclaim. */
  private boolean mayReclaim;

  private final boolean hadReclaimWork;
  private boolean hasWritten;

  /** Whether the last submission was for reclaiming: writes get every other one. */
  private boolean hasJustReclaimed;

  /** To be run when the engine has released all the space that it can. */
  private final List<Runnable> onReleased = new ArrayList<>();

  private boolean isClosed;

  /** What is being written, and waits to be vouched for; null if nothing is. */
  private Task underWay;

  /** How far the log engine is with it; null if there is nothing for it to do. */
  private LogEngine.Submission submission;

  private long submittedNanos;

  /** What the loops were told last. */
  private boolean isFull;

  private boolean isSpaceLow;

  /** The write under way has found no room on the disk, and looks again when it is time. */
  private boolean waitsForRoom;

  private long lookAgainNanos;

  private volatile boolean mayWait = true;

  /** A write was given up; then nothing after it may be written. */
  private boolean hasGivenUp;

  /**
   * The steps of {@link #work}; one that returns false ends it. The JIT compiler does not inline a
   * call with this many targets, so a rare branch makes it recompile one step instead of all.
   */
  private final BooleanSupplier[] steps = {
    this::runTimers, this::maybeBegin, this::maybeAdvance, this::maybeFinish
  };

  public LogWorker(HostContext context) {
    super("log", context.writes, context);
    this.context = context;
    this.mailbox = context.writes;
    this.budget = new LogBudget(context);
    this.changes = new GroupChanges(context);
    this.directory = new DirectoryWatch(context);
    this.hadReclaimWork = context.storage.hasReclaimWork();
  }

  /** Resumes the last process's deletions. Until the start, another thread may add groups. */
  public void onStart() {
    if (hadReclaimWork) {
      reclaimSoon();
    }
  }

  /** Creates and deletes groups in the log. For any thread. */
  public GroupChanges changes() {
    return changes;
  }

  /** The byte totals of the groups that share this log. For any thread. */
  public LogBudget budget() {
    return budget;
  }

  /** Has the engine release unused disk space, and then runs {@code done}. For any thread. */
  public void releaseSpace(Runnable done) {
    mailbox.add(new Release(done));
  }

  /** Has the engine reclaim space and set corrupt files aside. For any thread. */
  public void reclaimSoon() {
    mailbox.add(new Release(null));
  }

  /** Stores intact copies of corrupt entries, if it can, and runs {@code onEnded}. Any thread. */
  public void repair(GroupHandle group, List<Entry> entries, Runnable onEnded) {
    copies.add(group, entries, onEnded);
    reclaimSoon();
  }

  /** Does not wait behind writes that are held back. */
  private final class Release extends Task {
    private final Runnable done;

    Release(Runnable done) {
      this.done = done;
    }

    @Override
    public void run() {
      if (done != null) {
        onReleased.add(done);
      }
      mayReclaim = true;
    }
  }

  /**
   * Asks to close the log engine after what was handed over so far; then runs {@code onStopped}.
   */
  public void stop(Runnable onStopped) {
    mailbox.add(Task.of(() -> this.onStopped = onStopped));
  }

  /**
   * From now on a write for which there is no room is given up: the host is to stop, and that is
   * not to wait for a person. For any thread.
   */
  public void waitNoLonger() {
    mayWait = false;
  }

  @Override
  public int work() {
    for (BooleanSupplier step : steps) {
      if (!step.getAsBoolean()) {
        return 0;
      }
    }
    return 1;
  }

  private boolean runTimers() {
    if (!isClosed) {
      directory.maybeCheck();
    }
    if (durableEnd.isPending() && durableEnd.expire(context.clock.nanoTime()) && !isClosed) {
      context.storage.recordDurableEnd();
    }
    return true;
  }

  private boolean maybeBegin() {
    return submission != null || begin();
  }

  private boolean maybeAdvance() {
    if (waitsForRoom && !mayWait) {
      giveUp();
    } else if (waitsForRoom && context.clock.nanoTime() - lookAgainNanos < 0) {
      return false;
    }
    if (submission != null) {
      advance();
    }
    return true;
  }

  private boolean maybeFinish() {
    if (submission == null) {
      finish();
    }
    return true;
  }

  @Override
  public long dueNanos() {
    long due = durableEnd.earlierOf(writeDueNanos());
    return isClosed ? due : directory.earlierOf(due);
  }

  private long writeDueNanos() {
    if (submission != null) {
      return waitsForRoom ? lookAgainNanos : Long.MAX_VALUE;
    }
    if (mayReclaim || changes.isDue() || copies.isDue() || (waiting != null && !isHeldBack)) {
      // Due already, and no longer in the mailbox that would wake this worker.
      return submittedNanos;
    }
    return isHeldBack ? lookAgainNanos : Long.MAX_VALUE;
  }

  private void giveUp() {
    waitsForRoom = false;
    hasGivenUp = true;
    submission = null;
  }

  private boolean mayWrite() {
    return !context.state.hasFailed() && !hasGivenUp && !isClosed;
  }

  /** Hands the next piece of work to the log engine; false if there is none now. */
  private boolean begin() {
    boolean hasNewCompaction = takeMail();
    writes.clear();
    hasGivenUp |= isHeldBack && !mayWait;
    isHeldBack &= mayWrite();
    submittedNanos = context.clock.nanoTime();
    try {
      if (isHeldBack && hasNewCompaction && submitCompactions()) {
        return true;
      }
      if (isHeldBack) {
        changes.overtake();
      }
      if (changes.isDue()) {
        submission = changes.begin(mayWrite(), isFull);
        return true;
      }
      boolean isWriteDue = waiting != null && (!isHeldBack || submittedNanos - lookAgainNanos >= 0);
      if (copies.isDue() && !(isWriteDue && hasJustReclaimed)) {
        // Without space it would wait, and keep back the compactions that free some.
        submission = copies.begin(context.storage, mayWrite() && !isHeldBack);
        hasJustReclaimed = true;
        return true;
      }
      if (mayReclaim && !(isWriteDue && hasJustReclaimed)) {
        submitReclaim();
        return true;
      }
      hasJustReclaimed = false;
      if (isWriteDue) {
        submitWaiting();
      }
      return isWriteDue;
    } catch (Throwable e) {
      onFailed(e);
      return true;
    }
  }

  /** Appends what has arrived to what waits; returns whether a compaction is among it. */
  private boolean takeMail() {
    boolean hasCompaction = false;
    Task task = mailbox.takeAll();
    while (task != null) {
      Task following = task.next;
      task.next = null;
      if (task instanceof Release) {
        task.run();
      } else {
        changes.onTaken(task);
        hasCompaction |= task instanceof LogWrite write && write.persist.compaction() != null;
        if (waiting == null) {
          waiting = task;
        } else {
          lastWaiting.next = task;
        }
        lastWaiting = task;
      }
      task = following;
    }
    return hasCompaction;
  }

  /**
   * Submits everything that waits; if there is no space for that, the first; else holds all back.
   */
  private void submitWaiting() throws IOException {
    Task last = lastWaiting;
    if (!allocate(last)) {
      last = waiting;
      if (last == lastWaiting || !allocate(last)) {
        isHeldBack = true;
        lookAgainNanos = submittedNanos + LOOK_AGAIN_NANOS;
        submitCompactions();
        return;
      }
    }
    isHeldBack = false;
    underWay = waiting;
    waiting = last.next;
    lastWaiting = waiting == null ? null : lastWaiting;
    last.next = null;
    for (Task task = underWay; task != null; task = task.next) {
      if (!(task instanceof LogWrite)) {
        others.add(task);
      }
    }
    if (!writes.isEmpty() && mayWrite()) {
      submission = context.storage.submit(List.copyOf(writes));
    }
  }

  /** Collects the writes that wait, up to {@code last}; returns whether there is space for them. */
  private boolean allocate(Task last) throws IOException {
    writes.clear();
    for (Task task = waiting; task != last.next; task = task.next) {
      if (task instanceof LogWrite write && !write.persist.isEmpty() && !write.isDropped()) {
        writes.add(new GroupWrite(write.group.id(), write.toWrite()));
      }
    }
    return writes.isEmpty() || !mayWrite() || context.storage.allocate(writes);
  }

  /** Submits the compactions of the writes that are held back; false if there are none. */
  private boolean submitCompactions() throws IOException {
    writes.clear();
    for (Task task = waiting; task != null; task = task.next) {
      if (task instanceof LogWrite write && !write.isDropped()) {
        Persist compaction = write.takeCompaction();
        if (compaction != null) {
          writes.add(new GroupWrite(write.group.id(), compaction));
          overtaking.add(write);
        }
      }
    }
    if (!writes.isEmpty()) {
      submission = context.storage.submit(List.copyOf(writes));
    }
    return submission != null;
  }

  /** Submits a slice of reclaiming, if there is anything left to reclaim. */
  private void submitReclaim() throws IOException {
    submission = mayWrite() && mayWait ? context.storage.reclaim(!onReleased.isEmpty()) : null;
    hasJustReclaimed = submission != null;
    if (submission == null) {
      mayReclaim = false;
      onReleased.forEach(Runnable::run);
      onReleased.clear();
    }
  }

  /** One step; afterwards there may be nothing left for the log engine to do. */
  private void advance() {
    try {
      boolean hasEnded = submission.advance();
      waitsForRoom = !hasEnded && submission.waitsForRoom();
      if (hasEnded) {
        submission = null;
        onWritten();
      } else if (waitsForRoom) {
        lookAgainNanos = context.clock.nanoTime() + LOOK_AGAIN_NANOS;
        watchStorage();
      }
    } catch (Throwable e) {
      submission = null;
      waitsForRoom = false;
      onFailed(e);
    }
  }

  private void onFailed(Throwable cause) {
    context.state.fail(
        DataFiles.isInterrupt(cause)
            ? "an interrupt has closed the log's file; start the member again"
            : "the log could not be written; what is on the disk is not known",
        cause);
  }

  private void onWritten() {
    // Space may have been freed for what is held back.
    lookAgainNanos = context.clock.nanoTime();
    if (context.storage.canRecordDurableEnd()) {
      durableEnd.onWritten(lookAgainNanos);
    }
    // Any write can free many files, such as by moving the last entry out of the oldest.
    mayReclaim |= context.storage.hasReclaimWork();
    if (writes.isEmpty()) {
      return;
    }
    // The last process may have ended before it had reclaimed everything.
    mayReclaim |= !hasWritten;
    hasWritten = true;
    for (LogWrite write : overtaking) {
      write.group.post(() -> write.listener.onCompactionPersisted(write.number));
    }
    boolean mustSync = false;
    for (int i = 0; i < writes.size(); i++) {
      Persist persist = writes.get(i).persist();
      mustSync |= persist.mustSync();
      mayReclaim |= persist.compaction() != null || persist.reset() != null;
    }
    context.metrics.writeNanos.record(context.clock.nanoTime() - submittedNanos);
    context.metrics.readysPerWrite.record(writes.size());
    context.metrics.syncs.add(mustSync ? 1 : 0);
  }

  private void finish() {
    Task written = underWay;
    underWay = null;
    overtaking.clear();
    vouch(written);
    changes.onEnded(!context.state.hasFailed() && !hasGivenUp);
    copies.onEnded();
    // Who only waits for its turn has it now that all of this is written and sent.
    others.forEach(Task::run);
    others.clear();
    watchStorage();
    if (onStopped != null) {
      close();
    }
  }

  /** Asks for another look for room, as long as there is none. For any thread. */
  public void lookForRoom() {
    mailbox.add(Task.of(context.storage::retryStorage));
  }

  /** Tells all groups when room runs out, and when there is some again. */
  private void watchStorage() {
    if (context.state.hasFailed() || isClosed) {
      return;
    }
    context.storage.reserveSnapshotSpace(budget.nextSnapshotBytes());
    watchLowSpace();
    // What is left waiting after the first write alone had space may be held back again.
    boolean full = isHeldBack || context.storage.isStorageFull() || (isFull && waiting != null);
    if (full == isFull) {
      return;
    }
    isFull = full;
    if (!full) {
      LOG.info("member {}: storage has space again; commands are accepted", member());
    } else if (LOG.isWarnEnabled()) {
      LOG.warn(
          "member {}: storage is full ({}); commands are refused until {}",
          member(),
          isHeldBack || waitsForRoom ? "a write waits for disk space" : "the log cannot grow",
          context.options.snapshotEvery() == 0
              ? "disk space is freed or takeSnapshot() is called (snapshotEvery=0)"
              : "a snapshot of about "
                  + budget.nextSnapshotBytes()
                  + " bytes has compacted the log or disk space is freed");
    }
    context.loops.post(loop -> loop.onStorageFull(full));
  }

  private void watchLowSpace() {
    boolean low = context.storage.isStorageLow();
    if (low != isSpaceLow) {
      isSpaceLow = low;
      context.loops.post(loop -> loop.onSpaceLow(low));
    }
  }

  private void vouch(Task first) {
    if (context.state.hasFailed() || hasGivenUp) {
      // Nothing of this is known to be durable: an acknowledgement or a vote sent now might be
      // forgotten by a crash, and a committed entry be lost or two leaders elected with it.
      return;
    }
    int sent = 0;
    for (Task task = first; task != null; task = task.next) {
      // A group that has failed may have promised what it must not; nobody is to count on it.
      if (task instanceof LogWrite write && !write.group.health().hasFailed()) {
        for (Message message : write.promises()) {
          context.transport.send(write.group.id(), message);
          sent++;
        }
      }
    }
    if (sent > 0) {
      context.transport.flush();
      context.metrics.messagesSentAfterPersist.add(sent);
    }
    Task task = first;
    while (task != null) {
      Task following = task.next;
      if (task instanceof LogWrite write && !isFollowedBySameGroup(write, following)) {
        write.group.post(write);
      }
      task = following;
    }
  }

  /** A completion vouches for all before it in its group. */
  private static boolean isFollowedBySameGroup(LogWrite write, Task following) {
    return following instanceof LogWrite next && next.group == write.group;
  }

  private void close() {
    isClosed = true;
    try {
      context.directory.storeResults();
      context.storage.close();
    } catch (IOException | RuntimeException e) {
      context.state.fail("the log could not be closed", e);
    }
    Runnable stopped = onStopped;
    onStopped = null;
    stopped.run();
  }

  /** This member, as log lines name it. */
  private String member() {
    return MemberId.text(context.identity.member().id());
  }
}
