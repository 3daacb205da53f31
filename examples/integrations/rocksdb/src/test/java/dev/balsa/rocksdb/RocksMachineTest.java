// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.MachineContract;
import dev.balsa.contract.Visit;
import dev.balsa.contract.VisitQueries;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

@Tag("slow")
class RocksMachineTest extends MachineContract<RocksMachineTest.Visits> {
  static class Visits extends RocksMachine<Visit, Long> implements Timed, VisitQueries {
    private static final byte[] LEAVES = bytes("leaves/");
    private static final byte[] CURSOR = bytes("leaves-cursor");

    Visits() {
      super(Visit.CODEC, Codec.LONG);
    }

    @Override
    protected Long apply(Visit visit, long index) throws RocksDBException {
      long count = visits(visit.user()) + 1;
      put(bytes("visits/" + visit.user()), Codec.LONG.encode(count));
      addDeadline(leavesKey(now().plus(visit.stay()), index), bytes(visit.user()));
      return count;
    }

    private byte[] cursor() {
      return Objects.requireNonNullElse(get(CURSOR), LEAVES);
    }

    private void addDeadline(byte[] key, byte[] value) throws RocksDBException {
      put(key, value);
      if (Arrays.compareUnsigned(key, cursor()) < 0) {
        put(CURSOR, key);
      }
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return scan(LEAVES, cursor(), 1).stream().findFirst().map(entry -> timeOf(entry.getKey()));
    }

    @Override
    public void onTime(Instant now) throws RocksDBException {
      while (nextDeadline().filter(time -> !time.isAfter(now)).isPresent()) {
        byte[] key = scan(LEAVES, cursor(), 1).get(0).getKey();
        delete(key);
        put(CURSOR, key);
      }
    }

    @Override
    public long visits(String user) {
      byte[] count = get(bytes("visits/" + user));
      return count == null ? 0 : ByteBuffer.wrap(count).getLong();
    }

    @Override
    public List<String> online() {
      return scan(LEAVES, cursor(), 100).stream()
          .map(entry -> new String(entry.getValue(), UTF_8))
          .distinct()
          .toList();
    }

    /** Without background compactions, which would make simulated runs differ. */
    @Override
    protected void configure(Options options) {
      super.configure(options);
      options.setDisableAutoCompactions(true).setMaxFileOpeningThreads(1);
    }

    private static byte[] leavesKey(Instant time, long index) {
      return ByteBuffer.allocate(LEAVES.length + 16)
          .put(LEAVES)
          .putLong(time.toEpochMilli())
          .putLong(index)
          .array();
    }

