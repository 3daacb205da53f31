// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** User code that blocks or throws on a node's threads, with real threads. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BlockingTest {
  private static final long ID = 61;

  private final MemoryNetwork network = MemoryNetwork.synchronous();
  private final MemoryLogEngine disk = TestCluster.disk(ID, 1);
  private final Tally machine = new Tally();
  private final CompletableFuture<Void> entered = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
  private volatile RaftNode<Integer> node;

  @AfterEach
  void stop() {
    released.complete(null);
    if (node != null) {
      node.close();
    }
    executor.shutdown();
  }

  private RaftNodeBuilder<Integer> builder() {
    return RaftNode.<Integer>builder()
        .foundWithoutOrder(true)
        .self(ID)
        .storage(disk)
        .transport(network.transport("a"))
        .stateMachine(machine)
        .bootstrap(Members.of(ID + "=a"))
        .options(options -> options.tick(Duration.ofMillis(10)));
  }

  private void start(Consumer<RaftNodeBuilder<Integer>> changes) throws IOException {
    RaftNodeBuilder<Integer> builder = builder();
    changes.accept(builder);
    node = builder.start();
    propose().join();
  }

  private CompletableFuture<Integer> propose() {
    return node.propose(Tally.command("a"));
  }

  private void block() {
    entered.complete(null);
    released.join();
  }

  /** Runs this on the apply worker; returns what it throws or returns. */
  private Object onApplyWorker(Callable<?> action) {
    return node.readLocally(() -> outcomeOf(action)).join();
  }

  private static Object outcomeOf(Callable<?> action) {
    try {
      return action.call();
    } catch (Exception e) {
      return e;
    }
  }

  private static void assertDeadlockRefused(Object outcome) {
    assertThat(outcome).isInstanceOf(IllegalStateException.class);
    assertThat((Throwable) outcome)
        .hasMessageContaining("deadlock")
        .hasMessageContaining("thenCompose");
  }

  private static void assertNoThreadIsLeft() throws InterruptedException {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().startsWith("balsa-" + ID)) {
        thread.join(DEADLINE.toMillis());
        assertThat(thread.isAlive()).as(thread.getName()).isFalse();
      }
    }
  }

  private void assertPortAndLogAreReleased() throws IOException {
    assertThatThrownBy(() -> disk.write(List.of())).hasMessageContaining("closed");
    try (Transport next = network.transport("a")) {
      next.start(disk.identity(), null);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyWayOfWaitingOnTheApplyWorkerThrows(boolean applyOnLoop) throws Exception {
    start(builder -> builder.options(options -> options.applyOnLoop(applyOnLoop)));
    CompletableFuture<Long> done = node.readIndex();
    done.join();
    List<Callable<?>> waits =
        List.of(
            () -> propose().join(),
            () -> propose().get(),
            () -> propose().get(1, TimeUnit.HOURS),
            () -> propose().thenApply(n -> n).thenApplyAsync(n -> n, executor).join(),
            () -> done.thenCompose(n -> node.readIndex()).thenApply(n -> n).join(),
            () -> node.readIndex().join(),
            () -> node.takeSnapshot().join(),
            () -> node.transferLeadership(0).join(),
            () -> node.terminated().join());
    for (Callable<?> wait : waits) {
      assertDeadlockRefused(onApplyWorker(wait));
    }
    assertThat(propose().get()).isEqualTo(6);
  }

  @Test
  void waitsThatCanEndStillWork() throws Exception {
    start(builder -> {});
    CompletableFuture<Integer> done = propose();
    done.join();
    assertThat(onApplyWorker(done::join)).isEqualTo(2);
    assertThat(onApplyWorker(() -> done.thenApplyAsync(n -> n + 1, executor).join())).isEqualTo(3);
    assertThat(propose().thenApplyAsync(n -> propose().join(), executor).get()).isEqualTo(4);
    CompletableFuture<Object> fromWriter = new CompletableFuture<>();
    machine.beforeWrite = () -> fromWriter.complete(outcomeOf(() -> propose().join()));
    node.takeSnapshot().get();
    assertThat(fromWriter.get()).isEqualTo(5);
  }

  @Test
  void waitingInAListenerThrows() throws Exception {
    CompletableFuture<Object> outcome = new CompletableFuture<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
            outcome.complete(outcomeOf(() -> node.readIndex().join()));
          }
        };
    start(builder -> builder.listener(listener));
    node.takeSnapshot().get();
    assertDeadlockRefused(outcome.get());
  }

  @Test
  void waitingInAnotherTaskOfTheLoopsExecutorThrows() throws Exception {
    start(builder -> builder.loop(executor));
    assertDeadlockRefused(executor.submit(() -> outcomeOf(() -> propose().join())).get());
  }

  @Test
  void waitingOnTheTransportsOnlyThreadThrowsIfPeersAreNeeded() throws Exception {
    Transport real = network.transport("a");
    Object onlyThread =
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (proxy, method, args) ->
                method.getName().equals("isOnlyThread") ? true : method.invoke(real, args));
    start(builder -> builder.transport((Transport) onlyThread));
    MembershipChange grow = MembershipChange.none().addVoter(Member.of(2, "b"));
    while (node.status().membership().voters().size() == 1) {
      CompletableFuture<?> forced = node.forceMembershipChange(grow);
      assertThat(node.readLocally(forced::isCancelled).get()).isFalse();
    }
    assertDeadlockRefused(outcomeOf(() -> propose().join()));
  }

  @Test
  void waitingInACallbackThrowsAlsoWhenAgentsAreRunByHand() {
    TestCluster cluster = TestCluster.ofThree();
    RaftNode<Integer> leader = cluster.leader().node();
    CompletableFuture<Object> outcome =
        leader.readIndex().thenApply(index -> outcomeOf(() -> leader.readIndex().join()));
    cluster.tickUntilDone(outcome);
    assertDeadlockRefused(outcome.join());
  }

  @Test
  void aListenerSeesTheStatusThatItIsToldOf() throws Exception {
    CompletableFuture<RaftNode<Integer>> started = new CompletableFuture<>();
    CompletableFuture<RoleType> seen = new CompletableFuture<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onSoftState(long group, long term, SoftState state) {
            if (state.role() == RoleType.LEADER) {
              seen.complete(started.join().status().role());
            }
          }
        };
    node = builder().listener(listener).start();
    started.complete(node);
    assertThat(seen.get()).isEqualTo(RoleType.LEADER);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closeGivesUpOnAStuckStateMachineAndReleasesEverything(boolean applyOnLoop) throws Exception {
    start(builder -> builder.options(options -> options.applyOnLoop(applyOnLoop)));
    machine.beforeApply = this::block;
    CompletableFuture<Integer> stuck = propose();
    entered.get();
    CompletableFuture<Integer> behind = propose();
    CompletableFuture<Long> read = node.readIndex();
    assertThat(node.close(Duration.ofMillis(100))).isFalse();
    assertThatThrownBy(() -> node.terminated().join())
        .hasMessageContaining("close() gave up")
        .hasMessageContaining("is still running on thread balsa-" + ID);
    assertThat(OutcomeTest.failure(stuck)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(OutcomeTest.failure(behind)).isInstanceOf(RaftException.class);
    assertThat(OutcomeTest.failure(read)).isInstanceOf(RefusedException.class);
    assertThat(node.status().role()).isEqualTo(RoleType.FOLLOWER);
    assertPortAndLogAreReleased();
    released.complete(null);
    assertNoThreadIsLeft();
    // It finishes the batch that it had, and is given no other.
    assertThat(machine.commands()).hasSize(2);
  }

  @Test
  void closeEndsEveryFutureThoughEachCallbackBlocks() throws Exception {
    start(builder -> {});
    CompletableFuture<Void> gate = new CompletableFuture<>();
    machine.beforeApply = gate::join;
    List<CompletableFuture<Integer>> futures = List.of(propose(), propose(), propose());
    List<CompletableFuture<Integer>> callbacks =
        futures.stream().map(future -> future.whenComplete((n, failure) -> block())).toList();
    gate.complete(null);
    entered.get();
    assertThat(node.close(Duration.ofMillis(100))).isFalse();
    assertThat(futures).allMatch(CompletableFuture::isDone);
    assertThat(callbacks).noneMatch(CompletableFuture::isDone);
    assertThat(node.terminated()).isCompletedExceptionally();
    released.complete(null);
    assertNoThreadIsLeft();
  }

  @Test
  void anOrderlyCloseSaysSo() throws Exception {
    start(builder -> {});
    assertThat(node.close(Duration.ofSeconds(30))).isTrue();
    node.terminated().get();
    assertNoThreadIsLeft();
  }

  @Test
  @Tag("slow")
  void aStuckThreadIsLoggedWithItsStack() throws Exception {
    try (CapturedLog log = new CapturedLog()) {
      node = builder().options(options -> options.requestTimeout(Duration.ofSeconds(1))).start();
      CompletableFuture<Object> query =
          node.readLocally(
              () -> {
                block();
                return 1;
              });
      await(() -> log.text().contains("BlockingTest.block"));
      assertThat(log.text()).contains("thread balsa-" + ID + "-apply has been stuck in apply");
      released.complete(null);
      assertThat(query.get()).isEqualTo(1);
    }
  }

  @Test
  void aNodeWhoseExecutorIsShutDownFailsAndReleasesEverything() throws Exception {
    start(builder -> builder.loop(executor));
    executor.shutdownNow();
    CompletableFuture<Integer> open = propose();
    assertThatThrownBy(() -> node.terminated().join())
        .hasMessageContaining("close the node before the executor");
    assertThatThrownBy(open::join).hasCauseInstanceOf(RaftException.class);
    assertPortAndLogAreReleased();
    assertNoThreadIsLeft();
  }

  @Test
  void startOnAnExecutorThatIsShutDownReleasesEverything() throws Exception {
    executor.shutdown();
    assertThatThrownBy(() -> builder().loop(executor).start()).isInstanceOf(RuntimeException.class);
    assertPortAndLogAreReleased();
    assertNoThreadIsLeft();
  }

  /** The named method of the transport, and its {@code close}, throw after doing their work. */
  @ParameterizedTest
  @ValueSource(strings = {"maxEntryBytesPerMessage", "problemOf", "start"})
  void anErrorDuringStartReleasesEverything(String failing) throws Exception {
    Transport real = network.transport("a");
    NoClassDefFoundError error = new NoClassDefFoundError("io/netty/Missing");
    Object broken =
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (proxy, method, args) -> {
              try {
                Object result = method.invoke(real, args);
                if (List.of(failing, "close").contains(method.getName())) {
                  throw error;
                }
                return result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
    assertThatThrownBy(() -> builder().transport((Transport) broken).start()).isSameAs(error);
    assertPortAndLogAreReleased();
    assertNoThreadIsLeft();
  }
}
