// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The log worker takes one step a turn, and vouches for nothing before the last. */
class LogWorkerTest {
  /** An engine whose writes take several steps, of which the last but one may fail. */
  private static final class Stepwise implements LogEngine {
    private static final int STEPS = 3;

    private final MemoryLogEngine memory;
    private final List<Integer> sizes = new ArrayList<>();
    private boolean fails;
    private boolean isFull;
    private int attempts;
    private boolean closed;
    private int recordedEnds;

    Stepwise(long id) {
      memory = new MemoryLogEngine(new LogIdentity(5, new MemberId(id, 1), 1));
    }

    @Override
    public DirectoryState directoryState() {
      return memory.directoryState();
    }

    @Override
    public void store(DirectoryState state) throws IOException {
      memory.store(state);
    }

    @Override
    public LogIdentity identity() {
      return memory.identity();
    }

    @Override
    public RecoveredLog recover(long group) {
      return memory.recover(group);
    }

    @Override
    public void bootstrap(long group, SnapshotMetadata snapshot) throws IOException {
      memory.bootstrap(group, snapshot);
    }

    @Override
    public void write(List<GroupWrite> writes) {
      throw new IllegalStateException("everything is done in steps");
    }

    @Override
    public Submission submit(List<GroupWrite> writes) {
      sizes.add(writes.size());
      return new Submission() {
        private int steps;

        @Override
        public boolean advance() throws IOException {
          attempts++;
          if (isFull) {
            return false;
          }
          steps++;
          if (fails && steps == STEPS - 1) {
            throw new IOException("Input/output error");
          }
          if (steps == STEPS) {
            memory.write(writes);
          }
          return steps == STEPS;
        }

        @Override
        public boolean waitsForRoom() {
          return isFull;
        }
      };
    }

    @Override
    public boolean canRecordDurableEnd() {
      return true;
    }

    @Override
    public void recordDurableEnd() {
      recordedEnds++;
    }

    @Override
    public boolean isStorageFull() {
      return isFull;
    }

    @Override
    public List<Entry> read(long group, IndexRange range, int maxBytes) throws IOException {
      return memory.read(group, range, maxBytes);
    }

