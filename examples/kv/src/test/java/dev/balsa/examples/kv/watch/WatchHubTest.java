// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.store.KeyRange;
import dev.balsa.examples.kv.store.Store;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The hub, turned by hand. */
class WatchHubTest {
  private static final long PROGRESS_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Store store = new Store();
  private long now;
  private int awakenings;
  private final WatchHub hub =
      new WatchHub(store::state, () -> now, PROGRESS_NANOS, () -> awakenings++);
  private final RecordingSink sink = new RecordingSink();
  private final WatchStream stream = hub.open(sink);

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static WatchFilter prefix(String prefix) {
    return new WatchFilter(new KeyRange(bytes(prefix), bytes(prefix + "\u00ff")), true, true, true);
  }

  private static WatchCreation creation(String prefix, long start) {
    return new WatchCreation(0, prefix(prefix), start, false, false);
  }

  /** Puts all of these in one revision. */
  private long put(String value, String... keys) {
    store.write(
        writer -> {
          Arrays.stream(keys).forEach(key -> writer.put(bytes(key), bytes(value), 0));
          writer.commit();
        });
    return store.state().revision();
  }

  private void delete(String key) {
    store.write(
        writer -> {
          writer.delete(KeyRange.single(bytes(key)));
          writer.commit();
        });
  }

  private void compact(long revision) {
    store.write(
        writer -> {
          hub.onCompacting(writer.publish());
          writer.compact(revision);
        });
  }

  private void turnUntilIdle() {
    for (int turns = 0; hub.turn() == 0; turns++) {
      assertThat(turns).as("turns").isLessThan(10_000);
    }
  }

  private List<String> toldTo(long id) {
    return sink.of(id).stream()
        .flatMap(said -> said.events().stream())
        .map(WatchHubTest::line)
        .toList();
  }

  private static String line(Event event) {
    return event.getType().name().charAt(0)
        + " "
        + event.getKv().getKey().toStringUtf8()
        + "@"
        + event.getKv().getModRevision()
        + (event.hasPrevKv() ? " was " + event.getPrevKv().getValue().toStringUtf8() : "");
  }

  @Test
  void aNewWatchHearsWhatComesAfterItsCreation() {
    put("1", "a");
    stream.create(creation("a", 0));
    put("2", "a");
    turnUntilIdle();
    assertThat(sink.lines()).containsExactly("created 0 @3");
    put("3", "a", "ab", "b");
    delete("a");
    turnUntilIdle();
    assertThat(toldTo(0)).containsExactly("P a@4 was 2", "P ab@4", "D a@5 was 3");
    assertThat(sink.said.get(1).revision()).isEqualTo(5);
  }

  @Test
  void whoMayNotHearAnEventEndsBeforeProgressIsTold() {
    stream.create(creation("a", 0));
    turnUntilIdle();
    sink.mayHear = false;
    put("1", "a");
    stream.create(creation("a", 1));
    stream.requestProgress();
    turnUntilIdle();
    assertThat(sink.lines())
        .containsExactly(
            "created 0 @1", "canceled 0 @2", "created 1 @2", "canceled 1 @2", "progress -1 @2");
  }

  @Test
  void aWriteWakesNobodyWhereNoStreamIsOpen() {
    hub.turn();
    awakenings = 0;
    hub.wake();
    assertThat(awakenings).as("with a stream").isEqualTo(1);
    stream.close(() -> {});
    hub.turn();
    awakenings = 0;
    hub.wake();
    assertThat(awakenings).as("without one").isZero();
    // Of a stream that the hub does not know yet a writer must know already.
    hub.open(new RecordingSink());
    awakenings = 0;
    hub.wake();
    assertThat(awakenings).as("with a new one").isEqualTo(1);
  }

  @Test
  void aWatchFromThePastHearsAllSinceThen() {
    put("1", "a");
    put("2", "b");
    delete("a");
    put("3", "a");
    stream.create(creation("a", 2));
    stream.create(creation("a", 4));
    stream.create(creation("", -1));
    turnUntilIdle();
    assertThat(toldTo(0)).containsExactly("P a@2", "D a@4 was 1", "P a@5");
    assertThat(toldTo(1)).containsExactly("D a@4 was 1", "P a@5");
    assertThat(toldTo(2)).containsExactly("P a@2", "P b@3", "D a@4 was 1", "P a@5");
    put("4", "a");
    turnUntilIdle();
    assertThat(toldTo(1)).hasSize(3);
  }

