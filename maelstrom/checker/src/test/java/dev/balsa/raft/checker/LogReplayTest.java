// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.model.Register;
import dev.balsa.raft.checker.support.LogReplay;
import dev.balsa.raft.checker.support.Recorder;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LogReplayTest {
  private final Recorder<Register.Input<Integer>, Register.Output<Integer>> recorder =
      new Recorder<>();
  private final List<Register.Input<Integer>> log = new ArrayList<>();
  private final TreeMap<Integer, Long> indexes = new TreeMap<>();
  private int calls;

  private Recorder<Register.Input<Integer>, Register.Output<Integer>>.Call call(
      Register.Input<Integer> input, long index) {
    indexes.put(calls++, index);
    return recorder.call(1, 0, input);
  }

  private void write(int value, long index) {
    call(new Register.Write<>(value), index).ok(0, new Register.Written<>());
  }

  private void read(Integer value, long index) {
    call(new Register.Read<>(), index).ok(0, new Register.Value<>(value));
  }

  private void log(int... values) {
    for (int value : values) {
      log.add(new Register.Write<>(value));
    }
  }

  private LogReplay.Place place(
      Operation<Register.Input<Integer>, Register.Output<Integer>> operation) {
    boolean isRead = operation.input() instanceof Register.Read<Integer>;
    return new LogReplay.Place(indexes.get(operation.id()), !isRead);
  }

  private LogReplay.Kind check() {
    return LogReplay.check(new Register<>(), recorder.history(), log, this::place)
        .map(LogReplay.Mismatch::kind)
        .orElse(null);
  }

  @Test
  void aHistoryThatIsTheLogsIsOne() {
    log(1, 2, 3);
    read(null, 0);
    write(1, 1);
    read(1, 1);
    call(new Register.Write<>(2), 0).unknown(0);
    call(new Register.Write<>(9), 0).failed(0);
    write(3, 3);
    read(3, 3);
    assertThat(check()).isNull();
  }

  @Test
  void whatIsCalledLaterStandsLater() {
    log(1, 2);
    write(2, 2);
    write(1, 1);
    assertThat(check()).isEqualTo(LogReplay.Kind.REAL_TIME);
  }

  @Test
  void aReadSeesWhatWasToldBeforeItsCall() {
    log(1, 2);
    write(1, 1);
    write(2, 2);
    read(1, 1);
    assertThat(check()).isEqualTo(LogReplay.Kind.REAL_TIME);
  }

  @Test
  void whatIsCalledAtTheSameTimeMayStandEitherWay() {
    log(1, 2);
    var first = call(new Register.Write<>(2), 2);
    var second = call(new Register.Write<>(1), 1);
    first.ok(0, new Register.Written<>());
    second.ok(0, new Register.Written<>());
    assertThat(check()).isNull();
  }

  @Test
  void eachResultIsThatOfTheLog() {
    log(1, 2);
    write(1, 1);
    write(2, 2);
    read(1, 2);
    assertThat(check()).isEqualTo(LogReplay.Kind.RESULT);
  }

  @Test
  void aCommandsResultIsThatOfTheLog() {
    log.add(new Register.Swap<>(5, 6));
    call(new Register.Swap<>(5, 6), 1).ok(0, new Register.Swapped<>(true));
    assertThat(check()).isEqualTo(LogReplay.Kind.RESULT);
  }

  @Test
  void whatEndedIsInTheLog() {
    write(1, 1);
    assertThat(check()).isEqualTo(LogReplay.Kind.ENTRY);
  }

  @Test
  void whatEndedIsInTheLogItself() {
    log(2);
    write(1, 1);
    assertThat(check()).isEqualTo(LogReplay.Kind.ENTRY);
  }

  @Test
  void twoCommandsDoNotStandInOnePlace() {
    log(1);
    write(1, 1);
    write(1, 1);
    assertThat(check()).isEqualTo(LogReplay.Kind.ENTRY);
  }

  @Test
  void whatFailedIsNotInTheLog() {
    log(1);
    call(new Register.Write<>(1), 0).failed(0);
    assertThat(check()).isEqualTo(LogReplay.Kind.TOO_OFTEN);
  }

  @Test
  void nothingIsInTheLogTwice() {
    log(1, 1);
    write(1, 1);
    assertThat(check()).isEqualTo(LogReplay.Kind.TOO_OFTEN);
  }
}
