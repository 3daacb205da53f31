// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.Group.IDS;
import static dev.balsa.raft.service.Previews.CUT_BY_APPLY;
import static dev.balsa.raft.service.Previews.HALF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Previews.Preview;
import dev.balsa.raft.service.RejectedException.Reason;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the advice for a state that its codec refuses, in a group of three. */
class UnencodableStateTest {
  private static final long AUTOMATIC = 10_000;
  private static final long ONLY_ON_REQUEST = 0;

  private Group group;

  private void start(int level, long snapshotEvery) {
    NodeOptions options =
        NodeOptions.builder().strict(true).trailingEntries(0).snapshotEvery(snapshotEvery).build();
    group = new Group(null, id -> new Previews(), level, options);
  }

  private TypedClient<String, Long> client() {
    return TypedClient.of(Codec.STRING, group.leaderNode());
  }

  private void post(String text) {
    group.await(client().propose(text));
    group.run(Duration.ofSeconds(1));
  }

  private Problem onlyProblem() {
    assertThat(group.problems()).map(Problem::kind).containsExactly(ProblemKind.STATE_UNENCODABLE);
    return group.problems().get(0);
  }

  private void failSnapshots() {
    for (long id : IDS) {
      assertThat(group.failureOf(group.nodes.get(id).takeSnapshot()))
          .isInstanceOf(IOException.class);
    }
  }

  private void takeSnapshots() {
    IDS.forEach(id -> group.await(group.nodes.get(id).takeSnapshot()));
  }

  /** Leaves a group at level 7 whose snapshots have failed. */
  private void cutAnEmojiAtLevelSeven(long snapshotEvery) {
    start(7, snapshotEvery);
    post(CUT_BY_APPLY);
    failSnapshots();
  }

  private void assertEqualStates() {
    StateCheck check = group.await(group.leaderNode().checkState());
    assertThat(check.verdict()).isEqualTo(StateCheck.Verdict.EQUAL);
    assertThat(group.nodes.values()).allMatch(node -> node.state() == NodeState.RUNNING);
  }

  @Test
  void theLiftEndsTheProblemOfACutEmoji() {
    cutAnEmojiAtLevelSeven(AUTOMATIC);
    group.run(Duration.ofSeconds(30)); // the pause between retries grows
    Problem problem = onlyProblem();
    assertThat(problem.toString())
        .isEqualTo(
            "state-unencodable: group 1: the state cannot be encoded on hosts 1, 2 and 3 (State.previews.text has an unpaired surrogate, which needs feature level 8; a raise ends rollbacks); next: balsa-admin raise-level");
    assertThat(problem.alternatives())
        .map(Step::action)
        .containsExactly(Action.CORRECT_STATE, Action.SNAPSHOT);

    group.level = RaftHost.supportedFeatureLevel();
    group.restartAll();
    group.run(Duration.ofSeconds(1));
    takeSnapshots();
    assertThat(group.problems()).isEmpty();
  }

  @Test
  void aCommandEndsTheProblemWithoutARaise() {
    cutAnEmojiAtLevelSeven(ONLY_ON_REQUEST);
    post("clear");
    takeSnapshots();
    assertThat(group.problems()).isEmpty();
    assertThat(group.leaderNode().status().membership().featureLevel()).isEqualTo(7);
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 8})
  void noRaiseIsAdvisedForANull(int level) {
    start(level, ONLY_ON_REQUEST);
    post("store null");
    failSnapshots();
    Problem problem = onlyProblem();
    assertThat(problem.detail())
        .isEqualTo("State.previews.text makes its codec throw java.io.IOException");
    assertThat(problem.steps())
        .map(Step::action)
        .containsExactly(Action.CORRECT_STATE, Action.SNAPSHOT);
    post("clear");
    takeSnapshots();
    assertThat(group.problems()).isEmpty();
  }

  @Test
  void aStateCheckRevealsTheProblemAndARetriedSnapshotEndsIt() {
    start(7, AUTOMATIC);
    post(CUT_BY_APPLY);
    group.failureOf(group.leaderNode().checkState());
    assertThat(onlyProblem().hosts()).isEqualTo(IDS);
    post("clear");
    group.runUntil(() -> group.problems().isEmpty());
  }

  @Test
  void aCutEmojiSurvivesRestartsAndTransfersAtLevelEight() {
    start(8, ONLY_ON_REQUEST);
    long behind = group.follower();
    group.crash(behind);
    post(CUT_BY_APPLY);
    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    group.start(behind);
    group.assertTotal(1);
    assertThat(group.nodes.get(behind).status().snapshotIndex()).isPositive();
    group.restartAll();
    group.assertTotal(1);
    for (Total machine : group.machines.values()) {
      assertThat(((Previews) machine).previews).containsEntry(CUT_BY_APPLY, new Preview(HALF));
    }
    assertEqualStates();
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 8})
  void commandsKeysResultsAndRejectionsStillHoldNoneAndHaltNothing(int level) {
    start(level, ONLY_ON_REQUEST);
    // All agents share this thread, so a scope that outlived its snapshot would show below.
    takeSnapshots();
    group.assertRejected(client().propose(HALF), Reason.INVALID_COMMAND, "surrogate");
    group.assertRejected(client().proposeOnce(HALF, "post"), Reason.INVALID_COMMAND, "surrogate");
    assertThat(group.await(client().proposeOnce("result", "return half")).value()).isEqualTo(-1);
    group.assertRejected(client().proposeOnce("rejection", "reject"), Reason.DECLINED, "a?: a?");

    takeSnapshots();
    group.restartAll();
    assertThat(group.failureOf(client().proposeOnce("result", "return half")))
        .hasMessageContaining("encode");
    group.assertRejected(client().proposeOnce("rejection", "reject"), Reason.DECLINED, "a?: a?");
    group.assertTotal(0);
    assertEqualStates();
  }
}
