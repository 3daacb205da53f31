// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.migration;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the first pending migration that would fail, and warns of it and of edited ones.
 *
 * <p><b>Threads.</b> The one that opens the database or applies commands; {@link #trialFailure} and
 * the methods on unsupported files are for any.
 */
@NullMarked
public final class MigrationReview {
  private static final Logger LOG = LoggerFactory.getLogger(MigrationReview.class);
  private static final int MAX_REASON_LENGTH = 400;
  private static final int MAX_WARNINGS = 1024;

  /** Tries the first pending migrations as one raise. */
  public interface Trial {
    /** Null if they pass. */
    @Nullable String failureOf(int count) throws Exception;
  }

  private record Failure(int version, String reason) {}

  private final NavigableMap<Integer, String> unsupported = new ConcurrentSkipListMap<>();
  private volatile @Nullable Failure failure;
  private volatile Set<String> warnings = ConcurrentHashMap.newKeySet();

  /** The shards of one host have the same code, and need each warning once. */
  public void shareWarningsWith(MigrationReview catalog) {
    warnings = catalog.warnings;
  }

  /** Why a raise to this version would fail; null if the last trial has found nothing. */
  public @Nullable String trialFailure(int version) {
    Failure known = failure;
    return known != null && known.version <= version ? known.reason : null;
  }

  /** Records migration files that cannot run, by the first version that needs each. */
  public void addUnsupported(Map<Integer, String> files) {
    unsupported.putAll(files);
  }

  /** Why a raise between these versions would skip a migration; null if it would not. */
  public @Nullable String unsupportedBetween(int current, int target) {
    Map.Entry<Integer, String> next = unsupported.higherEntry(current);
    return next == null || next.getKey() > target
        ? null
        : "the migration %s is not SQL and would be skipped; replace it with a .sql file, or delete it if it has never run"
            .formatted(next.getValue());
  }

  /**
   * Replaces the result of the last trial.
   *
   * @param versions of the pending SQL migrations, ascending
   * @param hasState false on a member that may be about to receive tables that were imported
   */
  public void tryPending(List<Integer> versions, Trial trial, boolean hasState) {
    Failure found = null;
    try {
      found = versions.isEmpty() ? null : firstFailure(versions, trial);
    } catch (Exception e) {
      warn("the pending migrations cannot be tried before their raise: " + e);
    }
    failure = found;
    if (found != null && hasState) {
      warn(
          "a raise to application version %s will be refused, because its trial fails: %s"
              .formatted(found.version, found.reason));
    }
  }

  /** Bisects, because a raise that stops below the faulty migration must stay possible. */
  private static @Nullable Failure firstFailure(List<Integer> versions, Trial trial)
      throws Exception {
    int failing = versions.size();
    String reason = trial.failureOf(failing);
    if (reason == null) {
      return null;
    }
    for (int passing = 0; failing - passing > 1; ) {
      int middle = (passing + failing) / 2;
      String earlier = trial.failureOf(middle);
      if (earlier == null) {
        passing = middle;
      } else {
        failing = middle;
        reason = earlier;
      }
    }
    String line =
        reason
            .substring(0, Math.min(reason.length(), MAX_REASON_LENGTH))
            .replaceAll("[\\p{Cc}\\p{Cs}]", " ");
    return new Failure(versions.get(failing - 1), line);
  }

  /** Only warns: correcting a migration that some shards have refused edits it for the others. */
  public void onEdited(int version) {
    warn(
        "the migration to version %s was edited or removed after it ran here, so a new shard or cluster can get another schema. Unless that corrects a refused migration, restore its text and make the change in a new one"
            .formatted(version));
  }

  private void warn(String text) {
    if (warnings.size() < MAX_WARNINGS && warnings.add(text)) {
      LOG.warn("{}", text);
    }
  }
}
