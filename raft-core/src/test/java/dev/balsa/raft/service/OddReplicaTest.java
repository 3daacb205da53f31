// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.RepairRequest;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.Findings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The state of a replica that a check has named goes nowhere. Member 1 adds 999 for a 100. */
class OddReplicaTest {
  @TempDir Path directory;
  private Group group;

  private static long amountOn(long member, long amount) {
    return member == 1 && amount == 100 ? 999 : amount;
  }

  private static final class OnDisk extends Total.Durable implements Checked {
    private final long id;

    OnDisk(Path file, long id) {
      super(file);
      this.id = id;
    }

    @Override
    protected Long apply(Long amount, long index) {
      return super.apply(amountOn(id, amount), index);
    }

    @Override
    public Snapshot canonicalState() {
      long total = total();
      return out -> out.write(Codec.LONG.encode(total));
    }
  }

  private static final class InMemory extends Fragile.InMemory implements Checked {
    private final long id;

    InMemory(long id) {
      super(false);
      this.id = id;
    }

    @Override
    protected Long apply(Long amount, long index) {
      return super.apply(amountOn(id, amount), index);
    }

    @Override
    public Snapshot canonicalState() {
      long total = total();
      return out -> out.write(Codec.LONG.encode(total));
    }
  }

  private void start(boolean isDurable) {
    group =
        new Group(
            directory,
            id -> isDurable ? new OnDisk(directory.resolve("db" + id), id) : new InMemory(id),
            4,
            // Only the test starts checks.
            NodeOptions.builder().trailingEntries(0).stateCheckInterval(Duration.ZERO).build());
    lead(1);
    add(100);
  }

  private RaftNode<Applied<Long>> node(long id) {
    return group.nodes.get(id);
  }

  private void lead(long id) {
    if (group.leader() != id) {
      group.await(node(group.leader()).transferLeadership(id));
      group.runUntil(() -> node(id).readyTerm() > 0);
    }
  }

  private void add(long amount) {
    group.await(group.clientOf(group.leader()).propose(amount));
    group.run(Duration.ofSeconds(1));
  }

  private StateCheck check() {
    return group.await(node(2).checkState());
  }

  /** Member 3 goes down, and the logs of the others lose entries that it lacks. */
  private void compactWithoutMemberThree() {
    group.crash(3);
    group.run(Duration.ofSeconds(20));
    add(1);
    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    group.run(Duration.ofSeconds(5));
  }

  private long installsOn(long id) {
    return node(id).metrics().snapshotsInstalled.value();
  }

  private long totalOn(long id) {
    return group.machines.get(id).total();
  }

  @Test
  void oddLearnerIsNoSpare() {
    NodeOptions options = NodeOptions.builder().replaceAfter(Duration.ofSeconds(3)).build();
    group = new Group(null, InMemory::new, RaftHost.supportedFeatureLevel(), options);
    lead(2);
    group.addLearner(4);
    add(100);
    group.await(node(2).changeMembership(MembershipChange.none().promote(4).demote(1)));
    assertThat(check().oddMembers()).containsExactly(1L);

    group.crash(3);
    group.run(Duration.ofSeconds(10));

    assertThat(node(2).status().membership().voters().toArray()).containsExactly(2, 3, 4);
    assertThat(group.problems().toString()).contains("learner 1 may have a different state");
  }

  @Test
  void haltedLeaderReplacesNoVoter() {
    NodeOptions options =
        NodeOptions.builder().strict(true).replaceAfter(Duration.ofSeconds(3)).build();
    group =
        new Group(
            null, id -> new Fragile.InMemory(id == 4), RaftHost.supportedFeatureLevel(), options);
    lead(2);
    group.addLearner(4);
    add(1);
    var _ = group.clientOf(2).propose(-1L);
    group.runUntil(() -> node(2).haltedEntry().isPresent());

    group.crash(3);
    group.run(Duration.ofSeconds(10));

    assertThat(node(2).status().membership().voters().toArray()).containsExactly(1, 2, 3);
  }

