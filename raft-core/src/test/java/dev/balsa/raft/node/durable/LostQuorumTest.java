// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One group is recovered from a lost quorum while its hosts run. */
class LostQuorumTest {
  @TempDir Path root;
  private DurableCluster cluster;
  private Supplier<StateMachine<Integer>> machines;

  private void start(int size, boolean isDurable) throws IOException {
    machines = isDurable ? FileTally::new : Tally::new;
    cluster = new DurableCluster(root, size).start(machines);
    cluster.write(3);
    cluster.tick(2);
  }

  private void crash(long... ids) {
    Arrays.stream(ids).mapToObj(cluster::peer).forEach(Peer::crash);
    cluster.tick(30);
  }

  private void restart(long... ids) throws IOException {
    for (long id : ids) {
      cluster.peer(id).start(machines.get());
    }
    cluster.tick(60);
  }

  private CompletableFuture<RecoveryPlan> plan(long on, long source) {
    return cluster.peer(on).host.planRecovery(1, source);
  }

  private Founding recover(long on, long source) {
    return cluster.await(cluster.peer(on).host.recover(cluster.await(plan(on, source))));
  }

  private void assertRefused(CompletableFuture<?> call, String why) {
    assertThat(cluster.<Throwable>await(call.handle((value, failure) -> failure)))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining(why);
  }

  /** The result of a command is the number of commands in that member's own state. */
  private void assertFollow(Founding founding, long... ids) {
    cluster.tick(60);
    for (long id : ids) {
      RaftNode<Integer> node = cluster.peer(id).node;
      cluster.expected.add("from " + id);
      assertThat(cluster.await(node.propose(Tally.command("from " + id))))
          .isEqualTo(cluster.expected.size());
      assertThat(node.status().membership().founding()).isEqualTo(founding);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 60})
  @Tag("slow")
  void continuesFromTheFurthestDatabaseIfAllLogsAreOlder(int ticksUntilCrash) throws IOException {
    machines = FileTally::new;
    cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.repair(true);
    cluster.start(machines).write(3);
    cluster.tick(2);
    List<Peer> all = List.of(cluster.peer(1), cluster.peer(2), cluster.peer(3));
    all.forEach(Peer::compact);
    var logs = all.stream().map(peer -> peer.disk.copy()).toList();
    cluster.write(3);
    cluster.tick(2);
    all.forEach(Peer::compact);
    crash(1);
    cluster.write(3);
    cluster.tick(2);
    all.subList(1, 3).forEach(Peer::compact);
    crash(2, 3);
    all.forEach(peer -> peer.disk = logs.get(all.indexOf(peer)));
    restart(1, 2, 3);

    RecoveryPlan plan = cluster.await(plan(1, 0));
    assertThat(all).allMatch(peer -> peer.node.condition().has(ReplicaCondition.Limit.WITHDRAWN));
    assertThat(plan.warnings()).singleElement().asString().contains("the database of host 2");
    assertThat(cluster.await(plan(1, 1)).warnings())
        .anyMatch(line -> line.startsWith("host 2 has entries"));
    var _ = cluster.peer(2).host.recover(plan);
    cluster.tick(ticksUntilCrash);
    crash(2);
    restart(2);
    Founding founding = cluster.await(cluster.peer(1).host.recover(plan));
    cluster.tick(200);
    assertFollow(founding, 1, 2, 3);
    assertThat(cluster.peer(1).commandsIn("kept-1")).hasSize(6);
    crash(1, 2, 3);
    restart(1, 2, 3);
    assertFollow(founding, 1, 2, 3);
  }

