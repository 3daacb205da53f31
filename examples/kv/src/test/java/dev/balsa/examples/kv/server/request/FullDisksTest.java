// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Member 1 tells whose disks are full. */
class FullDisksTest {
  private static final IdSet THREE = IdSet.of(1, 2, 3);
  private static final IdSet OTHERS = IdSet.of(3, 4, 5);

  private static Status status(RoleType role, IdSet voters, IdSet outgoing, Long... full) {
    List<Long> allFull = Arrays.asList(full);
    long[] ids = LongStream.concat(stream(voters), stream(outgoing)).distinct().sorted().toArray();
    Membership membership =
        new Membership(
            new EntryId(1, 1),
            Arrays.stream(ids).mapToObj(id -> Member.of(id, "m:" + id)).toList(),
            voters,
            outgoing,
            IdSet.EMPTY,
            IdSet.EMPTY,
            true,
            0);
    return new Status(
        new MemberId(1, 1),
        1,
        role,
        1,
        HardState.EMPTY,
        new EntryId(1, 1),
        1,
        1,
        1,
        0,
        allFull.contains(1L),
        false,
        0,
        membership,
        Arrays.stream(ids)
            .filter(id -> id != 1)
            .mapToObj(id -> progress(id, allFull.contains(id)))
            .toList(),
        0,
        "");
  }

  private static LongStream stream(IdSet ids) {
    return LongStream.range(0, ids.size()).map(i -> ids.at((int) i));
  }

  private static Status.PeerProgress progress(long id, boolean isFull) {
    return new Status.PeerProgress(id, "replicate", 1, 2, 0, 0, true, isFull);
  }

  private static List<Long> namedByLeader(IdSet voters, IdSet outgoing, Long... full) {
    return List.copyOf(FullDisks.of(status(RoleType.LEADER, voters, outgoing, full)));
  }

  @Test
  void theLeaderNamesTheOthersOnceNoMajorityHasRoom() {
    assertThat(namedByLeader(THREE, IdSet.EMPTY, 2L)).isEmpty();
    assertThat(namedByLeader(THREE, IdSet.EMPTY, 1L)).containsExactly(1L);
    assertThat(namedByLeader(THREE, IdSet.EMPTY, 2L, 3L)).containsExactly(2L, 3L);
  }

  /** While members are replaced, both the old and the new ones have to take what is written. */
  @Test
  void eitherConfigurationOfAJointOneNeedsItsMajority() {
    assertThat(namedByLeader(THREE, OTHERS, 4L)).isEmpty();
    assertThat(namedByLeader(THREE, OTHERS, 4L, 5L)).containsExactly(4L, 5L);
    assertThat(namedByLeader(OTHERS, THREE, 4L, 5L)).containsExactly(4L, 5L);
  }

  @Test
  void whoDoesNotLeadKnowsOfItselfOnly() {
    Status status = status(RoleType.FOLLOWER, THREE, IdSet.EMPTY, 1L, 2L);
    assertThat(FullDisks.of(status)).containsExactly(1L);
  }
}
