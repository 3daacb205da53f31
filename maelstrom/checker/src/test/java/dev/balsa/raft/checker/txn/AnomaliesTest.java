// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import static dev.balsa.raft.checker.txn.MicroOperation.append;
import static dev.balsa.raft.checker.txn.MicroOperation.read;
import static dev.balsa.raft.checker.txn.MicroOperation.readList;
import static dev.balsa.raft.checker.txn.MicroOperation.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.checker.support.Recorder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One history for each anomaly, and correct ones in which there is none. */
class AnomaliesTest {
  private final Recorder<Transaction, Transaction> recorder = new Recorder<>();
  private final List<Recorder<Transaction, Transaction>.Call> open = new ArrayList<>();
  private final List<Transaction> results = new ArrayList<>();

  private Recorder<Transaction, Transaction>.Call call(MicroOperation... steps) {
    return recorder.call(open.size(), 0, Transaction.of(steps));
  }

  /** Goes on until all are {@link #end}ed, so real time says nothing of their order. */
  private void together(MicroOperation... steps) {
    open.add(call(steps));
    results.add(Transaction.of(steps));
  }

  private void end() {
    for (int i = 0; i < open.size(); i++) {
      open.get(i).ok(0, results.get(i));
    }
  }

  private void after(MicroOperation... steps) {
    call(steps).ok(0, Transaction.of(steps));
  }

  private List<Anomaly.Kind> lists() {
    end();
    List<Anomaly> found = Anomalies.ofLists(recorder.history());
    return found.stream().map(Anomaly::kind).toList();
  }

  private List<Anomaly.Kind> registers() {
    end();
    List<Anomaly> found = Anomalies.ofRegisters(recorder.history());
    return found.stream().map(Anomaly::kind).toList();
  }

  @Test
  void g0IsACycleOfOverwrites() {
    together(append("x", 1), append("y", 1));
    together(append("x", 2), append("y", 2));
    together(readList("x", 1, 2), readList("y", 2, 1));
    assertThat(lists()).contains(Anomaly.Kind.G0);
  }

