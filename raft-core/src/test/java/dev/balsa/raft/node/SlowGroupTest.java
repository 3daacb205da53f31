// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.durable.FileTally;
import dev.balsa.raft.node.sched.MailboxPool;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A call of one group's database does not return, on real threads. The other groups go on. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class SlowGroupTest {
  @TempDir Path root;
  private final MemoryNetwork network = MemoryNetwork.synchronous();
  private final List<RaftHost> hosts = new ArrayList<>();
  private final CompletableFuture<Void> entered = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  private final class Slow implements DurableStateMachine<Integer> {
    final FileTally database = new FileTally();
    final Map<String, String> threads = new ConcurrentHashMap<>();
    private final String slowCall;

    Slow(String slowCall) {
      this.slowCall = slowCall;
    }

    private void enter(String call) {
      threads.put(call, Thread.currentThread().getName());
      if (call.equals(slowCall)) {
        entered.complete(null);
        released.join();
      }
    }

    @Override
    public long open(MachineContext context) throws IOException {
      enter("open");
      return database.open(context);
    }

    @Override
    public void apply(Batch<Integer> batch) {
      database.apply(batch);
    }

    @Override
    public CompletionStage<Long> flush() {
      enter("flush");
      return database.flush();
    }

    @Override
    public Checkpoint checkpoint(Path directory) throws IOException {
      enter("checkpoint");
      database.checkpoint(directory);
      return new Checkpoint() {
        @Override
        public void write() {
          enter("write");
        }
      };
    }

    @Override
    public void install(Path directory, long index) throws IOException {
      enter("install");
      database.install(directory, index);
    }

    @Override
    public void close() {
      enter("close");
      database.close();
    }
  }

  @AfterEach
  void stop() {
    released.complete(null);
    hosts.forEach(RaftHost::close);
  }

  private RaftHost host(long id, int applyThreads) throws IOException {
    RaftHost host =
        RaftHost.builder()
            .foundWithoutOrder(true)
            .self(id)
            .storage(TestCluster.disk(id, id))
            .transport(network.transport("m" + id))
            .machineDirectory(root.resolve("m" + id))
            .options(
                options ->
                    options
                        .tick(Duration.ofMillis(10))
                        .diskStallTicks(0)
                        .requestTimeout(Duration.ofMinutes(1))
                        .applyThreads(applyThreads))
            .start();
    hosts.add(host);
    return host;
  }

  private static Members alone(RaftHost host) {
    return Members.of(host.self().id() + "=m" + host.self().id());
  }

  private static RaftNode<Integer> start(RaftHost host, long id, DurableStateMachine<Integer> state)
      throws IOException {
    RaftNode<Integer> node = host.group(id, state, alone(host));
    untilAccepted(node::raiseFeatureLevel);
    node.propose(Tally.command("a")).join();
    return node;
  }

  private static void untilAccepted(Supplier<CompletableFuture<?>> request) {
    awaitSuccess(
        () -> request.get().get(), failure -> failure.getCause() instanceof RefusedException);
  }

  /** Every call on another group returns while the slow one has not. */
  private void useAnotherGroup(RaftHost host) throws IOException {
    entered.join();
    RaftNode<Integer> other = start(host, 2, new FileTally());
    other.takeSnapshot().join();
    other.stopGroup().join();
    assertThat(start(host, 2, new FileTally()).propose(Tally.command("b")).join()).isEqualTo(3);
    host.forceDeleteGroup(2).join();
  }

  /** Has a learner of group 1 fetch a checkpoint; returns that learner. */
  private RaftNode<Integer> transfer(RaftHost from, Slow leading, RaftHost to, Slow learning)
      throws IOException {
    RaftNode<Integer> leader = start(from, 1, leading);
    RaftNode<Integer> learner = to.join(1, learning, alone(from));
    untilAccepted(
        () -> leader.changeMembership(MembershipChange.none().addLearner(Member.of(2, "m2"))));
    untilAccepted(learner::readIndex);
    untilAccepted(learner::restoreFromLeader);
    return learner;
  }

  @Test
  void open() throws IOException {
    RaftHost host = host(1, 1);
    CompletableFuture<?> started = host.groupAsync(1, new Slow("open"), alone(host));

    useAnotherGroup(host);
    assertThat(started).isNotDone();
  }

  @Test
  void withOneApplyThreadRunningMachinesAreCalledByThatThread() throws IOException {
    released.complete(null);
    Slow leading = new Slow("");
    Slow learning = new Slow("install");
    RaftNode<Integer> learner = transfer(host(1, 1), leading, host(2, 1), learning);
    entered.join();
    untilAccepted(learner::readIndex);
    assertThat(leading.threads.get("flush")).endsWith("apply");
    assertThat(leading.threads.get("checkpoint")).endsWith("apply");
    assertThat(learning.threads.get("install")).endsWith("apply");
  }

  @Test
  void flushHoldsBackItsOwnCommandsInOrder() throws IOException {
    RaftHost host = host(1, 2);
    Slow machine = new Slow("flush");
    RaftNode<Integer> node = start(host, 1, machine);
    CompletableFuture<Long> flushed = node.takeSnapshot();
    entered.join();
    CompletableFuture<Integer> second = node.propose(Tally.command("b"));
    CompletableFuture<Integer> third = node.propose(Tally.command("c"));

    useAnotherGroup(host);
    assertThat(machine.database.commands).containsExactly("a");
    released.complete(null);
    assertThat(List.of(second.join(), third.join())).containsExactly(2, 3);
    assertThat(flushed.join()).isPositive();
  }

  @Test
  void closeIsAwaitedByTheStopAndByTheHost() throws IOException {
    RaftHost host = host(1, 1);
    Slow machine = new Slow("close");
    CompletableFuture<Void> stopped = start(host, 1, machine).stopGroup();

    useAnotherGroup(host);
    assertThat(stopped).isNotDone();
    CompletableFuture<List<String>> atTheEnd =
        host.terminated().thenApply(none -> List.copyOf(machine.database.calls));
    host.shutdown();
    released.complete(null);
    assertThat(atTheEnd.join()).containsOnlyOnce("close");
  }

  @ParameterizedTest
  @CsvSource({"checkpoint, 2", "write, 1"})
  void deletionDuringACheckpoint(String call, int applyThreads) throws IOException {
    RaftHost host = host(1, applyThreads);
    Slow machine = new Slow(call);
    transfer(host, machine, host(2, 1), new Slow(""));
    entered.join();
    CompletableFuture<Void> deleted = host.forceDeleteGroup(1);

    useAnotherGroup(host);
    assertThat(machine.database.calls).doesNotContain("close");
    released.complete(null);
    deleted.join();
    assertThat(root.resolve("m1")).isEmptyDirectory();
  }

  @Test
  void install() throws IOException {
    RaftHost host = host(2, 2);
    Slow machine = new Slow("install");
    RaftNode<Integer> learner = transfer(host(1, 1), new Slow(""), host, machine);

    useAnotherGroup(host);
    released.complete(null);
    untilAccepted(learner::readIndex);
    assertThat(machine.database.commands).containsExactly("a");
  }

  @Test
  void anInstallWaitsForItsCheckpointWithoutHoldingTheApplyThread() {
    HostContext context =
        new HostContext(
            () -> 0,
            TestCluster.disk(1, 1),
            network.transport("m1"),
            NodeOptions.DEFAULTS,
            NodeListener.NONE,
            root,
            false,
            false,
            2,
            HostSettings.FEATURE_LEVEL);
    GroupHealth group = new GroupHealth(context, 1);
    group.allowSlowCalls();
    List<String> calls = new ArrayList<>();
    context.snapshotsOf(1).add(Task.of(() -> calls.add("checkpoint written")));
    group.applies().add(Task.of(() -> group.runInstall(() -> calls.add("install"), () -> {})));
    context.applies.add(Task.of(() -> calls.add("another group")));
    context.applies.runAll();
    MailboxPool.Worker files = context.snapshotPool.newWorker();
    files.runNext();
    files.runNext();
    context.applies.runAll();
    assertThat(calls).containsExactly("another group", "checkpoint written", "install");
  }
}
