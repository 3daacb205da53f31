// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.UnexpectedReplica;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecoveryCheckerTest {
  private static final List<UnexpectedReplica> LISTED =
      List.of(
          new UnexpectedReplica(
              7, 4, Founding.NONE, EntryId.ZERO, List.of(4L), EntryId.ZERO, "no proof"));
  private static final List<ShardInfo> READY = onHost3(ShardInfo.Phase.READY);
  private static final Set<Long> SHARD = Set.of(7L);

  private static List<ShardInfo> onHost3(ShardInfo.Phase phase) {
    return List.of(new ShardInfo(7, phase, List.of(3L), 0, 0, List.of(), 1, ""));
  }

  @Test
  void onlyATouchedShardMayBeDown() {
    assertThat(RecoveryChecker.containment(List.of(7L, 8L, 9L), SHARD, shard -> shard == 9))
        .containsExactly("shard 8 has all its data, and does not serve");
  }

  @Test
  void anUnexpectedReplicaIsStoppedListedAndKept() {
    RecoveryChecker.Host stopped = new RecoveryChecker.Host(4, SHARD, Set.of());
    assertThat(RecoveryChecker.inventory(READY, LISTED, stopped)).isEmpty();
    assertThat(RecoveryChecker.inventory(READY, LISTED, new RecoveryChecker.Host(3, SHARD, SHARD)))
        .isEmpty();

    String replica = "the unexpected replica of shard 7 on host 4";
    assertThat(RecoveryChecker.inventory(READY, List.of(), stopped))
        .containsExactly(replica + " is not listed");
    assertThat(RecoveryChecker.inventory(List.of(), List.of(), stopped))
        .containsExactly(replica + " is not listed");
    assertThat(RecoveryChecker.inventory(READY, LISTED, new RecoveryChecker.Host(4, SHARD, SHARD)))
        .containsExactly(replica + " runs");
    assertThat(
            RecoveryChecker.inventory(
                READY, LISTED, new RecoveryChecker.Host(4, Set.of(), Set.of())))
        .containsExactly(replica + " is listed, and has no files");
  }

  @Test
  void aShardWithDataServesAndOneWithoutIsLost() {
    List<ShardInfo> lost = onHost3(ShardInfo.Phase.LOST);
    assertThat(RecoveryChecker.recoverability(READY, SHARD, shard -> true)).isEmpty();
    assertThat(RecoveryChecker.recoverability(lost, Set.of(), shard -> false)).isEmpty();

    assertThat(RecoveryChecker.recoverability(lost, SHARD, shard -> false))
        .singleElement()
        .asString()
        .contains("no call makes it serve");
    assertThat(RecoveryChecker.recoverability(READY, Set.of(), shard -> true))
        .singleElement()
        .asString()
        .contains("no host has the data");
  }
}
