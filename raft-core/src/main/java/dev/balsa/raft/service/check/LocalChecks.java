// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HeapViews;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.service.check.Answer.Stage;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This replica's part in the checks of its group. It hashes only for a check about which it was
 * asked before it reached the entry, so replaying an old entry costs nothing.
 *
 * <p><b>Threads.</b> Any. No call of the state machine is made under the lock.
 */
@NullMarked
final class LocalChecks implements CheckControl.Observer {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final int MAX_REMEMBERED = 16;

  private final HostContext context;
  private final GroupHandle group;
  private final CheckControl control;
  private final HeapViews views;
  private final ReleaseComparison releases;
  private volatile OptionalLong hashedBytes = OptionalLong.empty();

  private volatile long viewedLoads = -1;

  // Guarded by this. By check id; the one that was asked about last is last.
  private final Map<Long, Answer> checks = new LinkedHashMap<>(2, 0.75f, true);
  private @Nullable Hashing hashing;
  private boolean isStopped;

  LocalChecks(
      HostContext context,
      GroupHandle group,
      CheckControl control,
      HeapViews views,
      ReleaseComparison releases) {
    this.context = context;
    this.group = group;
    this.control = control;
    this.views = views;
    this.releases = releases;
  }

  /** Whether a check has viewed the state since it was loaded so many times. */
  boolean hasViewed(long loads) {
    return viewedLoads == loads;
  }

  /** The size of the state when this replica last hashed it; empty before the first time. */
  OptionalLong hashedBytes() {
    return hashedBytes;
  }

  /**
   * Answers a question, which also announces the check. For the loop.
   *
   * @param index the index of its entry; 0 if that is not known yet
   * @param applied this replica's applied index, read before this call
   */
  synchronized Answer answer(long id, long index, long applied) {
    long now = group.ticks();
    Answer answer = progressOf(id, index, applied, now);
    // Otherwise, a member that writes one snapshot after another would never be compared.
    views.setReserved(
        now,
        switch (answer.stage()) {
          case OCCUPIED, COLLIDED -> true;
          case WAITING -> views.isReserved(now);
          default -> false;
        });
    return answer;
  }

  private Answer progressOf(long id, long index, long applied, long now) {
    Answer known = checks.get(id);
    if (known == null) {
      known = Answer.of(Stage.WAITING, 0);
      remember(id, known);
    }
    // The host's total, because this view may be queued behind those of other groups.
    long hashed = context.metrics.stateCheckBytes.value();
    if (known.stage() != Stage.WAITING) {
      return known.stage() == Stage.HASHING ? Answer.of(Stage.HASHING, hashed) : known;
    }
    if (index > 0 && applied >= index) {
      return Answer.of(Stage.SKIPPED, 0);
    }
    return index == 0 && (hashing != null || views.isSnapshotAwaited(now))
        ? Answer.of(Stage.OCCUPIED, hashed)
        : Answer.of(Stage.WAITING, applied);
  }

  private synchronized void remember(long id, Answer answer) {
    checks.put(id, answer);
    if (checks.size() > MAX_REMEMBERED) {
      checks.remove(checks.keySet().iterator().next());
    }
  }

  @Override
  public void onCheck(long id, long index, Callable<CheckControl.View> source) {
    if (!begin(id)) {
      return;
    }
    try {
      takeView(id, index, source);
    } finally {
      endUnlessHashing();
    }
  }

  private synchronized void endUnlessHashing() {
    if (hashing == null) {
      views.endCheck();
    }
  }

  private void takeView(long id, long index, Callable<CheckControl.View> source) {
    long before = context.clock.nanoTime();
    viewedLoads = control.loads();
    CheckControl.View view;
    try {
      view = source.call();
    } catch (Exception e) {
      LOG.warn("a state check could not view the state at index {}", index, e);
      remember(id, Answer.failed(e.toString()));
      return;
    }
    if (view.state() != null) {
      views.onViewed("canonicalState() or state()", before);
      start(
          view,
          before,
          end -> {
            onHashed(id, end);
            releases.onHashed(id, index);
          });
      return;
    }
    // Releases that hash a derived state differently must not be compared.
    long format = view.format() + control.derivedFormat();
    Answer sessionsOnly = new Answer(Stage.DONE, 0, format, view.sessions(), "");
    Snapshot derived = derivedState(index);
    if (derived == null) {
      remember(id, sessionsOnly);
      return;
    }
    // The sessions are compared even if this hash fails, or a restore cancels it.
    start(
        new CheckControl.View(format, view.sessions(), derived),
        before,
        end -> onHashed(id, derivedAnswer(end, sessionsOnly)));
  }

  private static Answer derivedAnswer(Answer end, Answer sessionsOnly) {
    return switch (end.stage()) {
      case DONE -> end.asDerived();
      case COLLIDED -> end;
      default -> sessionsOnly;
    };
  }

  private @Nullable Snapshot derivedState(long index) {
    try {
      long before = context.clock.nanoTime();
      Snapshot state = control.derivedState();
      views.onViewed("state()", before);
      return state;
    } catch (RuntimeException e) {
      LOG.warn("a state check compares only the sessions at index {}: state() threw", index, e);
      return null;
    }
  }

  private void start(CheckControl.View view, long beganNanos, Consumer<Answer> onEnd) {
    Hashing task =
        new Hashing(
            context, view, context.clock.nanoTime() - beganNanos, views.onUnencodable, onEnd);
    synchronized (this) {
      hashing = task;
      if (isStopped) {
        task.cancel();
      }
    }
    context.checks.add(task);
  }

  private synchronized boolean begin(long id) {
    Answer known = checks.get(id);
    if (isStopped || known == null || known.stage() != Stage.WAITING) {
      return false;
    }
    // As an apply task, the cancellation runs after the view has been taken.
    Runnable cancel = () -> group.applies().add(Task.of(this::yieldToSnapshot));
    boolean isFree = hashing == null && views.maybeBeginCheck(cancel);
    remember(id, Answer.of(isFree ? Stage.HASHING : Stage.COLLIDED, 0));
    return isFree;
  }

  private void yieldToSnapshot() {
    Hashing current = current();
    if (current != null) {
      current.yieldToSnapshot();
    }
  }

  private synchronized @Nullable Hashing current() {
    return hashing;
  }

  private synchronized void onHashed(long id, Answer answer) {
    if (answer.stage() == Stage.DONE && !answer.stateHash().isEmpty()) {
      hashedBytes = OptionalLong.of(answer.progress());
    }
    hashing = null;
    views.endCheck();
    remember(id, answer);
  }

  @Override
  public void releaseView() {
    Hashing current = current();
    if (current != null) {
      current.cancelAndWait();
    }
  }

  /** Takes no further view. Returns whether one may be left for {@link #releaseView}. */
  synchronized boolean stop() {
    isStopped = true;
    if (hashing != null) {
      hashing.cancel();
    }
    return hashing != null || checks.values().stream().anyMatch(a -> a.stage() == Stage.HASHING);
  }
}
