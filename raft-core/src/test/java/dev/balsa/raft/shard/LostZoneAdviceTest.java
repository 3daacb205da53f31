// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.impl.RunningHost;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With shards, the advice for a lost host begins with a new one if the others cannot take over. */
@Tag("slow")
class LostZoneAdviceTest {
  private final Hosts hosts = new Hosts();

  /** One letter for each of the four hosts. */
  private void begin(String zones) {
    for (int id = 1; id <= zones.length(); id++) {
      hosts.zones.put((long) id, zones.substring(id - 1, id));
    }
    hosts.begin().run(2_000);
  }

  private Problem hostDown() {
    // This transport notices a stopped peer only when it sends, which an idle follower does not.
    for (var host : hosts.running.values()) {
      var _ = RunningHost.of(host).unhealthyReplicas(Shards.CATALOG_GROUP, Set.of(3L));
    }
    hosts.run(5_000);
    return hosts.problems().stream()
        .filter(problem -> problem.kind() == ProblemKind.HOST_DOWN)
        .findAny()
        .orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLastHostOfAZoneNeedsASuccessorThere(boolean concernsOnlyCatalog) {
    begin("abca");
    if (concernsOnlyCatalog) {
      hosts.await(hosts.on(1).delete(Hosts.SHARD));
    }
    hosts.crash(3);
    Problem problem = hostDown();
    assertThat(problem.alternatives().get(0).action()).isEqualTo(Action.ADD_SHARD_HOSTS);
    assertThat(problem.detail())
        .isEqualTo("to keep the voters spread, a new host belongs in zone c");

    hosts.zones.put(5L, "c");
    hosts.admit(5);
    for (Step step : hostDown().alternatives()) {
      assertThat(step.action()).isIn(Action.DRAIN, Action.REMOVE);
      hosts.await(step.action() == Action.DRAIN ? hosts.on(1).drain(3) : hosts.on(1).removeHost(3));
    }
    hosts.run(3_000);
    assertThat(hosts.problems()).isEmpty();
    assertThat(Diagnosis.criticalZones(hosts.reports())).hasValue(List.of());
  }

  @ParameterizedTest
  @ValueSource(strings = {"abcc", "abcd", "aaaa"})
  void noNewHostIsNeededIfAnotherKeepsTheSpread(String zones) {
    begin(zones);
    hosts.crash(3);
    assertThat(hostDown().alternatives())
        .map(Step::action)
        .containsExactly(Action.DRAIN, Action.REMOVE);
  }

  @Test
  void aVoteThatIsGivenUpForARepairNeedsASuccessorToo() {
    hosts.begin().admit(5);
    hosts.await(hosts.on(1).delete(Hosts.SHARD));
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L, 2L, 3L, 4L, 5L)));
    hosts.crash(3);
    hosts.disks.put(3L, TestCluster.disk(3, 999));
    hosts.start(3);
    hosts.runUntil(() -> !hosts.on(1).cluster.members().isVoter(3));
    hosts.crash(3);
    assertThat(hostDown().alternatives())
        .map(Step::action)
        .containsExactly(Action.ADD_SHARD_HOSTS, Action.REMOVE);
  }
}
