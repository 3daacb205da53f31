// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.scenarios.TimedFailover.Setup;
import dev.balsa.raft.scenarios.TimedFailover.Twist;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a failover takes in virtual time. {@code -Dfailover.seeds} runs more of them. */
@Tag("slow")
class FailoverTimeTest {
  private static final int SEEDS = Integer.getInteger("failover.seeds", 100);

  private static long[] sortedMillis(Setup setup) {
    long[] millis =
        LongStream.rangeClosed(1, SEEDS)
            .map(s -> TimedFailover.millis(setup, s))
            .sorted()
            .toArray();
    System.out.printf(
        "%s: median %d, p99 %d, maximum %d ms%n",
        setup, millis[SEEDS / 2], millis[SEEDS * 99 / 100], millis[SEEDS - 1]);
    return millis;
  }

  @Test
  void threeVotersNeverWaitForAnElectionTimeoutAfterAKill() {
    for (Twist twist : new Twist[] {Twist.NONE, Twist.PRIORITIES, Twist.LEASES}) {
      assertThat(sortedMillis(new Setup(true, 3, 35, twist))[SEEDS - 1]).isLessThan(1000);
    }
  }

  /** Each limit is the mean of 1,000 seeds in a core that neither repeats nor withdraws. */
  @ParameterizedTest
  @CsvSource({
    "true, 3, 100, NONE, 1603",
    "true, 3, 35, ASLEEP, 805",
    "true, 5, 100, NONE, 1465",
    "true, 5, 100, PRIORITIES, 1582",
    "true, 5, 100, LEASES, 1464",
    "true, 5, 100, DEAF_VOTER, 1908",
    "true, 5, 100, ONE_WAY_LINK, 1561",
    "false, 3, 100, NONE, 2222",
    "false, 5, 100, DEAF_VOTER, 2460"
  })
  void repeatsAndWithdrawalsMakeNoSetupSlower(
      boolean isKill, int voters, int linkMillis, Twist twist, double meanMillis) {
    long[] millis = sortedMillis(new Setup(isKill, voters, linkMillis, twist));
    assertThat(Arrays.stream(millis).average().orElseThrow()).isLessThan(meanMillis);
  }
}
