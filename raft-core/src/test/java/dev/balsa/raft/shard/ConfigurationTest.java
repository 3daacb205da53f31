// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConfigurationTest {
  private static final Founding FIRST = new Founding(11, 1);
  private static final Founding RECOVERED = FIRST.successor(100, 1);

  @Test
  void aSoleVoterWhoseNewFoundingContinuesTheLogWasForced() {
    assertThat(wasForced(FIRST, new Founding(22, 40), 2L)).isTrue();
    assertThat(wasForced(RECOVERED, new Founding(22, RECOVERED.index() + 40), 2L)).isTrue();
  }

  @Test
  void noOtherHistoryIsTakenForThat() {
    assertThat(wasForced(FIRST, new Founding(22, 40), 2L, 3L)).as("other voters").isFalse();
    assertThat(wasForced(FIRST, new Founding(22, 40), 3L)).as("another host").isFalse();
    assertThat(wasForced(FIRST, new Founding(22, 1), 2L)).as("a second founding").isFalse();
    assertThat(wasForced(FIRST, new Founding(22, RECOVERED.index()), 2L))
        .as("another group, restored")
        .isFalse();
    assertThat(wasForced(RECOVERED, new Founding(FIRST.id(), RECOVERED.index() + 40), 2L))
        .as("an abandoned recovery")
        .isFalse();
  }

  @Test
  void anOriginShowsTheForcingToEveryReplica() {
    Membership before = Cluster.sharedMembers(List.of(1L, 2L, 3L)).membership();
    Configuration recorded = Configuration.of(before.withFounding(FIRST));
    Membership now = before.withOrigin(FIRST.id());

    assertThat(recorded.wasForcedInto(now.withFounding(new Founding(22, 40)), 2)).isTrue();
    assertThat(recorded.wasForcedInto(now.withFounding(new Founding(22, RECOVERED.index())), 2))
        .as("restored from a backup")
        .isFalse();
    assertThat(
            Configuration.of(now.withFounding(new Founding(33, 80)))
                .wasForcedInto(now.withFounding(new Founding(22, 40)), 2))
        .as("an earlier forcing")
        .isFalse();
  }

  /** Asks on host 2. */
  private static boolean wasForced(Founding recorded, Founding stored, Long... voters) {
    Membership before = Cluster.sharedMembers(List.of(1L, 2L, 3L)).membership();
    Membership now = Cluster.sharedMembers(List.of(voters)).membership();
    return Configuration.of(before.withFounding(recorded))
        .wasForcedInto(now.withFounding(stored), 2);
  }

  @Test
  void everyEarlierAttemptIsAbandonedButOnlyANamedAndUnusedCopyMayBeDeleted() {
    Founding first = RECOVERED.asCopy();
    Founding second = first.successor(100, 2).asCopy();
    Founding fourth = second.successor(100, 3).asCopy().successor(100, 4).asCopy();
    Configuration serving = soleVoter(fourth, 5);
    Configuration unused = soleVoter(second, 0);
    Configuration unnamed = soleVoter(first, 0);
    Configuration hasLed = soleVoter(second, 2);

    assertThat(List.of(unused, unnamed, hasLed))
        .allMatch(own -> own.wasAbandonedFor(serving))
        .noneMatch(own -> own.wasAbandonedFor(Configuration.announced(fourth)))
        .filteredOn(own -> own.isUnusedCopyBefore(serving))
        .containsExactly(unused);
    assertThat(soleVoter(fourth, 0).wasAbandonedFor(serving)).isFalse();
  }

  private static Configuration soleVoter(Founding founding, int laterEntries) {
    return new Configuration(
        founding, new EntryId(1, founding.index() + laterEntries), List.of(1L));
  }
}
