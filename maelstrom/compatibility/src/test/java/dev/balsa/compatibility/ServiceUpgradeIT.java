// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.pause;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.ServiceProgram;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Upgrades three hosts of a release one by one under load, and rolls them back. They run sessions
 * on in-memory and durable machines, and groups that each build deletes.
 */
@Timeout(value = 420, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ServiceUpgradeIT {
  private final List<ServiceClient> clients = new CopyOnWriteArrayList<>();
  private final TreeSet<Long> deleted = new TreeSet<>();
  private List<ServiceMember> members;
  private CompletableFuture<Void> load;
  private volatile boolean isStopping;

  @BeforeEach
  void chooseAddresses(@TempDir Path home) throws IOException {
    members = ServiceMember.cluster(home, 3);
  }

  @AfterEach
  void killMembers() {
    isStopping = true;
    members.forEach(ServiceMember::kill);
  }

  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void upgradeAndRollbackApplyEachCommandOnce(Build release) throws Exception {
    ServiceMember first = members.get(0);
    ServiceMember second = members.get(1);
    ServiceMember third = members.get(2);
    int level = release.featureLevel();
    for (ServiceMember member : members) {
      member.start(release);
    }
    clients.add(ServiceClient.create(1, members, level));
    clients.add(ServiceClient.create(2, members, level));
    ServiceClient.create(4, members, level);
    delete(4);
    startLoad();

    // Both other members run the release, so the snapshot and the checkpoint come from it.
    catchUpBySnapshot(first, Build.CURRENT);
    moveLeadersTo(first);
    second.kill();
    start(second, Build.CURRENT);
    // A group whose founders run different builds must be able to roll back too.
    clients.add(ServiceClient.create(3, members, level));
    ServiceClient toDelete = ServiceClient.create(6, members, level);
    clients.add(toDelete);
    // Both other members run the current build.
    catchUpBySnapshot(third, release);
    moveLeadersTo(third);
    third.stop();
    start(third, Build.CURRENT);

    // So must a group that is created when all members run the current build.
    clients.add(ServiceClient.create(5, members, level));
    stopLoad();
    clients.remove(toDelete);
    delete(toDelete.group());
    for (ServiceMember member : members) {
      verify(member);
      for (ServiceClient client : clients) {
        assertThat(client.featureLevel(member)).as("level of %s", member).isEqualTo(level);
        client.snapshot(member);
      }
    }

    startLoad();
    moveLeadersTo(first);
    first.stop();
    start(first, release);
    second.kill();
    start(second, release);
    third.stop();
    start(third, release);
    stopLoad();
    members.forEach(this::verify);
  }

  private void startLoad() {
    isStopping = false;
    load = CompletableFuture.runAsync(this::addUntilStopped, task -> new Thread(task).start());
  }

  private void addUntilStopped() {
    while (!isStopping) {
      clients.forEach(ServiceClient::addInSession);
      pause(20);
    }
  }

  private void stopLoad() {
    isStopping = true;
    load.join();
  }

  private void delete(long group) {
    members.forEach(member -> assertThat(member.call("delete " + group)).isEqualTo("ok"));
    deleted.add(group);
  }

  private void start(ServiceMember member, Build build) throws IOException {
    member.start(build);
    verify(member);
    clients.forEach(ServiceClient::writeEveryKindOfEntry);
  }

  private void verify(ServiceMember member) {
    if (load.isCompletedExceptionally()) {
      load.join();
    }
    clients.forEach(client -> client.verify(member));
    List<Long> live = clients.stream().map(ServiceClient::group).sorted().toList();
    assertThat(member.call("groups")).as("%s", member).isEqualTo(live + " deleted " + deleted);
    deleted.forEach(group -> assertThat(member.call("create " + group)).isEqualTo("deleted"));
  }

  /** Keeps a member down until the others have compacted their logs, then starts this build. */
  private void catchUpBySnapshot(ServiceMember member, Build build) throws Exception {
    member.stop();
    for (ServiceClient client : clients) {
      for (int i = 0; i < 2 * ServiceProgram.TRAILING_ENTRIES; i++) {
        client.addInSession();
      }
      // A leader keeps the entries of a follower that has answered within an election timeout.
      String hears = "hears " + client.group() + " " + member.id();
      await(
          member + " to count as down",
          () -> running().allMatch(each -> each.call(hears).equals("false")));
      running().forEach(client::snapshot);
    }
    start(member, build);
    assertThat(Long.parseLong(member.call("installed")))
        .as("snapshots and checkpoints that %s installed", member)
        .isGreaterThanOrEqualTo(clients.size());
    assertThat(Long.parseLong(member.call("checkpoint-bytes"))).isPositive();
  }

  private void moveLeadersTo(ServiceMember target) {
    for (ServiceClient client : clients) {
      ServiceMember.moveLeader(client.group(), members, target);
      client.writeEveryKindOfEntry();
    }
  }

  private Stream<ServiceMember> running() {
    return members.stream().filter(ServiceMember::isUp);
  }
}
