// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.codec.Payload;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shapes;
import dev.balsa.raft.spi.SkipId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pins the stored formats, as docs/6-internals/session-format.md gives them, and their checks. */
class StoredFormatTest {
  private static final HexFormat HEX = HexFormat.of();
  private static final String DEFAULT_LIMITS =
      "00002710 0000000004000000 00000400 000000000036ee80";

  /** The first half of the SHA-256 of the command 5. */
  private static final String FINGERPRINT = "5dee4dd60ff8d0ba9900fe91e90e0dcf";

  private static final String HEADER =
      "01"
          + DEFAULT_LIMITS
          + "00000000000003e8 0000000000000002 0000000000000000"
          + "00000003 0000000210554885";
  private static final String SESSION = "00000000000003e8 0000000000000000";
  private static final String RESULT =
      "00000000000003e8 0000000000000003" + FINGERPRINT + "0000000000000005";
  private static final String KEY =
      "00000000000003e8 0000000000000004" + FINGERPRINT + "000000000000000a";
  private static final String SNAPSHOT =
      "01 00000004"
          + ("00000001 00 0000003d" + HEADER)
          + ("00000009 01 0000000000000002 00000010" + SESSION)
          + ("00000011 02 0000000000000002 0000000000000001 00000028" + RESULT)
          + ("00000002 03 6b 00000028" + KEY)
          + "000000000000000a";

  @TempDir Path directory;

  private static String hex(String spaced) {
    return spaced.replace(" ", "");
  }

  private static Log filled(Total machine) {
    Log log = new Log(machine);
    log.apply(new Operation.Tick(0, 1000));
    log.apply(new Operation.Open());
    log.apply(new Operation.Sequenced(2, 1, 0, Log.amount(5)));
    log.apply(new Operation.Keyed("k", Log.amount(5)));
    return log;
  }

  private Total.Durable durable() {
    return new Total.Importing(directory.resolve("db"));
  }

  private static void assertEntry(Operation operation, String expected) throws IOException {
    assertThat(HEX.formatHex(Operation.CODEC.encode(operation))).isEqualTo(hex(expected));
    Operation decoded = Operation.CODEC.decode(HEX.parseHex(hex(expected)));
    assertThat(decoded)
        .usingRecursiveComparison()
        .withEqualsForType((one, other) -> Arrays.equals(one.copy(), other.copy()), Payload.class)
        .isEqualTo(operation);
  }

  @Test
  void entries() throws IOException {
    SessionLimits stored = SessionLimits.DEFAULT.withMaxBytes(64 << 20);
    byte[] payload = {(byte) 0xab};
    assertEntry(new Operation.Plain(payload), "01 00 ab");
    assertEntry(new Operation.Keyed("é", payload), "01 01 00000002 c3a9 ab");
    assertEntry(
        new Operation.Sequenced(7, 3, 2, payload),
        "01 02 0000000000000007 0000000000000003 0000000000000002 ab");
    assertEntry(
        new Operation.Retry(9, new Operation.Keyed("k", payload)),
        "01 07 0000000000000009 00000001 6b ab");
    assertEntry(
        new Operation.Fenced(9, new Operation.Keyed("k", payload)),
        "01 09 0000000000000009 00000001 6b ab");
    assertEntry(new Operation.RestampingLimits(stored), "01 08" + DEFAULT_LIMITS);
    assertEntry(new Operation.RestampingLimits(stored, true), "01 08" + DEFAULT_LIMITS + "01");
    assertEntry(new Operation.Level(9, true), "01 11 00000009 01");
    assertEntry(
        new Operation.Tick(1, 2, 3), "01 05 0000000000000001 0000000000000002 0000000000000003");
    assertEntry(new Operation.Open(), "01 03");
    Session.Owner owner = new Session.Owner(5, 50, true);
    assertEntry(
        Operation.owned(owner.stored(), new Operation.Open()),
        "01 10 0000000000000005 32 01 01 03");
    assertEntry(
        Operation.owned(owner.stored(), new Operation.Fenced(9, new Operation.Keyed("k", payload))),
        "01 10 0000000000000005 32 01 01 09 0000000000000009 00000001 6b ab");
    assertEntry(new Operation.Close(7), "01 04 0000000000000007");
    assertEntry(new Operation.Tick(1, 2), "01 05 0000000000000001 0000000000000002");
    assertEntry(new Operation.Limits(stored), "01 06" + DEFAULT_LIMITS);
  }

  @Test
  void snapshot() throws IOException {
    assertThat(HEX.formatHex(filled(new Total.InMemory()).snapshot())).isEqualTo(hex(SNAPSHOT));
  }

