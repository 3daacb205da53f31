// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.workload.WatchCheck.Event;
import dev.balsa.raft.checker.workload.WatchCheck.Message;
import dev.balsa.raft.checker.workload.WatchCheck.Version;
import dev.balsa.raft.checker.workload.WatchCheck.Watch;
import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Each broken promise is seen, and none where all are kept. */
class WatchCheckTest {
  private static final Predicate<Version> ALL = version -> true;

  private static final Event A2 = new Event(new Version(2, "a", "2"), true, null);
  private static final Event A3 = new Event(new Version(3, "a", "3"), false, A2.version());
  private static final Event B3 = new Event(new Version(3, "b", "3"), true, null);
  private static final Event A4 = new Event(new Version(4, "a", null), false, A3.version());
  private static final Event A5 = new Event(new Version(5, "a", "5"), true, null);

  private static Message events(Event... events) {
    return new Message(9, List.of(events));
  }

  private static Message progress(long revision) {
    return new Message(revision, List.of());
  }

  /** Judges a watch that was told this, beside one that was told everything. */
  private static List<String> check(Predicate<Version> interest, long start, Message... said) {
    Watch whole = new Watch(ALL, 2, List.of(events(A2), events(A3, B3), events(A4), events(A5)));
    Watch judged = new Watch(interest, start, List.of(said));
    return WatchCheck.check(List.of(), List.of(whole, judged), 2, 5, 0);
  }

  private static void assertBroken(String promise, Message... said) {
    assertThat(check(ALL, 2, said)).isNotEmpty().anyMatch(one -> one.contains(promise));
  }

  @Test
  void keptPromisesAreSeenAsKept() {
    assertThat(check(ALL, 2, events(A2), progress(2), events(A3, B3), events(A4, A5), progress(5)))
        .isEmpty();
    assertThat(check(ALL, 3, events(A3, B3))).isEmpty();
    assertThat(
            check(
                one -> one.key().equals("a") && one.value() != null,
                2,
                events(A2),
                events(A3),
                events(A5)))
        .isEmpty();
    assertThat(check(one -> one.key().equals("b"), 4, progress(5))).isEmpty();
    assertThat(check(ALL, 2)).as("told nothing yet").isEmpty();
  }

  @Test
  void aWatchIsNotRereadForEachRevision() {
    AtomicInteger looks = new AtomicInteger();
    List<Message> said =
        new AbstractList<>() {
          @Override
          public Message get(int index) {
            looks.incrementAndGet();
            return events(new Event(new Version(index, "key" + index, "v"), true, null));
          }

          @Override
          public int size() {
            return 1_000;
          }
        };
    assertThat(WatchCheck.check(List.of(), List.of(new Watch(ALL, 0, said)), 0, 999, 0)).isEmpty();
    assertThat(looks.get()).isLessThan(10_000);
  }

  @Test
  void eachBrokenPromiseIsSeen() {
    assertBroken("Ordered", events(A3, B3), events(A2));
    assertBroken("Unique", events(A2), events(A2));
    assertBroken("Atomic", events(A2), events(A3), events(B3));
    assertBroken("Bookmarkable", progress(3), events(A3, B3));
    assertBroken("Resumable", events(A3, B3));
    assertBroken("Reliable", events(A2), events(A4));
    assertBroken("Reliable", events(A2), progress(3));
    assertBroken("PrevKV", events(A2), events(new Event(A3.version(), false, null), B3));
    assertBroken("IsCreate", events(A2), events(new Event(A3.version(), true, A2.version()), B3));
    assertThat(check(one -> one.key().equals("a"), 2, events(A2), events(A3, B3)))
        .singleElement()
        .asString()
        .contains("Filter");
  }

  @Test
  void aRevisionThatNobodyWasToldOfIsMissed() {
    Watch watch = new Watch(ALL, 2, List.of(events(A2)));
    assertThat(WatchCheck.check(List.of(), List.of(watch), 2, 3, 0))
        .containsExactly("nobody was told of revision 3");
  }

  @Test
  void whatAWriterWasToldIsPartOfTheTruth() {
    Watch watch = new Watch(ALL, 2, List.of(events(A2)));
    Version other = new Version(2, "a", "7");
    assertThat(WatchCheck.check(List.of(other), List.of(watch), 2, 2, 0))
        .anyMatch(one -> one.startsWith("others were told"));
  }

  /** What was there may be forgotten by a compaction, and only by one. */
  @Test
  void theCompactedPastMayBeMissing() {
    Message third = events(new Event(A3.version(), false, null), B3);
    Watch watch = new Watch(ALL, 2, List.of(events(A2), third));
    assertThat(WatchCheck.check(List.of(), List.of(watch), 2, 3, 3)).isEmpty();
    assertThat(WatchCheck.check(List.of(), List.of(watch), 2, 3, 2)).hasSize(1);
  }
}
