// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.TestNode;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No call that a correct host can make throws, in any role or moment. */
class EveryCallTest {
  /** The methods that have a test of their own below; all others are in {@link HostCalls}. */
  private static final List<String> TESTED_HERE =
      List.of("ready/0", "readyNoCopy/0", "snapshotMetadata/1", "beginRefounding/2");

  @Test
  void everyPublicMethodIsClassified() {
    Set<String> classified = new TreeSet<>(TESTED_HERE);
    HostCalls.all().forEach(call -> classified.add(call.method()));
    assertThat(
            Stream.of(RawNode.class, HostedNode.class)
                .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .map(method -> method.getName() + "/" + method.getParameterCount())
                .distinct())
        .containsExactlyInAnyOrderElementsOf(classified);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void noCallThrowsOrMakesTheHostsNextStepsThrow(Moment moment) {
    List<String> failures = new ArrayList<>();
    for (HostCalls.Call call : HostCalls.all()) {
      TestNode node = moment.reach();
      try {
        call.action().accept(node.raw());
        finish(node);
      } catch (RuntimeException e) {
        failures.add(call.method() + ": " + e + " at " + e.getStackTrace()[0]);
      }
    }
    assertThat(failures).isEmpty();
  }

  /** Completes whatever was held back, and lets a tick pass. */
  private static void finish(TestNode node) {
    // The trace does not describe every repair call, so its mirror is switched off.
    node.goOnWithCopy();
    node.holdReadies(false).holdWrites(false).holdApplies(false).holdFetches(false).tick(1);
  }

  @ParameterizedTest
  @EnumSource
  void readyMayBeCalledWithNothingToDo(Moment moment) {
    HostedNode raw = moment.reach().raw();
    long number = raw.ready().number();
    assertThat(raw.readyNoCopy().number()).isEqualTo(number + 1);
  }

  @ParameterizedTest
  @EnumSource
  void aSnapshotCanBeTakenWhereverCanSnapshotAtSaysSo(Moment moment) {
    HostedNode raw = moment.reach().raw();
    Status status = raw.status();
    for (long index = 0; index <= status.last().index() + 1; index++) {
      boolean isApplied = index >= status.snapshotIndex() && index <= status.appliedIndex();
      assertThat(raw.canSnapshotAt(index))
          .isEqualTo(isApplied && moment != Moment.REPAIRING && moment != Moment.FETCHING_SNAPSHOT);
      if (raw.canSnapshotAt(index)) {
        assertThat(raw.copy().compact(raw.snapshotMetadata(index), index + 1))
            .isEqualTo(index > status.snapshotIndex());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SNAPSHOT_RECEIVED", "WRITING_SNAPSHOT", "RESTORING_SNAPSHOT"})
  void duringAnInstallNoSnapshotIsDueAndCompactionIsIgnored(Moment moment) {
    SnapshotMetadata overtaken = Moment.FOLLOWER.reach().raw().snapshotMetadata(2);
    TestNode node = moment.reach();
    HostedNode raw = node.raw();
    assertThat(raw.canSnapshotAt(node.machineIndex())).isFalse();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> raw.snapshotMetadata(node.machineIndex()))
        .withMessageContaining("canSnapshotAt");
    assertThat(raw.compact(overtaken, 3)).isFalse();
    SnapshotMetadata installed = new SnapshotMetadata(raw.status().last(), overtaken.membership());
    assertThat(raw.compact(installed, installed.index() + 1)).isFalse();
    finish(node);
    assertThat(node.raw().canSnapshotAt(installed.index())).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"FOUNDED_LEADER", "FOUNDED_FOLLOWER", "REFOUNDING"})
  void aRecoveryCanBeginWhereverThereIsAFounding(Moment moment) {
    assertThat(Moment.refound(moment.reach()).raw().isRefounding()).isTrue();
  }
}