  @Test
  void aWatchOnTheFutureHearsNothingBefore() {
    stream.create(creation("a", 4));
    turnUntilIdle();
    put("1", "a");
    turnUntilIdle();
    put("2", "a");
    turnUntilIdle();
    assertThat(toldTo(0)).isEmpty();
    put("3", "a");
    put("4", "a");
    turnUntilIdle();
    assertThat(toldTo(0)).containsExactly("P a@4 was 2", "P a@5 was 3");
    assertThat(hub.behindCount()).isZero();
  }

  @Test
  void filtersLeaveOutWhatIsNotWanted() {
    KeyRange range = prefix("a").range();
    stream.create(
        new WatchCreation(1, new WatchFilter(range, true, false, false), 0, false, false));
    stream.create(
        new WatchCreation(2, new WatchFilter(range, false, true, false), 0, false, false));
    turnUntilIdle();
    put("1", "a");
    put("2", "a");
    delete("a");
    turnUntilIdle();
    assertThat(toldTo(1)).containsExactly("P a@2", "P a@3");
    assertThat(toldTo(2)).containsExactly("D a@4");
  }

  @Test
  void idsAreChosenByTheClientOrCountedUp() {
    stream.create(creation("a", 0));
    stream.create(new WatchCreation(1, prefix("a"), 0, false, false));
    stream.create(creation("a", 0));
    stream.create(new WatchCreation(-9, prefix("a"), 0, false, false));
    stream.create(new WatchCreation(2, prefix("a"), 0, false, false));
    stream.create(new WatchCreation(-9, prefix("a"), 0, false, false));
    turnUntilIdle();
    String duplicate = "refused: mvcc: duplicate watch ID provided on the WatchStream -1 @1";
    assertThat(sink.lines())
        .containsExactly(
            "created 0 @1", "created 1 @1", "created 2 @1", "created -9 @1", duplicate, duplicate);
  }

  @Test
  void anEmptyRangeIsRefused() {
    stream.create(
        new WatchCreation(
            5,
            new WatchFilter(new KeyRange(bytes("b"), bytes("b")), true, true, false),
            0,
            false,
            false));
    turnUntilIdle();
    assertThat(sink.lines()).containsExactly("refused: mvcc: watcher range is empty -1 @1");
  }

  @Test
  void aCanceledWatchHearsNothingMore() {
    stream.create(creation("a", 0));
    stream.create(creation("a", 0));
    stream.cancel(0);
    stream.cancel(0);
    stream.cancel(77);
    put("1", "a");
    turnUntilIdle();
    put("2", "a");
    turnUntilIdle();
    assertThat(sink.lines())
        .containsExactly("created 0 @2", "created 1 @2", "canceled 0 @2", "events 1 @3");
  }

  @Test
  void aWatchBehindACompactionIsTold() {
    put("1", "a");
    put("2", "a");
    put("3", "b");
    compact(3);
    stream.create(creation("a", 2));
    stream.create(creation("a", 3));
    stream.create(creation("a", -1));
    turnUntilIdle();
    assertThat(sink.of(0).stream().map(RecordingSink.Said::what))
        .containsExactly("created", "compacted at 3");
    assertThat(sink.of(2).stream().map(RecordingSink.Said::what))
        .containsExactly("created", "compacted at 3");
    assertThat(toldTo(1)).containsExactly("P a@3 was 1");
    // Its id is taken until the client has said that it knows.
    stream.create(new WatchCreation(2, prefix("a"), 0, false, false));
    stream.cancel(2);
    stream.create(new WatchCreation(2, prefix("a"), 0, false, false));
    turnUntilIdle();
    assertThat(sink.lines().subList(sink.lines().size() - 3, sink.lines().size()))
        .containsExactly(
            "refused: mvcc: duplicate watch ID provided on the WatchStream -1 @4",
            "canceled 2 @4",
            "created 2 @4");
  }

  @Test
  void aCompactionDoesNotOvertakeWatchesThatAreUpToDate() {
    stream.create(creation("a", 0));
    turnUntilIdle();
    put("1", "a");
    put("2", "a");
    compact(3);
    put("3", "a");
    compact(4);
    turnUntilIdle();
    assertThat(toldTo(0)).containsExactly("P a@2", "P a@3 was 1", "P a@4 was 2");
  }

