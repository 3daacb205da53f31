// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Idempotency keys that only SQLite has. */
@Tag("slow")
class SqliteKeysTest {
  private static final String INSERT = "INSERT INTO t VALUES (1)";

  @TempDir Path root;
  private TypedGroup<String, Long, Scripted> group;

  private void start(SqlDatabase database) throws IOException {
    group =
        SoleMember.start(
            root, new Scripted(database, List.of("CREATE TABLE t (a INTEGER)")), any -> {});
  }

  @AfterEach
  void close() {
    group.node().close();
  }

  private long countDuplicates(int keys) {
    return IntStream.range(0, keys)
        .mapToObj(key -> group.client().proposeOnce("\u00e4" + key, INSERT))
        .toList()
        .stream()
        .filter(call -> call.join().isDuplicate())
        .count();
  }

  @Test
  void aNewGroupHasTheLargeBoundAndFindsItsKeysUntilTheyExpire() throws IOException {
    start(SqlDatabase.sqlite());
    assertThat(countDuplicates(600)).isZero();
    group.node().close();
    start(SqlDatabase.sqlite());

    assertThat(countDuplicates(700)).isEqualTo(600);
    var control = TypedControl.find(group.node()).orElseThrow();
    assertThat(control.keepsKeysInDatabase()).isTrue();
    group.client().changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(1))).join();
    assertThat(SessionLimits.of(group.node()).orElseThrow().maxBytes()).isEqualTo(4L << 30);
    Waits.await(() -> control.liveSessionBytes() < 120); // less than one key
    assertThat(countDuplicates(10)).isZero();
  }

  @Test
  void h2KeepsTheBoundForTheHeap() throws IOException {
    start(SqlDatabase.h2());
    assertThat(countDuplicates(10)).isZero();
    assertThat(SessionLimits.of(group.node()).orElseThrow().maxBytes()).isEqualTo(64 << 20);
  }
}