    private static Instant timeOf(byte[] key) {
      return Instant.ofEpochMilli(ByteBuffer.wrap(key).getLong(LEAVES.length));
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static byte[] hex(String text) {
    return HexFormat.of().parseHex(text);
  }

  private static List<String> keys(List<Map.Entry<byte[], byte[]>> entries) {
    return entries.stream().map(entry -> HexFormat.of().formatHex(entry.getKey())).toList();
  }

  @Override
  protected Visits machine() {
    return new Visits();
  }

  @Override
  protected void apply(Visits machine, Visit visit) throws RocksDBException {
    machine.apply(visit, 0);
  }

  @Override
  protected void commit(Visits machine, long index) throws RocksDBException {
    machine.commit(index);
  }

  @Test
  void scanMergesThePendingWriteAndStaysWithinThePrefix() throws Exception {
    try (Visits machine = machine()) {
      machine.open(context("a"));
      for (String key : List.of("01", "01ff", "01ff01", "01ff80", "0200", "ff")) {
        machine.put(hex(key), hex(""));
      }
      machine.commit(1);
      machine.delete(hex("01ff01"));
      machine.put(hex("01ff02"), hex(""));
      machine.put(hex("02"), hex(""));
      machine.putSessionRow(hex("ff"), hex(""));
      assertThat(keys(machine.scan(hex("01ff"), hex("00"), 9)))
          .containsExactly("01ff", "01ff02", "01ff80");
      assertThat(keys(machine.scan(hex("01ff"), hex("01ff01"), 1))).containsExactly("01ff02");
      assertThat(machine.scan(hex("01"), hex("03"), 9)).isEmpty();
      assertThat(keys(machine.scan(hex("ff"), 9))).containsExactly("ff");
      assertThat(machine.scan(hex(""), 99)).hasSize(7);
      assertThatThrownBy(() -> machine.scan(hex(""), -1)).hasMessageContaining("at least 0");
    }
  }

  /** Released ledgers have these keys on disk. */
  @Test
  void theStoredFormatIsFixed() throws Exception {
    try (Visits machine = machine()) {
      machine.open(context("a"));
      machine.put(bytes("K"), bytes("value"));
      machine.putSessionRow(bytes("K"), bytes("row"));
      machine.commit(7);
    }
    try (Options options = new Options();
        RocksDB db = RocksDB.openReadOnly(options, root.resolve("a").toString())) {
      assertThat(db.get(bytes("dK"))).isEqualTo(bytes("value"));
      assertThat(db.get(bytes("sK"))).isEqualTo(bytes("row"));
      assertThat(db.get(bytes("i"))).isEqualTo(hex("0000000000000007"));
      assertThat(db.get(bytes("o"))).isEqualTo(bytes("cluster 1 group 1"));
    }
  }

  /** The simulator sees no system calls. */
  @Test
  void flushSyncsTheWalAndACommitDoesNot() throws Exception {
    RocksDB.loadLibrary();
    try (Statistics statistics = new Statistics();
        Visits machine =
            new Visits() {
              @Override
              protected void configure(Options options) {
                options.setStatistics(statistics);
              }
            }) {
      machine.open(context("a"));
      statistics.reset();
      machine.commit(1);
      assertThat(statistics.getTickerCount(TickerType.WAL_FILE_SYNCED)).isZero();
      assertThat(machine.flush()).isCompletedWithValue(1L);
      assertThat(statistics.getTickerCount(TickerType.WAL_FILE_SYNCED)).isEqualTo(1);
    }
  }

  @Test
  void theNextDeadlineStepsOverNoOldOnesAndAnEarlierOneIsFound() throws Exception {
    RocksDB.loadLibrary();
    try (Statistics statistics = new Statistics();
        Visits machine =
            new Visits() {
              @Override
              protected void configure(Options options) {
                super.configure(options.setStatistics(statistics));
              }
            }) {
      machine.open(context("a"));
      int passed = Integer.getInteger("deadlines", 2000);
      for (int i = 1; i <= passed; i++) {
        machine.addDeadline(Visits.leavesKey(Instant.ofEpochMilli(i), i), bytes("zoe"));
        machine.commit(i);
      }
      machine.onTime(Instant.ofEpochMilli(passed - 1));
      machine.commit(passed + 1);
      statistics.reset();

      assertThat(machine.nextDeadline()).contains(Instant.ofEpochMilli(passed));
      assertThat(statistics.getTickerCount(TickerType.NUMBER_ITER_SKIP)).isBetween(1L, 4L);

      machine.addDeadline(Visits.leavesKey(Instant.EPOCH, 0), bytes("amy"));
      assertThat(machine.nextDeadline()).contains(Instant.EPOCH);
    }
  }

  static final class Sharing extends Visits {
    private static final Cache CACHE = new LRUCache(256 << 20);

    @Override
    protected void configure(Options options) {
      super.configure(options);
      options.setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(CACHE));
    }
  }

  @Test
  void machinesShareOneCacheThatOutlivesEach() throws Exception {
    for (String name : List.of("a", "b")) {
      long before = Sharing.CACHE.getUsage();
      try (Visits machine = new Sharing()) {
        machine.open(context(name));
        machine.put(bytes("key"), new byte[100_000]);
        machine.commit(1);
        machine.checkpoint(root.resolve(name + "-copy")).release(); // writes a table file

        assertThat(machine.get(bytes("key"))).hasSize(100_000);
        assertThat(Sharing.CACHE.getUsage()).isGreaterThan(before + 100_000);
      }
    }
  }
}
