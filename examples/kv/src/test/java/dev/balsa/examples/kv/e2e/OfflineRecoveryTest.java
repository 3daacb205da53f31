// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.trial.Ports;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Real processes are killed, move to other peer ports, and then lose their quorum for good. */
@Tag("e2e")
@Timeout(300)
class OfflineRecoveryTest {
  private static void start(Cluster cluster, MemberProcess member, String list, String more) {
    List<String> flags = new ArrayList<>(cluster.flags(member));
    flags.removeIf(flag -> flag.matches("--(initial-cluster|[a-z-]+-peer-urls)=.*"));
    flags.addAll(List.of(list, more));
    member.start(flags);
  }

  @Test
  void aMovedClusterServesAndSoDoesItsLastSurvivor() {
    try (Cluster cluster = Cluster.start("recovery", 3)) {
      List<MemberProcess> members = cluster.members();
      for (MemberProcess member : members) {
        await(member.name() + " is ready", () -> member.log().contains("is ready to serve"));
      }
      members.forEach(member -> cluster.client(member).put(member.name(), "before"));
      members.forEach(MemberProcess::kill);

      Map<String, String> urls = new TreeMap<>();
      members.forEach(member -> urls.put(member.name(), "http://127.0.0.1:" + Ports.reserve()));
      String list =
          "--initial-cluster="
              + urls.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
      for (MemberProcess member : members) {
        Cluster.command("set-peer-urls", "--data-dir=" + member.dataDirectory(), list).succeeds();
        start(cluster, member, list, "--listen-peer-urls=" + urls.get(member.name()));
      }
      cluster.awaitServing();
      MemberProcess survivor = cluster.othersThan(cluster.awaitLeader()).get(0);
      cluster.client(survivor).put("last", "acknowledged");
      members.forEach(MemberProcess::kill);

      survivor.defaultEnvironment("ETCD_FORCE_NEW_CLUSTER", "true");
      start(cluster, survivor, list, "--listen-peer-urls=" + urls.get(survivor.name()));
      cluster.awaitServing(survivor);
      assertThat(Shell.etcdctl(survivor.endpoint(), "get", "", "--prefix").succeeds().out())
          .contains(urls.keySet())
          .contains("acknowledged");
      assertThat(Shell.etcdctl(survivor.endpoint(), "member", "list").succeeds().out().lines())
          .singleElement()
          .asString()
          .contains(urls.get(survivor.name()));
    }
  }
}
