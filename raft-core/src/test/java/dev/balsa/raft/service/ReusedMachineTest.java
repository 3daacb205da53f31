// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.spi.MachineControl;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A machine object that is started again must not apply the log on top of its state. */
class ReusedMachineTest {
  private static final String WARNING = "has been started before";

  private final List<Total.InMemory> machines =
      Stream.generate(Total.InMemory::new).limit(3).toList();

  private record Wrapper(Total inner, boolean showsControl) implements Total {
    @Override
    public long total() {
      return inner.total();
    }

    @Override
    public void apply(Batch<Applied<Long>> batch) {
      inner.apply(batch);
    }

    @Override
    public Snapshot snapshot() {
      return inner.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
      inner.restore(in);
    }

    @Override
    public Optional<MachineControl> machineControl() {
      return showsControl ? inner.machineControl() : Optional.empty();
    }
  }

  private Total.InMemory machine(long id) {
    return machines.get((int) id - 1);
  }

  private static Group addTen(Group group) {
    group.await(group.clientOf(1).propose(10L));
    return group;
  }

  /** Returns what that has logged. */
  private static String restart(Group group) {
    group.crash(1);
    try (var log = new CapturedLog()) {
      group.start(1);
      return log.text();
    }
  }

  private static void assertRefused(Group group) {
    assertThatThrownBy(() -> restart(group))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("has already run", "create a new state machine");
  }

  @Test
  void aChangedStateIsRefused() {
    assertRefused(addTen(new Group(null, this::machine)));
  }

  @Test
  void aNewWrapperDoesNotHideIt() {
    assertRefused(addTen(new Group(null, id -> new Wrapper(machine(id), true))));
  }

  @Test
  void aResetMachineIsRefusedIfItHoldsKeys() {
    Group group = new Group(null, this::machine);
    group.await(group.clientOf(1).proposeOnce("a", 10L));
    machine(1).restoreState(0L);
    assertRefused(group);
  }

  @Test
  void aSnapshotReplacesTheOldState() {
    Group group = addTen(new Group(null, this::machine));
    group.await(group.nodes.get(1L).takeSnapshot());
    assertThat(restart(addTen(group))).contains(WARNING);
    group.leader();
    group.assertTotal(20);
  }

  @Test
  void aResetMachineStartsWithOneWarning() {
    Group group = addTen(new Group(null, this::machine));
    machine(1).restoreState(0L);
    assertThat(restart(group)).contains(WARNING);
    assertThat(restart(group)).doesNotContain(WARNING);
    group.leader();
    group.assertTotal(10);
  }

  @Test
  void aMachineThatWasFilledBeforeItsFirstStartIsNotRefused() throws IOException {
    var source = new Total.InMemory();
    source.restoreState(5L);
    var bytes = new ByteArrayOutputStream();
    source.snapshot().writeTo(bytes);
    for (Total machine : machines) {
      machine.restore(new ByteArrayInputStream(bytes.toByteArray()));
    }
    assertThat(restart(new Group(null, this::machine))).contains(WARNING);
  }

  @Test
  void anUntypedMachineGetsAWarning() {
    Total untyped = new Wrapper(machine(1), false);
    assertThat(restart(new Group(null, id -> id == 1 ? untyped : machine(id)))).contains(WARNING);
  }

  @Test
  void aNewMachineThatEqualsTheOldOneGetsNone() {
    assertThat(restart(new Group(null, id -> new Wrapper(machine(id), false))))
        .doesNotContain(WARNING);
  }
}
