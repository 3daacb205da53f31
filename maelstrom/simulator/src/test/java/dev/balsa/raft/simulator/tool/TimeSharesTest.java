// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.balsa.raft.simulator.Profile;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TimeSharesTest {
  private long seconds;
  private final TimeShares shares = new TimeShares(-7, () -> Duration.ofSeconds(seconds).toNanos());

  @Test
  void aCostlyProfileGetsNoMoreTimeThanACheapOne() {
    Map<String, Long> spent = new TreeMap<>();
    for (long seed = 0; seconds < 100_000; seed++) {
      String name = shares.profileOf(seed).name();
      long cost = name.equals("message-storm") ? 40 : name.equals("shards") ? 10 : 1;
      seconds += cost;
      spent.merge(name, cost, Long::sum);
      shares.onEnded(seed);
    }

    assertThat(spent).hasSameSizeAs(Profile.all());
    for (String broad : List.of("mixed", "shards", "shard-drills", "dead-hosts")) {
      assertThat(spent.remove(broad)).isCloseTo(25_000L / 4, withinPercentage(1));
    }
    long share = 75_000 / spent.size();
    assertThat(spent.values()).allMatch(time -> Math.abs(time - share) <= 41);
  }

  @Test
  void aSeedKeepsItsProfileAndParallelSeedsGetOthers() {
    List<Profile> chosen = LongStream.range(0, 8).mapToObj(shares::profileOf).toList();

    assertThat(chosen).doesNotHaveDuplicates();
    assertThat(LongStream.range(0, 8).mapToObj(shares::profileOf)).isEqualTo(chosen);
  }

  @Test
  void onlyALongSearchRunsALongProfileInFull() {
    Profile storm = Profile.named("message-storm");

    assertThat(TimeShares.duration(storm, Duration.ofMinutes(3))).hasMinutes(3);
    assertThat(TimeShares.duration(storm, Duration.ofMinutes(90))).hasHours(1);
  }
}
