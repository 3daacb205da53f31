// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.jdbc.StoppedQueriesTest.ENDLESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The host stops queries on SQLite, and nothing else. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QueryLimitsTest {
  private static final String RUNAWAY = ENDLESS + "SELECT max(i) FROM n";

  @TempDir Path root;

  record Page(List<String> rows) {}

  /** Reads 100 rows wherever Balsa calls it. */
  private static final class Reading extends Scripted {
    Reading() {
      super(SqlDatabase.sqlite(), List.of("CREATE TABLE t (id INTEGER PRIMARY KEY)"));
    }

    @Override
    protected Long apply(String statement, long index) {
      return super.apply(statement, index) + first(100).size();
    }

    @Override
    public Optional<Instant> nextDeadline() {
      assertThat(first(100)).hasSize(100);
      return Optional.empty();
    }

    List<String> first(int count) {
      return rows(ENDLESS + "SELECT i FROM n LIMIT " + count);
    }
  }

  private static TypedGroup<String, Long, Reading> start(
      Path root, Consumer<NodeOptions.Builder> limits) throws IOException {
    return SoleMember.start(root, new Reading(), limits);
  }

  private static void assertStopped(Future<?> query, String why) {
    RaftException failure = RaftException.from(catchThrowable(query::get));
    assertThat(failure).hasMessageContainingAll("the query QueryLimitsTest", why, "pages");
    assertThat(failure.reasonName()).isEqualTo("QUERY_FAILED");
    assertThat(failure.isRetryable()).isFalse();
  }

  private static void assertApplies(TypedGroup<String, Long, Reading> group) {
    assertThat(group.execute("INSERT INTO t VALUES (NULL)").join().value()).isEqualTo(101);
  }

  @Test
  void theLimitsApplyToQueriesAndWaitersOnly() throws Exception {
    var group =
        start(root, options -> options.maxQueryRows(10).maxQueryTime(Duration.ofSeconds(2)));
    try (var node = group.node()) {
      assertApplies(group);
      assertThat(node.readIndex().get()).isPositive();
      assertThat(group.read(machine -> machine.first(10)).get()).hasSize(10);
      assertStopped(group.read(machine -> machine.first(11)), "maxQueryRows=10");
      assertStopped(
          group.readWhen(machine -> machine.first(11), any -> true, Duration.ZERO),
          "maxQueryRows=10");
      assertStopped(group.readLocally(machine -> machine.rows(RUNAWAY)), "maxQueryTime=2000 ms");
      assertApplies(group);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheEndOfItsFutureStopsALocalQuery(boolean waits) throws Exception {
    var group = start(root, options -> options.requestTimeout(Duration.ofSeconds(2)));
    try {
      CountDownLatch begun = new CountDownLatch(1);
      Function<Reading, Object> query =
          machine -> {
            begun.countDown();
            return machine.rows(RUNAWAY);
          };
      var read = waits ? group.readWhen(query, any -> true, Duration.ZERO) : group.read(query);
      begun.await();
      Thread.sleep(2500); // no timeout must end it
      assertThat(read.cancel(false)).isTrue();
      assertApplies(group);
    } finally {
      group.node().close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"-XX:+UseG1GC", "-XX:+UseSerialGC"})
  void aQueryThatExceedsTheHeapFailsAlone(String collector) throws Exception {
    Path output = root.resolve("output");
    Process member =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                collector,
                "-Xmx64m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                root.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(member.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      member.destroyForcibly();
    }
  }

  /** Runs with a heap of 64 MiB. */
  public static void main(String[] args) throws Exception {
    var group = start(Path.of(args[0]), options -> {});
    try {
      String wide = ENDLESS + "SELECT printf('%10000d', i) FROM n";
      assertStopped(group.read(machine -> machine.rows(wide)), "heap");
      assertStopped(
          group.read(machine -> machine.query(ENDLESS + "SELECT i FROM n", row -> row.getLong(1))),
          "heap");
      Page huge = new Page(Collections.nCopies(100_000, "x".repeat(10_000)));
      assertStopped(group.read(machine -> Codec.of(Page.class).encode(huge)), "heap");

      assertStopped(
          group.read(
              machine ->
                  machine.query(
                      ENDLESS + "SELECT zeroblob(1900000) FROM n", row -> row.getBytes(1))),
          "heap");

      // A query of short statements runs beside the one that fills the heap.
      var runaway = group.read(machine -> machine.rows(wide));
      QueryGuard paging = new QueryGuard(StoppedQueriesTest.NONE, String.class, () -> false);
      assertThat(
              paging.<Boolean>run(
                  () -> {
                    while (!runaway.isDone()) {
                      paging.onStep();
                      LockSupport.parkNanos(1_000_000);
                    }
                    paging.onStep();
                    return true;
                  }))
          .isTrue();
      assertStopped(runaway, "heap");

      // These fit: 25 MB that are kept, and 200 MB that are not.
      assertThat(group.read(machine -> machine.rows(wide + " LIMIT 2500").size()).get())
          .isEqualTo(2500);
      assertThat(
              group
                  .read(
                      machine ->
                          machine.query(wide + " LIMIT 20000", row -> row.getString(1).length()))
                  .get())
          .hasSize(20_000);
      assertThat(group.read(machine -> machine.first(140_000).get(139_999)).get())
          .isEqualTo("140000");
      assertApplies(group);
    } finally {
      group.node().close();
    }
  }
}
