// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.placement.Zones;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the catalog chooses, and what the diagnosis says, when hosts have zones. */
@Tag("slow")
class ShardZonesTest {
  private final Hosts hosts = new Hosts();

  /** One letter for each host; a hyphen for none. */
  private void begin(String zones) {
    for (int id = 1; id <= zones.length(); id++) {
      hosts.zones.put((long) id, zones.substring(id - 1, id).replace("-", ""));
    }
    hosts.begin();
    for (long id = 5; id <= zones.length(); id++) {
      hosts.admit(id);
    }
  }

  private List<Long> replicas() {
    return hosts.await(hosts.on(1).info(SHARD)).replicas();
  }

  @ParameterizedTest
  @ValueSource(strings = {"abcac", "abc-c", "abcb-", "abcad"})
  @Tag("slow")
  void aDrainAndTheCatalogPreferTheZoneToTheEmptierHost(String zones) {
    begin(zones);
    hosts.await(hosts.on(1).create(8, Set.of(5L)));
    hosts.await(hosts.on(1).drain(3));
    assertThat(replicas()).containsExactly(1L, 2L, 5L);
    hosts.await(hosts.on(1).removeHost(3));
    assertThat(hosts.on(1).cluster.voters()).containsExactly(1L, 2L, 5L);
  }

  @Test
  void amongEqualZonesTheEmptierHostWins() {
    begin("abccd");
    hosts.await(hosts.on(1).create(8, Set.of(4L)));
    hosts.await(hosts.on(1).create(9, Set.of(4L)));
    hosts.await(hosts.on(1).drain(3));
    hosts.await(hosts.on(1).removeHost(3));
    assertThat(replicas()).containsExactly(1L, 2L, 5L);
    assertThat(hosts.on(1).cluster.voters()).containsExactly(1L, 2L, 5L);
  }

  @Test
  void aLostZoneIsDrainedIntoTheOthersWithANotice() {
    begin("abcac");
    assertThat(Diagnosis.criticalZones(hosts.reports())).hasValue(List.of());
    assertThat(Diagnosis.notices(hosts.reports())).isEmpty();
    hosts.crash(3);
    hosts.crash(5);
    hosts.run(5_000);
    hosts.await(hosts.on(1).drain(3));
    assertThat(replicas()).containsExactly(1L, 2L, 4L);
    hosts.startAll();
    assertThat(hosts.problems()).isEmpty();
    assertThat(Diagnosis.criticalZones(hosts.reports())).hasValue(List.of("a"));
    assertThat(Diagnosis.notices(hosts.reports()))
        .containsExactly("the loss of zone a would stop group 7; run 'balsa-admin rebalance'");
  }

  @Test
  void namesTheResizeIfNoMoveCanHelp() {
    begin("abca");
    hosts.await(hosts.on(1).create(8, Set.of(1L, 2L, 3L, 4L)));
    assertThat(Diagnosis.notices(hosts.reports()))
        .containsExactly(
            "the loss of zone a would stop group 8; run 'balsa-admin resize 8 --hosts 1,2,3'");
  }

  @ParameterizedTest
  @CsvSource({
    "abca,4,'[1, 2, 3]'",
    "aaabc,5,'[1, 4, 5]'",
    "aabbc,4,'[1, 3, 5]'",
    "aaabbbc,6,'[1, 2, 4, 5, 7]'",
    "abcad,4,",
    "aabb,4,",
    "aabc,3,",
    "abc,2,"
  })
  void reducesTheVotersOnlyIfNoChoiceOfAsManyIsSafe(String zones, int voters, String expected) {
    Map<Long, String> byHost = new TreeMap<>();
    zones.chars().forEach(zone -> byHost.put(byHost.size() + 1L, Character.toString(zone)));
    var reduced = new Zones(byHost).safeReduction(byHost.keySet().stream().limit(voters).toList());
    assertThat(reduced.map(List::toString).orElse(null)).isEqualTo(expected);
  }

  @Test
  void afterALostZoneTheCatalogsVoteGoesToAHostThatAnswers() {
    // By its zone, and with no replica, the dead host 5 would be the best.
    begin("abcac");
    hosts.crash(3);
    hosts.crash(5);
    hosts.run(5_000);
    hosts.await(hosts.on(1).drain(3));
    hosts.await(hosts.on(1).removeHost(3));
    assertThat(hosts.on(1).cluster.voters()).containsExactly(1L, 2L, 4L);

    hosts.crash(2);
    hosts.run(5_000);
    assertThat(hosts.await(hosts.on(1).create(8, Set.of(1L))).replicas()).containsExactly(1L);
  }

  @Test
  void aVoterWithoutAZoneEndsTheClaim() {
    begin("abc-");
    assertThat(Diagnosis.criticalZones(hosts.reports())).hasValue(List.of());
    hosts.await(hosts.on(1).move(SHARD, 3, 4));
    assertThat(Diagnosis.criticalZones(hosts.reports())).isEmpty();
    assertThat(Diagnosis.notices(hosts.reports()))
        .singleElement()
        .asString()
        .contains("for host 4");
  }

  @Test
  void aMoveWithinAZoneRaisesNoNotice() {
    begin("abcc");
    CompletableFuture<ShardInfo> move = hosts.on(1).move(SHARD, 3, 4);
    Set<Object> seen = new HashSet<>();
    hosts.runUntil(
        () -> {
          if (!seen.add(hosts.running.get(1L).find(SHARD).orElseThrow().status().membership())) {
            return move.isDone();
          }
          assertThat(Diagnosis.notices(hosts.reports())).isEmpty();
          return move.isDone();
        });
    assertThat(replicas()).containsExactly(1L, 2L, 4L);
  }

  @Test
  void theAdviceAfterARecoverySpreadsTheShard() {
    begin("abcaaa");
    hosts.await(hosts.on(1).move(SHARD, 2, 4));
    hosts.await(hosts.on(1).move(SHARD, 3, 5));
    hosts.crash(4);
    hosts.crash(5);
    hosts.run(5_000);
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(SHARD, 1))));
    hosts.run(3_000);
    assertThat(hosts.problems())
        .filteredOn(problem -> problem.kind() == ProblemKind.TOO_FEW_REPLICAS)
        .extracting(problem -> problem.next())
        .extracting(Step::text)
        .containsExactly("balsa-admin resize 7 --hosts 1,2,3");
  }

  @Test
  void theLeaderZoneCoversNewShardsAndMovedReplicas() {
    hosts.options = options -> options.leaderZones(List.of("c"));
    begin("abcc");
    hosts.await(hosts.on(1).create(8, FIRST));
    hosts.await(hosts.on(1).move(SHARD, 3, 4));
    hosts.run(10_000);
    assertThat(hosts.leader()).isEqualTo(4);
    assertThat(hosts.running.get(3L).find(8).orElseThrow().readyTerm()).isPositive();
    assertThat(hosts.on(3).catalog().readyTerm()).isPositive();
  }
}
