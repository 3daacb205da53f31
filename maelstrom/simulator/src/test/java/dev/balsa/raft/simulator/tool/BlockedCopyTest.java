// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.coverage.Excuse;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class BlockedCopyTest {
  /**
   * An interrupted copy founds shard 4 on host 5, and a later attempt founds it on host 2. That
   * only voter discards a torn write, and does not resume while host 5 has the other founding.
   */
  @Test
  void theCopyCompletesOnceTheEarlierAttemptsReplicaIsDiscarded() {
    Profile profile = Profile.named("shards");
    Subject subject = new Subject(profile, 25035291438085L, Duration.ofSeconds(20), null);

    SeedResult result = subject.run(subject.faults(), null);

    assertThat(result.violation()).isNull();
    assertThat(result.marks()).contains(Excuse.EARLIER_ATTEMPT_DISCARDED.toString());
  }
}
