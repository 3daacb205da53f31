// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a restore saves memory, and what it reports if there is too little. */
class RestoreMemoryTest {
  private static final String[] RULE = {
    "Java heap space", "the snapshot has 0 MiB", "hold the state twice", "-Xmx"
  };

  private boolean isHeapFull;
  private final Group group = new Group(null, id -> new Machine());

  private final class Machine extends SumMachine implements Total {
    final List<Long> restored = new ArrayList<>();
    boolean refusesZero;

    @Override
    protected void restoreState(Long state) {
      if (isHeapFull) {
        throw new OutOfMemoryError("Java heap space");
      }
      if (refusesZero && state == 0) {
        throw new IllegalArgumentException("injected");
      }
      restored.add(state);
      total = state;
    }
  }

  /** A snapshot of the total 5. A large one claims the size that a stream can report at most. */
  private InputStream snapshot(boolean isLarge) throws IOException {
    Machine source = new Machine();
    source.total = 5;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    source.snapshot().writeTo(out);
    return new ByteArrayInputStream(out.toByteArray()) {
      @Override
      public synchronized int available() {
        return isLarge ? Integer.MAX_VALUE : super.available();
      }
    };
  }

  @Test
  void aMachineThatHasAppliedCommandsDropsItsStateOnlyBeforeALargeSnapshot() throws IOException {
    group.await(group.clientOf(group.leader()).propose(3L));
    Machine machine = (Machine) group.machines.get(group.leader());
    machine.restore(snapshot(false));
    assertThat(machine.restored).containsExactly(5L);
    machine.restore(snapshot(true));
    assertThat(machine.restored).containsExactly(5L, 0L, 5L);
  }

  @Test
  void aMachineThatStartsFromASnapshotDropsItsStateBeforeTheNextOne() throws IOException {
    Machine machine = new Machine();
    machine.restore(snapshot(true));
    machine.restore(snapshot(true));
    assertThat(machine.restored).containsExactly(5L, 0L, 5L);
  }

  @Test
  void aMachineThatRefusesItsInitialStateIsRestoredAnyway() throws IOException {
    Machine machine = new Machine();
    machine.refusesZero = true;
    machine.restore(snapshot(true));
    machine.restore(snapshot(true));
    assertThat(machine.restored).containsExactly(5L, 5L);
  }

  @Test
  void anInstallAndAStartNameTheRuleAndALaterStartCatchesUp() {
    long leader = group.leader();
    long follower = group.follower();
    group.await(group.clientOf(leader).propose(5L));
    group.run(Duration.ofSeconds(1));
    group.await(group.nodes.get(follower).takeSnapshot());
    isHeapFull = true;
    var _ = group.nodes.get(follower).restoreFromLeader();
    assertThat(group.failureOf(group.nodes.get(follower).terminated()))
        .hasMessageContainingAll(RULE);

    group.crash(follower);
    assertThatThrownBy(() -> group.start(follower)).hasMessageContainingAll(RULE);

    isHeapFull = false;
    group.start(follower);
    group.run(Duration.ofSeconds(3));
    group.assertTotal(5);
  }
}
