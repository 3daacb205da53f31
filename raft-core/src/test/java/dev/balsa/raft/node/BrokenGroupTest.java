// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Two groups on a host of one member: whatever breaks in the first, the second one goes on. */
class BrokenGroupTest {
  private static final Members ALONE = Members.of("1=a");

  private final MemoryLogEngine disk = TestCluster.disk(1, 100);
  private final SilentTransport transport = new SilentTransport(Long.MAX_VALUE);
  private StateMachine<Integer> machine = new Tally();
  private NodeListener listener = NodeListener.NONE;
  private boolean applyOnLoop;

  /** The core of the first group breaks when it does this; null for never. */
  private Class<? extends TraceEvent> breaksAt;

  private long nanos;
  private RaftHost host;
  private RaftNode<Integer> first;
  private RaftNode<Integer> second;

  private void start() throws IOException {
    host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(disk)
            .transport(transport)
            .listener(listener)
            .options(o -> o.heartbeatTicks(5).applyOnLoop(applyOnLoop))
            .trace(group -> group == 1 ? this::trace : null)
            .build();
    first = host.group(1, machine, ALONE);
    second = host.group(2, new Tally(), ALONE);
    host.start();
    for (int i = 0; i < 50; i++) {
      pass(1);
    }
    assertThat(TestMember.leads(second)).isTrue();
  }

  private void trace(TraceEvent event) {
    if (event.getClass() == breaksAt) {
      throw new AssertionError("broken on purpose");
    }
  }

  private void settle() {
    int work = 1;
    while (work > 0) {
      work = host.agents().stream().mapToInt(Agent::doWork).sum();
    }
  }

  private void pass(int ticks) {
    nanos += ticks * NodeOptions.DEFAULTS.tick().toNanos();
    settle();
  }

  private void assertOnlyTheFirstFailed() {
    assertThat(first.state()).isEqualTo(NodeState.FAILED);
    assertThat(first.terminated()).isCompletedExceptionally();
    assertThat(second.state()).isEqualTo(NodeState.RUNNING);
    CompletableFuture<Integer> future = second.propose(Tally.command("a"));
    settle();
    assertThat(future).isCompletedWithValue(1);
  }

  @Test
  void whileItBegins() throws Exception {
    breaksAt = TraceEvent.ElectionHastened.class;
    start();
    assertOnlyTheFirstFailed();
  }

  @Test
  void whenItsTimerRunsOut() throws Exception {
    start();
    breaksAt = TraceEvent.Ticked.class;
    pass(5);
    assertOnlyTheFirstFailed();
  }

  /** Those that were taken together with the one at which it breaks are not forgotten. */
  @Test
  void whenRequestsFindItBehindItsTime() throws Exception {
    start();
    breaksAt = TraceEvent.Ticked.class;
    nanos += 2 * NodeOptions.DEFAULTS.tick().toNanos();
    CompletableFuture<Integer> one = first.propose(Tally.command("a"));
    CompletableFuture<Long> other = first.readIndex();
    CompletableFuture<Long> elsewhere = second.readIndex();
    settle();
    assertThat(OutcomeTest.refusal(one)).isEqualTo(Refusal.Reason.STOPPED);
    assertThat(OutcomeTest.refusal(other)).isEqualTo(Refusal.Reason.STOPPED);
    assertThat(elsewhere).isCompleted();
    assertOnlyTheFirstFailed();
  }

  /** It may have been appended. */
  @Test
  void whenItTakesACommand() throws Exception {
    start();
    breaksAt = TraceEvent.Proposed.class;
    CompletableFuture<Integer> future = first.propose(Tally.command("a"));
    settle();
    assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
    assertOnlyTheFirstFailed();
  }

  /** Whatever is asked of the core waits nowhere else meanwhile. */
  @Test
  void whenItIsAskedForAnythingElse() throws Exception {
    start();
    breaksAt = TraceEvent.MembershipProposed.class;
    assertUnknown(first.changeMembership(MembershipChange.none().addLearner(Member.of(2, "b"))));
  }

  @Test
  void whenItIsToHandOver() throws Exception {
    start();
    breaksAt = TraceEvent.TransferAsked.class;
    assertUnknown(first.transferLeadership(0));
  }

  @Test
  void whenItIsToBeRestored() throws Exception {
    start();
    breaksAt = TraceEvent.SnapshotAsked.class;
    assertUnknown(first.restoreFromLeader());
  }

