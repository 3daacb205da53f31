// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a service with shards does by itself when hosts fall silent. */
@Tag("slow")
class HostReplacementTest {
  private static final long LIMIT = 10_000;
  private final Hosts hosts = new Hosts();

  /** One letter for each host's zone; a hyphen for none. Host 1 leads the catalog. */
  private void begin(String zones) {
    hosts.options =
        hosts.options.andThen(options -> options.replaceAfter(Duration.ofMillis(LIMIT)));
    for (int id = 1; id <= zones.length(); id++) {
      hosts.zones.put((long) id, zones.substring(id - 1, id).replace("-", ""));
    }
    hosts.begin();
    for (long id = 5; id <= zones.length(); id++) {
      hosts.admit(id);
    }
    hosts.propose(1, new Leases.Add(5));
    lead(1);
  }

  private void lead(long id) {
    long leader = hosts.on(id).catalog().status().leader();
    if (leader != id) {
      hosts.await(hosts.on(leader).catalog().transferLeadership(id));
    }
    hosts.run(2_500);
  }

  private Cluster cluster() {
    return hosts.on(hosts.running.keySet().iterator().next()).cluster;
  }

  private Placement shard() {
    return cluster().catalog().known(SHARD);
  }

  private String notices() {
    return String.join("\n", Diagnosis.notices(hosts.reports()));
  }

  private void kill(long id) {
    hosts.crash(id);
    hosts.run(2 * LIMIT);
  }

  private void assertOn(Long... ids) {
    assertThat(shard().replicas()).containsExactly(ids);
    assertThat(cluster().voters()).containsExactly(ids);
  }

  @Test
  void shortOutagesDoNotAddUp() {
    begin("----");
    long operation = shard().operation();
    for (long id : List.of(3L, 3L, 2L, 1L)) {
      hosts.crash(id);
      hosts.run(LIMIT - 2_000);
      assertThat(notices()).containsPattern("host " + id + " has been silent .* is due in");
      hosts.start(id);
      hosts.run(3_000);
    }
    assertThat(shard().operation()).isEqualTo(operation);
    assertOn(1L, 2L, 3L);
    assertThat(notices()).doesNotContain("silent");
  }

  @Test
  void theLeadersOwnPauseIsNoSilence() {
    begin("----");
    hosts.crash(3);
    hosts.run(3_000);
    hosts.monotonicErrors.put(1L, 2 * LIMIT);
    hosts.run(3_000);
    assertOn(1L, 2L, 3L);
  }

  @Test
  void hostsDieInTurnUntilNoSpareIsLeft() {
    begin("-----");
    hosts.await(hosts.on(1).setCatalogVoters(Hosts.FIRST));
    kill(3);
    assertOn(1L, 2L, 4L);
    assertThat(cluster().catalog().draining).isEmpty();
    assertThat(hosts.running.get(1L).metrics().hostsReplaced.value()).isOne();
    assertThat(notices()).containsPattern("host 3 has been silent .* start it, or remove it");
    kill(1);
    assertOn(2L, 4L, 5L);
    kill(2);
    assertOn(2L, 4L, 5L);
    assertThat(notices()).contains("shards [7] have no possible target", "can take its vote");
    assertThat(hosts.propose(4, new Leases.Add(1))).isEqualTo(6);
  }

  @Test
  void aHostThatWasOnlyCutOffCausesNoElectionAndIsASpareAgain() {
    begin("----");
    for (long id : List.of(1L, 2L, 4L)) {
      hosts.network.cut(id, 3);
      hosts.network.cut(3, id);
    }
    hosts.run(2 * LIMIT);
    assertOn(1L, 2L, 4L);
    long term = hosts.on(1).catalog().status().hardState().term();
    long shardTerm = hosts.node(1).status().hardState().term();
    hosts.network.healAll();
    hosts.assertPlaced(5, List.of(1L, 2L, 4L));
    assertThat(hosts.on(1).catalog().status().hardState().term()).isEqualTo(term);
    assertThat(hosts.node(1).status().hardState().term()).isEqualTo(shardTerm);
    kill(2);
    assertOn(1L, 3L, 4L);
  }

  @Test
  void aShardWithoutATargetBlocksNoOtherHost() {
    begin("-----");
    hosts.await(hosts.on(1).create(8, Set.of(1L, 2L, 3L, 4L, 5L)));
    kill(5);
    assertThat(notices()).contains("shards [8] have no possible target");
    kill(1);
    assertOn(2L, 3L, 4L);
  }