  /** Starts a host with group 1, and with a group 2 that host 1 founds alone, like a shard. */
  private void startWithShard(Peer peer) throws IOException {
    Members first = Members.none().and(1, Members.sharedAddress(1), "");
    FileTally database = new FileTally();
    peer.start(
        database,
        host -> {
          host.group(1, new Tally(), cluster.first());
          return peer.id == 1 ? host.group(2, database, first) : host.join(2, database, first);
        });
    cluster.tick(60);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void aSoleVotersDatabaseThatIsAheadIsTheSourceOrIsKept(long source) throws IOException {
    cluster = new DurableCluster(root, 2);
    cluster.options = options -> options.repair(true);
    Peer voter = cluster.peer(1);
    startWithShard(voter);
    startWithShard(cluster.peer(2));
    cluster.await(
        voter.node.changeMembership(
            MembershipChange.none().addLearner(Member.of(2, Members.sharedAddress(2)))));
    cluster.write(3);
    cluster.tick(60);
    crash(2);
    var log = voter.disk.copy();
    cluster.write(3);
    voter.compact();
    crash(1);
    voter.disk = log;
    startWithShard(voter);
    startWithShard(cluster.peer(2));
    assertThat(voter.node.condition().has(ReplicaCondition.Limit.WITHDRAWN)).isTrue();

    Founding founding =
        cluster.await(voter.host.recover(cluster.await(voter.host.planRecovery(2, source))));
    cluster.tick(200);
    if (source == 2) {
      cluster.expected.subList(3, 6).clear();
    }
    assertFollow(founding, 1, 2);
    Path kept = voter.directory().resolveSibling("group-2").resolve("kept-1");
    if (source == 2) {
      assertThat(voter.commandsIn(kept.toString())).hasSize(6);
    } else {
      assertThat(kept).doesNotExist();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void continuesFromTheFurthestReplica(boolean isDurable) throws IOException {
    start(5, isDurable);
    crash(1);
    cluster.write(2);
    crash(2, 3, 4, 5);
    restart(1, 2);
    RecoveryPlan plan = cluster.await(plan(1, 0));
    assertThat(plan.source()).isEqualTo(2);
    assertThat(plan.unreachable()).containsExactly(3L, 4L, 5L);
    assertThat(cluster.await(plan(1, 1)).warnings())
        .anyMatch(line -> line.startsWith("host 2 has entries"));

    Founding founding = cluster.await(cluster.peer(1).host.recover(plan));
    assertFollow(founding, 1, 2);
    assertThat(cluster.leader().node.status().membership().voters()).isEqualTo(IdSet.of(1, 2));
    assertThat(cluster.await(cluster.peer(2).host.recover(plan))).isEqualTo(founding);
    crash(1, 2);
    restart(1, 2);
    assertFollow(founding, 1, 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReturningMajorityKeepsItsLaterWritesAsideAndFollows(boolean isDurable) throws IOException {
    start(3, isDurable);
    crash(1);
    cluster.write(2);
    cluster.tick(2);
    cluster.peer(2).compact();
    crash(2, 3);
    restart(1);
    Founding founding = recover(1, 0);
    cluster.expected.subList(3, 5).clear();
    restart(2, 3);
    assertFollow(founding, 1, 2, 3);
    assertThat(cluster.peer(1).node.status().foundingConflict()).isEmpty();
    assertThat(cluster.peer(2).node.status().foundingConflict()).isEmpty();
    if (isDurable) {
      assertThat(cluster.peer(2).commandsIn("kept-1")).hasSize(5);
    } else {
      assertThat(cluster.peer(2).disk.snapshots().countSetAside()).isOne();
      assertThat(cluster.peer(3).disk.snapshots().countSetAside()).isOne();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSourceContinuesAfterCrashesAndAFullDisk(boolean isDurable) throws IOException {
    start(3, isDurable);
    crash(2, 3);
    Peer source = cluster.peer(1);
    RecoveryPlan plan = cluster.await(plan(1, 0));
    long end = plan.sourceReplica().last().index();
    source.held.add("snapshot");
    var _ = source.host.recover(plan);
    cluster.tickUntil(() -> source.node.status().appliedIndex() > end);
    source.crash();
    source.start(machines.get());
    cluster.tickUntil(() -> source.node.status().snapshotIndex() > end);
    source.disk.snapshots().failCommits(new IOException("No space left on device"));
    cluster.tick(20);
    assertThat(source.node.status().last().index()).isEqualTo(end + 1);
    source.disk.snapshots().failCommits(null);
    source.held.add("log");
    cluster.tickUntil(() -> source.node.status().snapshotIndex() > end + 1);
    crash(1);
    restart(1);
    assertFollow(cluster.await(source.host.recover(plan)), 1);
  }

  @Test
  void refusesAGroupWithAQuorumAndAnOutdatedPlan() throws IOException {
    start(3, false);
    assertRefused(plan(1, 0), "it has a quorum");
    crash(2, 3);
    assertRefused(plan(1, 2), "host 2 has not reported a usable replica");
    RecoveryPlan plan = cluster.await(plan(1, 0));
    cluster.peer(2).start(machines.get());
    assertRefused(cluster.peer(1).host.recover(plan), "it has a quorum");
    cluster.write(1);
    crash(2);
    assertRefused(cluster.peer(1).host.recover(plan), "make a new plan");
  }

  @Test
  void aDelayedOrderLeavesAGroupAloneThatHasItsQuorumBack() throws IOException {
    start(5, false);
    crash(3, 4, 5);
    List<Runnable> delayed = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof MemberQuery query
              && !query.isAnswer()
              && query.payload().length > 0) {
            delayed.add(delivery);
          } else {
            delivery.run();
          }
        });
    RecoveryPlan plan = cluster.await(plan(1, 2));
    assertThatThrownBy(() -> cluster.await(cluster.peer(1).host.recover(plan)))
        .hasCauseInstanceOf(OutcomeUnknownException.class);
    restart(3);
    assertThat(delayed).isNotEmpty();
    delayed.forEach(Runnable::run);
    assertFollow(plan.superseded(), 1, 2, 3);
  }

  @Test
  void aRemovedHostAndAMalformedQuestionGetNoAnswer() throws IOException {
    start(4, false);
    crash(4);
    cluster.await(cluster.leader().node.changeMembership(MembershipChange.none().remove(4)));
    Route route = new Route(cluster.peer(2).host.self(), cluster.peer(1).host.self());
    cluster
        .peer(2)
        .transport
        .send(1, new MemberQuery(route, new RequestId(1, 1), false, Topics.RECOVERY, new byte[3]));
    cluster.peer(2).transport.flush();
    cluster.tick(60);
    crash(2, 3);
    restart(4);
    assertRefused(plan(4, 1), "host 1 has not reported");
    assertFollow(recover(1, 0), 1);
  }

  @Test
  void aStoppedReplicaIsShownAndIsNoSource() throws IOException {
    start(3, false);
    crash(1);
    cluster.write(1);
    cluster.await(cluster.peer(2).host.joinAsync(2, new Tally(), cluster.first()));
    cluster.await(cluster.peer(2).host.stopGroup(1));
    crash(3);
    assertRefused(plan(2, 0), "host 2: it does not run");
    restart(1);
    RecoveryPlan plan = cluster.await(plan(2, 0));
    assertThat(plan.voters()).containsExactly(1L);
    assertThat(plan.warnings()).anyMatch(line -> line.startsWith("host 2 has entries"));
  }

  @Test
  void twoRecoveriesThatDidNotKnowOfEachOtherNeedAThird() throws IOException {
    start(3, false);
    crash(2, 3);
    Founding first = recover(1, 0);
    crash(1);
    restart(2);
    Founding second = recover(2, 0);
    assertFollow(second, 2);
    restart(1);
    assertThat(cluster.peer(1).node.status().membership().founding()).isEqualTo(first);
    assertThat(cluster.peer(1).node.status().foundingConflict()).isNotEmpty();
    assertRefused(plan(1, 0), "name the source");
    Founding third = recover(1, 2);
    restart(3);
    assertFollow(third, 1, 2, 3);
  }

  @Test
  void waitsForTheLeasesOfTheOldFounding() throws IOException {
    start(3, false);
    LeaseReads leases = LeaseReads.ofMillis(4_000);
    cluster.leader().node.setLeaseReads(leases);
    cluster.tick(5);
    crash(2, 3);
    RecoveryPlan plan = cluster.await(plan(1, 0));
    long before = cluster.nanos;
    cluster.await(cluster.peer(1).host.recover(plan));
    assertThat(cluster.nanos - before).isGreaterThan(leases.successorWaitNanos());
  }

  @Test
  void anAbandonedBranchDoesNotReplaceTheLiveOneHoweverOftenItWasRecovered() throws IOException {
    start(5, false);
    crash(3, 4, 5);
    recover(1, 1);
    cluster.tick(60);
    crash(2);
    recover(1, 1);
    crash(1);
    restart(3);
    Founding live = recover(3, 0);
    assertFollow(live, 3);
    restart(1);
    assertFollow(live, 3);
    assertThat(cluster.peer(3).node.status().foundingConflict()).isNotEmpty();
    assertFollow(recover(3, 3), 1, 3);
  }
}
