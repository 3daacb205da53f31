// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import org.junit.jupiter.api.Test;

class MarksTest {
  private final Marks marks = new Marks();

  @Test
  void eachHasANameOfItsOwn() {
    assertThat(Marks.all()).doesNotHaveDuplicates().hasSizeGreaterThanOrEqualTo(150);
    assertThat(marks.reached()).isEmpty();
  }

  @Test
  void whatTheRulesExcludeIsNotAskedFor() {
    assertThat(Marks.all())
        .contains("append entries of same term as candidate", "leader becomes follower")
        .doesNotContain(
            "append entries of same term as leader",
            "follower becomes leader",
            "dropped for second leader",
            "read refused for storage full",
            "install snapshot of newer term as follower");
    assertThat(Marks.all()).noneMatch(Marks::isImpossible);
    assertThat(Marks.isImpossible("follower becomes leader")).isTrue();
  }

  @Test
  void eachIsReachedByWhatItIsNamedFor() {
    NodeView follower = new NodeView();
    marks.on(follower, new TraceEvent.RoleChanged(1, 0, RoleType.CANDIDATE, 0));
    marks.on(
        follower, new TraceEvent.Dropped(new PeerViolation(1, PeerViolation.Kind.ABSURD_TERM, "")));
    marks.on(
        follower, new TraceEvent.TransferAsked(2, new Refusal(Refusal.Reason.NOT_A_MEMBER, 0)));
    marks.on(follower, new TraceEvent.StorageFull(true));
    marks.onCrashAt(Operation.SYNC_DIRECTORY);
    marks.onCrash(CrashMode.TEAR_SECTORS);
    assertThat(marks.reached())
        .containsExactlyInAnyOrder(
            "follower becomes candidate",
            "dropped for absurd term",
            "transfer refused for not a member",
            "the storage is full",
            "crash at sync directory",
            "crash and tear sectors");
  }
}