  @ParameterizedTest
  @ValueSource(longs = {3, 1})
  void hostsThatFallSilentTogetherAreNotReplaced(long followerOrLeader) {
    begin("------");
    hosts.crash(6);
    // Unlike a socket, this transport notices a crash only when it sends.
    for (long follower : List.of(2L, 3L)) {
      var _ =
          RunningHost.of(hosts.running.get(follower))
              .unhealthyReplicas(Shards.CATALOG_GROUP, Set.of(6L));
    }
    kill(followerOrLeader);
    assertOn(1L, 2L, 3L);
    assertThat(notices()).contains("hosts [6] fell silent at about the same time");
    hosts.start(6);
    hosts.run(LIMIT / 2);
    assertOn(1L, 2L, 3L);
    hosts.run(LIMIT);
    assertThat(shard().replicas()).hasSize(3).doesNotContain(followerOrLeader);
  }

  @Test
  void aHostThatDiedBeforeARollingRestartBlocksNoOther() {
    begin("-----");
    kill(5);
    for (long id = 1; id <= 4; id++) {
      hosts.restart(id);
      hosts.run(1_000);
    }
    kill(3);
    assertOn(1L, 2L, 4L);
  }

  private Backup backUp(Path root) throws IOException {
    Path file = root.resolve("backup.tar");
    try (BackupWriter writer = BackupWriter.to(file)) {
      for (long group : List.of(Shards.CATALOG_GROUP, SHARD)) {
        try (GroupImage image = hosts.await(hosts.on(1).capture(group))) {
          writer.add(image);
        }
      }
      writer.finish();
    }
    return Backup.open(file);
  }

  /** Host 4 begins to copy shard 7 to shard 8, which is the step of a division that Balsa sees. */
  private Backup beginDivision(Path root) throws IOException {
    begin("------");
    Backup backup = backUp(root);
    var _ = hosts.on(4).createFrom(8, Set.of(2L, 4L, 5L), backup, SHARD);
    hosts.runUntil(() -> cluster().catalog().inventory(8).configuration().isAnnounced());
    return backup;
  }

  private void assertServesWithout(long dead, long id) {
    List<Long> replicas = cluster().catalog().known(id).replicas();
    assertThat(replicas).hasSize(3).doesNotContain(dead);
    for (long host : replicas) {
      assertThat(hosts.await(hosts.on(host).<Long>read(id, leases -> leases.total))).isEqualTo(5);
      var members = hosts.running.get(host).find(id).orElseThrow().status().membership();
      assertThat(members.members()).map(Member::id).isEqualTo(replicas).allMatch(members::isVoter);
    }
  }

  @ParameterizedTest
  @CsvSource({"3, the source", "5, the copy", "2, both shards"})
  void aHostThatDiesDuringADivisionIsReplaced(long dead, String hostOf, @TempDir Path root)
      throws IOException {
    beginDivision(root);
    kill(dead);
    assertThat(cluster().catalog().shardsOf(dead)).as("a host of " + hostOf).isEmpty();
    assertServesWithout(dead, SHARD);
    assertServesWithout(dead, 8);
  }

  @Test
  void aDivisionWhoseCopyingHostDiesIsLeftToTheOperator(@TempDir Path root) throws IOException {
    Backup backup = beginDivision(root);
    kill(4);
    assertThat(cluster().catalog().moving).isEmpty();
    assertThat(notices()).contains("shards [8] have no quorum, or another operation");
    assertThat(hosts.await(hosts.on(2).createFrom(8, Set.of(2L, 5L, 6L), backup, SHARD))).isTrue();
    assertServesWithout(4, 8);
  }

  @Test
  void withoutTheSettingAMoveLeavesNoRecordOfItsProgress() {
    hosts.begin();
    hosts.await(hosts.on(1).move(SHARD, 3, 4));
    hosts.assertPlaced(0, List.of(1L, 2L, 4L));
    for (long id : hosts.running.keySet()) {
      assertThat(hosts.on(id).cluster.catalog().advanced).isEmpty();
    }
  }

  @Test
  void aRestoreInProgressIsLeftToTheOperator(@TempDir Path root) throws IOException {
    begin("----");
    Backup backup = backUp(root);
    RestoreOptions replacing = RestoreOptions.DEFAULTS.replacing();
    var _ = hosts.on(1).restore(SHARD, backup, Set.of(), replacing);
    hosts.runUntil(() -> cluster().catalog().restorerOf(SHARD) != 0);
    kill(3);
    assertThat(notices()).contains("shards [7] have no quorum, or another operation");
    hosts.await(hosts.on(1).restore(SHARD, backup, Set.of(3L), replacing));
    hosts.run(LIMIT);
    assertThat(shard().replicas()).doesNotContain(3L);
    assertThat(hosts.propose(1, new Leases.Add(1))).isEqualTo(6);
  }