  /** It goes before, and so is what breaks the core. */
  @Test
  void whenACommandIsFollowedByAChange() throws Exception {
    start();
    breaksAt = TraceEvent.Proposed.class;
    first.propose(Tally.command("a"));
    assertUnknown(first.changeMembership(MembershipChange.none().addLearner(Member.of(2, "b"))));
  }

  private void assertUnknown(CompletableFuture<?> future) {
    settle();
    assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
    assertOnlyTheFirstFailed();
  }

  /** It is in the log, and would end all groups at each start again. */
  @Test
  void whenACommandTakesMoreThanTheStack() throws Exception {
    Tally deep = new Tally();
    deep.beforeApply =
        () -> {
          throw new StackOverflowError();
        };
    machine = deep;
    start();
    first.propose(Tally.command("((((((((("));
    settle();
    assertOnlyTheFirstFailed();
  }

  @Test
  void whenAPeerCannotBeReached() throws Exception {
    start();
    breaksAt = TraceEvent.Unreachable.class;
    transport.listener.onUnreachable(2);
    settle();
    assertOnlyTheFirstFailed();
  }

  @Test
  void whenItsLeaderIsGone() throws Exception {
    start();
    breaksAt = TraceEvent.ElectionHastened.class;
    transport.listener.onGone(1);
    settle();
    assertOnlyTheFirstFailed();
  }

  @Test
  void whenTheDiskIsFull() throws Exception {
    start();
    breaksAt = TraceEvent.StorageFull.class;
    disk.fillUp();
    second.propose(Tally.command("the last one"));
    settle();
    assertThat(first.state()).isEqualTo(NodeState.FAILED);
    assertThat(second.state()).isEqualTo(NodeState.RUNNING);
    assertThat(host.terminated()).isNotDone();
  }

  @Test
  void whenTheHostStops() throws Exception {
    start();
    breaksAt = TraceEvent.TransferAsked.class;
    host.shutdown();
    settle();
    assertThat(first.state()).isEqualTo(NodeState.FAILED);
    assertThat(second.state()).isEqualTo(NodeState.STOPPED);
    assertThat(host.terminated()).isCompleted();
  }

  /** There is nobody left whom its exception could stop. */
  @Test
  void whenTheListenerCannotTakeIt() throws Exception {
    listener =
        new NodeListener() {
          @Override
          public void onGroupFailed(long group, Throwable cause) {
            throw new IllegalStateException("as well");
          }
        };
    start();
    breaksAt = TraceEvent.Ticked.class;
    pass(5);
    assertOnlyTheFirstFailed();
  }

  /** It is asked how long it will take before it is asked to apply, and throws at that already. */
  @Test
  void whenItsStateMachineCannotEvenBeAsked() throws Exception {
    machine = new Unlinkable();
    applyOnLoop = true;
    start();
    CompletableFuture<Integer> future = first.propose(Tally.command("a"));
    settle();
    assertThat(OutcomeTest.failure(future)).isInstanceOf(OutcomeUnknownException.class);
    assertOnlyTheFirstFailed();
  }

  /** One that could not be added is none of those that the host still runs for. */
  @Test
  void theHostStopsWithTheLastGroupThatWasAdded() throws Exception {
    RaftHost small =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(disk)
            .transport(transport)
            .build();
    disk.bootstrap(3, new SnapshotMetadata(new EntryId(1, 5), ALONE.membership()));
    assertThatThrownBy(() -> small.group(3, new Tally(), null)).hasMessageContaining("is missing");
    RaftNode<Integer> last = small.group(1, new Unlinkable(), ALONE);
    small.start();
    host = small;
    pass(1);
    pass(20);
    last.propose(Tally.command("a"));
    settle();
    assertThat(last.state()).isEqualTo(NodeState.FAILED);
    assertThat(small.terminated()).isCompletedExceptionally();
  }

  /** A library that it needs is not there. */
  private static final class Unlinkable implements StateMachine<Integer> {
    @Override
    public void apply(Batch<Integer> batch) {
      throw new NoClassDefFoundError("Missing");
    }

    @Override
    public boolean mayTakeLong(Batch<Integer> batch) {
      throw new NoClassDefFoundError("Missing");
    }

    @Override
    public Snapshot snapshot() {
      throw new NoClassDefFoundError("Missing");
    }

    @Override
    public void restore(InputStream in) {
      throw new NoClassDefFoundError("Missing");
    }
  }
}
