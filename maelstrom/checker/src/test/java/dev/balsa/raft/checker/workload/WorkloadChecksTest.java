// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.workload.KafkaCheck.Placed;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WorkloadChecksTest {
  @Test
  void idsAreUnique() {
    Recorder<String, Integer> recorder = new Recorder<>();
    recorder.call(1, 0, "generate").ok(0, 1);
    recorder.call(1, 0, "generate").ok(0, 2);
    recorder.call(1, 0, "generate").failed(0);
    assertThat(UniqueIdCheck.check(recorder.history())).isEmpty();
    recorder.call(2, 0, "generate").ok(0, 1);
    assertThat(UniqueIdCheck.check(recorder.history()))
        .singleElement()
        .asString()
        .startsWith("the same id twice: #0");
  }

  private final Recorder<SetCheck.Input<Integer>, Set<Integer>> set = new Recorder<>();

  private void add(int element) {
    set.call(1, 0, SetCheck.Input.add(element)).ok(0, null);
  }

  private void readSet(Integer... elements) {
    set.call(2, 0, SetCheck.Input.<Integer>read()).ok(0, Set.of(elements));
  }

  @Test
  void aSetHasAllThatWasAddedAtLast() {
    add(1);
    readSet();
    set.call(1, 0, SetCheck.Input.add(2)).unknown(0);
    readSet(1);
    readSet(1, 2);
    assertThat(SetCheck.check(set.history())).isEmpty();
    readSet(2);
    assertThat(SetCheck.check(set.history())).singleElement().asString().startsWith("lost: #0");
  }

  @Test
  void whatASetHasShownStays() {
    set.call(1, 0, SetCheck.Input.add(2)).unknown(0);
    readSet(2);
    assertThat(SetCheck.check(set.history())).isEmpty();
    readSet();
    assertThat(SetCheck.check(set.history())).singleElement().asString().startsWith("lost: #1");
  }

  @Test
  void aSetHasNothingElse() {
    readSet(1);
    add(1);
    set.call(1, 0, SetCheck.Input.add(3)).failed(0);
    readSet(1, 3);
    assertThat(SetCheck.check(set.history()))
        .hasSize(2)
        .allMatch(wrong -> wrong.startsWith("nobody had added"));
  }

  @Test
  void aSetThatIsNeverReadAtLastSaysNothing() {
    readSet();
    add(1);
    assertThat(SetCheck.check(set.history())).singleElement().asString().contains("nothing");
  }

  private static List<String> counted(long sum) {
    Recorder<CounterCheck.Input, Long> recorder = new Recorder<>();
    recorder.call(1, 0, CounterCheck.Input.READ).ok(0, 77L);
    recorder.call(1, 0, new CounterCheck.Input(5L)).ok(0, null);
    recorder.call(1, 0, new CounterCheck.Input(-2L)).unknown(0);
    recorder.call(1, 0, new CounterCheck.Input(10L)).unknown(0);
    recorder.call(1, 0, new CounterCheck.Input(100L)).failed(0);
    recorder.call(1, 0, CounterCheck.Input.READ).ok(0, sum);
    return CounterCheck.check(recorder.history());
  }

  @Test
  void aCounterIsASumOfWhatMayHaveBeenAdded() {
    for (long sum : new long[] {5, 3, 15, 13}) {
      assertThat(counted(sum)).isEmpty();
    }
    for (long sum : new long[] {4, 0, 105, 77}) {
      assertThat(counted(sum)).singleElement().asString().endsWith("the sum is 3 to 15");
    }
  }

  private final Recorder<KafkaCheck.Input, List<Placed>> log = new Recorder<>();

  private void send(long offset, Object value) {
    log.call(1, 0, new KafkaCheck.Input("k", value)).ok(0, List.of(new Placed("k", offset, value)));
  }

  private void poll(Object... offsetsAndValues) {
    List<Placed> records = new java.util.ArrayList<>();
    for (int i = 0; i < offsetsAndValues.length; i += 2) {
      long offset = (Integer) offsetsAndValues[i];
      records.add(new Placed("k", offset, offsetsAndValues[i + 1]));
    }
    log.call(2, 0, KafkaCheck.Input.POLL).ok(0, records);
  }

  private void expectOne(String beginning) {
    assertThat(KafkaCheck.check(log.history())).singleElement().asString().startsWith(beginning);
  }

  @Test
  void aLogIsPolledAsItWasSent() {
    send(0, "a");
    send(5, "b");
    log.call(1, 0, new KafkaCheck.Input("k", "c")).unknown(0);
    poll(0, "a", 5, "b");
    poll(5, "b", 6, "c");
    send(9, "d");
    assertThat(KafkaCheck.check(log.history())).isEmpty();
  }

  @Test
  void twoRecordsAtOneOffset() {
    send(0, "a");
    send(0, "b");
    expectOne("two records at one offset");
  }

  @Test
  void oneRecordAtTwoOffsets() {
    send(0, "a");
    poll(0, "a");
    poll(1, "a");
    expectOne("one record at two offsets");
  }

  @Test
  void aRecordThatNobodySent() {
    poll(0, "a");
    expectOne("nobody sent it");
  }

  @Test
  void aPollThatGoesBack() {
    send(0, "a");
    send(1, "b");
    poll(1, "b", 0, "a");
    expectOne("goes back from 1");
  }

  @Test
  void aPollThatLeavesSomethingOut() {
    send(0, "a");
    send(1, "b");
    send(2, "c");
    poll(0, "a", 2, "c");
    poll(1, "b");
    expectOne("leaves out what is between 0");
  }

  @Test
  void aRecordThatIsNeverPolledThoughWhatIsBehindItIs() {
    send(0, "a");
    send(1, "b");
    poll(1, "b");
    expectOne("lost: #0");
  }
}
