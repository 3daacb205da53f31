// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.testkit.FreePorts;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the probes, the metrics and the diagnosis show while the service is in trouble. */
class HealthSignalsTest extends Servers {
  private final CompletableFuture<Long> released = new CompletableFuture<>();

  private static String metrics(BalsaServer<?, ?, ?> server) throws IOException {
    try (InputStream body = http(server, "/metrics").getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static Diagnosis diagnosis(List<BalsaServer<Long, Long, Total>> servers) {
    return Diagnosis.of(
        servers.stream().map(each -> HostReport.of(each.group().node())).toList(), List.of());
  }

  /** A sole founder, and a member that it has added. */
  private List<BalsaServer<Long, Long, Total>> grow(String joinerSetting) throws Exception {
    String seed = FreePorts.address();
    String address = FreePorts.address();
    var founder = startReady("--members=1=" + seed);
    var joiner =
        start(
            "--id=2",
            "--data-dir=" + directory.resolve("2"),
            "--members=",
            "--join=" + seed,
            "--peer.bind=" + address,
            joinerSetting);
    founder
        .group()
        .node()
        .changeMembership(
            MembershipChange.none().addLearner(Member.of(2, address).withAutoPromote()))
        .get();
    await(joiner::isReady);
    awaitSettled(List.of(founder.group().node(), joiner.group().node()));
    return List.of(founder, joiner);
  }

  @Test
  @Tag("slow")
  void aGrownClusterIsHealthyWithItsFirstSettings() throws Exception {
    var servers = grow("--node.request-timeout=60s");
    awaitValue(() -> diagnosis(servers).problems(), List::isEmpty);
  }

  @Test
  @Tag("slow")
  void aBlockedMemberIsReportedEvenWithoutTraffic() throws Exception {
    var servers = grow("--node.request-timeout=1s");
    var blocked = servers.get(1);
    var node = blocked.group().node();
    try {
      var _ =
          node.readLocally(
              () -> node.after(Duration.ofMillis(100)).thenRun(released::join).isDone());
      await(() -> node.condition().has(Limit.APPLY_BEHIND));
      await(() -> http(blocked, "/readyz").getResponseCode() == 503);
      assertThat(http(blocked, "/livez").getResponseCode()).isEqualTo(200);
      assertThat(metrics(blocked)).contains("balsa_groups_apply_stalled 1.0");
      assertThat(diagnosis(servers).problems())
          .anyMatch(problem -> problem.kind() == ProblemKind.APPLY_STALLED);
    } finally {
      released.complete(0L);
    }
    await(blocked::isReady);
  }

  @Test
  void gcIsCountedOnceIfTheApplicationBindsItToo() {
    String series = "# TYPE jvm_gc_memory_allocated_bytes_total";
    try (var metrics = new ServerMetrics();
        var applications = new JvmGcMetrics()) {
      metrics.bind(registry -> {});
      assertThat(metrics.scrape()).containsOnlyOnce(series);
      assertThat(metrics.shared.find("jvm.gc.memory.allocated").counter())
          .as("a counter that both listeners would increment")
          .isNull();
      applications.bindTo(metrics.shared);
      assertThat(metrics.scrape()).containsOnlyOnce(series);
    }
  }

  @Test
  @Tag("slow")
  void ownMetricsAreServedWhileAnApplicationsMeterThrowsOrWaits() throws Exception {
    var server = startReady();
    String[] own = {
      "balsa_groups 1.0", "jvm_gc_", "balsa_apply_seconds_buckets_total{le=\"+Inf\"}"
    };
    var throwing =
        FunctionCounter.builder("orders", "none", Double::parseDouble).register(server.meters());
    assertThat(metrics(server)).contains(own);
    server.meters().remove(throwing);

    Gauge.builder("stock", released::join).register(server.meters());
    assertThat(metrics(server)).contains(own).doesNotContain("stock");
    released.complete(7L);
    assertThat(awaitValue(() -> metrics(server), text -> text.contains("stock 7.0"))).contains(own);
  }
}
