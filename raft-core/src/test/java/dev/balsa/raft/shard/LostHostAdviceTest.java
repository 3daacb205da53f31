// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Step;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The advice for a host that is gone restores the failures that the service tolerated. */
class LostHostAdviceTest {
  @TempDir Path root;
  private final Map<Long, Shards<?, ?, ?>> hosts = new TreeMap<>();

  private List<HostReport> reports(ManualShards cluster) {
    cluster.run(Duration.ofSeconds(20));
    return hosts.values().stream().map(HostReport::of).toList();
  }

  private void start(ManualShards cluster, long id) {
    hosts.put(
        id,
        cluster.start(
            id,
            (host, founders) ->
                Shards.on(host, Leases.COMMANDS, shard -> new Leases(1))
                    .founders(founders)
                    .start()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewHostComesFirst(boolean hasShard) {
    try (ManualShards cluster = new ManualShards(root)) {
      LongStream.rangeClosed(1, 3).forEach(id -> start(cluster, id));
      var first = hosts.get(1L);
      if (hasShard) {
        cluster.await(first.create(7, Set.of(1L, 2L, 3L)));
      }
      assertThat(Diagnosis.toleratedFailures(reports(cluster))).isOne();
      cluster.stop(3);
      hosts.remove(3L);
      // This transport notices a stopped peer only when it sends, which an idle follower does not.
      for (var host : hosts.values()) {
        var _ = host.planRecovery(Shards.CATALOG_GROUP, 0);
      }
      assertThat(
              Diagnosis.of(reports(cluster), List.of())
                  .problems()
                  .get(0)
                  .alternatives()
                  .get(0)
                  .action())
          .isEqualTo(Step.Action.ADD_SHARD_HOSTS);

      start(cluster, 4);
      cluster.await(first.addHost(4, "m4"));
      cluster.run(Duration.ofSeconds(2));
      var _ = hosts.get(4L).planRecovery(Shards.CATALOG_GROUP, 0);
      List<Step> steps = Diagnosis.of(reports(cluster), List.of()).problems().get(0).alternatives();
      assertThat(steps).map(Step::action).endsWith(Step.Action.REMOVE);
      for (Step step : steps) {
        assertThat(step.action()).isIn(Step.Action.DRAIN, Step.Action.REMOVE);
        CompletableFuture<?> done =
            step.action() == Step.Action.DRAIN ? first.drain(3) : first.removeHost(3);
        cluster.await(done);
      }
      assertThat(Diagnosis.toleratedFailures(reports(cluster))).isOne();
    }
  }
}