  @Test
  void aSlowClientIsServedFromWhereItStands() {
    RecordingSink other = new RecordingSink();
    hub.open(other).create(creation("a", 0));
    stream.create(creation("a", 0));
    turnUntilIdle();
    sink.room = 1;
    for (int i = 0; i < 20; i++) {
      put("v" + i, "a");
      turnUntilIdle();
    }
    assertThat(toldTo(0)).hasSize(1);
    assertThat(other.said).hasSize(21);
    assertThat(hub.behindCount()).isEqualTo(1);
    sink.room = 100;
    turnUntilIdle();
    assertThat(toldTo(0)).hasSize(20);
    assertThat(sink.said).as("all that it had missed at once").hasSize(3);
    assertThat(hub.behindCount()).isZero();
  }

  @Test
  void aSlowClientBehindACompactionIsToldWhenItHasRoom() {
    stream.create(creation("a", 0));
    turnUntilIdle();
    sink.room = 0;
    put("1", "a");
    turnUntilIdle();
    put("2", "a");
    put("3", "a");
    compact(4);
    turnUntilIdle();
    assertThat(toldTo(0)).isEmpty();
    sink.room = 100;
    turnUntilIdle();
    assertThat(sink.lines()).containsExactly("created 0 @1", "compacted at 4 0 @4");
  }

  @Test
  void muchIsToldInPiecesOfWholeRevisions() {
    stream.create(creation("a", 0));
    turnUntilIdle();
    String[] keys = new String[30];
    Arrays.setAll(keys, i -> "a" + i);
    for (int i = 0; i < 20; i++) {
      put("x".repeat(1_000), keys);
    }
    stream.create(creation("a", 2));
    turnUntilIdle();
    for (int id = 0; id <= 1; id++) {
      assertThat(toldTo(id)).hasSize(600);
      assertThat(sink.of(id).size()).isBetween(3, 20);
      long last = 0;
      for (RecordingSink.Said said : sink.of(id)) {
        for (Event event : said.events()) {
          assertThat(event.getKv().getModRevision()).isGreaterThanOrEqualTo(last);
        }
        if (!said.events().isEmpty()) {
          long first = said.events().get(0).getKv().getModRevision();
          assertThat(first).as("no revision in two batches").isGreaterThan(last);
          last = said.events().get(said.events().size() - 1).getKv().getModRevision();
        }
      }
    }
  }

  @Test
  void progressIsToldOnlyOfWhatWasTold() {
    stream.requestProgress();
    turnUntilIdle();
    assertThat(sink.lines()).containsExactly("progress -1 @1");
    stream.create(creation("a", 0));
    turnUntilIdle();
    sink.room = 0;
    put("1", "a");
    stream.requestProgress();
    turnUntilIdle();
    assertThat(sink.lines()).hasSize(2);
    sink.room = 100;
    turnUntilIdle();
    assertThat(sink.lines().subList(2, 4)).containsExactly("events 0 @2", "progress -1 @2");
  }

  /** Its client has seen more elsewhere than this member has, and would take a step back. */
  @Test
  void noProgressIsToldToOneThatBeginsLater() {
    stream.create(creation("a", 3));
    stream.requestProgress();
    turnUntilIdle();
    assertThat(sink.lines()).containsExactly("created 0 @1");
    put("1", "b");
    turnUntilIdle();
    assertThat(sink.lines().subList(1, 2)).containsExactly("progress -1 @2");
  }

  /** Else whoever hears of it would look, and not find it. */
  @Test
  void nothingIsToldBeforeItCanBeRead() {
    stream.create(creation("a", 0));
    turnUntilIdle();
    store.write(
        writer -> {
          writer.put(bytes("a"), bytes("1"), 0);
          writer.commit();
          hub.onCompacting(writer.publish());
          writer.compact(2);
          hub.turn();
          assertThat(toldTo(0)).isEmpty();
        });
    turnUntilIdle();
    assertThat(toldTo(0)).containsExactly("P a@2");
  }

  @Test
  void whoOpensAStreamWhenAllAreClosedIsToldSo() {
    hub.closeAll();
    hub.turn();
    RecordingSink late = new RecordingSink();
    hub.open(late);
    hub.turn();
    assertThat(late.hasFailed).isTrue();
  }

  @Test
  void aWatchThatWantsItIsToldOfProgressWhenNothingHappened() {
    stream.create(new WatchCreation(1, prefix("a"), 0, true, false));
    stream.create(new WatchCreation(2, prefix("b"), 0, true, false));
    stream.create(new WatchCreation(3, prefix("c"), 0, false, false));
    turnUntilIdle();
    put("1", "a");
    assertThat(hub.turn()).isPositive();
    now += PROGRESS_NANOS * 11 / 10 + 1;
    turnUntilIdle();
    assertThat(sink.lines())
        .containsExactly(
            "created 1 @1", "created 2 @1", "created 3 @1", "events 1 @2", "progress 2 @2");
    now += PROGRESS_NANOS * 11 / 10 + 1;
    turnUntilIdle();
    assertThat(sink.lines().subList(5, sink.said.size()))
        .containsExactlyInAnyOrder("progress 1 @2", "progress 2 @2");
  }

