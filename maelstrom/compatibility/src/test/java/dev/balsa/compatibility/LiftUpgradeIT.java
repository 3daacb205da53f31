// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster that an old release has founded runs on the newest release, and was never raised. It is
 * upgraded one member at a time, and rolled back.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LiftUpgradeIT {
  private static final Build PREVIOUS = Build.newestRelease();

  @TempDir private Path home;
  private List<ServiceMember> members = List.of();
  private List<ServiceClient> clients = List.of();

  @AfterEach
  void stop() {
    members.forEach(ServiceMember::kill);
  }

  @Test
  void theFirstUpgradedLeaderLiftsItsGroup() throws IOException {
    Build founder = Build.RELEASE_C2F0D16D;
    StoredData.TAILS.unpack(founder, home);
    try (StoredPorts ports = new StoredPorts(founder)) {
      members = ServiceMember.cluster(home.resolve("cluster"), ports.addresses(3));
      ServiceMember first = members.get(0);
      ServiceMember second = members.get(1);
      for (ServiceMember member : members) {
        member.start(PREVIOUS);
      }
      moveLeadersTo(second);
      clients = Stream.of(1L, 2L).map(group -> ServiceClient.resume(group, members)).toList();
      writeAndVerify(founder.featureLevel());

      // An upgraded follower forwards the newest kinds of entry to a leader at the old level.
      restart(first, Build.THIS_JVM);
      writeAndVerify(founder.featureLevel());

      moveLeadersTo(first);
      writeAndVerify(PREVIOUS.featureLevel());
      restart(second, Build.THIS_JVM);
      writeAndVerify(PREVIOUS.featureLevel());

      restart(first, PREVIOUS);
      restart(second, PREVIOUS);
      writeAndVerify(PREVIOUS.featureLevel());
      stop();
    }
  }

  private void restart(ServiceMember member, Build build) throws IOException {
    member.kill();
    member.start(build);
  }

  private void moveLeadersTo(ServiceMember target) {
    Stream.of(1L, 2L).forEach(group -> ServiceMember.moveLeader(group, members, target));
  }

  private void writeAndVerify(int level) {
    for (ServiceClient client : clients) {
      client.writeEveryKindOfEntry();
      for (ServiceMember member : members) {
        client.verify(member);
        assertThat(client.featureLevel(member)).as("level of %s", member).isEqualTo(level);
      }
    }
  }
}
