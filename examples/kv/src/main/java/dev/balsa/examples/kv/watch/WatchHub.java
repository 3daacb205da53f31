// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.RevisionLog;
import dev.balsa.examples.kv.store.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves all watchers of a member, from its own state.
 *
 * <p>A duty cycle: a {@linkplain #turn turn} gives out what was written since the last one to those
 * that have heard everything before, then a piece to each that is behind and whose client has room,
 * then does what clients have asked for, and tells of progress. What is told in one order here
 * arrives in that order, so what was announced as told has been told before.
 *
 * <p>Invariant: a watcher is either up to date, that is, told all that it wants up to {@link
 * #seen}, and in its group's set; or it is in {@link #behind} or {@link #ahead}, with a revision of
 * its own; or it has ended. A turn visits no idle watcher or stream.
 *
 * <p><b>Threads.</b> {@link #execute}, {@link #wake}, {@link #onCompacting} and {@link #open}: any.
 * {@link #turn}: one at a time.
 */
public final class WatchHub {
  private static final Logger log = LoggerFactory.getLogger(WatchHub.class);

  /** How many writes are looked at in a turn for watchers that are behind, all together. */
  private static final int MAX_LOOKED_AT = 1 << 16;

  /** So many bytes of events count as one write looked at, which bounds what a turn encodes. */
  private static final int BYTES_PER_WRITE = 128;

  /**
   * How many events are collected in a turn. Groups with more fall behind, and are served singly.
   */
  private static final int MAX_COLLECTED = 1 << 20;

  private final Supplier<State> states;
  private final LongSupplier nanos;
  private final WatchProgress progress;
  private final Runnable onWork;

  private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();

  /** States just before a compaction that it has not seen yet: what goes was never given out. */
  private final Queue<State> beforeCompactions = new ConcurrentLinkedQueue<>();

  /** What was given out to those who are up to date. */
  private State seen;

  private final Set<WatchStream> streams = new LinkedHashSet<>();
  private boolean isClosed;
  private final Map<WatchFilter, WatchGroup> groups = new HashMap<>();

  private final GroupIndex index = new GroupIndex();
  private long createdWatchers;
  private long endedWatchers;

  /** Watchers that start at a future revision, the earliest first. */
  private final NavigableSet<Watcher> ahead =
      new TreeSet<>(
          Comparator.comparingLong((Watcher watcher) -> watcher.next)
              .thenComparingLong(watcher -> watcher.sequence));

  /**
   * The streams with watchers that are behind, in the order in which they are served. A stream that
   * is not ready costs one step, and one with many watchers cannot starve the others.
   */
  private final Set<WatchStream> behind = new LinkedHashSet<>();

  // For whoever asks how it does.
  private volatile int behindCount;
  private volatile int watcherCount;
  private volatile int streamCount;

  /** Streams that were opened and not closed yet, those on their way to {@link #streams} too. */
  private final AtomicInteger openStreams = new AtomicInteger();

  /** Streams that have asked for progress and were not told yet. */
  private final Set<WatchStream> askedForProgress = new LinkedHashSet<>();

  /** Streams that have lost a watcher or were half-closed, and may have to be closed. */
  private final Set<WatchStream> maybeDone = new LinkedHashSet<>();

  /**
   * A hub.
   *
   * @param states the member's state as it is
   * @param nanos a monotonic clock
   * @param progressNanos how long a watcher that wants to be told of progress hears nothing
   * @param onWork called by any thread when there is something for a {@link #turn}
   */
  public WatchHub(Supplier<State> states, LongSupplier nanos, long progressNanos, Runnable onWork) {
    this.states = states;
    this.nanos = nanos;
    this.progress = new WatchProgress(progressNanos);
    this.onWork = onWork;
    this.seen = states.get();
  }

  /** A stream without watchers. */
  public WatchStream open(WatchSink sink) {
    WatchStream stream = new WatchStream(this, sink);
    // Before the hub looks at the state: either it sees a write, or the writer sees this.
    openStreams.incrementAndGet();
    execute(
        () -> {
          streams.add(stream);
          if (isClosed) {
            fail(stream);
          }
        });
    return stream;
  }

  /** Has a task done by the hub's thread, after everything that is visible now was given out. */
  void execute(Runnable task) {
    requests.add(task);
    onWork.run();
  }

  /** There is a new state, or a client has room again. */
  public void wake() {
    // Each write comes here, and without streams nobody is to be told. The state that is kept to
    // compare with is renewed by the turns that come anyway.
    if (openStreams.get() > 0) {
      onWork.run();
    }
  }

  /** A compaction comes after this state. */
  public void onCompacting(State before) {
    beforeCompactions.add(before);
  }

  /** Compacted versions were freed. The next turn drops the older states that still have them. */
  public void onTrimmed() {
    onWork.run();
  }

  /**
   * Ends every stream, because the member stops, and each that is opened from then on: a client
   * that is told so tries another member.
   */
  public void closeAll() {
    execute(
        () -> {
          isClosed = true;
          failAll();
        });
  }

  /** Ends every stream: nobody knows any more who has been told what. */
  void failAll() {
    List.copyOf(streams).forEach(this::fail);
  }

  private void fail(WatchStream stream) {
    close(stream);
    stream.sink.failed();
  }

  /**
   * Does what there is to do.
   *
   * @return in how many nanoseconds there is more, 0 for at once; negative for not before there is
   *     something new
   */
  public long turn() {
    // Taken before the state: who asks after a write must find it given out already.
    List<Runnable> asked = drain(requests);
    // And the state before those: else a compaction could come between, and what it took would
    // seem to have been passed over. One that nobody can read yet waits for its turn.
    State now = states.get();
    State before = beforeCompactions.peek();
    while (before != null && before.revision() <= now.revision()) {
      giveOut(beforeCompactions.remove());
      before = beforeCompactions.peek();
    }
    giveOut(now);
    asked.forEach(Runnable::run);
    boolean isMore = serveBehind();
    tellProgress();
    closeThoseDone();
    behindCount = behind.stream().mapToInt(stream -> stream.behind.size()).sum();
    streamCount = streams.size();
    watcherCount = (int) (createdWatchers - endedWatchers);
    if (isMore) {
      return 0;
    }
    return progress.nanosToNext(nanos.getAsLong());
  }

  private static <T> List<T> drain(Queue<T> queue) {
    List<T> drained = new ArrayList<>();
    for (T next = queue.poll(); next != null; next = queue.poll()) {
      drained.add(next);
    }
    return drained;
  }

  private void giveOut(State state) {
    long from = seen.revision() + 1;
    if (state.revision() < from) {
      // Nothing new; but a compaction may have moved. An older state comes before compactions only.
      seen = state.revision() == seen.revision() ? state : seen;
      return;
    }
    seen = state;
    if (groups.isEmpty()) {
      return;
    }
    if (state.compactRevision() > from) {
      // A leader's snapshot has taken the place of what was not given out.
      groups.values().forEach(group -> fallBehind(group, from));
      return;
    }
    Set<WatchGroup> touched = collect(state, from);
    for (WatchGroup group : touched) {
      List<EventBatch> batches = group.takeFresh();
      for (Watcher watcher : List.copyOf(group.upToDate)) {
        // Its stream may have failed meanwhile, by another watcher.
        if (watcher.isUpToDate) {
          guard(watcher.stream, () -> tell(watcher, batches));
        }
      }
    }
  }

  private Set<WatchGroup> collect(State state, long from) {
    Set<WatchGroup> touched = new LinkedHashSet<>();
    RevisionLog writes = state.log();
    int[] collected = {0};
    for (int i = writes.positionOf(from); i < writes.size(); i++) {
      KeyVersion write = writes.get(i);
      index.find(
          write.key(),
          group -> {
            if (group.upToDate.isEmpty() || !group.filter.admits(write)) {
              return;
            }
            if (++collected[0] > MAX_COLLECTED) {
              fallBehind(group, from);
            } else if (group.take(write, state)) {
              touched.add(group);
            }
          });
    }
    return touched;
  }

  private void tell(Watcher watcher, List<EventBatch> batches) {
    for (EventBatch batch : batches) {
      if (!watcher.stream.sink.isReady() || !watcher.stream.sink.tryReserve(batch::size)) {
        fallBehind(watcher, batch.writes().get(0).modRevision());
        return;
      }
      if (!maybeTell(watcher, batch)) {
        return;
      }
    }
  }

  /** Returns false if the watcher may not hear it, and has ended. */
  private boolean maybeTell(Watcher watcher, EventBatch batch) {
    if (!watcher.stream.sink.mayHear(watcher.id, watcher.creation.filter().range())) {
      // At once: told of progress or of later events, its client would go on from behind these.
      cancel(watcher.stream, watcher.id);
      return false;
    }
    watcher.tell(seen.revision(), batch);
    return true;
  }

  private void fallBehind(WatchGroup group, long next) {
    List.copyOf(group.upToDate).forEach(watcher -> fallBehind(watcher, next));
  }

  private void fallBehind(Watcher watcher, long next) {
    leaveUpToDate(watcher);
    watcher.next = next;
    enqueue(watcher);
  }

  private void leaveUpToDate(Watcher watcher) {
    watcher.isUpToDate = false;
    if (watcher.group.upToDate.remove(watcher)) {
      watcher.stream.upToDateWatchers--;
    }
  }

  private void enqueue(Watcher watcher) {
    watcher.stream.behind.add(watcher);
    behind.add(watcher.stream);
  }

  /** Returns whether there is more that could be told at once. */
  private boolean serveBehind() {
    while (!ahead.isEmpty() && ahead.first().next <= seen.revision() + 1) {
      Watcher due = ahead.pollFirst();
      if (due.next > seen.revision()) {
        catchUp(due);
      } else {
        enqueue(due);
      }
    }
    if (behind.isEmpty()) {
      return false;
    }
    Set<WatchGroup> read = new LinkedHashSet<>();
    int budget = MAX_LOOKED_AT;
    boolean isMore = false;
    for (int streamsLeft = behind.size(); streamsLeft > 0 && budget > 0; streamsLeft--) {
      WatchStream stream = removeFirst(behind);
      int left = stream.behind.size();
      // A stream that fails loses all its watchers at once.
      for (; left > 0 && budget > 0 && !stream.isClosed && stream.sink.isReady(); left--) {
        Watcher watcher = removeFirst(stream.behind);
        if (watcher.awaitedBytes == 0 || stream.sink.tryReserve(() -> watcher.awaitedBytes)) {
          budget -= 1 + serve(watcher);
          read.add(watcher.group);
          isMore |= stream.behind.contains(watcher) && watcher.awaitedBytes == 0;
        } else {
          enqueue(watcher);
        }
      }
      if (!stream.behind.isEmpty()) {
        behind.add(stream);
      }
    }
    read.forEach(WatchGroup::forgetPieces);
    return isMore || budget <= 0;
  }

  private static <T> T removeFirst(Set<T> queue) {
    T first = queue.iterator().next();
    queue.remove(first);
    return first;
  }

  private void catchUp(Watcher watcher) {
    watcher.isUpToDate = true;
    watcher.group.upToDate.add(watcher);
    watcher.stream.upToDateWatchers++;
  }

  /** Serves one that was taken out of those who are behind. Returns how many writes that took. */
  private int serve(Watcher watcher) {
    if (watcher.next < seen.compactRevision()) {
      guard(
          watcher.stream,
          () -> {
            end(watcher);
            watcher.stream.sink.compacted(watcher.id, seen.revision(), seen.compactRevision());
          });
      return 0;
    }
    WatchGroup.Piece piece = watcher.group.read(watcher.next, seen);
    EventBatch batch = piece.batch();
    int work = piece.lookedAt() + (batch == null ? 0 : (int) (batch.size() / BYTES_PER_WRITE));
    if (batch != null && !watcher.stream.sink.tryReserve(batch::size)) {
      watcher.awaitedBytes = batch.size();
      enqueue(watcher);
      return work;
    }
    watcher.awaitedBytes = 0;
    watcher.next = piece.next();
    if (watcher.next > seen.revision()) {
      catchUp(watcher);
    } else {
      enqueue(watcher);
    }
    if (batch != null) {
      guard(watcher.stream, () -> maybeTell(watcher, batch));
    }
    return work;
  }

  void create(WatchStream stream, WatchCreation creation) {
    if (stream.isClosed) {
      return;
    }
    guard(stream, () -> makeWatcher(stream, creation));
  }

  private void makeWatcher(WatchStream stream, WatchCreation creation) {
    if (creation.filter().range().isEmpty()) {
      stream.sink.refused(seen.revision(), "mvcc: watcher range is empty");
      return;
    }
    if (stream.watchers.containsKey(creation.id()) && creation.id() != 0) {
      stream.sink.refused(seen.revision(), "mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    long id = creation.id() != 0 ? creation.id() : stream.freeId();
    WatchGroup group = groups.get(creation.filter());
    if (group == null) {
      group = new WatchGroup(creation.filter());
      groups.put(creation.filter(), group);
      index.add(group);
    }
    group.size++;
    Watcher watcher = new Watcher(stream, id, group, creation, createdWatchers++);
    stream.liveWatchers++;
    stream.watchers.put(id, watcher);
    long start = creation.startRevision();
    if (start == 0 || start == seen.revision() + 1) {
      catchUp(watcher);
    } else if (start > seen.revision()) {
      watcher.next = start;
      ahead.add(watcher);
    } else {
      // There is no revision before the first; but what was compacted is asked for all the same.
      watcher.next = start < 0 ? 0 : start;
      enqueue(watcher);
    }
    if (creation.wantsProgress()) {
      progress.add(watcher, nanos.getAsLong());
    }
    stream.sink.created(id, seen.revision());
  }

  void cancel(WatchStream stream, long id) {
    Watcher watcher = stream.watchers.remove(id);
    if (watcher != null) {
      end(watcher);
      guard(stream, () -> stream.sink.canceled(id, seen.revision()));
    }
  }

  void requestProgress(WatchStream stream) {
    if (!stream.isClosed) {
      askedForProgress.add(stream);
    }
  }

  void closeWhenDone(WatchStream stream, Runnable atLast) {
    if (!stream.isClosed) {
      stream.onDone = atLast;
      maybeDone.add(stream);
    }
  }

  private void closeThoseDone() {
    for (WatchStream stream : List.copyOf(maybeDone)) {
      if (askedForProgress.contains(stream)) {
        continue;
      }
      maybeDone.remove(stream);
      if (!stream.isClosed && stream.onDone != null && stream.liveWatchers == 0) {
        close(stream);
        stream.onDone.run();
      }
    }
  }

  void close(WatchStream stream) {
    stream.isClosed = true;
    if (streams.remove(stream)) {
      openStreams.decrementAndGet();
    }
    askedForProgress.remove(stream);
    stream.watchers.values().forEach(this::end);
    stream.watchers.clear();
  }

  private void end(Watcher watcher) {
    if (watcher.isEnded) {
      return;
    }
    watcher.isEnded = true;
    leaveUpToDate(watcher);
    watcher.stream.behind.remove(watcher);
    ahead.remove(watcher);
    progress.remove(watcher);
    endedWatchers++;
    watcher.stream.liveWatchers--;
    maybeDone.add(watcher.stream);
    WatchGroup group = watcher.group;
    group.size--;
    if (group.size == 0) {
      groups.remove(group.filter);
      index.remove(group);
    }
  }

  private void tellProgress() {
    for (WatchStream stream : List.copyOf(askedForProgress)) {
      // Not before: whoever hears of a revision takes it that nothing up to it will follow.
      if (stream.sink.isReady() && stream.hasHeardAll()) {
        askedForProgress.remove(stream);
        guard(stream, () -> stream.sink.progress(seen.revision()));
      }
    }
    for (Watcher watcher : progress.due(nanos.getAsLong())) {
      if (watcher.isUpToDate && watcher.stream.sink.isReady()) {
        guard(watcher.stream, () -> watcher.stream.sink.progress(watcher.id, seen.revision()));
      }
    }
  }

  /** What goes wrong with one stream ends that stream, and is no reason to let the others wait. */
  private void guard(WatchStream stream, Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      log.warn("a stream of watches has failed", e);
      fail(stream);
    }
  }

  /** How many watchers are behind. Any thread; may be a turn old. */
  public int behindCount() {
    return behindCount;
  }

  /** How many watchers there are. Any thread; may be a turn old. */
  public int watcherCount() {
    return watcherCount;
  }

  /** How many streams there are. Any thread; may be a turn old. */
  public int streamCount() {
    return streamCount;
  }
}
