// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.explorer.Bounds.Event;
import dev.balsa.raft.model.MembershipChange;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A new incarnation under the id of member 3, whose original may be gone or still running. {@code
 * -Dexplorer.successorStates} sets how far each search goes.
 */
@Tag("slow")
@Tag("slow")
class SuccessorTest {
  private static final long STATES = Long.getLong("explorer.successorStates", 40_000);

  private static final Bounds WORLD =
      Bounds.of(3, 3)
          .withSuccessor()
          .withChanges(MembershipChange.none().promote(3))
          .with(Event.HEARTBEAT, 3)
          .with(Event.CRASH, 1)
          .with(Event.READ, 1)
          .withForwarding();

  private static void explore(Bounds bounds, List<String> prologue) {
    Explorer.Result result = Explorer.explore(bounds, prologue, STATES, progress -> {});
    assertThat(result.violation()).as(result.toString()).isNull();
  }

  @Test
  void aMajorityThatLacksACommittedEntryNeverElectsALeader() {
    Bounds bounds = Bounds.of(3, 2).withSuccessor();
    for (Bounds world : List.of(bounds, bounds.withUnboundIncarnations())) {
      explore(world, Expedition.committedWithOriginal());
    }
  }

  @Test
  void aDeposedLeaderDecidesNothingWithTheSuccessor() {
    explore(WORLD, Expedition.requestToDeposedLeader());
    explore(WORLD.withUnboundIncarnations(), Expedition.deposedWithOriginal());
  }

  @Test
  void nothingBreaksAfterAnyOfTheThreeChanges() {
    for (Bounds world : List.of(WORLD, WORLD.withUnboundIncarnations())) {
      List<String> demoted =
          Expedition.lines(
              Expedition.elected(),
              "4 receives from 1 t1 append after 0/0",
              "1 receives from 4 t1 REQUEST",
              "1 persists");
      List<String> bound =
          Expedition.lines(
              demoted,
              stored(2, "append after 1/1", 2),
              "1 ticks",
              "4 receives from 1 t1 heartbeat commit 0/0",
              "1 receives from 4 t1 REQUEST",
              "1 persists");
      List<String> promoted =
          Expedition.lines(
              bound,
              stored(2, "append after 1/2", 3),
              "4 receives from 1 t1 append after 1/3",
              "4 persists",
              "1 receives from 4 t1 rejection",
              stored(4, "append after 0/0", 3),
              "1 changes the membership",
              "1 persists");
      explore(world, demoted);
      explore(world, bound);
      explore(world, promoted);
      // The successor does vote in the end.
      Explorer.replay(
          world,
          Expedition.lines(
              promoted,
              stored(2, "append after 1/3", 4),
              "2 campaigns",
              "2 persists",
              "4 receives from 2 t2 RequestVote",
              "4 persists",
              "2 receives from 4 t2 vote"));
    }
  }

  private static Object stored(int follower, String append, int index) {
    return List.of(
        follower + " receives from 1 t1 " + append,
        follower + " persists",
        "1 receives from " + follower + " t1 ack " + index);
  }
}
