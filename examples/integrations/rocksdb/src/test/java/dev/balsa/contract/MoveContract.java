// SPDX-License-Identifier: Apache-2.0
package dev.balsa.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.service.control.TypedControl;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The move from the heap, on every database. The state is a set of names. The command {@code +x}
 * adds one or is rejected as a duplicate, {@code -x} removes one, and both return the names.
 */
@Tag("slow")
public abstract class MoveContract {
  public record State(SortedSet<String> names) {}

  /** What a machine with {@code importDatabase} stores besides the names. */
  public enum Extras {
    NOTHING,
    INDEX,
    SESSIONS_AND_INDEX
  }

  /** Returns the names to import. */
  public interface Decoder {
    Iterable<String> read(DataInputStream state) throws IOException;
  }

  /** The time and the version, which all machines of these tests have. */
  public interface Features extends Timed, Versioned {
    @Override
    default int supportedVersion() {
      return 2;
    }

    @Override
    default Optional<Instant> nextDeadline() {
      return Optional.empty();
    }

    @Override
    default void onTime(Instant now) {}
  }

  /** It implements {@link Checked}, so nothing but its kind distinguishes it from a database. */
  public static class OnHeap extends TypedStateMachine<String, String, State>
      implements Features, Checked {
    private SortedSet<String> names = new TreeSet<>();

    public OnHeap() {
      super(Codec.STRING, Codec.STRING, STATE);
    }

    @Override
    protected String apply(String command, long index) {
      if (command.startsWith("-")) {
        names.remove(command.substring(1));
      } else if (!names.add(command.substring(1))) {
        throw duplicate();
      }
      return String.join(",", names);
    }

    @Override
    protected State state() {
      return new State(new TreeSet<>(names));
    }

    @Override
    protected void restoreState(State state) {
      names = state.names();
    }

    @Override
    public Snapshot canonicalState() {
      byte[] bytes = STATE.encode(state());
      return out -> out.write(bytes);
    }
  }

  protected static final Codec<State> STATE = Codec.of(State.class);
  protected static final Decoder NAMES = state -> STATE.read(state).names();

  @TempDir protected Path root;
  protected ManualCluster<String> cluster;

  /** A machine that overrides {@code importState}. It implements {@link Features}. */
  protected abstract TypedDurableStateMachine<String, String> machine(Decoder decoder);

  /** A machine that overrides {@code importDatabase}. */
  protected abstract TypedDurableStateMachine<String, String> olderMachine(Extras extras);

  protected static RejectedException duplicate() {
    return RejectedException.of("duplicate", "the name exists");
  }

