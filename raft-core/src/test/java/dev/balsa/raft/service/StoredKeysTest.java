// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Session.Owner;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Idempotency keys that are only in a database, from feature level 9 on. */
@Tag("slow")
class StoredKeysTest {
  private static final Owner CALLER = new Owner(1, 50, false);

  @TempDir Path directory;
  private Log log;
  private int sent;

  @BeforeEach
  void open() throws IOException {
    Total.Durable machine = new Total.Durable(directory.resolve("db"));
    machine.looksUpKeys = true;
    machine.open(null);
    log = new Log(machine);
  }

  private Total.Durable machine() {
    return (Total.Durable) log.machine;
  }

  private static SessionRows rowsOf(Log log) {
    return ((TypedMachine<?, ?>) (Object) log.machine).table.rows;
  }

  private static Operation keyed(String key, long fence) {
    return new Operation.Fenced(fence, new Operation.Keyed(key, Log.amount(1)));
  }

  private static Operation timeToLive(int seconds) {
    return new Operation.RestampingLimits(
        SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(seconds)));
  }

  /** One batch, with a tick of a millisecond after each hundred keys. */
  private void addKeys(int count) {
    List<byte[]> entries = new ArrayList<>();
    long now = rowsOf(log).nowMillis;
    for (int i = 1; i <= count; i++) {
      entries.add(
          Operation.CODEC.encode(Operation.owned(CALLER.stored(), keyed("k" + sent++, log.index))));
      if (i % 100 == 0) {
        entries.add(Operation.CODEC.encode(new Operation.Tick(now++, 1)));
      }
    }
    assertThat(log.applyBatch(entries)).allMatch(applied -> applied.rejection == null);
  }

  private Applied<Long> tick(long millis) {
    return log.apply(new Operation.Tick(rowsOf(log).nowMillis, millis));
  }

  private void restartWith(Consumer<Map<String, String>> change) throws IOException {
    Total.Contents stored = machine().committed;
    Map<String, String> rows = new TreeMap<>(stored.rows());
    change.accept(rows);
    machine().committed = new Total.Contents(stored.index(), stored.total(), rows);
    log.restart();
  }

  private static Operation randomOperation(Random random, long now, long index) {
    int choice = random.nextInt(100);
    if (choice < 20) {
      long lastKey = random.nextInt(4) == 0 ? now - random.nextInt(4000) : Long.MAX_VALUE;
      return new Operation.Tick(now, 1 + random.nextInt(250), lastKey);
    } else if (choice < 22) {
      return new Operation.RestampingLimits(
          SessionLimits.DEFAULT
              .withMaxBytes(2000 + random.nextInt(12_000))
              .withTimeToLive(Duration.ofMillis(1000 + random.nextInt(2000))));
    }
    String key = "k".repeat(1 + 200 * random.nextInt(2)) + random.nextInt(60);
    Operation command = keyed(key, Math.max(0, index - random.nextInt(30)));
    return random.nextBoolean()
        ? command
        : Operation.owned(new Owner(choice % 3, 50, false).stored(), command);
  }

  /** The raise comes in the middle, so keys of level 8 move too. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void aDatabaseDecidesAsTheHeapDoes(int seed) throws IOException {
    Random random = new Random(seed);
    Log heap = new Log(new Total.InMemory());
    for (int step = 0; step < 400; step++) {
      List<byte[]> batch = new ArrayList<>();
      batch.add(Operation.CODEC.encode(new Operation.Level(step < 60 ? 8 : 9)));
      List<String> expected = new ArrayList<>(List.of("" + heap.applyBatch(batch).get(0)));
      for (int left = random.nextInt(seed == 1 ? 100 : 12); left > 0; left--) {
        Operation next = randomOperation(random, rowsOf(heap).nowMillis, heap.index);
        batch.add(Operation.CODEC.encode(next));
        expected.add("" + heap.apply(next));
      }
      assertThat(log.applyBatch(batch)).map(String::valueOf).isEqualTo(expected);
      if (random.nextInt(10) == 0) {
        log.restart();
      }
      assertThat(rowsOf(log).header()).isEqualTo(rowsOf(heap).header());
      assertThat(rowsOf(log).bytes()).isEqualTo(rowsOf(heap).bytes());
      assertThat(rowsOf(log).hasStoredKeys()).isEqualTo(step >= 60);
    }
    assertThat(rowsOf(heap).keyHorizon).isPositive();
  }

  @Test
  void level8StoresOnlyRowsThatThePreviousReleaseReads() {
    log.apply(new Operation.Level(8));
    addKeys(300);
    assertThat(machine().committed.rows().keySet()).noneMatch(key -> key.compareTo("0b") > 0);
  }

  @Test
  void aStartReadsFewRowsAndFindsEveryKey() throws IOException {
    log.apply(new Operation.Level(9));
    addKeys(20_000);
    log.restart();
    assertThat(machine().rowsRead).isLessThan(20);
    for (String key : List.of("k0", "k19999")) {
      assertThat(log.apply(keyed(key, log.index)).isDuplicate()).isTrue();
    }
    assertThat(machine().total()).isEqualTo(20_000);
  }

  @Test
  void aLowerTimeToLiveExpiresNothingEarlyAndThenAFewKeysAtATime() throws IOException {
    log.apply(new Operation.Level(9));
    addKeys(5000);
    tick(60_000); // each key may have been used just before this
    long bytes = rowsOf(log).keyBytes();
    log.apply(timeToLive(8));
    log.restart();
    for (int second = 0; second < 7; second++) {
      tick(1000);
    }
    ExpiryTimer.Reading clock = tick(999).clock;
    assertThat(rowsOf(log).keyBytes()).isEqualTo(bytes);

    int ticks = 0;
    do {
      bytes = rowsOf(log).keyBytes();
      clock = log.apply(new Operation.Tick(clock.nowMillis(), 1, clock.lastKeyMillis())).clock;
      assertThat(bytes - rowsOf(log).keyBytes()).isBetween(1L, 130L * TickBudget.KEYS);
      assertThat(++ticks).isLessThan(100);
      assertThat(clock == null ? 50 : clock.stopMillis() - clock.nowMillis()).isEqualTo(50);
    } while (clock != null);
    assertThat(rowsOf(log).isEmpty()).isTrue();
  }

  @Test
  void aLowerBoundRemovesTheRecordsOfExpiredKeysAFewAtATime() {
    log.apply(new Operation.Level(9));
    log.apply(timeToLive(8));
    addKeys(3000);
    tick(7900);
    while (rowsOf(log).keyBytes() > 0) {
      tick(1);
    }
    long bytes = rowsOf(log).bytes();
    assertThat(bytes).isGreaterThan(250_000);
    log.apply(new Operation.RestampingLimits(SessionLimits.DEFAULT.withMaxBytes(100_000)));

    addKeys(1);
    assertThat(bytes - rowsOf(log).bytes()).isBetween(30_000L, 50_000L);
    addKeys(100);
    assertThat(rowsOf(log).bytes()).isLessThan(101_000);
  }

  @Test
  void aBatchOfManyTicksCommitsInBetweenAndLeavesNoRowBehind() {
    log.apply(new Operation.Level(9));
    log.apply(timeToLive(8));
    addKeys(20_000);
    List<byte[]> ticks = new ArrayList<>();
    for (long now = rowsOf(log).nowMillis; now < 20_000; now += 10) {
      ticks.add(Operation.CODEC.encode(new Operation.Tick(now, 10)));
    }
    int commits = machine().commits;
    log.applyBatch(ticks);
    assertThat(machine().commits - commits).isGreaterThan(2);
    assertThat(machine().committed.rows()).containsOnlyKeys("00", "0a", "0f", "7f");
  }

  @Test
  void aLostOrChangedRowOfTheListIsCorruption() throws IOException {
    log.apply(new Operation.Level(9));
    log.apply(timeToLive(1));
    addKeys(3);
    Total.Contents whole = machine().committed;
    assertThatThrownBy(() -> restartWith(rows -> rows.compute("7f", (key, row) -> "01" + row)))
        .isInstanceOf(CorruptDataException.class);
    machine().committed = whole;
    assertThatThrownBy(() -> restartWith(rows -> rows.remove("7f030000000000000000")))
        .isInstanceOf(CorruptDataException.class);
  }

  @Test
  void aMachineThatStopsLookingKeysUpDeletesTheirList() throws IOException {
    log.apply(new Operation.Level(9));
    addKeys(100);
    machine().looksUpKeys = false;
    log.restart();
    addKeys(100);
    assertThat(machine().committed.rows().keySet()).noneMatch(key -> key.startsWith("7f"));
    machine().looksUpKeys = true;
    log.restart();
    addKeys(100);
    assertThat(log.apply(keyed("k150", log.index)).isDuplicate()).isTrue();
  }

  @Test
  void onlyANewGroupGetsTheLargeBound() {
    log.apply(new Operation.Level(8));
    log.apply(new Operation.Level(9, true));
    assertThat(rowsOf(log).limits.maxBytes()).isEqualTo(64 << 20);
  }

  private Group groupOf(Function<Path, Total.Durable> machines, int level) throws IOException {
    Path files = Files.createDirectory(directory.resolve("files"));
    return new Group(
        directory,
        id -> {
          Total.Durable machine = machines.apply(files.resolve("db" + id));
          machine.looksUpKeys = true;
          return machine;
        },
        level);
  }

  @Test
  void theLargeBoundStaysUntilAnotherIsChosen() throws IOException {
    Group group = groupOf(Total.Durable::new, 9);
    SessionLimits longer = SessionLimits.DEFAULT.withTimeToLive(Duration.ofHours(6));
    assertThat(SessionLimits.of(group.nodes.get(1L)).orElseThrow().maxBytes()).isEqualTo(4L << 30);
    for (SessionLimits limits : List.of(longer, longer.withMaxBytes(64 << 20), longer)) {
      group.await(group.clientOf(1).changeLimits(limits));
      assertThat(SessionLimits.of(group.nodes.get(1L)).orElseThrow().maxBytes())
          .isEqualTo(limits.equals(longer) ? 4L << 30 : 64 << 20);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupAtLevel8OrInAMoveFromTheHeapKeepsTheDefault(boolean isMove) throws IOException {
    Group group = isMove ? groupOf(Total.Importing::new, 9) : groupOf(Total.Durable::new, 8);
    assertThat(SessionLimits.of(group.nodes.get(1L)).orElseThrow().maxBytes()).isEqualTo(64 << 20);

    group.await(group.clientOf(1).changeLimits(SessionLimits.DEFAULT.withMaxBytes(8L << 30)));
    SessionRows rows = ((TypedMachine<?, ?>) (Object) group.machines.get(1L)).table.rows;
    assertThat(rows.maxSessionBytes()).isEqualTo(isMove ? 128 << 20 : Long.MAX_VALUE);
  }

  @Test
  void theLargeBoundDoesNotLetResultsFillTheHeap() throws Exception {
    SessionTable<byte[]> table = new SessionTable<>(Codec.BYTES);
    table.grantLargeBound();
    byte[] result = new byte[1 << 20];
    List<Integer> accepted = new ArrayList<>();
    long index = 0;
    for (int percent : List.of(50, 100)) {
      Owner owner = new Owner(percent, percent, false);
      long session =
          table.applyControl(Operation.owned(owner.stored(), new Operation.Open()), ++index)
              .openedSession;
      int count = 0;
      for (; count < 100; count++) {
        var command = new Operation.Sequenced(session, count + 1, 0, Log.amount(1));
        if (table.applyCommand(command, ++index, () -> result).rejection != null) {
          break;
        }
      }
      accepted.add(count);
    }
    assertThat(accepted).containsExactly(32, 32);
    assertThat(table.applyControl(new Operation.Open(), ++index).rejection)
        .hasMessageContaining("sessions and their results hold");
    var command = new Operation.Keyed("a", Log.amount(1));
    assertThat(table.applyCommand(command, ++index, () -> result).rejection).isNull();
  }
}
