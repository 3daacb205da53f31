// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.TimeZone;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.h2.util.DateTimeUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which mode a member from the builder gives a SQL group, and what its rows then mean. */
@Tag("slow")
class DefaultModeTest {
  private static final String PRICES =
      "CREATE TABLE prices (amount VARCHAR(20) PRIMARY KEY, seen TIMESTAMP)";
  private static final String RANDOM_DEFAULT =
      "CREATE TABLE prices (amount, seen, token DEFAULT (hex(randomblob(4))))";
  private static final Instant NOON_IN_TOKYO = Instant.parse("2024-01-01T03:00:00Z");

  private final TimeZone usualZone = TimeZone.getDefault();
  @TempDir Path root;
  private String address;
  private TypedGroup<String, Long, Prices> group;

  private static final class Prices extends JdbcMachine<String, Long> {
    Prices(SqlDatabase database, String schema) {
      super(database, Codec.STRING, Codec.LONG, schema);
    }

    @Override
    protected Long apply(String amount, long index) {
      return (long)
          update(
              "INSERT INTO prices (amount, seen) VALUES (?, '2024-01-01 12:00:00.000')",
              new BigDecimal(amount));
    }

    List<Instant> seen(String amount) {
      return query(
          "SELECT seen FROM prices WHERE amount = ?",
          row -> row.getTimestamp(1).toInstant(),
          new BigDecimal(amount));
    }
  }

  private static void useZone(TimeZone zone) {
    TimeZone.setDefault(zone);
    DateTimeUtils.resetCalendar();
  }

  @BeforeEach
  void moveToTokyo() throws IOException {
    address = FreePorts.address();
    useZone(TimeZone.getTimeZone("Asia/Tokyo"));
  }

  @AfterEach
  void close() {
    stop();
    useZone(usualZone);
  }

  private void stop() {
    if (group != null) {
      group.node().close();
    }
  }

  private RaftNodeBuilder<Applied<Long>> builder(long id, String address) {
    return RaftNode.<Applied<Long>>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(root.resolve("log" + id)).withSegmentBytes(1 << 20)))
        .machineDirectory(root.resolve("machine" + id))
        .transport(NettyTransport.builder().bind(address).build());
  }

  private void start(SqlDatabase database, String schema, Consumer<NodeOptions.Builder> options)
      throws IOException {
    stop();
    group =
        builder(1, address)
            .bootstrap(Members.of("1=" + address))
            .options(options)
            .startWith(new Prices(database, schema), TypedGroup::of);
  }

  private List<Instant> seen(String amount) throws Exception {
    return group.read(prices -> prices.seen(amount)).get();
  }

  private boolean isStrict() {
    return GroupSettings.of(group.node()).isStrict();
  }

  private void awaitStrictMode() throws InterruptedException {
    for (int waits = 0; !isStrict(); waits++) {
      assertThat(waits).as("waits for strict mode").isLessThan(3_000);
      Thread.sleep(10);
    }
  }

  @Test
  void aRandomDefaultIsRefusedWithoutAnyOption() {
    assertThatThrownBy(
            () -> {
              start(SqlDatabase.sqlite(), RANDOM_DEFAULT, options -> {});
              group.execute("1").get();
            })
        .hasStackTraceContaining("randomblob");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowsKeepTheirMeaningThroughAnUpgradeAndThePreset(boolean isH2) throws Exception {
    SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
    start(database, PRICES, options -> options.strict(false));
    group.execute("19.90").get();
    assertThat(seen("19.90")).containsExactly(NOON_IN_TOKYO);

    start(database, PRICES, options -> {});
    group.execute("1.50").get();
    assertThat(isStrict()).isFalse();
    assertThat(seen("19.90")).containsExactly(NOON_IN_TOKYO);

    for (int starts = 0; starts < 2; starts++) {
      start(database, PRICES, NodeOptions.Builder::preset);
      awaitStrictMode();
      assertThat(seen("19.90")).containsExactly(NOON_IN_TOKYO);
      assertThatThrownBy(() -> group.execute("19.90").get())
          .hasCauseInstanceOf(RejectedException.class);
      group.node().takeSnapshot().get();
    }
  }

  @Test
  void aMemberCanJoinAnOlderClusterWhoseSchemaANewOneWouldRefuse() throws Exception {
    start(SqlDatabase.sqlite(), RANDOM_DEFAULT, options -> options.strict(false));
    group.execute("1").get();
    String second = FreePorts.address();
    TypedGroup<String, Long, Prices> joined =
        builder(2, second)
            .join(address)
            .startWith(new Prices(SqlDatabase.sqlite(), RANDOM_DEFAULT), TypedGroup::of);
    try (RaftNode<?> node = joined.node()) {
      group.node().changeMembership(MembershipChange.none().addLearner(Member.of(2, second))).get();

      assertThat(joined.read(prices -> prices.seen("1")).get()).containsExactly(NOON_IN_TOKYO);
      assertThat(GroupSettings.of(node).isStrict()).isFalse();
    }
  }

  @Test
  void anImportOfAnOlderGroupsDatabaseKeepsTheMeaningOfItsRows() throws Exception {
    start(SqlDatabase.sqlite(), PRICES, options -> options.strict(false));
    group.execute("19.90").get();
    stop();
    Path source;
    try (Stream<Path> files = Files.walk(root.resolve("machine1"))) {
      source =
          files
              .filter(file -> file.endsWith(SqlDatabase.sqlite().dialect.fileName))
              .findAny()
              .orElseThrow();
    }
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + source);
        Statement statement = connection.createStatement()) {
      // Below feature level 3, a group has recorded neither settings nor a level.
      statement.execute("DELETE FROM balsa_sessions");
    }
    group =
        builder(2, address)
            .bootstrapFromState(Members.of("2=" + address), source)
            .startWith(new Prices(SqlDatabase.sqlite(), PRICES), TypedGroup::of);
    group.execute("1").get();

    assertThat(seen("19.90")).containsExactly(NOON_IN_TOKYO);
  }

  @Test
  void anImportIsStrictFromItsFirstCommand() throws Exception {
    Path source = root.resolve("source.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + source);
        Statement statement = connection.createStatement()) {
      statement.execute(PRICES);
      statement.execute("INSERT INTO prices VALUES ('7', '2024-01-01 12:00:00.000')");
    }
    group =
        builder(1, address)
            .bootstrapFromState(Members.of("1=" + address), source)
            .startWith(new Prices(SqlDatabase.sqlite(), PRICES), TypedGroup::of);

    assertThatThrownBy(() -> group.execute("7").get()).hasCauseInstanceOf(RejectedException.class);
    assertThat(seen("7")).containsExactly(Instant.parse("2024-01-01T12:00:00Z"));
  }
}
