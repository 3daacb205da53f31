// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import static dev.balsa.raft.explorer.Expedition.foundedAgain;
import static dev.balsa.raft.explorer.Expedition.lines;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.explorer.Bounds.Event;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Models with founding ids: competing ids in one group, and groups that are founded twice. */
@Tag("slow")
class FoundingModelsTest {
  private static final Bounds THREE = Bounds.of(3, 2).withEmptied(2).with(Event.PROPOSAL, 2);

  static List<Arguments> smallModels() {
    return List.of(
        Arguments.of(
            "competing ids and a crash",
            Bounds.of(2, 2).withFoundingIds().with(Event.PROPOSAL, 1).with(Event.CRASH, 1),
            List.of()),
        Arguments.of(
            "both members emptied at any time",
            Bounds.of(2, 1).withEmptied(2).with(Event.PROPOSAL, 1),
            List.of()),
        Arguments.of(
            "old disks return", Bounds.of(2, 1).withEmptied(2).withReturningDisks(), List.of()),
        Arguments.of(
            "a command in each founding, of equal term and index",
            Bounds.of(3, 1).withEmptied(2).with(Event.PROPOSAL, 2),
            lines(Expedition.commandOnThree(), foundedAgain())));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("smallModels")
  void noStateOfASmallModelViolatesAProperty(String name, Bounds bounds, List<String> prologue) {
    Explorer.Result result = Explorer.explore(bounds, prologue, Long.MAX_VALUE, progress -> {});
    assertThat(result.violation()).as("%s", result).isNull();
    assertThat(result.frontier()).isZero();
    assertThat(result.states()).isGreaterThan(500);
  }

  static List<Arguments> largerModels() {
    return List.of(
        Arguments.of(
            "a survivor with a command",
            THREE.withReturningDisks().with(Event.HEARTBEAT, 1).with(Event.READ, 1),
            lines(Expedition.commandOnThree(), foundedAgain())),
        Arguments.of(
            "a survivor that has not heard of the commit",
            THREE.with(Event.CRASH, 1).with(Event.HEARTBEAT, 1),
            lines(Expedition.foundedWithThree(), foundedAgain())),
        Arguments.of(
            "a snapshot of the first founding in flight",
            THREE.with(Event.COMPACTION, 2).with(Event.HEARTBEAT, 2),
            lines(Expedition.snapshotOfferedToThree(), foundedAgain())));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("largerModels")
  void norDoTheFirstStatesOfALargerOne(String name, Bounds bounds, List<String> prologue) {
    Explorer.Result result = Explorer.explore(bounds, prologue, 40_000, progress -> {});
    assertThat(result.violation()).as("%s", result).isNull();
    assertThat(result.frontier()).isPositive();
  }
}