  @Test
  void g1aIsAReadOfWhatWasAborted() {
    call(append("x", 1)).failed(0);
    after(readList("x", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G1A);
  }

  @Test
  void g1aOfARegister() {
    call(write("x", 1)).failed(0);
    after(read("x", 1));
    assertThat(registers()).containsExactly(Anomaly.Kind.G1A);
  }

  @Test
  void g1bIsAReadOfWhatIsNotTheLast() {
    together(append("x", 1), append("x", 2));
    together(readList("x", 1));
    assertThat(lists()).contains(Anomaly.Kind.G1B);
  }

  @Test
  void g1bOfARegister() {
    together(write("x", 1), write("x", 2));
    together(read("x", 1));
    assertThat(registers()).containsExactly(Anomaly.Kind.G1B);
  }

  @Test
  void g1cIsInformationInACircle() {
    together(append("x", 1), readList("y", 1));
    together(append("y", 1), readList("x", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G1C);
  }

  @Test
  void g1cOfRegisters() {
    together(write("x", 1), read("y", 1));
    together(write("y", 1), read("x", 1));
    assertThat(registers()).containsExactly(Anomaly.Kind.G1C);
  }

  @Test
  void gSingleIsOneReadThatMisses() {
    together(append("x", 1), append("y", 1));
    together(readList("x", 1), readList("y"));
    together(readList("y", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G_SINGLE);
  }

  @Test
  void gSingleOfRegisters() {
    together(write("x", 1), write("y", 1));
    together(read("x", 1), read("y", null));
    assertThat(registers()).containsExactly(Anomaly.Kind.G_SINGLE);
  }

  @Test
  void g2IsTwoReadsThatMissEachOther() {
    together(readList("x"), append("y", 1));
    together(readList("y"), append("x", 1));
    together(readList("x", 1), readList("y", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G2);
  }

  @Test
  void g2OfRegisters() {
    together(read("x", null), write("y", 1));
    together(read("y", null), write("x", 1));
    assertThat(registers()).containsExactly(Anomaly.Kind.G2);
  }

  @Test
  void aLostUpdateIsTwoThatWriteWhatBothRead() {
    together(readList("x"), append("x", 1));
    together(readList("x"), append("x", 2));
    together(readList("x", 1, 2));
    assertThat(lists()).contains(Anomaly.Kind.LOST_UPDATE, Anomaly.Kind.G_SINGLE);
  }

  @Test
  void aLostUpdateOfARegister() {
    after(write("x", 0));
    together(read("x", 0), write("x", 1));
    together(read("x", 0), write("x", 2));
    assertThat(registers()).contains(Anomaly.Kind.LOST_UPDATE);
  }

  @Test
  void aStaleReadMissesWhatWasOver() {
    after(append("x", 1));
    after(readList("x"));
    assertThat(lists()).containsExactly(Anomaly.Kind.STALE_READ);
  }

  @Test
  void aStaleReadOfARegister() {
    after(write("x", 1));
    after(read("x", null));
    assertThat(registers()).containsExactly(Anomaly.Kind.STALE_READ);
  }

  @Test
  void g0AgainstRealTime() {
    after(append("x", 1));
    after(append("x", 2));
    after(readList("x", 2, 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G0_REAL_TIME);
  }

  @Test
  void g1cAgainstRealTime() {
    var early = call(readList("x", 1));
    early.ok(0, Transaction.of(readList("x", 1)));
    after(append("x", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G1C_REAL_TIME);
  }

  @Test
  void gSingleAgainstRealTime() {
    // What T1 missed was over before T2 began, which T1 saw.
    after(append("x", 1));
    after(append("y", 1));
    open.clear();
    assertThat(lists()).isEmpty();
    Recorder<Transaction, Transaction> other = new Recorder<>();
    var reader = other.call(1, 0, Transaction.of(read("x"), read("y")));
    var first = other.call(2, 0, Transaction.of(append("x", 1)));
    first.ok(0, Transaction.of(append("x", 1)));
    var second = other.call(2, 0, Transaction.of(append("y", 1)));
    second.ok(0, Transaction.of(append("y", 1)));
    reader.ok(0, Transaction.of(readList("x"), readList("y", 1)));
    assertThat(Anomalies.ofLists(other.history()))
        .singleElement()
        .satisfies(
            one -> {
              assertThat(one.kind()).isEqualTo(Anomaly.Kind.G_SINGLE_REAL_TIME);
              assertThat(one.explanation())
                  .contains("T0 read x as null, before T1 wrote 1")
                  .contains("T1 was over before T2 began")
                  .contains("T0 read 1 of y, which T2 wrote")
                  .endsWith("so T0 would come before itself");
            });
  }

  @Test
  void whatIsWrongWithinATransaction() {
    after(append("x", 1), readList("x"));
    assertThat(lists()).contains(Anomaly.Kind.INTERNAL);
  }

  @Test
  void whatIsWrongWithinATransactionOverRegisters() {
    after(write("x", 1), read("x", 2), write("y", 2));
    together(write("x", 2));
    assertThat(registers()).containsExactly(Anomaly.Kind.INTERNAL);
  }

  @Test
  void listsThatNoOrderExplains() {
    together(append("x", 1));
    together(append("x", 2));
    together(readList("x", 1, 2));
    together(readList("x", 2));
    assertThat(lists()).contains(Anomaly.Kind.INCOMPATIBLE_ORDER);
  }

  @Test
  void aReadOfWhatNobodyWrote() {
    after(readList("x", 7));
    assertThat(lists()).containsExactly(Anomaly.Kind.PHANTOM);
  }

  @Test
  void longForkIsGNonadjacent() {
    together(append("x", 1));
    together(append("y", 1));
    together(readList("x", 1), readList("y"));
    together(readList("x"), readList("y", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.G_NONADJACENT, Anomaly.Kind.G2);
  }

  @Test
  void readOfAnOwnAppendRevealsTheVersionOrder() {
    together(append("y", 1));
    together(append("x", 1), readList("x", 1), readList("y", 1));
    together(readList("y"), append("x", 2));
    assertThat(lists()).containsExactly(Anomaly.Kind.G_SINGLE);
  }

  @Test
  void writeSkewWithAnUnreadWriteConflictViolatesSnapshotIsolation() {
    together(readList("x"), append("y", 1), append("z", 1));
    together(readList("y"), append("x", 1), append("z", 2));
    assertThat(lists()).containsExactly(Anomaly.Kind.G_NONADJACENT, Anomaly.Kind.G2);
  }

  @Test
  void manyUnorderedWritersDoNotHideAnotherViolationOfSnapshotIsolation() {
    for (int ring = 0; ring < 5; ring++) {
      for (int i = 0; i < 200; i++) {
        String next = ring + "/" + (i + 1) % 200;
        together(readList(next), append(ring + "/" + i, 1), append(ring + "/shared" + i / 10, i));
      }
    }
    together(readList("x"), append("y", 1), append("z", 1));
    together(readList("y"), append("x", 1), append("z", 2));
    end();
    assertThat(Anomalies.ofLists(recorder.history()))
        .anyMatch(one -> one.explanation().endsWith("[T1000 and T1001 to z]"));
  }

  @Test
  void futureReadOfAList() {
    after(readList("x", 1), append("x", 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.FUTURE_READ);
  }

  @Test
  void futureReadOfARegister() {
    after(read("x", 1), write("x", 1));
    assertThat(registers()).containsExactly(Anomaly.Kind.FUTURE_READ);
  }

  @Test
  void duplicateElements() {
    after(append("x", 1));
    after(readList("x", 1, 1));
    assertThat(lists()).containsExactly(Anomaly.Kind.DUPLICATE_ELEMENTS);
  }

  @Test
  void dirtyUpdate() {
    call(append("x", 1)).failed(0);
    after(append("x", 2));
    after(readList("x", 1, 2));
    assertThat(lists()).containsExactly(Anomaly.Kind.G1A, Anomaly.Kind.DIRTY_UPDATE);
  }

  @Test
  void realTimeOrdersTheVersionsOfARegister() {
    after(write("x", 1));
    after(write("x", 2));
    after(read("x", 1));
    assertThat(registers()).containsExactly(Anomaly.Kind.STALE_READ);
  }

  @Test
  void fracturedReadOfRegisters() {
    together(write("x", 1), write("y", 1));
    together(write("x", 2), write("y", 2));
    together(read("x", 1), read("y", 2));
    assertThat(registers()).containsExactly(Anomaly.Kind.G_SINGLE);
  }

  @Test
  void aWriteFollowsThoseOfTheTransactionThatWasRead() {
    together(write(1, 1), write(2, 1));
    together(read(2, 1), write(1, 2), write(3, 1));
    together(read(3, 1), write(4, 1));
    together(read(4, 1), read(1, 1));
    assertThat(registers()).contains(Anomaly.Kind.G_SINGLE);
  }

  @Test
  void theWriterThatReadTheInitialStateComesFirst() {
    together(read(1, null), write(1, 1));
    together(write(1, 2), write(2, 1));
    together(read(2, 1), write(3, 1));
    together(read(3, 1), read(1, 1));
    assertThat(registers()).contains(Anomaly.Kind.G_SINGLE);
  }

  /** Snapshot isolation holds only if each of twelve pigeons has one of eleven holes to itself. */
  @Test
  @Tag("slow")
  void aSearchThatGivesUpIsListedIfNobodyElseIsTold() {
    for (int pigeon = 0; pigeon < 12; pigeon++) {
      for (int hole = 0; hole < 11; hole++) {
        String key = pigeon + "-" + hole;
        together(write(key, 1), write("a" + key, 1), read("b" + pigeon + "-" + (hole + 1) % 11));
        List<MicroOperation> rival = new ArrayList<>(List.of(write(key, 2), write("b" + key, 1)));
        for (int other = 1; other < 12; other++) {
          rival.add(read("a" + (pigeon + other) % 12 + "-" + hole));
        }
        together(rival.toArray(MicroOperation[]::new));
      }
    }
    end();
    assertThat(Anomalies.ofRegisters(recorder.history()))
        .filteredOn(one -> ConsistencyModel.SNAPSHOT_ISOLATION.forbids(one.kind()))
        .singleElement()
        .asString()
        .contains("not ruled out");
  }

  @Test
  void aValueIsWrittenOnce() {
    after(append("x", 7));
    after(append("x", 7));
    assertThatThrownBy(this::lists)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("7 is written to x by T0 and T1");
  }

  @Test
  @Tag("slow")
  void serialHistoriesHaveNoAnomalyAndAnyTwoElementsSwappedAreFound() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      assertThat(Anomalies.ofLists(serial(random, false))).as("seed %d", seed).isEmpty();
      assertThat(Anomalies.ofLists(serial(random, true))).as("seed %d", seed).isNotEmpty();
    }
  }

  /** Transactions one after the other; one read near the end may miss the last element. */
  private static dev.balsa.raft.checker.History<Transaction, Transaction> serial(
      Random random, boolean isWrong) {
    Recorder<Transaction, Transaction> recorder = new Recorder<>();
    Map<Integer, List<Object>> lists = new HashMap<>();
    int element = 0;
    boolean hasErred = false;
    for (int i = 0; i < 300; i++) {
      List<MicroOperation> asked = new ArrayList<>();
      List<MicroOperation> told = new ArrayList<>();
      for (int step = random.nextInt(3); step >= 0; step--) {
        int key = random.nextInt(5);
        List<Object> list = lists.computeIfAbsent(key, ignored -> new ArrayList<>());
        if (random.nextBoolean()) {
          list.add(++element);
          asked.add(append(key, element));
          told.add(append(key, element));
        } else {
          boolean errs = isWrong && i > 250 && !hasErred && list.size() > 1 && step == 0;
          hasErred |= errs;
          List<Object> seen = errs ? list.subList(0, list.size() - 1) : list;
          asked.add(read(key));
          told.add(read(key, List.copyOf(seen)));
        }
      }
      recorder.call(i % 5, i, new Transaction(asked)).ok(i, new Transaction(told));
    }
    return recorder.history();
  }
}
