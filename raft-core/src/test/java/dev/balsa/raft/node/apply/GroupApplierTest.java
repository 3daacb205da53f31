// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.OutcomeTest;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestContexts;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.Proposals;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.ReadBatch;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What the state machine is given, and who is told. */
class GroupApplierTest {
  private final HostContext context =
      TestContexts.of(
          () -> 0,
          TestCluster.disk(1, 100),
          MemoryNetwork.turnedByHand().transport("a"),
          NodeOptions.DEFAULTS,
          NodeListener.NONE);
  private final Tally machine = new Tally();
  private final ApplyWorker worker = new ApplyWorker(context);
  private final GroupHealth health = new GroupHealth(context, 1);
  private final GroupHandle loop = loop();
  private final GroupMachine<Integer> state =
      new GroupMachine<>(context, worker, health, machine, null);
  private final GroupApplier<Integer> applier =
      new GroupApplier<>(
          context,
          loop,
          state,
          new ApplyReporter(context, loop, state, index -> {}),
          new CommandAdmission(context.clock, context.options, context.load, () -> {}),
          new IdleDriver(),
          () -> 0,
          () -> {});

  /** No test here suspends the replica. */
  private static final class IdleDriver implements RecoveryDriver {
    @Override
    public Status status() {
      return new TestCluster(1, 1, options -> {}).member(1).node().status();
    }

    @Override
    public void readLog(long first, long last, Consumer<List<Entry>> then) {}

    @Override
    public void findSnapshot(Consumer<EntryId> then) {}

    @Override
    public void afterBackoff(Runnable then) {}

    @Override
    public void onSuspensionChanged(boolean isSuspended) {}
  }

  /** Runs what is posted at once. */
  private GroupHandle loop() {
    return new GroupHandle() {
      @Override
      public GroupHealth health() {
        return health;
      }

      @Override
      public boolean isStopped() {
        return false;
      }

      @Override
      public void post(Task task) {
        task.run();
      }

      @Override
      public void touch() {}

      @Override
      public long ticks() {
        return 0;
      }
    };
  }

  private static Entry entry(long index, EntryType type, String text) {
    return Entry.of(new EntryId(1, index), type, Tally.command(text));
  }

  private CompletableFuture<String> read(long index) {
    CompletableFuture<String> future = new CompletableFuture<>();
    context.gate.maybeEnter(0);
    Read<String> read = new Read<>(context.gate, false, at -> at + " of " + index, future);
    read.deadline = 10;
    List<Read<?>> reads = new ArrayList<>();
    reads.add(read);
    applier.reads().read(index, new ReadBatch(reads));
    return future;
  }

  @Test
  void onlyCommandsGetThereAndEachResultToItsOwn() {
    Proposal<Integer>[] awaited = Proposals.array(4);
    CompletableFuture<Integer> future = new CompletableFuture<>();
    context.gate.maybeEnter(0);
    awaited[3] = new Proposal<>(context.gate, new byte[0], future);
    applier.apply(
        List.of(
            entry(1, EntryType.NO_OP, ""),
            entry(2, EntryType.NORMAL, "a"),
            entry(3, EntryType.CONFIGURATION, "not for you"),
            entry(4, EntryType.NORMAL, "b")),
        awaited);
    assertThat(machine.commands()).containsExactly("a", "b");
    assertThat(future).isCompletedWithValue(2);
  }

  /** State made of damaged bytes would be believed by everybody who reads it. */
  @Test
  void aDamagedEntryStopsTheNode() {
    health.count();
    Entry good = entry(1, EntryType.NORMAL, "a");
    Entry damaged = new Entry(good.id(), good.type(), Tally.command("b"), good.crc());
    applier.apply(List.of(damaged), null);
    assertThat(context.state.hasFailed()).isTrue();
    assertThat(context.state.failure()).hasMessageContaining("damaged");
    assertThat(machine.commands()).isEmpty();
  }

  @Test
  void aReadWaitsForItsIndex() {
    CompletableFuture<String> late = read(3);
    CompletableFuture<String> soon = read(1);
    applier.apply(List.of(entry(1, EntryType.NORMAL, "a"), entry(2, EntryType.NORMAL, "b")), null);
    assertThat(soon).isCompletedWithValue("2 of 1");
    assertThat(late).isNotDone();
    applier.apply(List.of(entry(3, EntryType.NO_OP, "")), null);
    assertThat(late).isCompletedWithValue("3 of 3");
    assertThat(read(2)).isCompletedWithValue("3 of 2");
    assertThat(context.gate.count()).isZero();
  }

  /** No entry will be applied that could wake it. */
  @Test
  void aReadWhoseIndexASnapshotBringsIsServed() throws IOException {
    CompletableFuture<String> read = read(3);
    SnapshotMetadata snapshot =
        new SnapshotMetadata(new EntryId(1, 3), Members.of("1=a").membership());
    try (SnapshotStore.Sink sink = context.storage.snapshots().create(1, snapshot)) {
      sink.write(Tally.command("a"));
      sink.commit();
    }
    List<Long> sizes = new ArrayList<>();
    new GroupRestorer(context, loop, state, applier)
        .restore(snapshot, sizes::add, failure -> false);
    assertThat(sizes).containsExactly(1L);
    assertThat(machine.commands()).containsExactly("a");
    assertThat(read).isCompletedWithValue("3 of 3");
  }

  @Test
  void aReadThatWaitsTooLongIsRefused() {
    CompletableFuture<String> read = read(3);
    assertThat(applier.reads().hasParkedReads()).isTrue();
    Refusal refusal = new Refusal(Refusal.Reason.TIMED_OUT, 0);
    applier.reads().expireReads(9, refusal);
    assertThat(read).isNotDone();
    applier.reads().expireReads(10, refusal);
    assertThat(OutcomeTest.refusal(read)).isEqualTo(Refusal.Reason.TIMED_OUT);
    assertThat(applier.reads().hasParkedReads()).isFalse();
  }

  @Test
  void aQueryThatThrowsHarmsNobodyElse() {
    CompletableFuture<String> future = new CompletableFuture<>();
    context.gate.maybeEnter(0);
    List<Read<?>> reads = new ArrayList<>();
    reads.add(
        new Read<String>(
            context.gate,
            false,
            index -> {
              throw new IllegalArgumentException("mine");
            },
            future));
    applier.reads().read(0, new ReadBatch(reads));
    assertThat(OutcomeTest.failure(future)).hasMessage("mine");
    assertThat(context.state.hasFailed()).isFalse();
  }

  /** After a failure nothing is applied or answered as if it were. */
  @Test
  void nothingIsAppliedAfterAFailure() {
    context.state.fail("something broke", new IllegalStateException("elsewhere"));
    Proposal<Integer>[] awaited = Proposals.array(1);
    CompletableFuture<Integer> future = new CompletableFuture<>();
    awaited[0] = new Proposal<>(context.gate, new byte[0], future);
    applier.apply(List.of(entry(1, EntryType.NORMAL, "a")), awaited);
    assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(machine.commands()).isEmpty();
    CompletableFuture<String> read = read(0);
    applier.stop(new Refusal(Refusal.Reason.STOPPED, 0));
    assertThat(OutcomeTest.refusal(read)).isEqualTo(Refusal.Reason.STOPPED);
  }
}
