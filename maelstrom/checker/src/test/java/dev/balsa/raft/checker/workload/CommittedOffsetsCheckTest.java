// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.workload.CommittedOffsetsCheck.Input;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CommittedOffsetsCheckTest {
  private final Recorder<Input, Map<String, Long>> recorder = new Recorder<>();

  private void commit(long offset) {
    recorder.call(1, 0, Input.commit(Map.of("k", offset))).ok(0, null);
  }

  private void list(Map<String, Long> told) {
    recorder.call(2, 0, Input.list(Set.of("k"))).ok(0, told);
  }

  private List<String> wrong() {
    return CommittedOffsetsCheck.check(recorder.history());
  }

  @Test
  void whatWasCommittedLastIsTold() {
    list(Map.of());
    commit(3);
    list(Map.of("k", 3L));
    commit(7);
    list(Map.of("k", 7L));
    assertThat(wrong()).isEmpty();
  }

  @Test
  void whatWasCommittedIsNotForgotten() {
    commit(3);
    list(Map.of());
    assertThat(wrong()).singleElement().asString().startsWith("between 3 and 3 was committed");
  }

  @Test
  void anOlderCommitDoesNotComeBack() {
    commit(3);
    commit(7);
    list(Map.of("k", 3L));
    assertThat(wrong()).singleElement().asString().startsWith("between 7 and 7 was committed");
  }

  @Test
  void nobodyIsFurtherThanHeHasSaid() {
    list(Map.of("k", 1L));
    commit(3);
    list(Map.of("k", 4L));
    assertThat(wrong()).hasSize(2);
    assertThat(wrong().get(0)).startsWith("nobody has come to 1");
  }

  @Test
  void ofCommitsAtTheSameTimeAnyMayBeTheLast() {
    commit(1);
    var first = recorder.call(1, 0, Input.commit(Map.of("k", 5L)));
    var second = recorder.call(3, 0, Input.commit(Map.of("k", 4L)));
    list(Map.of("k", 1L));
    first.ok(0, null);
    second.ok(0, null);
    list(Map.of("k", 4L));
    list(Map.of("k", 5L));
    assertThat(wrong()).isEmpty();
    list(Map.of("k", 1L));
    assertThat(wrong()).hasSize(1);
  }

  @Test
  void aCommitOfUnknownOutcomeMayCountAtAnyTimeOrNever() {
    recorder.call(1, 0, Input.commit(Map.of("k", 2L))).unknown(0);
    list(Map.of());
    commit(3);
    list(Map.of("k", 3L));
    list(Map.of("k", 2L));
    recorder.call(1, 0, Input.commit(Map.of("k", 9L))).failed(0);
    assertThat(wrong()).isEmpty();
    list(Map.of("k", 9L));
    assertThat(wrong()).hasSize(1);
  }

  @Test
  void aListDoesNotRereadEveryCommit() {
    AtomicInteger looks = new AtomicInteger();
    Recorder<Input, Map<String, Long>> recorder = new Recorder<>();
    for (long offset = 0; offset < 1_000; offset++) {
      Map<String, Long> offsets = Map.of("log", offset);
      Map<String, Long> counted =
          new AbstractMap<>() {
            @Override
            public Set<Entry<String, Long>> entrySet() {
              looks.incrementAndGet();
              return offsets.entrySet();
            }
          };
      recorder.call(0, 0, new Input(counted, null)).ok(0, Map.of());
      recorder.call(0, 0, Input.list(Set.of("log"))).ok(0, offsets);
    }
    assertThat(CommittedOffsetsCheck.checkEventually(recorder.history(), one -> false)).isEmpty();
    assertThat(looks.get()).isLessThan(2_000);
  }

  @Test
  void aLogThatOnlyALaterFinalListAsksForIsChecked() {
    recorder.call(1, 0, Input.commit(Map.of("b", 5L))).ok(0, null);
    recorder.call(1, 0, Input.list(Set.of("a"))).ok(0, Map.of());
    recorder.call(2, 0, Input.list(Set.of("b"))).ok(0, Map.of());
    assertThat(CommittedOffsetsCheck.checkEventually(recorder.history(), list -> true))
        .singleElement()
        .asString()
        .startsWith("lost commit");
  }
}
