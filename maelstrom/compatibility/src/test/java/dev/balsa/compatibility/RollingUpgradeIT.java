// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.PutLoad;
import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.examples.kv.e2e.StoredLog;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.DeleteRangeResponse;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MoveLeaderRequest;
import dev.balsa.examples.kv.proto.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Upgrades three members of a release one by one under load, and rolls them back. */
@Timeout(420)
class RollingUpgradeIT {
  private static final int PUTS_PER_SECOND = 150;

  /** A leader keeps 10,000 entries below its snapshot; a member further behind needs the file. */
  private static final long BEYOND_THE_LOG = 11_000;

  private Cluster cluster;

  private void startCluster(Build release) {
    cluster = Cluster.start("upgrade", 3, release.member(), List.of("--snapshot-count=2000"));
    for (MemberProcess member : cluster.members()) {
      await(
          "the feature level of " + release,
          () -> featureLevel(member).out().startsWith(levelOf(release)));
    }
  }

  @AfterEach
  void stopCluster() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void upgradeAndRollbackLoseNoAcknowledgedWrite(Build release) throws IOException {
    startCluster(release);
    MemberProcess first = cluster.member(1);
    MemberProcess second = cluster.member(2);
    MemberProcess third = cluster.member(3);

    try (PutLoad upgrade = PutLoad.start(cluster, PUTS_PER_SECOND)) {
      upgrade.awaitProgress(100);
      // Both other members run the release, so the snapshot comes from it.
      catchUpBySnapshot(first, Build.CURRENT, upgrade);
      moveLeaderTo(first, upgrade);
      second.kill();
      start(second, Build.CURRENT, upgrade);
      // Both other members run the current build.
      catchUpBySnapshot(third, release, upgrade);
      moveLeaderTo(third, upgrade);
      restart(third, Build.CURRENT, upgrade);
      upgrade.stop();
      upgrade.verifyOnEveryMember();
      assertThat(featureLevel(first).succeeds().out()).startsWith(levelOf(release));

      try (PutLoad rollback = PutLoad.start(cluster, PUTS_PER_SECOND)) {
        // Each directory gets a snapshot that the current build wrote.
        writeUntilSnapshot(cluster.members(), appliedIndex(cluster.awaitLeader()) + 1);
        moveLeaderTo(first, rollback);
        restart(first, release, rollback);
        second.kill();
        start(second, release, rollback);
        restart(third, release, rollback);
        rollback.stop();
        upgrade.verifyOnEveryMember();
        rollback.verifyOnEveryMember();
        System.out.println("upgrade: " + upgrade + "\nrollback: " + rollback);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void featureLevelIsRaisedOnlyWhenAllMembersAreUpgraded(Build release) {
    startCluster(release);
    MemberProcess first = cluster.member(1);
    MemberProcess last = cluster.member(3);
    String lastId = Long.toHexString(status(last).getHeader().getMemberId());
    try (PutLoad load = PutLoad.start(cluster, PUTS_PER_SECOND)) {
      restart(first, Build.CURRENT, load);
      restart(cluster.member(2), Build.CURRENT, load);
      moveLeaderTo(first, load);
      assertThat(featureLevel(first, "raise").fails(1).err()).contains(lastId);
      assertThat(featureLevel(first).succeeds().out()).startsWith(levelOf(release));

      restart(last, Build.CURRENT, load);
      assertThat(featureLevel(last).succeeds().out()).startsWith(levelOf(release));
      assertThat(featureLevel(last, "raise").succeeds().out()).startsWith(levelOf(Build.CURRENT));

      // A rollback is now refused, and the attempt does not harm the member's data.
      await(
          "the new level on " + last.name(),
          () -> featureLevel(last).out().startsWith(levelOf(Build.CURRENT)));
      assertThat(last.stop()).isZero();
      last.use(release.member());
      cluster.start(last);
      await("the end of the released member", () -> !last.isAlive());
      assertThat(last.awaitEnd()).isNotZero();
      assertThat(last.log()).contains("is at feature level " + Build.CURRENT.featureLevel());
      last.kill();
      start(last, Build.CURRENT, load);
      load.stop();
      load.verifyOnEveryMember();
    }
  }

  private static String levelOf(Build build) {
    return "feature level " + build.featureLevel() + " ";
  }

  private static Shell.Output featureLevel(MemberProcess member, String... action) {
    List<String> arguments =
        new ArrayList<>(List.of("feature-level", "--endpoints", member.endpoint()));
    arguments.addAll(List.of(action));
    return Build.CURRENT.run(arguments.toArray(String[]::new));
  }

  private void restart(MemberProcess member, Build build, PutLoad load) {
    assertThat(member.stop()).as("exit status of %s", member.name()).isZero();
    start(member, build, load);
  }

  private void start(MemberProcess member, Build build, PutLoad load) {
    member.use(build.member());
    cluster.start(member);
    cluster.awaitServing(member);
    load.awaitProgress(100);
  }

  /** Keeps a member down until the others have compacted their logs, then starts this build. */
  private void catchUpBySnapshot(MemberProcess member, Build build, PutLoad load)
      throws IOException {
    assertThat(member.stop()).isZero();
    long behind = appliedIndex(cluster.awaitLeader());
    writeUntilSnapshot(cluster.othersThan(member), behind + BEYOND_THE_LOG);
    start(member, build, load);

    // The log can be inspected only while its member is stopped. The next start loads the snapshot.
    assertThat(member.stop()).isZero();
    // An install leaves no entries below the snapshot; the member's own snapshots would leave
    // 10,000. The install's record is no evidence, because a new segment can replace it at once.
    assertThat(StoredLog.firstIndex(member))
        .as("the start of the log of %s, after it has installed a snapshot", member.name())
        .isGreaterThan(behind + BEYOND_THE_LOG);
    start(member, build, load);
  }

  /** Deletes an absent key many times: that grows the log quickly and leaves the store small. */
  private void writeUntilSnapshot(List<MemberProcess> members, long index) {
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("absent")).build();
    do {
      assertThat(Thread.interrupted()).as("timed out before a snapshot at %d", index).isFalse();
      KVGrpc.KVFutureStub keys =
          KVGrpc.newFutureStub(cluster.client(cluster.awaitLeader()).channel())
              .withDeadlineAfter(10, TimeUnit.SECONDS);
      List<ListenableFuture<DeleteRangeResponse>> calls = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        calls.add(keys.deleteRange(delete));
      }
      Futures.getUnchecked(Futures.successfulAsList(calls));
    } while (members.stream().anyMatch(each -> StoredLog.snapshotIndex(each) < index));
  }

  private void moveLeaderTo(MemberProcess target, PutLoad load) {
    MoveLeaderRequest request =
        MoveLeaderRequest.newBuilder()
            .setTargetID(status(target).getHeader().getMemberId())
            .build();
    await(
        target.name() + " as the leader",
        () -> {
          try {
            MaintenanceGrpc.newBlockingStub(cluster.client(cluster.awaitLeader()).channel())
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .moveLeader(request);
            return cluster.awaitLeader().number() == target.number();
          } catch (StatusRuntimeException e) {
            return false;
          }
        });
    load.awaitProgress(100);
  }

  private long appliedIndex(MemberProcess member) {
    return status(member).getRaftAppliedIndex();
  }

  private StatusResponse status(MemberProcess member) {
    return awaitNonNull("the status of " + member.name(), () -> Cluster.status(member));
  }
}
