// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import dev.balsa.raft.util.ExponentialBackoff;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the failed starts and steps of this host's replicas. Decides when a start is retried, and
 * when a failure is logged and reported to the catalog.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}, except for {@link #startProblems}.
 */
@NullMarked
final class ReplicaFailures {
  private static final Logger LOG = LoggerFactory.getLogger(ShardConstants.LOGGER_NAME);

  /**
   * How long a step fails before that is reported, and the time between reports and between starts.
   */
  private static final long PATIENCE_MILLIS = 2_000;

  /** The first and the longest pause after a start that has failed for a cause that can pass. */
  private static final long MIN_RETRY_MILLIS = 250;

  private static final long MAX_RETRY_MILLIS = 16_000;

  private static final int MAX_PROBLEM_LENGTH = 500;

  /** A chain of causes can be a cycle. */
  private static final int MAX_CAUSES = 32;

  private record Failure(String problem, long at, long reportAt, String reported) {}

  /** A failed start, and the transient failures in a row since the operator last asked. */
  record FailedStart(Throwable cause, long at, long pauseMillis, long inARow) {}

  private final Cluster cluster;

  /** By shard: the last failure, if no step has succeeded since. */
  private final Map<Long, Failure> failures = new HashMap<>();

  /** The last failed start of each pending replica. */
  private final Map<Long, FailedStart> failedStarts = new ConcurrentHashMap<>();

  ReplicaFailures(Cluster cluster) {
    this.cluster = cluster;
  }

  static String problemPrefix(long host) {
    return "host " + host + ": ";
  }

  /** The last failure of a step for this shard; empty if there is none. */
  String problemOf(long id) {
    Failure failure = failures.get(id);
    return failure == null ? "" : failure.problem();
  }

  /** By shard: why its replica cannot start. For any thread. */
  Map<Long, String> startProblems() {
    Map<Long, String> found = new HashMap<>();
    failedStarts.forEach((id, failed) -> found.put(id, line("cannot start: ", failed.cause())));
    return found;
  }

  @Nullable FailedStart failedStart(long id) {
    return failedStarts.get(id);
  }

  /** Whether the last start failed because the replica's data is corrupt. */
  boolean isCorrupt(long id) {
    FailedStart failed = failedStarts.get(id);
    return failed != null && hasCause(failed.cause(), CorruptDataException.class);
  }

  /** Whether the next start has to wait. */
  boolean isPausing(long id) {
    long now = cluster.dispatcher().millis();
    FailedStart start = failedStarts.get(id);
    if (start != null) {
      return now - start.at() < start.pauseMillis();
    }
    Failure last = failures.get(id);
    return last != null && now - last.at() < PATIENCE_MILLIS;
  }

  /** Lets the next start begin at once. */
  void endPause(long id) {
    failures.remove(id);
    failedStarts.computeIfPresent(
        id, (key, last) -> new FailedStart(last.cause(), last.at(), 0, 0));
  }

  void forgetStart(long id) {
    failedStarts.remove(id);
  }

  void onSuccess(long id) {
    failures.remove(id);
  }

  void onStartFailed(long id, Throwable cause) {
    FailedStart last = failedStarts.get(id);
    long earlier = last == null ? 0 : last.inARow();
    boolean canPass = hasCause(cause, TransientStorageException.class);
    long pause =
        canPass
            ? ExponentialBackoff.delay(MIN_RETRY_MILLIS, MAX_RETRY_MILLIS, earlier)
            : PATIENCE_MILLIS;
    long inARow = canPass ? earlier + 1 : 0;
    failedStarts.put(id, new FailedStart(cause, cluster.dispatcher().millis(), pause, inARow));
  }

  /** Records a failed step, while {@code unfinished} shards on this host have steps left. */
  void onFailure(long id, @Nullable Placement shard, Throwable cause, int unfinished) {
    String problem = line(problemPrefix(cluster.self()), cause);
    long now = cluster.dispatcher().millis();
    Failure last = failures.get(id);
    // Elections are paced, so many new shards take longer than one.
    long reportAt = last == null ? now + 2 * PATIENCE_MILLIS + 20L * unfinished : last.reportAt();
    String reported =
        last == null || (shard != null && shard.problem().isEmpty()) ? "" : last.reported();
    if (now >= reportAt && !problem.equals(reported)) {
      reported = problem;
      reportAt = now + 5 * PATIENCE_MILLIS;
      if (shard == null) {
        LOG.warn("group {} is stored here, and is no shard: {}", id, problem);
      } else {
        LOG.warn("shard {} waits in phase {}: {}", id, shard.phase(), problem);
        var _ = cluster.report(new Change.Blocked(id, shard.operation(), shard.phase(), problem));
      }
    }
    failures.put(id, new Failure(problem, now, reportAt, reported));
  }

  private static boolean hasCause(Throwable failure, Class<?> type) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(type::isInstance);
  }

  /** One bounded line of text, whatever the message holds. */
  private static String line(String prefix, Throwable cause) {
    String text =
        (prefix + Objects.requireNonNullElse(cause.getMessage(), cause.toString()))
            .replaceAll("\\p{Cc}", " ");
    return text.substring(0, Math.min(text.length(), MAX_PROBLEM_LENGTH))
        .replaceAll("\\p{Cs}", "?");
  }
}
