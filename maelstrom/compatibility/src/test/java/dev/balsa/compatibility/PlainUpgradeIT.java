// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static dev.balsa.compatibility.ShardService.order;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three processes of preview 14 one by one. It is the last release whose clusters began
 * outside strict mode unless they had the preset.
 */
@NullMarked
@Timeout(value = 420, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PlainUpgradeIT {
  private static final Build OLD = Build.RELEASE_327828EA;

  /** On RocksDB, with options that a strict cluster refuses. */
  private static final long LATER_GROUP = 5;

  @Test
  void aClusterWithoutThePresetKeepsItsDataAndResults(@TempDir Path home) throws Exception {
    List<String> addresses = ServiceMember.freeAddresses(3);
    try (PlainService service = new PlainService(home, addresses, PlainScenario.GROUPS)) {
      List<ServiceMember> members = service.members;
      ServiceMember first = members.get(0);
      for (ServiceMember member : members) {
        service.start(member, OLD);
      }
      service.groups.forEach(group -> create(members, group));
      service.awaitOnAll("level", "" + OLD.featureLevel());
      int sales = 0;
      service.sell(first, ++sales);
      service.awaitOnAll("snapshot", "ok");

      for (ServiceMember member : members) {
        member.kill();
        service.sell(service.running().get(0), ++sales);
        service.start(member, Build.CURRENT);
        service.groups.forEach(group -> ServiceMember.moveLeader(group, members, member));
        service.sell(member, ++sales);
        members.forEach(service::verify);
        assertEqualStates(service, member);
      }

      create(members, LATER_GROUP);
      service.sell(first, LATER_GROUP, 1);
      assertThat(first.call("strict " + LATER_GROUP)).isEqualTo("false");
      ShardService.await(first, "level " + LATER_GROUP, "" + OLD.featureLevel());
      service.awaitOnAll("level", "" + OLD.featureLevel());

      for (long group : service.groups) {
        ServiceMember.moveLeader(group, members, first);
        order(first, "raise " + group);
      }
      service.awaitOnAll("level", "" + Build.CURRENT.featureLevel());
      service.sell(first, ++sales);
      members.forEach(service::verify);
      assertEqualStates(service, first);
    }
  }

  private static void create(List<ServiceMember> members, long group) {
    members.forEach(member -> order(member, "create " + group));
  }

  private static void assertEqualStates(PlainService service, ServiceMember asked) {
    for (long group : service.groups) {
      assertThat(asked.call("check " + group)).as("group %s", group).isEqualTo("EQUAL");
    }
  }
}