  @Test
  void oddLeaderTransfersLeadershipAndPriorityDoesNotReturnIt() {
    start(true);
    group.await(node(1).changeMembership(MembershipChange.none().setPriority(1, 5)));

    assertThat(check().oddMembers()).containsExactly(1L);

    group.run(Duration.ofSeconds(3));
    long term = node(group.leader()).readyTerm();
    group.run(Duration.ofMinutes(6));
    assertThat(group.leader()).isNotEqualTo(1);
    assertThat(node(group.leader()).readyTerm()).isEqualTo(term);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followerWaitsForAGoodReplica(boolean isDurable) {
    start(isDurable);
    check();
    compactWithoutMemberThree();
    group.crash(2);

    group.start(3);
    group.run(Duration.ofSeconds(20));
    assertThat(node(3).status().leader()).isEqualTo(1);
    assertThat(installsOn(3)).isZero();

    group.start(2);
    group.runUntil(() -> installsOn(3) > 0);
    assertThat(totalOn(3)).isEqualTo(101);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void findingsThatAreNotAppliedAfterARestartCountToo(boolean isDurable) {
    start(isDurable);
    compactWithoutMemberThree();
    // Member 1 cannot apply this entry without a quorum.
    group.crash(2);
    Findings findings = new Findings(group.lastCommit(), 0, List.of(1L), List.of());
    var _ = node(1).propose(Operation.CODEC.encode(new Operation.Found(findings)));
    group.run(Duration.ofMillis(300));
    group.crash(1);

    group.start(1);
    group.start(3);
    group.run(Duration.ofSeconds(20));

    assertThat(node(3).status().leader()).isEqualTo(1);
    assertThat(node(1).oddMembers()).isEmpty();
    assertThat(installsOn(3)).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void operatorCanChooseTheOddState(boolean isDurable) throws IOException {
    start(isDurable);
    check();
    group.run(Duration.ofSeconds(3));
    assertThat(group.failureOf(RunningNode.of(node(1)).capture()))
        .hasMessageContaining("back up another");

    node(1).chooseState();
    lead(1);
    for (long id = 2; id <= 3; id++) {
      long member = id;
      group.await(node(member).replaceState());
      group.runUntil(() -> installsOn(member) > 0);
    }

    group.assertTotal(999);
    group.await(RunningNode.of(node(1)).capture()).close();
    assertThat(check().verdict()).isEqualTo(StateCheck.Verdict.EQUAL);
  }

  @Test
  void oddReplicaIsTheSourceOfARecoveryOnlyIfItIsNamed() {
    start(true);
    check();
    group.run(Duration.ofSeconds(3));
    group.crash(2);
    group.crash(3);
    group.run(Duration.ofSeconds(5));

    assertThat(group.failureOf(group.host(1).planRecovery(1, 0))).hasMessageContaining("is odd");

    group.await(group.host(1).recover(group.await(group.host(1).planRecovery(1, 1))));
    group.start(2);
    group.runUntil(() -> installsOn(2) > 0);
    assertThat(totalOn(2)).isEqualTo(999);
  }

  @Test
  void oddReplicaOffersNoSnapshotForARepair() {
    start(false);
    check();
    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    Map<Long, Boolean> offers = new TreeMap<>();
    group.network.intercept(
        (message, deliver) -> {
          if (message instanceof RepairResponse response) {
            offers.put(response.from(), response.snapshot() != null);
          }
          deliver.run();
        });

    Status asker = node(3).status();
    for (long id = 1; id <= 2; id++) {
      Route route = Route.of(asker, node(id).self());
      group.transport(3).send(1, new RepairRequest(route, asker.hardState().term(), List.of()));
    }
    group.transport(3).flush();
    group.run(Duration.ofSeconds(1));

    assertThat(offers).isEqualTo(Map.of(1L, false, 2L, true));
  }

  @Test
  void stateIsNotDiscardedIfOnlyTheOddReplicaCouldSupplyOne() {
    start(true);
    check();
    group.crash(3);
    group.run(Duration.ofSeconds(5));

    assertThat(group.failureOf(node(2).replaceState())).hasMessageContaining("Nothing was changed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void installKeepsTheOldDatabaseOnlyWhileACheckIsUndecided(boolean isChecked) throws IOException {
    start(true);
    group.await(node(3).takeSnapshot());
    compactWithoutMemberThree();
    if (isChecked) {
      assertThat(check().verdict()).isEqualTo(StateCheck.Verdict.UNDECIDED);
    }

    group.start(3);
    group.runUntil(() -> installsOn(3) > 0);

    try (Stream<Path> files = Files.walk(directory.resolve("member3"))) {
      List<Path> kept = files.filter(file -> file.toString().matches(".*kept-.*db")).toList();
      assertThat(kept).hasSize(isChecked ? 1 : 0);
      for (Path file : kept) {
        assertThat(Total.Durable.CONTENTS.decode(Files.readAllBytes(file)).total()).isEqualTo(100);
      }
    }
  }
}