  @Test
  void aBrokenStreamHoldsUpNobody() {
    RecordingSink broken = new RecordingSink();
    broken.breaks = true;
    WatchStream bad = hub.open(broken);
    bad.create(creation("a", 0));
    bad.create(creation("a", 0));
    stream.create(creation("a", 0));
    turnUntilIdle();
    put("1", "a");
    turnUntilIdle();
    assertThat(broken.hasFailed).isTrue();
    assertThat(toldTo(0)).containsExactly("P a@2");
    bad.create(creation("a", 0));
    put("2", "a");
    turnUntilIdle();
    assertThat(broken.said).hasSize(2);
  }

  @Test
  void aClosedStreamIsForgotten() {
    stream.create(creation("a", 0));
    boolean[] isOver = new boolean[1];
    stream.close(() -> isOver[0] = true);
    turnUntilIdle();
    put("1", "a");
    turnUntilIdle();
    assertThat(isOver[0]).isTrue();
    assertThat(sink.lines()).containsExactly("created 0 @1");
    hub.closeAll();
    turnUntilIdle();
    assertThat(sink.hasFailed).isFalse();
  }

  @Test
  void aProgressRequestWaitsUntilEveryFutureWatchHasStartedOrEnded() {
    for (long start : new long[] {0, 3, 99}) {
      stream.create(creation("a", start));
    }
    stream.requestProgress();
    turnUntilIdle();
    put("v", "b");
    turnUntilIdle();
    assertThat(sink.lines()).containsExactly("created 0 @1", "created 1 @1", "created 2 @1");
    stream.cancel(2);
    turnUntilIdle();
    assertThat(sink.lines()).endsWith("canceled 2 @2", "progress -1 @2");
  }

  @Test
  void watchesOnTheFutureAreNotBehindAndEachStartsAtItsRevision() {
    for (long start : new long[] {Long.MAX_VALUE, 4, 3, 3, 3}) {
      stream.create(creation("a", start));
    }
    stream.cancel(3);
    turnUntilIdle();
    assertThat(hub.behindCount()).isZero();
    assertThat(hub.watcherCount()).isEqualTo(4);
    List.of("a2", "a3", "a4").forEach(key -> put("v", key));
    turnUntilIdle();
    assertThat(toldTo(0)).isEmpty();
    assertThat(toldTo(1)).containsExactly("P a4@4");
    assertThat(toldTo(2)).containsExactly("P a3@3", "P a4@4").isEqualTo(toldTo(4));
    assertThat(toldTo(3)).isEmpty();
  }

  @Test
  void watchersOfQuietKeysReplayWithoutReadingTheWholeLog() {
    put("1", "b", "a");
    for (int i = 0; i < 10_000; i++) {
      put("1", "busy");
    }
    delete("a");
    for (int i = 0; i < 100; i++) {
      stream.create(creation("a", 1));
    }
    hub.turn();
    assertThat(toldTo(99)).containsExactly("P a@2", "D a@10003 was 1");
  }

  @Test
  void aReplayFromTheCompactRevisionIsTheSameBeforeAndAfterTrimming() {
    // Trimming removes the first of these two writes from the history, but not from the log.
    compact(put("1", "a", "a"));
    put("1", "b", "c", "d");
    stream.create(creation("a", 2));
    turnUntilIdle();
    store.trim(Integer.MAX_VALUE);
    stream.create(creation("a", 2));
    turnUntilIdle();
    assertThat(toldTo(1)).hasSize(2).isEqualTo(toldTo(0));
  }

  @Test
  void aStalledStreamCostsOneStepAndItsReplayStarvesNoOtherStream() {
    for (int i = 0; i < 5_000; i++) {
      put("1", "a");
    }
    sink.room = 0;
    for (int i = 0; i < 100; i++) {
      stream.create(creation("a", 1));
    }
    hub.turn();
    assertThat(sink.readinessChecks).isOne();

    sink.room = Integer.MAX_VALUE;
    RecordingSink other = new RecordingSink();
    hub.open(other).create(creation("a", 5_001));
    hub.turn();
    hub.turn();
    assertThat(other.lines()).contains("events 0 @5001");
    assertThat(hub.behindCount()).isEqualTo(100);
  }
}
