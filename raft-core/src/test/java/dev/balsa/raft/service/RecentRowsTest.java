// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.NavigableMap;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** Holding rows back must change nothing, because members flush them at different times. */
class RecentRowsTest {
  private static final Session.Owner OWNER = new Session.Owner(7, 50, false);

  private static Applied<Long> apply(SessionTable<Long> table, Operation operation, long index)
      throws Exception {
    return operation instanceof Operation.Command command
        ? table.applyCommand(command, index, () -> resultAt(index))
        : table.applyControl(operation, index);
  }

  private static Long resultAt(long index) throws SessionTable.Undone {
    if (index % 7 == 0) {
      throw new SessionTable.Undone(RejectedException.of("declined", "").asResult());
    }
    return index % 5 == 0 ? null : index;
  }

  private static String describe(Applied<Long> applied) {
    return applied + " " + applied.rejection + " " + applied.openedSession;
  }

  /** Mostly commands near each session's front, so that they repeat, overtake and acknowledge. */
  private static Operation next(Random random, SessionRows rows, long[] fronts) {
    int session = 1 + random.nextInt(3);
    return switch (random.nextInt(200)) {
      case 0 -> new Operation.Close(session);
      case 1, 2 -> new Operation.Tick(rows.nowMillis, 1000);
      case 3 ->
          new Operation.RestampingLimits(
              SessionLimits.DEFAULT
                  .withMaxBytes(1024 + random.nextInt(8000))
                  .withMaxUnacknowledged(4 + random.nextInt(20))
                  .withTimeToLive(Duration.ofSeconds(8)));
      default -> {
        boolean isNext = random.nextInt(5) > 0;
        long sequence =
            isNext ? ++fronts[session] : Math.max(1, fronts[session] + 2 - random.nextInt(6));
        long acknowledged = Math.max(0, sequence - 1 - random.nextInt(12));
        byte[] payload = Log.amount(random.nextInt(20) == 0 ? 0 : sequence);
        yield new Operation.Sequenced(session, sequence, acknowledged, payload);
      }
    };
  }

  @Property(tries = 60)
  void aTableThatIsFlushedAfterEachEntryAnswersAndStoresTheSame(@ForAll long seed)
      throws Exception {
    Random random = new Random(seed);
    SessionTable<Long> eager = new SessionTable<>(Codec.LONG);
    SessionTable<Long> lazy = new SessionTable<>(Codec.LONG);
    NavigableMap<byte[], byte[]> database = SessionRows.newMap();
    Operation[] opens = {
      new Operation.Open(),
      new Operation.Open(true),
      Operation.owned(OWNER.stored(), new Operation.Open())
    };
    long[] fronts = new long[4];
    for (int index = 1; index <= 400; index++) {
      Operation operation = index <= 3 ? opens[index - 1] : next(random, eager.rows, fronts);
      Applied<Long> expected = apply(eager, operation, index);
      eager.rows.recent.flush();

      assertThat(describe(apply(lazy, operation, index))).isEqualTo(describe(expected));
      assertThat(lazy.rows.bytes()).isEqualTo(eager.rows.bytes());
      if (index % 80 == 0) {
        lazy.rows.takeChanges().forEach((key, value) -> database.compute(key, (k, old) -> value));
        assertThat(SessionRows.load(database::forEach).header()).isEqualTo(eager.rows.header());
      }
    }
  }

  @Test
  void heldCommandsStayWithinOneMebibyteAndWithinTheLimitOfTheTable() throws Exception {
    for (long maxBytes : new long[] {200_000, 64 << 20}) {
      SessionTable<Long> table = new SessionTable<>(Codec.LONG);
      apply(table, new Operation.Open(), 1);
      apply(table, new Operation.RestampingLimits(SessionLimits.DEFAULT.withMaxBytes(maxBytes)), 2);
      long most = 0;
      for (int sequence = 1; sequence <= 1000; sequence++) {
        apply(table, new Operation.Sequenced(1, sequence, 0, new byte[2000]), 2 + sequence);
        most = Math.max(most, table.rows.recent.heldBytes());
        assertThat(table.rows.recent.heldBytes() + table.rows.bytes()).isLessThan(maxBytes + 1);
      }
      assertThat(most).isBetween(100_000L, 1L << 20);
    }
  }
}
