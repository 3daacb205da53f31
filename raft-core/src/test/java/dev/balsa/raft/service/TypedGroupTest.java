// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TypedGroupTest {
  private final Group group = new Group(null, id -> new Total.InMemory());

  private TypedGroup<Long, Long, Total.InMemory> on(long id) {
    return TypedGroup.of(group.nodes.get(id), (Total.InMemory) group.machines.get(id));
  }

  @Test
  void eachReadKeepsItsGuaranteeOnAnIsolatedMember() {
    var leader = on(group.leader());
    var follower = on(group.follower());
    group.await(follower.proposeOnce("key", 1L));
    group.isolate(group.follower());
    long index = group.await(leader.proposeAsLeader(leader.readyTerm(), 2L)).index();

    assertThat(group.await(follower.readLocally(Total::total))).isEqualTo(1);
    var linearizable = follower.read(Total::total);
    var atIndex = follower.readAtLeast(index, Total::total);
    var waiting = leader.readWhen(Total::total, total -> total > 3, Duration.ofMinutes(1));
    group.run(Duration.ofMillis(200));
    group.network.healAll();
    assertThat(group.await(linearizable)).isEqualTo(3);
    assertThat(group.await(atIndex)).isEqualTo(3);
    group.await(leader.propose(4L));
    assertThat(group.await(waiting)).isEqualTo(7);
  }

  @Test
  void refusesAMachineThatTheNodeDoesNotRun() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TypedGroup.of(group.nodes.get(1L), new Total.InMemory()))
        .withMessageContaining("pass the object that the node was started with");
  }
}
