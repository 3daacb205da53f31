// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.InstallSnapshotResponse;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotFetch;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.TestNode;
import dev.balsa.raft.testkit.TestNode.SnapshotFile;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The core gives its host one fetch at a time, and pauses after a failure. */
class SnapshotFetchTest {
  private final TestNode node = TestNode.member(1, 3).terms(1).start();
  private final SnapshotMetadata first = snapshot(10);
  private final SnapshotMetadata second = snapshot(12);

  private SnapshotMetadata snapshot(long index) {
    return new SnapshotMetadata(id(1, index), node.status().membership());
  }

  private void offer(long leader, SnapshotMetadata snapshot) {
    node.receive(node.peer(leader).offers(leader, snapshot));
  }

  private void fail(SnapshotMetadata snapshot) {
    node.raw().onSnapshotFailed(snapshot.id());
    node.settle();
  }

  private static SnapshotFetch fetch(long from, SnapshotMetadata snapshot) {
    return new SnapshotFetch(TestNode.memberId(from), snapshot);
  }

  /** Counts the ticks until the failure is reported, while the leader stays in contact. */
  private int ticksUntilReport(long leader) {
    int ticks = 0;
    while (node.takeSent(InstallSnapshotResponse.class).stream()
        .allMatch(InstallSnapshotResponse::accepted)) {
      assertThat(++ticks).isLessThan(100);
      node.receive(node.peer(leader).beats(leader, EntryId.ZERO)).tick(1);
    }
    return ticks;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNewLeadersOfferWaitsForTheEndOfTheRunningFetch(boolean succeeds) {
    offer(2, first);
    assertThat(node.raw().isFetchSuperseded()).isFalse();
    offer(3, second);
    assertThat(node.snapshotFetch()).isEqualTo(fetch(2, first));
    assertThat(node.raw().isFetchSuperseded()).isTrue();

    if (succeeds) {
      node.completeSnapshotFetch(new SnapshotFile(first, List.of("old")));
    } else {
      fail(first);
    }

    assertThat(node.status().last()).isEqualTo(id(1, 1));
    assertThat(node.snapshotFetch()).isEqualTo(fetch(3, second));
    node.completeSnapshotFetch(new SnapshotFile(second, List.of("new")));
    assertThat(node.commands()).containsExactly("new");
    assertThat(node.raw().isFetchSuperseded()).isFalse();
  }

  @Test
  void theRunningFetchServesANewLeaderThatOffersTheSameSnapshot() {
    offer(2, first);
    offer(3, first);

    node.completeSnapshotFetch(new SnapshotFile(first, List.of("x")));

    assertThat(node.commands()).containsExactly("x");
    assertThat(node.takeOnly(AppendEntriesResponse.class).to()).isEqualTo(3);
  }

  @Test
  void aFormerLeadersNewerSnapshotDoesNotReplaceTheWantedOne() {
    offer(2, first);
    offer(3, second);

    node.raw().onSnapshotReceived(first.id(), snapshot(11));
    node.settle();

    assertThat(node.status().last()).isEqualTo(id(1, 1));
    assertThat(node.snapshotFetch()).isEqualTo(fetch(3, second));
  }

  @Test
  void aFetchThatTheLogHasMadeNeedlessEndsWithoutAnother() {
    offer(2, first);
    offer(2, snapshot(1));
    assertThat(node.raw().isFetchSuperseded()).isTrue();

    node.completeSnapshotFetch(new SnapshotFile(first, List.of("x")));

    assertThat(node.status().last()).isEqualTo(id(1, 1));
    assertThat(node.snapshotFetch()).isNull();
  }

  @Test
  void thePauseDoublesUpToAnElectionTimeoutAndASuccessResetsIt() {
    List<Integer> pauses = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      offer(2, first);
      fail(first);
      pauses.add(ticksUntilReport(2));
    }
    offer(2, first);
    node.completeSnapshotFetch(new SnapshotFile(first, List.of("x")));
    offer(2, second);
    fail(second);
    pauses.add(ticksUntilReport(2));

    assertThat(pauses).containsExactly(1, 2, 4, 8, 10, 10, 1);
  }

  @Test
  void onlyAnotherLeadersOfferEndsThePause() {
    offer(2, first);
    fail(first);
    assertThat(node.raw().ticksUntilDue()).isOne();
    offer(2, second);
    assertThat(node.raw().canSnapshotAt(0)).as("whether no fetch runs").isTrue();

    offer(3, second);

    assertThat(node.snapshotFetch()).isEqualTo(fetch(3, second));
    assertThat(node.raw().canSnapshotAt(0)).as("whether no fetch runs").isFalse();
  }

  @Test
  void aCopyHasTheSamePause() {
    offer(2, first);
    fail(first);

    HostedNode copy = node.raw().copy();
    copy.tick();

    assertThat(copy.ready().messages())
        .singleElement()
        .isInstanceOfSatisfying(
            InstallSnapshotResponse.class, report -> assertThat(report.accepted()).isFalse());
  }
}
