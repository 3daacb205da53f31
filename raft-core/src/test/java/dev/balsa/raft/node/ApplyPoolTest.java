// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.threads.HostThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Several apply threads, with real threads. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ApplyPoolTest {
  private static final int GROUPS = 6;

  private final List<Tally> machines = new ArrayList<>();
  private final List<RaftNode<Integer>> nodes = new ArrayList<>();
  private final CompletableFuture<Void> entered = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private RaftHost host;
  private HostThreads threads;

  @AfterEach
  void stop() {
    released.complete(null);
    if (threads != null) {
      threads.close();
    }
  }

  private static RaftHost build(Consumer<NodeOptions.Builder> changes) {
    return RaftHost.manualBuilder(HostThreads.clock())
        .foundWithoutOrder(true)
        .storage(TestCluster.disk(1, 1))
        .transport(MemoryNetwork.synchronous().transport("a"))
        .options(options -> options.tick(Duration.ofMillis(10)))
        .options(changes)
        .build();
  }

  private void start(Consumer<NodeOptions.Builder> changes) throws IOException {
    host = build(changes);
    for (int group = 0; group < GROUPS; group++) {
      machines.add(new Tally());
      nodes.add(host.group(group + 1, machines.get(group), Members.of("1=a")));
    }
    threads = HostThreads.start(host, "pool");
    host.start();
    for (int group = 0; group < GROUPS; group++) {
      propose(group).join();
    }
  }

  private CompletableFuture<Integer> propose(int group) {
    return nodes.get(group).propose(Tally.command("a"));
  }

  private void block() {
    entered.complete(null);
    released.join();
  }

  private CompletableFuture<Integer> blockFirstGroup() {
    machines.get(0).beforeApply = this::block;
    CompletableFuture<Integer> blocked = propose(0);
    entered.join();
    return blocked;
  }

  private void assertTheOthersServe() {
    for (int group = 1; group < GROUPS; group++) {
      int count = propose(group).join();
      assertThat(nodes.get(group).read(machines.get(group).commands()::size).join())
          .isEqualTo(count);
      assertThat(nodes.get(group).takeSnapshot().join()).isPositive();
    }
  }

  @Test
  void onlyThePoolAddsAgents() {
    assertThat(build(options -> {}).agents())
        .extracting(Agent::name)
        .containsExactly("loop", "log", "apply", "snapshot", "fetch", "check");
    assertThat(build(options -> options.applyThreads(3)).agents())
        .extracting(Agent::name)
        .containsExactly(
            "loop", "log", "apply", "apply-2", "apply-3", "snapshot", "fetch", "check");
    assertThatThrownBy(() -> build(options -> options.applyThreads(2).applyOnLoop(true)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("applyOnLoop needs applyThreads=1 (applyThreads=2)");
  }

  @Test
  void aBlockedStateMachineAndABlockedCallbackStallOnlyTheirGroups() throws IOException {
    start(options -> options.applyThreads(3));
    CompletableFuture<Integer> blocked = blockFirstGroup();
    CompletableFuture<Integer> behind = propose(0);
    assertTheOthersServe();
    CompletableFuture<Void> inCallback = new CompletableFuture<>();
    CompletableFuture<Void> attached = new CompletableFuture<>();
    CompletableFuture<Void> callback =
        nodes
            .get(1)
            .readLocally(attached::join)
            .thenRun(
                () -> {
                  inCallback.complete(null);
                  block();
                });
    attached.complete(null);
    inCallback.join();
    for (int group = 2; group < GROUPS; group++) {
      assertThat(propose(group).join()).isEqualTo(3);
    }
    assertThat(behind).isNotDone();
    released.complete(null);
    callback.join();
    assertThat(List.of(blocked.join(), behind.join())).containsExactly(2, 3);
  }

  @Test
  void localReadsOfABlockedGroupLeaveCapacityForTheOthers() throws IOException {
    start(options -> options.applyThreads(2).inboxCapacity(8));
    assertThat(blockFirstGroup()).isNotDone();
    List<CompletableFuture<Integer>> reads = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      reads.add(nodes.get(0).readLocally(() -> 0));
    }
    assertThat(OutcomeTest.refusal(reads.get(7))).isEqualTo(Refusal.Reason.OVERLOADED);
    assertThat(nodes.get(1).readLocally(() -> 1).join()).isEqualTo(1);
  }

  @Test
  void eachGroupRunsOneTaskAtATimeAndInOrder() throws IOException {
    start(options -> options.applyThreads(4));
    List<AtomicBoolean> busy = machines.stream().map(machine -> new AtomicBoolean()).toList();
    AtomicBoolean overlapped = new AtomicBoolean();
    List<CompletableFuture<Integer>> results = new ArrayList<>();
    for (int i = 0; i < 300 * GROUPS; i++) {
      AtomicBoolean isBusy = busy.get(i % GROUPS);
      Runnable visit =
          () -> {
            overlapped.compareAndSet(false, isBusy.getAndSet(true));
            IntStream.range(0, 500).forEach(spin -> Thread.onSpinWait());
            isBusy.set(false);
          };
      if (i < GROUPS) {
        machines.get(i).beforeApply = visit;
      }
      CompletableFuture<Integer> result = propose(i % GROUPS);
      results.add(
          nodes
              .get(i % GROUPS)
              .readLocally(
                  () -> {
                    visit.run();
                    return 0;
                  })
              .thenCompose(read -> result));
    }
    for (int i = 0; i < results.size(); i++) {
      assertThat(results.get(i).join()).isEqualTo(2 + i / GROUPS);
    }
    assertThat(overlapped).isFalse();
  }

  @Test
  void waitingForAFutureOnAThreadOfThePoolThrows() throws IOException {
    start(options -> options.applyThreads(2));
    assertThat(blockFirstGroup()).isNotDone();
    // With one thread blocked, this one is the last: the future could never complete.
    assertThatThrownBy(() -> nodes.get(1).readLocally(() -> propose(0).join()).join())
        .hasMessageContaining("deadlock");
  }

  @Test
  void shutdownWaitsForABlockedGroup() throws IOException {
    start(options -> options.applyThreads(2));
    CompletableFuture<Integer> blocked = blockFirstGroup();
    host.shutdown();
    assertThatThrownBy(() -> host.terminated().get(300, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    released.complete(null);
    assertThat(threads.close(Duration.ofSeconds(30))).isTrue();
    assertThat(blocked).isCompletedWithValue(2);
    nodes.forEach(node -> assertThat(node.terminated()).isCompleted());
  }

  @Test
  void closeGivesUpOnABlockedGroupAndNamesItsThread() throws IOException {
    start(options -> options.applyThreads(2));
    CompletableFuture<Integer> blocked = blockFirstGroup();
    assertThat(threads.close(Duration.ofMillis(100))).isFalse();
    assertThatThrownBy(blocked::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    assertThatThrownBy(host.terminated()::join).hasMessageContaining("on thread pool-apply");
  }

  @Test
  @Tag("slow")
  void theWatchdogReportsABlockedGroupWhileOthersApply() throws IOException {
    try (CapturedLog log = new CapturedLog()) {
      start(options -> options.applyThreads(2).requestTimeout(Duration.ofMillis(1_900)));
      assertThat(blockFirstGroup()).isNotDone();
      await(
          () -> {
            propose(1).join();
            return log.text().contains("has been stuck in apply");
          });
      assertThat(log.text()).contains("one group cannot go on");
    }
  }
}
