// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Which entries stay in memory once they are applied. */
class EntryReleaseTest {
  /** Two fit in the reserve of 1 MiB, and three do not. */
  private static final String COMMAND = "c".repeat(400_000);

  /** Leads with commands at indexes 2 to 6, which the third member has not acknowledged. */
  private static TestNode leader(boolean holdApplies) {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    leader.receive(leader.peer(2).accepts(1, 1), leader.peer(3).accepts(1, 1));
    leader.holdApplies(holdApplies);
    for (int i = 0; i < 5; i++) {
      leader.propose(COMMAND);
    }
    return leader;
  }

  private static List<Long> cached(TestNode node) {
    return node
        .raw()
        .cachedEntries(LongStream.rangeClosed(2, 6).mapToObj(index -> id(1, index)).toList())
        .stream()
        .map(Entry::index)
        .toList();
  }

  @Test
  void onlyTheReserveStaysOnceAllHaveThem() {
    TestNode leader = leader(true);
    leader.receive(leader.peer(3).accepts(1, 6), leader.peer(2).accepts(1, 6));
    leader.holdApplies(false);
    assertThat(cached(leader)).containsExactly(5L, 6L);
  }

  @Test
  void whatALaggingFollowerLacksStays() {
    TestNode leader = leader(false);
    leader.receive(leader.peer(3).accepts(1, 2), leader.peer(2).accepts(1, 6));
    assertThat(cached(leader)).containsExactly(3L, 4L, 5L, 6L);
  }

  @Test
  void anUnreachableFollowerKeepsNothing() {
    TestNode leader = leader(false);
    leader.raw().unreachable(3);
    leader.receive(leader.peer(2).accepts(1, 6));
    assertThat(cached(leader)).containsExactly(5L, 6L);
  }

  @Test
  void whatIsNotAppliedStays() {
    TestNode leader = leader(true);
    leader.receive(leader.peer(3).accepts(1, 2));
    leader.receive(leader.peer(3).accepts(1, 6), leader.peer(2).accepts(1, 6));
    assertThat(leader.completeApply()).isTrue();
    assertThat(cached(leader)).containsExactly(3L, 4L, 5L, 6L);
  }
}
