// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Verdict;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.pcollections.HashTreePMap;
import org.pcollections.OrderedPMap;
import org.pcollections.TreePMap;

/** The state check of a machine on the heap that does not implement {@link Checked}. */
class DerivedStateCheckTest {
  record State(long total, Map<String, Long> values, @Since(2) long added) {}

  private static final Codec<State> DERIVED = Codec.of(State.class);

  private static class Machine extends TypedStateMachine<Long, Long, State>
      implements Total, Versioned {
    Map<String, Long> values = new LinkedHashMap<>();
    long added;
    int supportedVersion = 2;
    boolean isBroken;
    private long total;

    Machine(Codec<State> states) {
      super(Codec.LONG, Codec.LONG, states);
    }

    @Override
    public long total() {
      return total;
    }

    @Override
    public int supportedVersion() {
      return supportedVersion;
    }

    @Override
    protected Long apply(Long amount, long index) {
      total += amount;
      return total;
    }

    @Override
    protected State state() {
      if (isBroken) {
        throw new IllegalStateException("injected");
      }
      return new State(total, new LinkedHashMap<>(values), added);
    }

    @Override
    protected void restoreState(State state) {
      total = state.total();
      values = new LinkedHashMap<>(state.values());
      added = state.added();
    }
  }

  private static final class Binding extends Machine implements Checked {
    Binding() {
      super(DERIVED);
    }

    @Override
    public Snapshot canonicalState() {
      State copy = state();
      return out -> out.write(DERIVED.encode(copy));
    }
  }

  private Group group;

  private void start(Function<Long, Total> machines) {
    group = new Group(null, machines);
    add(5);
  }

  private void start() {
    start(id -> new Machine(DERIVED));
  }

  private void add(long amount) {
    group.await(group.clientOf(group.leader()).proposeOnce("key " + amount, amount));
    group.run(Duration.ofSeconds(1));
  }

  private Machine machine(long id) {
    return (Machine) group.machines.get(id);
  }

  private StateCheck check() {
    return group.await(group.nodes.get(1L).checkState());
  }

  private long warnings() {
    return group.nodes.get(1L).metrics().stateCheckWarnings.value();
  }

  private void makeAllDiffer() {
    group.machines.keySet().forEach(id -> machine(id).values.put("clock", id));
  }

  @Test
  void differentStatesAreReportedButMakeNoReplicaOdd() {
    start();
    makeAllDiffer();
    StateCheck check = check();
    assertThat(check.verdict()).isEqualTo(Verdict.INCOMPLETE);
    assertThat(check.replicas()).allMatch(each -> each.detail().startsWith("state() differs"));
    assertThat(warnings()).isOne();
    assertThat(machine(1).checks.findings().index()).isEqualTo(check.index());
    assertThat(machine(1).checks.findings().hasDifference()).isFalse();
  }

  @Test
  void onlyTheMinorityIsNamedAndAReplacementClearsIt() {
    start();
    long follower = group.follower();
    machine(follower).values.put("edited", 1L);
    assertThat(check().members(Outcome.NOT_COMPARED)).containsExactly(follower);

    group.await(group.nodes.get(follower).restoreFromLeader());
    group.run(Duration.ofSeconds(5));
    assertThat(check().verdict()).isEqualTo(Verdict.EQUAL);
    assertThat(warnings()).isOne();
  }

  @Test
  void theOrderOfAMapAndAComponentThatIsNotInUseDoNotCount() {
    start();
    for (long id = 1; id <= 3; id++) {
      machine(id).values.put(id == 1 ? "a" : "b", 0L);
      machine(id).values.put(id == 1 ? "b" : "a", 0L);
      machine(id).added = id;
    }
    StateCheck check = check();
    assertThat(check.verdict()).isEqualTo(Verdict.EQUAL);
    assertThat(check.replicas()).allMatch(each -> each.bytes() > 0 && each.detail().isEmpty());
    assertThat(warnings()).isZero();
  }