  @ParameterizedTest
  @CsvSource({"abcac, 5", "abcab, 3", "abca-, 3"})
  void noStepGivesUpSafetyAgainstTheLossOfAZone(String zones, long third) {
    begin(zones);
    kill(3);
    assertOn(1L, 2L, third);
  }

  @Test
  void aDeadHostIsReplacedAlthoughTheLeaderKeepsChanging() {
    begin("----");
    hosts.crash(3);
    for (int change = 1; change <= 7; change++) {
      lead(1 + change % 2);
    }
    assertOn(1L, 2L, 4L);
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "true, 2", "false, 1", "false, 2"})
  void aMoveWhoseTargetDiesOrStallsTriesAnother(boolean dies, long nextLeader) {
    begin("-----");
    hosts.beforeStart = HostReplacementTest::failOnHost4;
    hosts.crash(3);
    hosts.runUntil(() -> shard().isMoving());
    hosts.run(2_000);
    assertThat(shard().move().to()).isEqualTo(4);
    lead(nextLeader);
    if (dies) {
      hosts.crash(4);
    }
    hosts.run(3 * LIMIT);
    hosts.assertPlaced(5, List.of(1L, 2L, 5L));
  }

  private static void failOnHost4(long id) {
    if (id == 4) {
      throw new IllegalStateException("injected");
    }
  }

  @ParameterizedTest
  @CsvSource({"3, 1", "2, 2"})
  void anOperatorsMoveIsNotCancelled(long from, long nextLeader) {
    begin("-----");
    hosts.beforeStart = HostReplacementTest::failOnHost4;
    var move = hosts.on(1).move(SHARD, from, 4);
    hosts.run(1_000);
    lead(nextLeader);
    kill(3);
    hosts.run(LIMIT);
    assertThat(shard().phase()).isEqualTo(Phase.JOINING);
    assertThat(move).isNotDone();
    assertThat(notices()).contains("shards [7] have no quorum, or another operation");
  }

  /**
   * Host 4 needs over twice the limit to catch up with a shard's log. Returns a pump for its link.
   */
  private Runnable beginWithSlowTarget() {
    hosts.options = options -> options.maxBytesPerAppend(1).maxInflightAppends(1);
    begin("-----");
    for (int i = 0; i < 250; i++) {
      hosts.propose(1, new Leases.Add(0));
    }
    Queue<Map.Entry<Long, Runnable>> delayed = new ArrayDeque<>();
    hosts.network.intercept(
        (message, delivery) -> {
          if (message.to() == 4) {
            delayed.add(Map.entry(hosts.trueTime() + 100, delivery));
          } else {
            delivery.run();
          }
        });
    return () -> {
      while (!delayed.isEmpty() && delayed.peek().getKey() <= hosts.trueTime()) {
        delayed.remove().getValue().run();
      }
    };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSlowCopyIsNotCancelledAndADrainComesFirst(boolean isDrain) {
    Runnable pump = beginWithSlowTarget();
    long start = hosts.trueTime();
    if (isDrain) {
      var _ = hosts.on(1).drain(2);
    }
    hosts.crash(3);
    while (hosts.trueTime() < start + 3 * LIMIT - (isDrain ? LIMIT : 0)) {
      pump.run();
      hosts.step();
    }
    assertThat(shard().phase()).isEqualTo(Phase.CATCHING_UP);
    assertThat(shard().move().to()).isEqualTo(4);
    assertThat(notices()).contains(isDrain ? "waits for the drain" : "is being replaced");
    assertThat(cluster().voters().contains(3L)).isEqualTo(isDrain);
  }

  @Test
  void aLongSnapshotTransferIsCancelledOnlyOnceItsBytesStop() throws IOException {
    hosts.options = options -> options.snapshotEvery(10);
    begin("-----");
    for (int i = 0; i < 30; i++) {
      hosts.propose(1, new Leases.Add(0));
    }
    hosts.run(1_000);
    hosts.transport(1).stallFetches();
    hosts.transport(2).stallFetches();
    hosts.crash(3);
    hosts.runUntil(
        () -> hosts.running.get(4L).find(SHARD).flatMap(RaftNode::snapshotProgress).isPresent());
    hosts.run(100);
    long operation = shard().operation();

    try (var sink = hosts.transport(4).stalledFetch(SHARD).begin(1 << 20, 1)) {
      for (long millis = 0; millis < 3 * LIMIT; millis += 1_000) {
        sink.write(new byte[4096]);
        hosts.run(1_000);
        assertThat(shard().operation()).as("after %s ms", millis).isEqualTo(operation);
        assertThat(shard().phase()).as("after %s ms", millis).isEqualTo(Phase.CATCHING_UP);
      }
      hosts.run(2 * LIMIT);
      assertThat(shard().move().to()).isEqualTo(5);
    }
  }

  @Test
  void theServiceGoesOnIfTheSpareDiesWhileItIsPromoted() {
    begin("-----");
    hosts.crash(3);
    hosts.runUntil(() -> cluster().members().isVoter(4));
    hosts.crash(4);
    assertThat(hosts.propose(1, new Leases.Add(1))).isEqualTo(6);
    hosts.run(3 * LIMIT);
    assertOn(1L, 2L, 5L);
  }

  @Test
  void anOddHostIsNeverChosen() {
    // Otherwise the member would check its state, and clear the finding that is made up here.
    hosts.options = hosts.options.andThen(options -> options.refuseWhenOdd(false));
    begin("-----");
    var catalog = hosts.on(1).catalog();
    Findings findings = new Findings(catalog.status().appliedIndex(), 0, List.of(4L), List.of());
    var checks = TypedControl.find(new Catalog(1)).orElseThrow().checks();
    hosts.await(catalog.propose(checks.findingsEntry(findings)));
    kill(3);
    assertOn(1L, 2L, 5L);
  }

  @Test
  void noFurtherMoveBeginsOnceTheHostAnswers() {
    begin("----");
    for (long id = 8; id < 8 + HostSteps.MAX_MOVES; id++) {
      hosts.await(hosts.on(1).create(id, Hosts.FIRST));
    }
    hosts.beforeStart = HostReplacementTest::failOnHost4;
    hosts.crash(3);
    hosts.run(LIMIT + 4_000);
    assertThat(cluster().catalog().moving).hasSize(HostSteps.MAX_MOVES);
    hosts.start(3);
    hosts.run(2_000);
    hosts.beforeStart = id -> {};
    hosts.run(2 * LIMIT);
    assertThat(cluster().catalog().shardsOf(3)).hasSize(1);
  }

  @Test
  void aShardWithoutAQuorumIsLeftToTheOperatorsRecovery() {
    begin("----");
    hosts.await(hosts.on(1).create(8, Set.of(2L, 3L)));
    kill(3);
    assertOn(1L, 2L, 4L);
    assertThat(notices()).contains("shards [8] have no quorum");
    hosts.await(hosts.on(2).recover(hosts.await(hosts.on(2).planRecovery(8, 0))));
    hosts.run(5_000);
    assertThat(notices()).contains("no replica and no vote left");
  }

  private void killHost3DuringItsRepair() {
    hosts.await(hosts.on(1).delete(SHARD));
    hosts.crash(3);
    hosts.disks.put(3L, TestCluster.disk(3, 999));
    hosts.start(3);
    hosts.runUntil(() -> !cluster().members().isVoter(3));
    kill(3);
  }

  @ParameterizedTest
  @CsvSource({"----, false, 4", "----, true, 4", "abcac, true, 5"})
  void aHostThatDiesDuringItsRepairPassesItsVoteOnWhenItIsRemoved(
      String zones, boolean areVotersChosen, long successor) {
    begin(zones);
    if (areVotersChosen) {
      hosts.await(hosts.on(1).setCatalogVoters(Hosts.FIRST));
    }
    killHost3DuringItsRepair();
    assertThat(cluster().voters()).containsExactly(1L, 2L);
    assertThat(notices()).contains("it was being repaired");
    hosts.await(hosts.on(1).removeHost(3));
    hosts.run(3_000);
    assertThat(cluster().voters()).containsExactly(1L, 2L, successor);
  }

  @ParameterizedTest
  @CsvSource({"true, '[1, 2, 4]'", "false, '[1, 2, 4, 5, 6]'"})
  void thatVoteIsPassedOnUnlessAResizeHasReplacedIt(boolean isResized, String expected) {
    begin("------");
    hosts.await(hosts.on(1).setCatalogVoters(isResized ? Hosts.FIRST : Set.of(1L, 2L, 3L, 4L, 5L)));
    killHost3DuringItsRepair();
    if (isResized) {
      hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L, 2L, 4L)));
    }
    hosts.await(hosts.on(1).removeHost(3));
    hosts.run(3_000);
    assertThat(cluster().voters()).hasToString(expected);
  }
}
