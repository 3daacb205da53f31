// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.impl.RunningHost;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With one group, the advice for a lost voter keeps the voters spread over the zones. */
class SpareZoneAdviceTest {
  private final OneGroupSite site = new OneGroupSite(3);

  private void addLearner(long id) {
    site.cluster.join(id);
    site.change(MembershipChange.none().addLearner(Member.of(id, "m" + id)));
  }

  /** One letter for each host's zone. */
  private Problem loseHost3(String zones) {
    for (var member : site.running()) {
      site.kill(member.id);
      site.cluster.start(member.id, it -> it.zone("" + zones.charAt((int) member.id - 1)));
      site.cluster.tick(60);
    }
    site.kill(3);
    // This transport notices a stopped peer only when it sends, which an idle follower does not.
    for (var member : site.running()) {
      var _ = RunningHost.of(member.host).unhealthyReplicas(1, Set.of(3L));
    }
    site.cluster.tick(70);
    List<HostReport> reports =
        SentReports.of(site.running().stream().map(member -> HostReport.of(member.node())));
    List<Problem> problems = Diagnosis.of(reports, List.of()).problems();
    assertThat(problems).map(Problem::kind).containsExactly(ProblemKind.HOST_DOWN);
    return problems.get(0);
  }

  @Test
  void aSpareInAnotherVotersZoneIsNotPromoted() {
    addLearner(4);
    Problem problem = loseHost3("abca");
    assertThat(problem.alternatives())
        .map(Step::action)
        .containsExactly(Action.START_EMPTY, Action.ADD_NEW_HOSTS, Action.REMOVE);
    assertThat(problem.detail()).endsWith("a new host belongs in zone c");
  }

  @Test
  void thatSpareIsNotPromotedOnceTheSuccessorVotesEither() {
    addLearner(4);
    addLearner(5);
    site.cluster.tick(20);
    site.change(MembershipChange.none().promote(5));
    Problem problem = loseHost3("abcac");
    assertThat(problem.alternatives()).map(Step::action).doesNotContain(Action.PROMOTE);
    assertThat(problem.detail()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"abcc", "abcd", "aaaa", "aaba"})
  void aSpareThatCostsNoZoneSafetyIsPromoted(String zones) {
    addLearner(4);
    assertThat(loseHost3(zones).alternatives())
        .map(Step::action)
        .containsExactly(Action.START_EMPTY, Action.PROMOTE, Action.REMOVE);
  }
}
