// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Admission harms no caller that arrival order would serve; see {@link MixSearch}. */
@Timeout(1200)
@Tag("slow")
class MixSearchTest {
  /** The share of fresh mixes that may fail, as admission.md states it. */
  private static final double ACCEPTED_RATE = 0.03;

  /** In each, the release 9a140618 lets a front end's calls fail. */
  @ParameterizedTest
  @ValueSource(longs = {6, 43})
  void aFrontEndIsServedBesideCallersThatAwaitTheirResults(long seed) {
    MixVerdict verdict = MixSearch.judge(seed);
    assertThat(verdict.isVacuous).isFalse();
    assertThat(verdict.faults).as("%s", verdict).isEmpty();
    assertThat(verdict.delays).as("%s", verdict).isEmpty();
  }

  /** In each, workers rotate over the members, and look like a front end there. */
  @ParameterizedTest
  @ValueSource(longs = {293, 358})
  void aFrontEndIsServedBesideWorkersThatChangeMembers(long seed) {
    MixVerdict verdict = MixSearch.judge(seed);
    assertThat(verdict.isVacuous).isFalse();
    assertThat(verdict.faults).as("%s", verdict).isEmpty();
  }

  @Test
  void twentyMixes() {
    search(11, 30);
  }

  @Test
  @Tag("extended")
  void allMixesThatTheReleaseHasRun() {
    search(1, MixSearch.RECORDED_SEEDS);
  }

  /**
   * {@code .ci/seeds} sets the properties. A short search may meet more than its share of delays.
   */
  @Test
  @Timeout(value = 10, unit = TimeUnit.DAYS)
  void anySeeds() throws IOException {
    long first = Long.getLong("mixes.seed", 4);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("mixes.seconds", 0));
    List<MixVerdict> verdicts = new ArrayList<>();
    do {
      verdicts.add(MixSearch.judge(first + verdicts.size()));
    } while (System.nanoTime() - end < 0);

    List<MixVerdict> failed = verdicts.stream().filter(each -> !each.faults.isEmpty()).toList();
    // A single seed is a replay, which must show its fault.
    int allowed = verdicts.size() == 1 ? 0 : allowedFailures(verdicts.size());
    Files.writeString(
        Path.of("target", "mixes.txt"),
        "%s mixes from seed %s: %s failed (%.1f %%; at most %s may), %s had delays, and %s were exempt as overloaded%n"
                .formatted(
                    verdicts.size(),
                    first,
                    failed.size(),
                    100.0 * failed.size() / verdicts.size(),
                    allowed,
                    verdicts.stream().filter(each -> !each.delays.isEmpty()).count(),
                    verdicts.stream().filter(each -> each.isVacuous).count())
            + failed.stream().map(each -> each + "\n").collect(Collectors.joining()));
    assertThat(failed).hasSizeLessThanOrEqualTo(allowed);
  }

  /** The count that a search at the accepted rate exceeds once in a hundred times (binomial). */
  private static int allowedFailures(int mixes) {
    double logProbability = mixes * Math.log(1 - ACCEPTED_RATE);
    int count = 0;
    for (double sum = Math.exp(logProbability); sum < 0.99; sum += Math.exp(logProbability)) {
      logProbability += Math.log((mixes - count) * ACCEPTED_RATE / (1 - ACCEPTED_RATE));
      logProbability -= Math.log(++count);
    }
    return count;
  }

  @Test
  void aSearchFailsOnlySignificantlyAboveTheAcceptedRate() {
    assertThat(allowedFailures(10)).isEqualTo(2);
    assertThat(allowedFailures(100)).isEqualTo(8);
    assertThat(allowedFailures(100_000)).isBetween(3100, 3150);
  }

  private static void search(long first, long last) {
    List<MixVerdict> verdicts =
        LongStream.rangeClosed(first, last).mapToObj(MixSearch::judge).toList();
    assertThat(verdicts).filteredOn(each -> !each.faults.isEmpty()).isEmpty();
    assertThat(verdicts)
        .filteredOn(each -> !each.delays.isEmpty())
        .hasSizeLessThanOrEqualTo(verdicts.size() / 20);
    assertThat(verdicts).filteredOn(each -> each.isVacuous).hasSizeLessThan(verdicts.size() / 3);
  }
}
