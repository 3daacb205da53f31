// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Automatic skips, and the replays that they cause, on both databases. */
class SqlReplayTest {
  @TempDir private Path root;
  private MemoryLogEngine log = TestCluster.disk(1, 100);
  private RaftHost host;
  private RaftNode<Applied<Long>> node;
  private Invoices machine;
  private long nanos;

  private static final class Invoices extends JdbcMachine<String, Long> {
    private long cached;

    Invoices(boolean isH2) {
      super(
          isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite(),
          Codec.STRING,
          Codec.LONG,
          "CREATE TABLE invoices (id BIGINT PRIMARY KEY, customer VARCHAR(20) UNIQUE)");
    }

    List<Long> ids() {
      return query("SELECT id FROM invoices ORDER BY id", row -> row.getLong(1));
    }

    @Override
    protected Long apply(String customer, long index) {
      if (customer.equals("hidden failure")) {
        try {
          update("INSERT INTO missing VALUES (1)");
        } catch (IllegalStateException e) {
          throw new IllegalArgumentException("no cause");
        }
      }
      if (customer.equals("missing table")) {
        query("SELECT id FROM missing", row -> row.getLong(1));
      }
      long id = customer.equals("cached") ? ++cached : ids().size() + 1;
      update("INSERT INTO invoices VALUES (?, ?)", id, customer);
      if (customer.equals("bug")) {
        throw new IllegalStateException("a bug");
      }
      return customer.equals("cached") ? 0 : id;
    }
  }

  /** Starts the only member, on the test's thread and a manual clock. */
  private void start(boolean isH2) throws IOException {
    machine = new Invoices(isH2);
    host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(log)
            .transport(MemoryNetwork.synchronous().transport("m1"))
            .machineDirectory(root)
            .options(options -> options.strict(true).automaticSkipsPerMinute(10))
            .build();
    node = host.group(1, machine, Members.none().and(1, "m1", ""));
    host.start();
    runUntil(() -> node.readyTerm() > 0);
    await(node.checkState());
  }

  @AfterEach
  void stop() {
    host.shutdown();
    runUntil(host.terminated()::isDone);
    log = log.reopen();
  }

  private void runUntil(BooleanSupplier done) {
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks).isLessThan(2000);
      nanos += TimeUnit.MILLISECONDS.toNanos(100);
      for (int work = 1; work > 0; ) {
        work = host.agents().stream().mapToInt(Agent::doWork).sum();
      }
    }
  }

  private <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  private Throwable failureOf(CompletableFuture<?> future) {
    return await(future.handle((none, failure) -> failure));
  }

  /** Commits these commands as one batch. */
  private List<CompletableFuture<Applied<Long>>> propose(String... customers) {
    return Stream.of(customers).map(TypedClient.of(Codec.STRING, node)::propose).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anExceptionCostsOneRequest(boolean isH2) throws IOException {
    start(isH2);

    var calls = propose("alice", "alice", "bug", "bob");

    assertThat(await(calls.get(0)).value()).isEqualTo(1);
    assertThat(failureOf(calls.get(1))).hasMessageContaining("CONSTRAINT_VIOLATED");
    assertThat(failureOf(calls.get(2))).hasMessageContaining("SKIPPED");
    assertThat(await(calls.get(3)).value()).isEqualTo(2);
    assertThat(await(node.read(machine::ids))).containsExactly(1L, 2L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing table", "hidden failure"})
  void aFailedStatementHalts(String command) throws IOException {
    start(false);

    propose(command);

    runUntil(() -> node.haltedEntry().isPresent());
    assertThat(node.metrics().automaticSkips.value()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayWithOtherWritesIsNotStored(boolean isH2) throws IOException {
    start(isH2);
    propose("cached", "bug");
    runUntil(() -> node.haltedEntry().isPresent());

    await(node.skipEntry(node.haltedEntry().orElseThrow().index(), Set.of()));

    assertThat(node.haltedEntry().orElseThrow().failure()).contains("other writes than its first");
    stop();
    start(isH2);
    assertThat(await(node.read(machine::ids))).containsExactly(1L);
  }
}
