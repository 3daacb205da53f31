// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Correct runs that the simulator must not report as faults of the library. */
@Tag("slow")
class RareSchedulesTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "unknown peers connect before the first election, idle-connections, 6527930365694, 5",
    "an old log returns and gets its database back, repair-5, 3342857233442, 60",
    "a drill begins long before a planned drain, dead-host-drills, 6527930369207, 30",
    "a level 0 leader cannot send a corrupt entry, repair-beyond, 25035291432346, 60",
    "the last copy of an entry is behind a corrupt snapshot, repair-5, 25035291443387, 60",
    "a covered entry is corrupt before its snapshot is, repair, 31242893307017, 60",
    "a candidate without PreVote waits for a learner, torn-churn, 7000434, 60",
    "a removed leader commits a change before it has stored it, churn, 33797877613503, 60",
    "a write after a transfer is too large, failed-leadership-transfer, 30462929930402, 60",
    "a leader resigns over a stalled write without entries, stalled-transfer, 30464929929192, 60",
    "the spare of a sleeping catalog answers only queries, dead-host-drills, 31242893306497, 30",
    "a host that promised a skip gets a new replica, mixed, 31242893313349, 30",
    "older disks fork a shard behind a move, shard-drills, 32961996549729, 10",
    "a drill calls the old copy of a moved shard, shard-drills, 9000034, 10",
    "a busy apply worker never rests, slow-links, 25035291438768, 40",
    "a member that was far behind draws level with its leader, apply-overload, 25035291445759, 65",
    "an outdated original returns during a repair, operator, 3342857234616, 60",
    "the operator discards the copy of a failed restore, shard-drills, 6527930366895, 10"
  })
  void passes(String schedule, String profile, long seed, int seconds) {
    Subject subject = new Subject(Profile.named(profile), seed, Duration.ofSeconds(seconds), null);

    assertThat(subject.run(subject.faults(), null).violation()).as(schedule).isNull();
  }
}