  @Test
  void persistentMapsAreComparedByTheirEntries() {
    class Persistent extends Machine {
      Persistent() {
        super(DERIVED);
        values = TreePMap.<String, Long>empty();
      }

      @Override
      protected State state() {
        return new State(total(), values, added);
      }
    }
    start(id -> new Persistent());
    machine(1).values = TreePMap.singleton("a", 1L).plus("b", 2L);
    machine(2).values = OrderedPMap.singleton("b", 2L).plus("a", 1L);
    machine(3).values = HashTreePMap.from(machine(1).values);
    StateCheck check = check();
    assertThat(check.verdict()).isEqualTo(Verdict.EQUAL);
    assertThat(check.replicas())
        .allMatch(each -> each.bytes() >= DERIVED.encode(machine(1).state()).length);

    machine(3).values = TreePMap.singleton("a", 2L).plus("b", 1L);
    assertThat(check().members(Outcome.NOT_COMPARED)).containsExactly(3L);
  }

  @Test
  void aMemberWithThePreviousFormatIsNotComparedAndRaisesNoWarning() {
    // With its own codec, a member answers in the format that the previous release has for all.
    start(id -> new Machine(id == 3 ? Codec.of(DERIVED::write, DERIVED::read) : DERIVED));
    assertThat(check().members(Outcome.NOT_COMPARED)).containsExactly(3L);
    assertThat(warnings()).isZero();
  }

  @Test
  void aMemberWithAnotherSupportedVersionRaisesNoWarning() {
    start();
    machine(3).supportedVersion = 3;
    machine(3).values.put("described differently", 1L);
    assertThat(check().toString()).startsWith("INCOMPLETE").doesNotContain("differs");
    assertThat(warnings()).isZero();
  }

  @Test
  void aCodecThatTheUserHasWrittenIsNotHashed() {
    start(id -> new Machine(Codec.of(DERIVED::write, DERIVED::read)));
    makeAllDiffer();
    assertThat(check().toString()).startsWith("EQUAL").contains("sessions only");
  }

  @Test
  void checkedStaysBinding() {
    start(id -> new Binding());
    machine(3).values.put("edited", 1L);
    assertThat(check().oddMembers()).containsExactly(3L);
    assertThat(warnings()).isZero();
  }

  @Test
  void theOrderOfAMapDoesNotCountIfTheCanonicalStateIsTheSnapshot() {
    class BySnapshot extends Machine implements Checked {
      BySnapshot() {
        super(DERIVED);
      }

      @Override
      public Snapshot canonicalState() {
        return snapshot();
      }
    }
    start(id -> new BySnapshot());
    for (long id = 1; id <= 3; id++) {
      machine(id).values.put(id == 1 ? "a" : "b", 0L);
      machine(id).values.put(id == 1 ? "b" : "a", 0L);
    }
    assertThat(check().verdict()).isEqualTo(Verdict.EQUAL);
  }

  @Test
  void theSessionsAreComparedEvenIfTheStateCannotBeViewedOrEncoded() {
    start();
    machine(1).isBroken = true;
    machine(3).values.put("not encodable", null);
    assertThat(check().members(Outcome.EQUAL)).hasSize(3);

    machine(3).restoreState(new State(9, Map.of(), 0));
    machine(3).values.put("not encodable", null);
    add(6);
    assertThat(check().members(Outcome.UNDECIDED)).containsExactly(3L);
    assertThat(group.nodes.values()).allMatch(node -> node.state() == NodeState.RUNNING);
    assertThat(warnings()).isZero();
  }

  @Test
  void anOddReplicaIsClearedWhenOnlyItsStateStillDiffers() {
    start();
    long follower = group.follower();
    machine(follower).restoreState(new State(9, Map.of(), 0));
    add(6);
    group.run(Duration.ofSeconds(5)); // its other result starts a check
    assertThat(check().oddMembers()).containsExactly(follower);

    group.await(group.nodes.get(follower).restoreFromLeader());
    group.run(Duration.ofSeconds(5));
    makeAllDiffer();
    assertThat(check().verdict()).isEqualTo(Verdict.INCOMPLETE);
    assertThat(machine(1).checks.findings().hasDifference()).isFalse();
  }

  @Test
  void theCheckWorkerEncodesTheStateAsItWasAtTheEntry() {
    start();
    group.heldAgent = "check";
    CompletableFuture<StateCheck> check = group.nodes.get(1L).checkState();
    group.run(Duration.ofSeconds(2));
    add(6);
    makeAllDiffer();
    assertThat(check).isNotDone();
    assertThat(group.nodes.get(1L).metrics().stateCheckBytes.value()).isZero();
    group.heldAgent = "";
    assertThat(group.await(check).verdict()).isEqualTo(Verdict.EQUAL);
  }
}
