// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SlowFollowerTest {
  private final class Machine extends SumMachine implements Total {
    boolean isSlow;

    @Override
    protected Long apply(Long command, long index) {
      if (isSlow) {
        group.tickOnly();
      }
      return super.apply(1L, index);
    }
  }

  private final Group group = new Group(null, id -> new Machine());

  private record End(long applied, boolean mayHaveEffect, boolean isRetryable) {}

  private void writeFor(int ticks) {
    for (int i = 0; i < ticks; i++) {
      var _ = group.clientOf(group.leader()).propose(1L);
      group.run(Duration.ofMillis(100));
    }
  }

  @Test
  void typedCallsEndWithoutARetryOnTheMemberThatIsBehind() {
    long slow = group.follower();
    Machine machine = (Machine) group.machines.get(slow);
    var typed = TypedGroup.of(group.nodes.get(slow), machine);
    group.await(typed.execute(1L));
    group.heldAgent = "apply";
    group.heldMember = slow;
    writeFor(40);
    List<CompletableFuture<End>> ends =
        List.of(typed.execute(1L), typed.proposeOnce("key", 1L), typed.read(Machine::total))
            .stream()
            .map(call -> call.handle((result, failure) -> endOf(machine, failure)))
            .toList();
    writeFor(30);
    assertThat(group.nodes.get(slow).condition().has(Limit.APPLY_BEHIND)).isTrue();

    machine.isSlow = true;
    group.heldAgent = "";
    ends.forEach(group::await);
    long applied = ends.get(0).join().applied;
    assertThat(applied).isLessThan(10);
    assertThat(ends)
        .map(CompletableFuture::join)
        .containsExactly(
            new End(applied, true, true),
            new End(applied, true, true),
            new End(applied, false, true));
  }

  private static End endOf(Machine machine, Throwable failure) {
    RaftException cause = RaftException.from(failure);
    return new End(machine.total, cause.mayHaveEffect(), cause.isRetryable());
  }
}
