// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the commands of a client's own session, and queues those that are beyond the group's
 * {@code maxUnacknowledged}. No member sees that queue, and it would keep new commands waiting long
 * after an overload. So it is judged by an {@link Overload} of its own, and kept short once that is
 * sustained. A patient caller's queue never is.
 *
 * <p><b>Threads.</b> One at a time. Times are in nanoseconds.
 *
 * @param <T> a command
 */
@NullMarked
public final class SessionWindow<T> {
  /** The default {@code maxUnacknowledged}. A higher one would only make the lines longer. */
  private static final int MAX_SIZE = 1024;

  /** The detail of the refusal. */
  public static final String SHED =
      "for over 30 s this client has sent more commands than the group applies; send fewer, or make them cheaper";

  /** No attempt of these commands was applied, or can be. */
  private final ArrayDeque<T> waiting = new ArrayDeque<>();

  private final boolean isPatient;
  private final Overload overload = new Overload(Duration.ofSeconds(5));
  private final Cost.Cap cap = new Cost.Cap();

  /** The time between two results, while commands wait. */
  private Cost pace = new Cost();

  private long servedAt;
  private @Nullable Numbers session;
  private int maxSize = MAX_SIZE;
  private int size = MAX_SIZE;

  /** The sequence numbers of one session. */
  public static final class Numbers {
    public final long id;
    private final NavigableSet<Long> open = new TreeSet<>();
    private long last;

    private Numbers(long id) {
      this.id = id;
    }

    public long last() {
      return last;
    }

    /** No number up to this one will be sent again. */
    public long acknowledged() {
      return open.isEmpty() ? last : open.first() - 1;
    }

    public boolean isIdle() {
      return open.isEmpty();
    }

    /** This number will not be sent again. */
    public void release(long sequence) {
      open.remove(sequence);
    }
  }

  /** A command with its number. */
  public record Numbered<T>(T command, Numbers session, long sequence) {}

  public SessionWindow(boolean isPatient) {
    this.isPatient = isPatient;
  }

  /** Whether a command that is so far above the acknowledged one fills about the whole window. */
  public static boolean isFull(long distance) {
    return distance >= 1000;
  }

  /** Null if none is open. */
  public @Nullable Numbers session() {
    return session;
  }

  /** {@code maxUnacknowledged} is 0 if it is not known. */
  public void onOpened(long id, int maxUnacknowledged) {
    session = new Numbers(id);
    follow(maxUnacknowledged);
    size = maxSize;
  }

  /** The next command needs a new session, unless this one was replaced already. */
  public void forget(Numbers ended) {
    session = ended.equals(session) ? null : session;
  }

  private void follow(int maxUnacknowledged) {
    if (maxUnacknowledged > 0) {
      maxSize = Math.min(MAX_SIZE, maxUnacknowledged);
    }
  }

  /** Queues a new command; false if it is refused because of a sustained overload. */
  public boolean offer(T command, long now) {
    if (waiting.isEmpty()) {
      servedAt = now;
      if (overload.isOverloaded()) {
        overload.update(0, 0, now);
      } else if (pace.isKnown()) {
        pace = new Cost(); // the next commands may be of another kind
      }
    } else if (isShedding(now) && isTooLong(now)) {
      overload.onRefused(waitOfLast(), now);
      return false;
    }
    waiting.addLast(command);
    return true;
  }

  /** Queues a command again, which gets a new number. No attempt of it may have run. */
  public void putBack(T command) {
    waiting.addFirst(command);
  }

  public boolean remove(T command) {
    return waiting.remove(command);
  }

  public List<T> removeIf(Predicate<T> condition) {
    List<T> removed = new ArrayList<>();
    waiting.removeIf(condition.and(removed::add));
    return removed;
  }

  public int waiting() {
    return waiting.size();
  }

  public @Nullable T first() {
    return waiting.peekFirst();
  }

  /** Removes and numbers the first command; null if there is none, no session or no room. */
  public @Nullable Numbered<T> next() {
    Numbers numbers = session;
    if (numbers == null || waiting.isEmpty() || numbers.last - numbers.acknowledged() >= size) {
      return null;
    }
    numbers.open.add(++numbers.last);
    return new Numbered<>(waiting.removeFirst(), numbers, numbers.last);
  }

  /** A command has its result. {@code maxUnacknowledged} is 0 if it is not known. */
  public void onServed(int maxUnacknowledged, long now) {
    follow(maxUnacknowledged);
    size = Math.min(size + 1, maxSize);
    if (!waiting.isEmpty()) {
      pace.add(cap.counted(now - servedAt, now));
      servedAt = now;
    }
  }

  /** The session table has rejected a command that was so far above the acknowledged one. */
  public void onLimitReached(long distance) {
    size = (int) Math.max(1, Math.min(size, distance / 2));
  }

  /**
   * A member has refused a command for sustained overload. Returns the commands to refuse with it,
   * which it has removed: they are newer, and would only be refused there, one window after
   * another.
   */
  public List<T> onSustainedOverload() {
    return isPatient || waiting.isEmpty() ? List.of() : removeIf(command -> true);
  }

  /** A call has run out of time, or was over the client's limit, and so cannot show as growth. */
  public void onCallLost(long now) {
    if (waitOfLast() > 0) {
      overload.onHiddenGrowth(now);
    }
  }

  /** Called at least once a second. Returns the commands to refuse, which it has removed. */
  public List<T> update(long now) {
    if (isPatient) {
      return List.of();
    }
    // Without results there is an outage or a stall, and the queue may yet be served in time.
    boolean isStalled = now - servedAt > Math.max(Cost.PROOF_NANOS * 4, 2 * pace.mean());
    overload.update(waiting.size(), isStalled && !overload.isOverloaded() ? 0 : waitOfLast(), now);
    List<T> shed = new ArrayList<>();
    while (isShedding(now) && isTooLong(now)) {
      shed.add(waiting.removeLast());
    }
    return List.copyOf(shed);
  }

  private boolean isShedding(long now) {
    return overload.isSustained(now) && overload.isShortened();
  }

  /** With the window's own commands, which the member may hold for seconds without refusing one. */
  private boolean isTooLong(long now) {
    long open = session == null ? 0 : session.open.size();
    return waiting.size() > 1 && waitOfLast() + open * pace.mean() > 2 * overload.maxWait(now);
  }

  private long waitOfLast() {
    return waiting.size() * pace.mean();
  }
}