    @Override
    public SnapshotStore snapshots() {
      return memory.snapshots();
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private final Stepwise engine = new Stepwise(1);
  private long nanos;
  private RaftHost host;
  private RaftNode<Integer> node;

  @BeforeEach
  void lead() throws IOException {
    host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(engine)
            .transport(MemoryNetwork.turnedByHand().transport("here"))
            .build();
    node = host.group(1, new Tally(), Members.of("1=here"));
    host.start();
    for (int i = 0; i < 40; i++) {
      nanos += Duration.ofMillis(100).toNanos();
      settle();
    }
  }

  private int turn(boolean log) {
    return host.agents().stream()
        .filter(agent -> agent.name().equals("log") == log)
        .mapToInt(Agent::doWork)
        .sum();
  }

  private void settleAllButTheLog() {
    while (turn(false) > 0) {
      // Until nothing is left to do.
    }
  }

  private void settle() {
    do {
      settleAllButTheLog();
    } while (turn(true) > 0);
  }

  private CompletableFuture<Integer> propose(String command) {
    CompletableFuture<Integer> future = node.propose(Tally.command(command));
    settleAllButTheLog();
    return future;
  }

  @Test
  void nothingIsVouchedForBeforeTheLastStep() {
    long durable = node.status().durableIndex();
    CompletableFuture<Integer> first = propose("a");
    CompletableFuture<Integer> second = null;
    engine.sizes.clear();
    for (int step = 1; step < Stepwise.STEPS; step++) {
      assertThat(turn(true)).isPositive();
      settleAllButTheLog();
      assertThat(first).isNotDone();
      assertThat(node.status().durableIndex()).isEqualTo(durable);
      // What comes meanwhile gathers, and is the next write.
      second = propose("b" + step);
    }
    assertThat(engine.sizes).hasSize(1);
    assertThat(turn(true)).isPositive();
    settleAllButTheLog();
    assertThat(first).isCompleted();
    assertThat(second).isNotDone();
    settle();
    assertThat(second).isCompleted();
    assertThat(engine.sizes).startsWith(1, Stepwise.STEPS - 1);
  }

  @Test
  void aStepThatFailsStopsTheHostAndNothingIsAcknowledged() {
    engine.fails = true;
    long durable = node.status().durableIndex();
    CompletableFuture<Integer> first = propose("a");
    settle();
    assertThat(OutcomeTest.failure(first)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(node.status().durableIndex()).isEqualTo(durable);
    assertThat(host.terminated()).isCompletedExceptionally();
    assertThat(engine.closed).isTrue();
  }

  @Test
  void aStopWaitsForTheWriteUnderWay() {
    CompletableFuture<Integer> last = propose("a");
    turn(true);
    host.shutdown();
    settleAllButTheLog();
    assertThat(engine.closed).isFalse();
    settle();
    assertThat(last).isCompleted();
    assertThat(engine.closed).isTrue();
    assertThat(host.terminated()).isCompleted();
  }

  private void pass(long duration) {
    nanos += duration;
    settle();
  }

  @Test
  @Tag("W34")
  void theDurableEndIsRecordedOncePerSecondAndOnceWhenWritesPause() {
    engine.recordedEnds = 0;
    for (int i = 0; i < 45; i++) {
      propose("a");
      settle();
      pass(Duration.ofMillis(50).toNanos());
    }
    assertThat(engine.recordedEnds).isEqualTo(2);
    Agent log = host.agents().stream().filter(agent -> agent.name().equals("log")).findAny().get();
    assertThat(log.dueNanos()).isEqualTo(nanos + Duration.ofMillis(50).toNanos());
    pass(Duration.ofMillis(50).toNanos());
    assertThat(engine.recordedEnds).isEqualTo(3);
    assertThat(log.dueNanos()).isEqualTo(Long.MAX_VALUE);
  }

  /** It is tried again now and then, not all the time, and what waits behind it keeps its turn. */
  @Test
  @Tag("W16")
  void aWriteWithoutRoomWaitsAndIsVouchedForOnceItIsWritten() {
    engine.isFull = true;
    CompletableFuture<Integer> first = propose("a");
    settle();
    assertThat(node.status().storageFull()).isTrue();
    engine.attempts = 0;
    pass(LogWorker.LOOK_AGAIN_NANOS / 2);
    assertThat(engine.attempts).isZero();
    pass(LogWorker.LOOK_AGAIN_NANOS / 2);
    pass(1);
    assertThat(engine.attempts).isEqualTo(1);
    assertThat(first).isNotDone();
    engine.isFull = false;
    pass(LogWorker.LOOK_AGAIN_NANOS);
    assertThat(first).isCompleted();
    assertThat(node.status().storageFull()).isFalse();
    CompletableFuture<Integer> second = propose("b");
    settle();
    assertThat(second).isCompleted();
  }

  /** Nobody waits for ever for room: what was not written is not vouched for either. */
  @Test
  @Tag("W16")
  void aStopGivesUpAWriteThatWaitsForRoom() {
    CompletableFuture<Integer> last = propose("a");
    turn(true);
    propose("behind it");
    engine.isFull = true;
    settle();
    int writes = engine.sizes.size();
    host.shutdown();
    // Clients are waited for, but not for long.
    for (int i = 0; i < 15; i++) {
      pass(Duration.ofMillis(100).toNanos());
    }
    assertThat(host.terminated()).isCompleted();
    assertThat(engine.closed).isTrue();
    assertThat(engine.sizes).as("nothing is written after it").hasSize(writes);
    assertThat(OutcomeTest.failure(last)).isInstanceOf(OutcomeUnknownException.class);
  }

  /** Were it acknowledged, the leader would commit what nobody but itself holds. */
  @Test
  @Tag("W16")
  void whatAFollowerGivesUpIsNotAcknowledged() throws IOException {
    MemoryNetwork network = MemoryNetwork.turnedByHand();
    List<Stepwise> engines = List.of(new Stepwise(1), new Stepwise(2));
    List<RaftHost> hosts = new ArrayList<>();
    List<RaftNode<Integer>> nodes = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      RaftHost one =
          RaftHost.manualBuilder(() -> nanos)
              .foundWithoutOrder(true)
              .storage(engines.get(i))
              .transport(network.transport("m" + i))
              .build();
      nodes.add(one.group(1, new Tally(), Members.of("1=m0", "2=m1")));
      one.start();
      hosts.add(one);
    }
    while (nodes.stream().noneMatch(one -> one.status().hardState().commit() > 0)) {
      pass(network, hosts);
    }
    int leader = TestMember.leads(nodes.get(0)) ? 0 : 1;
    Stepwise full = engines.get(1 - leader);
    full.isFull = true;
    full.attempts = 0;
    long commit = nodes.get(leader).status().hardState().commit();
    nodes.get(leader).propose(Tally.command("a"));
    pass(network, hosts);
    assertThat(full.attempts).isPositive();
    hosts.get(1 - leader).shutdown();
    for (int i = 0; i < 15; i++) {
      pass(network, hosts);
    }
    assertThat(full.closed).isTrue();
    assertThat(nodes.get(leader).status().hardState().commit()).isEqualTo(commit);
  }

  private void pass(MemoryNetwork network, List<RaftHost> hosts) {
    nanos += Duration.ofMillis(100).toNanos();
    int work = 1;
    while (work > 0) {
      work = network.deliverAll();
      for (RaftHost each : hosts) {
        work += each.agents().stream().mapToInt(Agent::doWork).sum();
      }
    }
  }
}