  @Test
  void durableRows() {
    Total.Durable machine = durable();
    filled(machine);
    assertThat(machine.committed.rows())
        .isEqualTo(
            Map.of(
                "00", hex(HEADER),
                "010000000000000002", hex(SESSION),
                "0200000000000000020000000000000001", hex(RESULT),
                "036b", hex(KEY)));
  }

  @Test
  void snapshotOfAnotherVersionOrLengthIsRefusedAndChangesNothing() {
    Total machine = new Total.InMemory();
    Map.of(
            "02" + hex(SNAPSHOT).substring(2),
            "the snapshot has format version 2",
            hex(SNAPSHOT.replace("0000003d" + "01", "0000003d" + "02")),
            "table has format version 2",
            hex(SNAPSHOT) + "00",
            "left over")
        .forEach(
            (bytes, message) ->
                assertThatThrownBy(
                        () -> machine.restore(new ByteArrayInputStream(HEX.parseHex(bytes))))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(message));
    assertThat(machine.total()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"00", "036b", "stale"})
  void lostOrStaleRowIsRefusedAtOpen(String key) throws IOException {
    Total.Durable machine = durable();
    filled(machine);
    Map<String, String> rows = new TreeMap<>(machine.committed.rows());
    if (rows.remove(key) == null) {
      rows.put("036b", hex(RESULT));
    }
    Files.write(machine.file, Total.Durable.CONTENTS.encode(new Total.Contents(4, 10, rows)));
    assertThatThrownBy(() -> durable().open(null))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("session table is inconsistent", "atomic write of commit");
  }

  @Test
  void machineThatStoresNoRowsFailsAtItsFirstKey() {
    Log log =
        new Log(
            new Total.Importing(directory.resolve("db")) {
              @Override
              protected void putSessionRow(byte[] key, byte[] value) {}
            });
    log.apply(new Operation.Plain(Log.amount(1)));
    assertThatThrownBy(() -> log.apply(new Operation.Keyed("k", Log.amount(1))))
        .hasMessageContaining("cannot be read back");
    InputStream snapshot = new ByteArrayInputStream(HEX.parseHex(hex(SNAPSHOT)));
    assertThatThrownBy(() -> ((Total.Durable) log.machine).importSnapshot(snapshot, 4))
        .hasMessageContaining("cannot be read back");
  }

  @Test
  void migrationFromMemoryKeepsTheSessionTable() throws IOException {
    Log log = filled(new Total.InMemory());
    Total.Durable machine = durable();
    machine.importSnapshot(new ByteArrayInputStream(log.snapshot()), log.index);
    log.machine = machine;
    assertThat(log.apply(new Operation.Keyed("k", Log.amount(5))))
        .hasToString("10 at index 4 (duplicate)");
    assertThat(log.apply(new Operation.Plain(Log.amount(1))).value()).isEqualTo(11);
  }

  @Test
  void installReplacesTheSessionTable() throws IOException {
    Total.Durable source = durable();
    filled(source);
    source.checkpoint(directory.resolve("checkpoint"));
    Total.Durable target = new Total.Importing(directory.resolve("other"));
    Log log = new Log(target);
    log.apply(new Operation.Keyed("old", Log.amount(1)));
    target.install(directory.resolve("checkpoint"), 4);
    log.index = 4;
    assertThat(log.apply(new Operation.Keyed("k", Log.amount(5))))
        .hasToString("10 at index 4 (duplicate)");
    assertThat(log.apply(new Operation.Keyed("old", Log.amount(1)))).hasToString("11 at index 6");
  }

  @Test
  void unreadableCachedResultFailsOnlyTheRetry() throws Exception {
    SessionTable<Long> table =
        new SessionTable<>(Codec.of((value, out) -> out.writeInt(1), DataInputStream::readLong));
    Operation.Keyed command = new Operation.Keyed("k", Log.amount(1));
    assertThat(table.applyCommand(command, 1, () -> 1L).value()).isEqualTo(1);
    assertThatThrownBy(table.applyCommand(command, 2, () -> 2L)::value)
        .hasMessageContainingAll("RESULT_UNREADABLE", "applied at index 1");
  }