  @AfterEach
  void stopAll() {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** Starts on the heap, with snapshots of zoe, of max and zoe, and of all three names. */
  protected void found() throws IOException {
    cluster = new ManualCluster<>(root, OnHeap::new, options -> options.strict(true));
    List<String> names = List.of("zoe", "max", "amy");
    for (int id = 1; id <= 3; id++) {
      call(id, "key " + id, "+" + names.get(id - 1)).value();
      cluster.await(cluster.node(id).takeSnapshot());
    }
  }

  /** Returns the result that this member has computed. */
  protected Applied<String> call(long id, String key, String command) {
    var client = TypedClient.of(Codec.STRING, cluster.node(id));
    return cluster.await(client.proposeOnce(key, command));
  }

  protected String namesOn(long id) {
    return cluster.await(TypedClient.of(Codec.STRING, cluster.node(id)).propose("-")).value();
  }

  protected StateCheck check() {
    return cluster.await(cluster.node(1).checkState());
  }

  /** Expects the start to fail, and leaves the member running on the heap. */
  protected void assertRefused(TypedDurableStateMachine<String, String> machine, String... words)
      throws IOException {
    cluster.stop(3);
    assertThatThrownBy(() -> cluster.start(3, machine))
        .hasMessageContainingAll(words)
        .hasMessageNotContaining("replace this");
    cluster.reopenLog(3);
    cluster.start(3, new OnHeap());
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
  }

  protected void move(long id, TypedDurableStateMachine<String, String> machine)
      throws IOException {
    cluster.stop(id);
    cluster.start(id, machine);
  }

  @Test
  void aRollingMoveLeavesTheReplicasEqualAndRaisesNoAlarm() throws Exception {
    found();
    for (long id = 3; id >= 1; id--) {
      move(id, machine(NAMES));
      assertThat(call(id, "key 1", "+zoe").value()).isEqualTo("zoe");
      String name = "new" + id;
      assertThat(call(id, name, "+" + name).value()).contains(name, "amy,max", "zoe");
      // In SQL, this violates a key that the group has not recorded yet.
      long member = id;
      assertThatThrownBy(() -> call(member, "again " + name, "+amy").value())
          .hasMessageContaining("the name exists");
      StateCheck check = check();
      assertThat(check.verdict()).isEqualTo(id == 1 ? Verdict.EQUAL : Verdict.INCOMPLETE);
    }
  }

  @Test
  void theTimeAndTheVersionAreCarriedOver() throws Exception {
    found();
    cluster.await(cluster.node(1).raiseApplicationVersion(2));
    namesOn(3);
    cluster.await(cluster.node(3).takeSnapshot());
    long time = TypedControl.find(cluster.node(3)).orElseThrow().nowMillis();
    var moved = machine(NAMES);
    move(3, moved);
    assertThat(TypedControl.find(moved).orElseThrow().version()).isEqualTo(2);
    assertThat(TypedControl.find(moved).orElseThrow().nowMillis()).isPositive().isEqualTo(time);
  }

  @Test
  void afterAFailedImportEitherMachineStarts() throws Exception {
    found();
    Decoder failing =
        state -> {
          NAMES.read(state);
          return () -> List.of("ghost", "").stream().map(name -> name.substring(1)).iterator();
        };
    assertRefused(machine(failing), "StringIndexOutOfBounds");
    move(3, machine(NAMES));
    assertThat(namesOn(3)).isEqualTo("amy,max,zoe");
  }

  @Test
  void anImportThatLeavesBytesUnreadIsRefused() throws Exception {
    found();
    assertRefused(machine(state -> List.of("" + state.readInt())), "old machine's state codec");
  }

  @Test
  void aRollbackWorksUntilTheFirstSnapshotAndASecondMoveDropsTheOldRows() throws Exception {
    found();
    move(3, machine(NAMES));
    call(3, "one", "+bob").value();
    cluster.stop(3);
    cluster.start(3, new OnHeap());
    assertThat(call(3, "two", "-max").value()).isEqualTo("amy,bob,zoe");
    cluster.await(cluster.node(3).takeSnapshot());
    move(3, machine(NAMES));
    assertThat(namesOn(3)).isEqualTo("amy,bob,zoe");

    cluster.await(cluster.node(3).takeSnapshot());
    cluster.stop(3);
    assertThatThrownBy(() -> cluster.start(3, new OnHeap()))
        .hasMessageContaining("compacted for a DurableStateMachine");
  }

  @Test
  void aMovedMemberThatLagsImportsTheSnapshotOfALeaderOnTheHeap() throws Exception {
    found();
    move(3, machine(NAMES));
    namesOn(3);
    cluster.stop(3);
    call(1, "one", "-max").value();
    long stoppedAt = cluster.node(1).status().appliedIndex();
    int[] ticks = {0};
    cluster.runUntil(() -> ticks[0]++ > 1000); // until the leader keeps no entries for that member
    call(1, "two", "+bob").value();
    assertThat(cluster.await(cluster.node(1).takeSnapshot())).isGreaterThan(stoppedAt);
    int[] imports = {0};
    cluster.start(
        3,
        machine(
            state -> {
              imports[0]++;
              return NAMES.read(state);
            }));
    assertThat(call(3, "two", "+bob").value()).isEqualTo("amy,bob,zoe");
    assertThat(namesOn(3)).isEqualTo("amy,bob,zoe");
    assertThat(imports[0]).isEqualTo(1);
  }

  @Test
  void anImportDatabaseThatStoresEverythingStillWorks() throws Exception {
    found();
    move(3, olderMachine(Extras.SESSIONS_AND_INDEX));
    assertThat(call(3, "key 1", "+zoe").value()).isEqualTo("zoe");
    assertThat(check().verdict()).isEqualTo(Verdict.INCOMPLETE);
  }

  @ParameterizedTest
  @EnumSource(names = {"NOTHING", "INDEX"})
  void anImportDatabaseWithoutTheSessionsNamesImportState(Extras extras) throws Exception {
    found();
    assertRefused(olderMachine(extras), "importState");
    move(3, machine(NAMES));
    assertThat(call(3, "key 1", "+zoe").value()).isEqualTo("zoe");
  }
}
