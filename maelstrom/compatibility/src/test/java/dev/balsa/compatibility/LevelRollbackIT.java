// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster of the newest release stays at its feature level while it is upgraded one member at a
 * time, and can be rolled back.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LevelRollbackIT {
  private static final Build RELEASE = Build.newestRelease();

  @TempDir private Path home;
  private List<ServiceMember> members = List.of();
  private final List<ServiceClient> clients = new ArrayList<>();

  @AfterEach
  void stop() {
    members.forEach(ServiceMember::kill);
  }

  /** The release has lifted the data of an older one, and was never asked to raise it. */
  @Test
  void aClusterStaysAtLevel8() throws IOException {
    Build founder = Build.RELEASE_C2F0D16D;
    StoredData.TAILS.unpack(founder, home);
    try (StoredPorts ports = new StoredPorts(founder)) {
      startOnRelease(ServiceMember.cluster(home.resolve("cluster"), ports.addresses(3)));
      for (long group : List.of(1L, 2L)) {
        members.forEach(member -> ShardService.await(member, "level " + group, "8"));
        clients.add(ServiceClient.resume(group, members));
      }
      upgradeAndRollBack(8);
      stop();
    }
  }

  @Test
  void aClusterStaysAtLevel9() throws IOException {
    startOnRelease(ServiceMember.cluster(home, 3));
    Stream.of(1L, 2L).forEach(group -> clients.add(ServiceClient.create(group, members, 9)));
    upgradeAndRollBack(9);
  }

  private void startOnRelease(List<ServiceMember> cluster) throws IOException {
    members = cluster;
    for (ServiceMember member : members) {
      member.start(RELEASE);
    }
  }

  private void upgradeAndRollBack(int level) throws IOException {
    assertThat(Build.THIS_JVM.featureLevel()).isGreaterThan(level);
    rollTo(Build.THIS_JVM, level);
    // With all members upgraded, a new group could get a level that the release lacks.
    clients.add(ServiceClient.create(3, members, level));
    members.forEach(member -> clients.forEach(client -> client.snapshot(member)));
    rollTo(RELEASE, level);
  }

  /** Each member leads after its restart, because only a leader changes the level. */
  private void rollTo(Build build, int level) throws IOException {
    for (ServiceMember restarted : members) {
      restarted.kill();
      restarted.start(build);
      for (ServiceClient client : clients) {
        ServiceMember.moveLeader(client.group(), members, restarted);
        client.writeEveryKindOfEntry();
        for (ServiceMember member : members) {
          client.verify(member);
          assertThat(client.featureLevel(member)).as("level of %s", member).isEqualTo(level);
        }
      }
    }
  }
}