  @Test
  void sessionIdsAreNotReusedWhenIndexesStartAgain() throws IOException {
    Log log = filled(durable());
    log.apply(new Operation.Close(2));
    log.restart();
    log.index = 1;
    assertThat(log.apply(new Operation.Open()).openedSession).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0100ff", "02000000000000000001", "0163", "01017fffffff"})
  void undecodableEntryStopsTheBatchBeforeItsCommit(String entry) {
    Total.Durable machine = durable();
    Log log = new Log(machine);
    byte[] good = Operation.CODEC.encode(new Operation.Plain(Log.amount(1)));
    log.applyBatch(List.of(good, good));
    assertThatThrownBy(() -> log.applyBatch(List.of(good, HEX.parseHex(entry))))
        .hasMessageContainingAll("index 4", "version that reads it", "skipsUndecodable(4)");
    assertThat(machine.commits).isEqualTo(1);
    assertThat(machine.committed).isEqualTo(new Total.Contents(2, 2, Map.of()));
  }

  @Test
  void nullAndUnencodableResultsDoNotStopTheMachineOrRunAgain() throws Exception {
    SessionTable<String> table = new SessionTable<>(Codec.STRING);
    Operation.Keyed absent = new Operation.Keyed("a", Log.amount(5));
    Operation.Keyed malformed = new Operation.Keyed("b", Log.amount(5));
    assertThat(table.applyCommand(absent, 1, () -> null).value()).isNull();
    assertThat(table.applyCommand(malformed, 2, () -> "\ud800").value()).isEqualTo("\ud800");
    assertThat(table.applyCommand(absent, 3, () -> "again"))
        .hasToString("null at index 1 (duplicate)");
    assertThatThrownBy(table.applyCommand(malformed, 4, () -> "again")::value)
        .hasMessageContainingAll("RESULT_UNREADABLE", "applied at index 2");
    assertThat(table.rows.stampedUntil(SessionRows.KEY, Long.MAX_VALUE))
        .map(table.rows::get)
        .map(HEX::formatHex)
        .containsExactly(
            hex("0000000000000000 ffffffffffffffff" + FINGERPRINT + "00"),
            hex("0000000000000000 fffffffffffffffe" + FINGERPRINT + "01"));
  }

  @Test
  void machineMayHaveNoResults() {
    Log log =
        new Log(
            new Total.Importing(directory.resolve("db")) {
              @Override
              protected Long apply(Long amount, long index) {
                return null;
              }
            });
    assertThat(log.apply(new Operation.Plain(Log.amount(1))).value()).isNull();
  }

  @Test
  void overlappingTicksCountEachMomentOnce() {
    SessionTable<Long> table = new SessionTable<>(Codec.LONG);
    table.applyControl(new Operation.Tick(0, 1000), 1);
    table.applyControl(new Operation.Tick(0, 5000), 2);
    table.applyControl(new Operation.Tick(1000, 2000), 3);
    table.applyControl(new Operation.Tick(5001, 1000), 4);
    assertThat(table.rows.nowMillis).isEqualTo(5000);
  }

  @Test
  void retryIsRefusedOnlyIfItsKeyMayHaveExpired() throws IOException {
    Log log = filled(durable()); // applies "k" at index 4
    long interval = SessionLimits.DEFAULT.tickMillis();
    for (int i = 0; i < 10; i++) {
      log.apply(new Operation.Tick(1000 + i * interval, interval));
    }
    log.restart();
    Operation.Keyed keyed = new Operation.Keyed("k", Log.amount(5));
    assertThatThrownBy(log.apply(new Operation.Retry(3, keyed))::value)
        .hasMessageContaining("may have expired");
    assertThat(log.apply(new Operation.Retry(4, keyed)).value()).isEqualTo(15);
    assertThat(log.apply(new Operation.Retry(3, keyed)).isDuplicate()).isTrue();
  }

  @Test
  void headerHasTheKeyHorizonFromTheFirstFencedEntry() throws IOException {
    Log log = filled(durable());
    log.apply(new Operation.Fenced(4, new Operation.Keyed("k", Log.amount(5))));
    log.restart();
    assertThat(((Total.Durable) log.machine).committed.rows())
        .containsEntry("00", hex(HEADER + "0000000000000000"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheNewKindOfLimitsMovesTimes(boolean restamps) throws IOException {
    Log log = filled(durable());
    log.apply(new Operation.Tick(1000, 60_000)); // the key may have been used just before this
    SessionLimits lower = SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(8));
    log.apply(restamps ? new Operation.RestampingLimits(lower) : new Operation.Limits(lower));
    log.restart();
    long now = 61_000;
    while (((Total.Durable) log.machine).committed.rows().containsKey("036b")) {
      log.apply(new Operation.Tick(now, 1000));
      now += 1000;
    }
    assertThat(now).isEqualTo(restamps ? 69_000 : 62_000);
    assertThat(((Total.Durable) log.machine).committed.rows()).containsOnlyKeys("00");
  }

  private static final class Alarm extends Total.Durable implements Timed, Versioned {
    Alarm(Path file) {
      super(file);
    }

    @Override
    public int supportedVersion() {
      return 3;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return total() == 0 ? Optional.of(Instant.ofEpochSecond(1, 1)) : Optional.empty();
    }

    @Override
    public void onTime(Instant now) {
      apply(now.toEpochMilli(), 0);
    }
  }

  enum E {
    A
  }

  sealed interface S {}

  record R(List<E> e, @Since(2) int i) implements S {}

  @Test
  void settingsAndShapesAreStoredInOneRowThatUsesNoSessionCapacity() throws IOException {
    Shapes shapes =
        Shapes.of(DerivedCodecs.shapeOf(Codec.of(S.class)), Shape.OPAQUE, Shape.OPAQUE).at(2);
    String stored =
        "00000002 04 000153 00000001 000152 00000001 03 000152 00000002"
            + " 000165 00000001 02 00044c697374 00000001 0000 00000001"
            + " 05 000145 00000001 000141 00000001 00 0000 00000000"
            + " 000169 00000002 01 0007496e7465676572 00000000"
            + " 00 0000 00000000 00 0000 00000000";
    assertEntry(
        new Operation.Settings(true, List.of(7L), null), "01 0c 01 00000001 0000000000000007");
    assertEntry(new Operation.Settings(false, List.of(), shapes), "01 0c 00 00000000 " + stored);

    Alarm machine = new Alarm(directory.resolve("db"));
    Log log = new Log(machine);
    log.apply(new Operation.Settings(true, List.of(7L), shapes));
    log.apply(new Operation.Settings(false, List.of(), null));
    assertThat(machine.committed.rows()).containsEntry("06", hex("01 0c 01 00000000 " + stored));
    assertThat(machine.table.rows.bytes()).isZero();
  }

  @Test
  void theFeatureLevelIsStoredInARowThatUsesNoSessionCapacity() throws IOException {
    assertEntry(new Operation.Level(4), "01 11 00000004");

    Alarm machine = new Alarm(directory.resolve("db"));
    Log log = new Log(machine);
    log.apply(new Operation.Level(4));
    log.apply(new Operation.Settings(true, List.of(), null));
    assertThat(machine.groupSettings()).isEqualTo(new GroupSettings(true, true, List.of(), 4));
    assertThat(machine.committed.rows()).containsEntry("0a", hex("00000004"));
    assertThat(machine.table.rows.bytes()).isZero();
  }

  @Test
  void timeAndVersionAreStoredWithTheDatabase() throws IOException {
    assertEntry(new Operation.Time(2, 3), "01 0a 0000000000000002 0000000000000003");
    assertEntry(new Operation.Version(3), "01 0b 00000003");
    Alarm first = new Alarm(directory.resolve("db"));
    Log log = new Log(first);
    log.apply(new Operation.Time(5, 1000));
    log.apply(new Operation.Version(3));
    log.apply(new Operation.Version(2));
    assertThat(first.committed.rows()).containsEntry("05", hex("00000000000003e8 00000003"));
    first.flush().toCompletableFuture().join();
    assertThatThrownBy(() -> durable().open(null))
        .hasMessageContaining("uses application version 3");

    Alarm second = new Alarm(first.file);
    second.open(null);
    assertThat(TypedControl.find(second).orElseThrow().deadlineMillis()).isEqualTo(1001);
    log.machine = second;
    log.apply(new Operation.Time(1, 0));
    log.apply(new Operation.Time(1, 0));
    assertThat(second.total()).isEqualTo(1001);
  }

  @Test
  void theDeadlineCheckBeforeCommandsSurvivesARestoreAndEndsAtASkip() throws IOException {
    assertEntry(new Operation.Time(2, 3, true), "01 0f 0000000000000002 0000000000000003");
    var first = new Fragile.WithTimer();
    Log log = new Log(first);
    Operation seven = new Operation.Plain(Codec.LONG.encode(7L));
    log.apply(new Operation.Time(0, 1000, true));
    log.apply(seven);
    var saved = new ByteArrayOutputStream();
    first.snapshot().writeTo(saved);
    var second = new Fragile.WithTimer();
    second.restore(new ByteArrayInputStream(saved.toByteArray()));
    log.machine = second;

    assertThatThrownBy(() -> log.apply(seven)).hasMessageContaining("broken timer");
    log.apply(new Operation.Skip(false, new SkipId(1, 1, 3), Operation.CODEC.encode(seven)));
    log.apply(seven);
    assertThat(second.total()).isEqualTo(14);
  }
}
