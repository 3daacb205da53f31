// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each wrong machine is a correct queue with one typical mistake. */
@Tag("slow")
class TwinTest {
  sealed interface Command {
    Codec<Command> CODEC = Codec.of(Command.class);
  }

  record Add(String queue, String job) implements Command {}

  record Take() implements Command {}

  record State(Map<String, List<String>> queues, long added, @Since(2) long taken) {}

  /** Hands out the first job of the oldest queue. */
  static class Queues extends TypedStateMachine<Command, String, State> {
    Map<String, List<String>> queues = new LinkedHashMap<>();
    long added;
    long taken;

    Queues() {
      super(Command.CODEC, Codec.STRING, Codec.of(State.class));
    }

    @Override
    protected String apply(Command command, long index) {
      if (command instanceof Add add) {
        queues.computeIfAbsent(add.queue(), name -> new ArrayList<>()).add(label(add));
        added++;
        return "job " + added;
      }
      if (queues.isEmpty()) {
        throw RejectedException.of("empty", "no job is waiting");
      }
      List<String> oldest = queues.values().iterator().next();
      String job = oldest.remove(0);
      queues.values().removeIf(List::isEmpty);
      onTaken();
      return job;
    }

    String label(Add add) {
      return add.job();
    }

    void onTaken() {}

    @Override
    protected State state() {
      Map<String, List<String>> copy = new LinkedHashMap<>();
      queues.forEach((name, jobs) -> copy.put(name, List.copyOf(jobs)));
      return new State(copy, added, taken);
    }

    @Override
    protected void restoreState(State state) {
      queues = state.queues();
      added = state.added();
      taken = state.taken();
    }
  }

  private static void work(TestMachine<Command, String, Queues> test) {
    for (String queue : List.of("pear", "plum", "pear", "kiwi")) {
      test.apply(new Add(queue, queue + " job"));
    }
    test.apply(new Take());
    test.apply(new Take());
  }

