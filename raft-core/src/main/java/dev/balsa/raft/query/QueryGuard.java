// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import dev.balsa.raft.health.TypeNames;
import dev.balsa.raft.node.RaftException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stops one run of one query. A read runs on one member and changes nothing, so it may end for a
 * local reason. The host sets a guard only around an application's query, and so never for code
 * that changes the state. Databases and codecs ask the guard as they work.
 *
 * <p><b>Threads.</b> The query's. {@link #mustStop} and {@link #stop} are for any thread.
 */
@NullMarked
public final class QueryGuard {
  /** The reason for {@link #stop} if a {@link HeapWatch} is exhausted. */
  public static final String OUT_OF_HEAP =
      "the heap of %s MiB ran out while it read".formatted(Runtime.getRuntime().maxMemory() >> 20);

  /** A check costs about a third of a small row, and a point read gets none. */
  private static final int STEPS_PER_CHECK = 4;

  private static final ThreadLocal<@Nullable QueryGuard> CURRENT = new ThreadLocal<>();

  /** A time of zero, and 0 rows, mean no limit. {@code timeOption} names the first in an error. */
  public record Limits(LongSupplier nanoTime, String timeOption, Duration time, long rows) {}

  private final Limits limits;
  private final Class<?> type;
  private final BooleanSupplier isAbandoned;
  private final long startNanos;
  private final HeapWatch heap;

  private volatile @Nullable QueryStoppedException stopped;
  private long steps;
  private long rows;
  private @Nullable Object answerCodec;
  private int maxAnswerBytes;

  /** The query's time begins now. */
  public QueryGuard(Limits limits, Class<?> type, BooleanSupplier isAbandoned) {
    this.limits = limits;
    this.type = type;
    this.heap = new HeapWatch(limits.nanoTime);
    this.isAbandoned = isAbandoned;
    this.startNanos = limits.time.isZero() ? 0 : limits.nanoTime.getAsLong();
  }

  /** The guard of the query that this thread is running, if any. */
  public static @Nullable QueryGuard current() {
    return CURRENT.get();
  }

  /** Runs the query. Once it is stopped it fails, whatever its handler has made of that. */
  public <T extends @Nullable Object> T run(Supplier<T> query) {
    QueryGuard outer = CURRENT.get();
    CURRENT.set(this);
    try {
      T answer = query.get();
      requireNotStopped(); // the answer may be partial
      return answer;
    } catch (Exception e) {
      // A SQL library or the handler may have wrapped it. The remote port has its own form.
      if (!(e instanceof RaftException known
          && known.reasonName().equals(QueryStoppedException.REASON))) {
        requireNotStopped();
      }
      throw e;
    } finally {
      CURRENT.set(outer);
      heap.release();
    }
  }

  /** Whether the query is stopped, abandoned or out of time. */
  public boolean mustStop() {
    if (isAbandoned.getAsBoolean()) {
      stop("its caller no longer waits for it");
    } else if (!limits.time.isZero()
        && limits.nanoTime.getAsLong() - startNanos > limits.time.toNanos()) {
      stop("it took longer than %s=%s ms".formatted(limits.timeOption, limits.time.toMillis()));
    }
    return isStopped();
  }

  /** Makes the query fail at its next check. The first reason is kept. */
  public synchronized void stop(String reason) {
    if (stopped == null) {
      stopped =
          new QueryStoppedException(
              "the query %s was stopped, because %s; read in pages with a limit, use an index, and bound any recursion (see docs/3-build/large-tables.md)"
                  .formatted(TypeNames.of(type), reason));
    }
  }

  public boolean isStopped() {
    return stopped != null;
  }

  public void requireNotStopped() {
    QueryStoppedException failure = stopped;
    if (failure != null) {
      throw failure;
    }
  }

  /** Called for each small piece of work, such as a statement. Throws if the query must stop. */
  public void onStep() {
    heap.onStatement();
    check();
  }

  private void check() {
    boolean isDue = ++steps % STEPS_PER_CHECK == 0 || heap.holdsReserve();
    if (isDue && !mustStop() && heap.isExhausted()) {
      stop(OUT_OF_HEAP);
    }
    requireNotStopped();
  }

  /** The same for each row that a database returns. */
  public void onRow() {
    if (++rows > limits.rows && limits.rows > 0) {
      stop("it fetched more than maxQueryRows=" + limits.rows + " rows");
    }
    check();
  }

  /** Limits what this codec writes. Not an inner one, whose bytes the outer one may compress. */
  public void limitAnswer(Object codec, int maxBytes) {
    answerCodec = codec;
    maxAnswerBytes = maxBytes;
  }

  /** A codec's output is about to grow to this size. */
  @SuppressWarnings("ReferenceEquality") // an equal codec may be an inner one
  public void onEncoding(Object codec, int bytes) {
    if (codec == answerCodec && bytes > maxAnswerBytes) {
      stop(
          "its answer has at least %s bytes, over the server's maxMessageBytes=%s"
              .formatted(bytes, maxAnswerBytes));
    }
    check();
  }

  /** Throws if the heap has no space for an array of this size. */
  public void beforeAllocating(long bytes) {
    if (!HeapWatch.fits(bytes)) {
      stop(OUT_OF_HEAP);
    }
    requireNotStopped();
  }
}
