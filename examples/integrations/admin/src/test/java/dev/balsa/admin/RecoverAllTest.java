// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.proto.RecoveryReport;
import dev.balsa.remote.proto.StoredReplica;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class RecoverAllTest {
  private static final String CATALOG = String.valueOf(Shards.CATALOG_GROUP);

  @Test
  @Tag("slow")
  void recoversWhatLacksAQuorumAndNothingElse(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      cluster.isPreset = true;
      cluster.start(directory, 3, true, server -> server.authorizer(Authorizer.ALLOW_ALL));
      String tool = "-e " + cluster.host(1).address + " ";
      String all = tool + "recover --all --json";
      Invocation.of(tool + "create 6 --hosts 1").exits(0);
      Invocation.of(tool + "create 7 --hosts 1,2,3").exits(0);
      cluster.awaitSettledShard(7, 1, 2, 3);
      Invocation.of(tool + "create 8 --hosts 1,2").exits(0);
      cluster.awaitSettledShard(8, 1, 2);
      Invocation.of(tool + "create 9 --hosts 3").exits(0);
      var host = cluster.host(1);
      host.shards.client(8).proposeOnce("first", 5L).get();
      // Fails if RecoverAll no longer recognizes the text of the planner's refusal.
      Invocation healthy = Invocation.of(all).exits(0);
      assertThat(healthy.column("group")).isEmpty();
      assertThat(healthy.err()).contains("every group has a quorum");

      cluster.host(2).stop();
      cluster.host(3).stop();
      var founding = host.host.find(6).orElseThrow().status().membership().founding();

      // At once, while host 1 still names the old leaders.
      Invocation plan = Invocation.of(all + " --dry-run --yes").exits(0);
      assertThat(plan.column("group")).startsWith(CATALOG, "7", "8").doesNotContain("6");
      assertThat(plan.err()).contains("group catalog,7,8: hosts [2, 3] must be stopped");
      assertThat(Invocation.of(all).exits(1).err()).contains("not confirmed");
      assertThat(Invocation.of(tool + "recover 7").exits(1).err()).contains("needs the catalog");
      assertThat(Invocation.of(tool + "recover").exits(2).err()).contains("either SHARD");
      assertThat(host.shards.catalog().status().leader()).isZero();

      Invocation done = Invocation.of(all + " --yes").exits(1);
      assertThat(done.column("group")).containsExactly(CATALOG, "7", "8", "9");
      assertThat(done.column("action"))
          .containsExactly("recovered", "recovered", "recovered", "none");
      assertThat(host.shards.client(8).proposeOnce("second", 2L).get().value()).isEqualTo(7);
      assertThat(host.host.find(6).orElseThrow().status().membership().founding())
          .isEqualTo(founding);
      assertThat(Invocation.of(all + " --yes").exits(1).column("group")).containsExactly("9");
    }
  }

  @Test
  void allExcludesAShardAndASource() {
    assertThat(Invocation.of("recover 7 --all").exits(2).err()).contains("either SHARD");
    assertThat(Invocation.of("recover --all --from 1").exits(2).err()).contains("either SHARD");
  }

  @Test
  void aFinalPlanMustLoseNoMoreThanTheConfirmedOne() {
    StoredReplica.Builder replica = StoredReplica.newBuilder().setHost(1).setLastIndex(9);
    RecoveryReport confirmed =
        RecoveryReport.newBuilder()
            .setSource(1)
            .addVoters(1)
            .addVoters(4)
            .addUnreachable(2)
            .addReplicas(replica)
            .build();

    assertThat(RecoverAll.isCoveredBy(confirmed.toBuilder().clearVoters().build(), confirmed))
        .isTrue();
    assertThat(
            Stream.of(
                confirmed.toBuilder().setSource(4),
                confirmed.toBuilder().addUnreachable(3),
                confirmed.toBuilder().addVoters(5),
                confirmed.toBuilder().addReplicas(replica.setHost(2).setLastIndex(12))))
        .noneMatch(plan -> RecoverAll.isCoveredBy(plan.build(), confirmed));
  }
}