  private static AbstractThrowableAssert<?, ?> assertFound(Supplier<Queues> machines) {
    return assertThatThrownBy(
            () -> {
              try (var test = TestMachine.startWithTwin(Command.CODEC, machines)) {
                work(test);
              }
            })
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void aCorrectMachinePassesWithRejectionsRetriesAndRestarts() {
    try (var test = TestMachine.startWithTwin(Command.CODEC, Queues::new)) {
      assertThatThrownBy(() -> test.apply(new Take())).isInstanceOf(RejectedException.class);
      work(test);
      test.restart();
      assertThat(test.applyOnce("key", new Take()).value()).isEqualTo("plum job");
      test.snapshot();
      test.restart();
      assertThat(test.applyOnce("key", new Take()).isDuplicate()).isTrue();
      test.advance(Duration.ofHours(3));
      assertThat(test.<Long>read(queues -> queues.added)).isEqualTo(4);
    }
  }

  @Test
  void aLiveState() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected State state() {
                    return new State(queues, added, taken);
                  }
                })
        .hasMessageContainingAll("Add[queue=pear, job=pear job]", "live state or a shallow copy");
  }

  @Test
  void aShallowCopy() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected State state() {
                    return new State(new LinkedHashMap<>(queues), added, taken);
                  }
                })
        .hasMessageContaining("live state or a shallow copy");
  }

  @Test
  void aRestoreThatDoesNotClear() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected void restoreState(State state) {
                    queues.putAll(state.queues());
                    added = state.added();
                  }
                })
        .hasMessageContainingAll("queues is [pear] instead of []", "does not clear");
  }

  @Test
  void anOrderThatTheRestoreLoses() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected void restoreState(State state) {
                    super.restoreState(state);
                    queues = new TreeMap<>(queues);
                  }
                })
        .hasMessageContainingAll(
            "Take[]",
            "returns kiwi job after a restore, but returns pear job without one",
            "an order is lost",
            "queues from [pear, plum, kiwi] to [kiwi, pear, plum]");
  }

  @Test
  void anOrderThatTheCopyLoses() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected State state() {
                    return new State(Map.copyOf(super.state().queues()), added, taken);
                  }
                })
        .hasMessageContaining("an order is lost");
  }

  /** The restored map has the right order, but is no longer sorted. */
  static class Sorted extends Queues {
    Sorted() {
      queues = new TreeMap<>();
    }
  }

  @Test
  void anOrderThatIsLostSomeCommandsAfterTheRestore() {
    try (var test = TestMachine.startWithTwin(Command.CODEC, Sorted::new)) {
      List.of("pear", "kiwi", "plum", "plum").forEach(name -> test.apply(new Add(name, name)));
      assertThatThrownBy(() -> test.apply(new Take()))
          .hasMessageContainingAll(
              "returns pear after a restore, but returns kiwi without one",
              "queues is [pear, kiwi, plum] instead of [kiwi, pear, plum]",
              "the same kind of collection");
    }
  }

  @Test
  void anOrderThatOnlyAReadShows() {
    Supplier<Queues> sorting =
        () ->
            new Queues() {
              @Override
              protected State state() {
                return new State(new TreeMap<>(super.state().queues()), added, taken);
              }
            };
    for (Supplier<Queues> machines : List.<Supplier<Queues>>of(sorting, Sorted::new)) {
      try (var test = TestMachine.startWithTwin(Command.CODEC, machines)) {
        List.of("pear", "kiwi").forEach(name -> test.apply(new Add(name, name)));
        Map<String, List<String>> all = test.read(queues -> new LinkedHashMap<>(queues.queues));
        assertThat(all).containsOnlyKeys("pear", "kiwi");
        assertThatThrownBy(() -> test.read(queues -> List.copyOf(queues.queues.keySet())))
            .hasMessageContainingAll("a read's answer", "an order is lost");
      }
    }
  }

  @Test
  void aMissingFieldOfAnAtomicType() {
    class Marking extends Queues {
      final AtomicReference<AtomicBoolean> hasTaken = new AtomicReference<>(new AtomicBoolean());

      @Override
      void onTaken() {
        hasTaken.get().set(true);
      }
    }
    try (var test = TestMachine.startWithTwin(Command.CODEC, Marking::new)) {
      test.apply(new Add("pear", "pear job"));
      test.apply(new Take());
      assertThatThrownBy(() -> test.read(queues -> queues.hasTaken.get().get()))
          .hasMessageContaining("hasTaken from true to false");
    }
  }

  @Test
  void aFieldThatTheStateLacks() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected State state() {
                    return new State(super.state().queues(), 0, taken);
                  }
                })
        .hasMessageContainingAll("a field is missing", "added from 1 to 0");
  }

  @Test
  void aFieldThatTheRestoreLacks() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected void restoreState(State state) {
                    queues = state.queues();
                  }
                })
        .hasMessageContainingAll("a field is missing", "added from 1 to 0");
  }

  @Test
  void aStaleEntryInAnIndexIsBlamedOnApply() {
    class Indexed extends Queues {
      final Map<String, Integer> lengths = new TreeMap<>();

      @Override
      protected String apply(Command command, long index) {
        String result = super.apply(command, index);
        queues.forEach((name, jobs) -> lengths.put(name, jobs.size()));
        return result + " of " + lengths;
      }

      @Override
      protected void restoreState(State state) {
        super.restoreState(state);
        lengths.clear();
        queues.forEach((name, jobs) -> lengths.put(name, jobs.size()));
      }
    }
    try (var test = TestMachine.startWithTwin(Command.CODEC, Indexed::new)) {
      test.apply(new Add("pear", "pear job"));
      test.apply(new Take());
      assertThatThrownBy(() -> test.apply(new Add("plum", "plum job")))
          .hasMessageContaining("apply or onTime has left lengths inconsistent")
          .hasMessageFindingMatch("saved state at index \\d+, Take")
          .hasMessageNotContaining("a field is missing");
    }
  }

  /** A used machine still has the flag, so only a new one shows the loss. */
  @Test
  void aMissingFlag() {
    assertFound(
            () ->
                new Queues() {
                  boolean hasStarted;

                  @Override
                  protected String apply(Command command, long index) {
                    hasStarted |= command instanceof Add;
                    return hasStarted ? super.apply(command, index) : "closed";
                  }
                })
        .hasMessageContainingAll("a field is missing", "hasStarted from true to false");
  }

  @Test
  void aMissingFieldThatOnlyAReadShows() {
    class Counting extends Queues {
      int handedOut;

      @Override
      void onTaken() {
        handedOut++;
      }
    }
    try (var test =
        TestMachine.<Command, String, Queues>startWithTwin(Command.CODEC, Counting::new)) {
      work(test);
      assertThatThrownBy(() -> test.read(queues -> ((Counting) queues).handedOut))
          .hasMessageContainingAll("a read's answer has 0", "handedOut from 2 to 0");
    }
  }

  @Test
  void aTransientFieldMayDiffer() {
    class Counting extends Queues {
      transient int handedOut;

      @Override
      void onTaken() {
        handedOut++;
      }
    }
    try (var test =
        TestMachine.<Command, String, Queues>startWithTwin(Command.CODEC, Counting::new)) {
      work(test);
      assertThat(test.<Integer>read(queues -> ((Counting) queues).handedOut)).isEqualTo(2);
    }
  }

  @Test
  void aRestoreToUnmodifiableCollections() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected void restoreState(State state) {
                    super.restoreState(state);
                    queues.replaceAll((name, jobs) -> List.copyOf(jobs));
                  }
                })
        .hasMessageContainingAll(
            "throws java.lang.UnsupportedOperationException after a restore",
            "a collection's class");
  }

  @Test
  void inputFromOutside() {
    long[] shared = {0};
    for (Supplier<Object> input :
        List.<Supplier<Object>>of(System::currentTimeMillis, UUID::randomUUID, () -> shared[0]++)) {
      assertFound(
              () ->
                  new Queues() {
                    @Override
                    String label(Add add) {
                      return add.job() + input.get();
                    }
                  })
          .hasMessageContainingAll("queues[pear][0] is pear job", "outside the state");
    }
  }

  @Test
  void aStateThatCannotBeWritten() {
    assertFound(
            () ->
                new Queues() {
                  @Override
                  protected State state() {
                    return added == 2 ? new State(null, added, taken) : super.state();
                  }
                })
        .hasMessageContainingAll("Add[queue=plum", "State.queues is null", "its codec refuses");
  }

  @Test
  void aReadThatChangesTheState() {
    try (var test = TestMachine.startWithTwin(Command.CODEC, Queues::new)) {
      assertThatThrownBy(() -> test.read(queues -> queues.queues.putIfAbsent("fig", List.of())))
          .hasMessageContaining("a read changes the state");
    }
  }

  static class CountsTaken extends Queues implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    void onTaken() {
      taken += version() >= 2 ? 1 : 0;
    }
  }

  @Test
  void aComponentThatIsFilledBeforeTheRaise() {
    assertFound(
            () ->
                new CountsTaken() {
                  @Override
                  void onTaken() {
                    taken++;
                  }
                })
        .hasMessageContainingAll("Take[]", "State.taken", "before the version is raised");
  }

  @Test
  void aCorrectUpgradeRollbackAndMigrationPass() {
    Supplier<Queues> migrating =
        () ->
            new CountsTaken() {
              @Override
              public List<Migration> migrations() {
                return List.of(Migration.of(2, () -> taken += 100));
              }
            };
    try (var test = TestMachine.startWithTwin(Command.CODEC, Queues::new)) {
      for (Supplier<Queues> code : List.<Supplier<Queues>>of(migrating, Queues::new, migrating)) {
        work(test);
        test.restart(code);
      }
      test.raiseVersion(2);
      work(test);
      assertThatThrownBy(() -> test.restart(Queues::new)).isNotInstanceOf(AssertionError.class);
      test.restart(migrating);
      assertThat(test.<Long>read(queues -> queues.taken)).isEqualTo(102);
    }
    try (var test = TestMachine.startWithTwin(Command.CODEC, migrating)) {
      work(test);
      assertThat(test.<Long>read(queues -> queues.taken)).isEqualTo(102);
    }
  }

  @Test
  void newCodeThatAppliesOldCommandsDifferently() {
    try (var test = TestMachine.startWithTwin(Command.CODEC, Queues::new)) {
      work(test);
      Supplier<Queues> shouting =
          () ->
              new Queues() {
                @Override
                String label(Add add) {
                  return add.job() + "!";
                }
              };
      assertThatThrownBy(() -> test.restart(shouting))
          .hasMessageContaining("new code applies old commands differently");
    }
  }

  @Test
  void aCorrectTimedMachinePasses() {
    try (var test = TestMachine.startWithTwin(Leases.Command.CODEC, Leases::new)) {
      test.apply(new Leases.Acquire("printer", Duration.ofMinutes(5)));
      test.apply(new Leases.Acquire("scanner", Duration.ofMinutes(9)));
      test.advance(Duration.ofMinutes(6));
      assertThat(test.read(Leases::count)).isEqualTo(1);
      assertThat(test.read(Leases::now)).isAfterOrEqualTo("2030-01-01T00:05:00Z");
    }
  }

  @Test
  void aDeadlineThatTheRestoreDoesNotRebuild() {
    Supplier<Leases> forgetful =
        () ->
            new Leases() {
              Optional<Instant> next = Optional.empty();

              @Override
              protected Instant apply(Leases.Command command, long index) {
                Instant end = super.apply(command, index);
                next = super.nextDeadline();
                return end;
              }

              @Override
              public Optional<Instant> nextDeadline() {
                return next;
              }
            };
    try (var test = TestMachine.startWithTwin(Leases.Command.CODEC, forgetful)) {
      assertThatThrownBy(() -> test.apply(new Leases.Acquire("printer", Duration.ofMinutes(5))))
          .hasMessageContaining("nextDeadline is empty instead of 2030-01-01T00:05:00Z");
    }
  }

  record Names(List<String> names) {}

  /** Its snapshots list the names in an order that depends on the table's capacity. */
  static class Registry extends TypedStateMachine<String, Long, Names> {
    Map<String, Boolean> names = new HashMap<>(1 << 10);

    Registry() {
      super(Codec.STRING, Codec.LONG, Codec.of(Names.class));
    }

    @Override
    protected Long apply(String name, long index) {
      names.put(name, true);
      return (long) names.size();
    }

    @Override
    protected Names state() {
      return new Names(List.copyOf(names.keySet()));
    }

    @Override
    protected void restoreState(Names state) {
      names = new HashMap<>(2);
      state.names().forEach(name -> names.put(name, true));
    }
  }

  static class CheckedRegistry extends Registry implements Checked {
    @Override
    public Snapshot canonicalState() {
      byte[] unsorted = Codec.of(Names.class).encode(state());
      return out -> out.write(unsorted);
    }
  }

  private static long register(Supplier<Registry> machines) {
    try (var test = TestMachine.startWithTwin(Codec.STRING, machines)) {
      List.of("pear", "plum", "kiwi", "lime", "fig", "date").forEach(test::apply);
      return test.read(registry -> List.copyOf(registry.names.keySet())).size();
    }
  }

  @Test
  void anOrderThatNothingDependsOnMayDifferUnlessItIsChecked() {
    assertThat(register(Registry::new)).isEqualTo(6);
    assertThatThrownBy(() -> register(CheckedRegistry::new))
        .hasMessageContaining("canonicalState() has other bytes");
  }

  static class StrictRegistry extends Registry {
    StrictRegistry() {
      requireEqualState();
    }
  }

  /** Its fields never compare as equal. */
  static class StrictRegistryWithHelper extends StrictRegistry {
    final Pattern helper = Pattern.compile("[a-z]+");
  }

  static class SortedRegistry extends StrictRegistry {
    @Override
    protected Names state() {
      return new Names(names.keySet().stream().sorted().toList());
    }
  }

  private static void registerStrictly(Supplier<Registry> machines, String... allowed) {
    try (var test = TestMachine.startWithTwin(Codec.STRING, machines)) {
      List.of(allowed).forEach(test::allow);
      test.failOnWarnings();
      List.of("pear", "plum", "kiwi", "lime", "fig", "date").forEach(test::apply);
    }
  }

  @Test
  void warnsOfAnOrderThatAStateCheckWouldReport() {
    for (Supplier<Registry> machines :
        List.<Supplier<Registry>>of(StrictRegistry::new, StrictRegistryWithHelper::new)) {
      assertThatThrownBy(() -> registerStrictly(machines))
          .hasMessageContainingAll(
              "state() differs after a restore", "requireEqualState()", "Sort the list");
      assertThat(register(machines)).as("without failOnWarnings").isEqualTo(6);
      registerStrictly(machines, "state() differs after a restore");
    }
  }

  @Test
  void doesNotWarnOfAnOrderThatIsSortedOrNotBinding() {
    registerStrictly(SortedRegistry::new);
    registerStrictly(Registry::new);
  }

  @Test
  void aSimulationWarnsOfThatOrderToo() {
    assertThatThrownBy(
            () ->
                Simulation.of(
                        StrictRegistry::new, Codec.STRING, chance -> "n" + chance.between(0, 99))
                    .failOnWarnings()
                    .seeds(1)
                    .check())
        .hasMessageContainingAll("state() differs after a restore", "Sort the list");
  }

  @Test
  void theSupplierMustReturnNewMachines() {
    Queues only = new Queues();
    assertThatThrownBy(() -> TestMachine.startWithTwin(Command.CODEC, () -> only))
        .hasMessageContaining("the same machine twice");
  }
}
