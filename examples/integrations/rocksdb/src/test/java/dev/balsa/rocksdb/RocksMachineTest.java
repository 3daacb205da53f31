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
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

class RocksMachineTest extends MachineContract<RocksMachineTest.Visits> {
  static class Visits extends RocksMachine<Visit, Long> implements Timed, VisitQueries {
    private static final byte[] LEAVES = bytes("leaves/");

    Visits() {
      super(Visit.CODEC, Codec.LONG);
    }

    @Override
    protected Long apply(Visit visit, long index) throws RocksDBException {
      long count = visits(visit.user()) + 1;
      put(bytes("visits/" + visit.user()), Codec.LONG.encode(count));
      put(leavesKey(now().plus(visit.stay()), index), bytes(visit.user()));
      return count;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return scan(LEAVES, 1).stream().findFirst().map(entry -> timeOf(entry.getKey()));
    }

    @Override
    public void onTime(Instant now) throws RocksDBException {
      while (nextDeadline().filter(time -> !time.isAfter(now)).isPresent()) {
        delete(scan(LEAVES, 1).get(0).getKey());
      }
    }

    @Override
    public long visits(String user) {
      byte[] count = get(bytes("visits/" + user));
      return count == null ? 0 : ByteBuffer.wrap(count).getLong();
    }

    @Override
    public List<String> online() {
      return scan(LEAVES, 100).stream()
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
}
