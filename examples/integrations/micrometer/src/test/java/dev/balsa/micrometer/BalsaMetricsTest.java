// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
class BalsaMetricsTest {
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private ObservedLog log;
  private NettyTransport transport;
  private RaftHost host;

  private static final class Echo extends SumMachine {

    @Override
    protected Long apply(Long command, long index) {
      return command;
    }
  }

  @BeforeEach
  void start(@TempDir Path path) throws IOException {
    String address = FreePorts.address();
    transport = NettyTransport.builder().bind(address).build();
    WalConfig directory = WalConfig.of(path).withSegmentBytes(1 << 20);
    RaftHostBuilder builder =
        RaftHost.builder()
            .self(1)
            .transport(transport)
            .bootstrap(Members.of(Map.of(1L, address)))
            .options(o -> o.repair(true));
    log = new ObservedLog(Wal.in(directory));
    host = builder.storage(log).start();
  }

  @AfterEach
  void stop() {
    host.close();
  }

  private static long propose(RaftNode<Applied<Long>> node) throws Exception {
    return TypedClient.of(Codec.LONG, node)
        .proposeOnce(UUID.randomUUID().toString(), 1L)
        .get()
        .index();
  }

  private double gauge(String name, String... tags) {
    Gauge gauge = registry.find("balsa." + name).tags(tags).gauge();
    return gauge == null ? Double.NaN : gauge.value();
  }

  @Test
  void totalsStayLiveWhenOnlyTheRegistryIsKept() throws Exception {
    var node = host.group(7, new Echo());
    BalsaMetrics.of(host).transport(transport).wal(log).build().bindTo(registry);
    System.gc();
    propose(node);
    for (String name :
        List.of("entries_applied", "write_nanos_observations", "write_nanos_accumulated")) {
      await(() -> registry.get("balsa." + name).functionCounter().count() > 0);
    }
    assertThat(gauge("write_nanos", "phi", "0.99")).isPositive();
    assertThat(gauge("wal_segments")).isPositive();
    assertThat(gauge("wal_free_bytes")).isPositive();
    assertThat(gauge("wal_storage_full")).isZero();
    assertThat(gauge("transport_peers")).isZero();
    assertThat(registry.getMeters()).noneMatch(meter -> meter.getId().getTag("group") != null);
  }

  @Test
  void durationsAreAlsoInSeconds() throws Exception {
    BalsaMetrics.of(host).build().bindTo(registry);
    propose(host.group(7, new Echo()));
    host.close();
    assertThat(gauge("write_seconds", "phi", "0.99"))
        .isPositive()
        .isEqualTo(gauge("write_nanos", "phi", "0.99") / 1e9);
    assertThat(registry.get("balsa.write_seconds_accumulated").functionCounter().count())
        .isEqualTo(host.metrics().writeNanos.sum() / 1e9);
    assertThat(registry.get("balsa.write_seconds_observations").functionCounter().count())
        .isEqualTo((double) host.metrics().writeNanos.count());
  }

  @Test
  void aReplicaThatCannotStartIsCounted() throws Exception {
    Shards<Long, Long, Echo> shards =
        Shards.<Long, Long, Echo>on(
                host,
                Codec.LONG,
                id -> {
                  throw new IllegalStateException("injected");
                })
            .start();
    BalsaMetrics.of(host).shards(shards).build().bindTo(registry);
    assertThat(gauge("shard_replicas_down")).isZero();
    assertThat(gauge("shards_with_problems")).isZero();
    await(() -> shards.catalog().readyTerm() != 0);
    var _ = shards.create(7, Set.of(1L));
    await(() -> gauge("shard_replicas_down") == 1 && gauge("shards_with_problems") == 1);
    assertThat(gauge("shards_lost")).isZero();
  }

  @Test
  void aCopyThatHasNeverServedIsNotCountedAsLost(@TempDir Path backups) throws Exception {
    Shards<Long, Long, Echo> shards =
        Shards.<Long, Long, Echo>on(
                host,
                Codec.LONG,
                id -> {
                  if (id == 8) {
                    throw new IllegalStateException("injected");
                  }
                  return new Echo();
                })
            .start();
    BalsaMetrics.of(host).shards(shards).build().bindTo(registry);
    await(() -> shards.catalog().readyTerm() != 0);
    shards.create(7, Set.of(1L)).get();
    Path file = backups.resolve("backup.tar");
    shards.backup(BackupWriter.to(file));

    var _ = shards.createFrom(8, Set.of(1L), Backup.open(file), 7);
    await(() -> gauge("shards_with_problems") == 1);
    assertThat(gauge("shards_lost")).isZero();
  }

  @Test
  void gaugesFollowGroupsAsTheyStartRestartAndStop() throws Exception {
    BalsaMetrics metrics =
        BalsaMetrics.of(host).transport(transport).wal(log).perGroup(true).build();
    metrics.bindTo(registry);
    try (metrics) {
      int totals = registry.getMeters().size();
      propose(host.group(7, new Echo()));
      int ofType = 2;
      await(() -> registry.getMeters().size() == totals + ofType + 10);
      var runs = registry.get("balsa.type_runs").tags("kind", "command", "type", "Long");
      assertThat(runs.functionCounter().count()).isEqualTo(1);
      await(() -> gauge("build.info", "supported_application_version", "1") == 1);
      await(() -> gauge("group_diverged", "group", "7") == 0);
      await(() -> gauge("group_odd_member", "group", "7") == 0);
      await(() -> gauge("group_leader", "group", "7") == 1);
      host.stopGroup(7).get();
      double index = (double) propose(host.group(7, new Echo()));
      await(() -> gauge("group_applied_index", "group", "7") >= index);
      host.forceDeleteGroup(7).get();
      await(() -> registry.getMeters().size() == totals + ofType);
    }
  }

  @Test
  void anAbsentPeerShowsAsLagAndCloseEmptiesEveryRegistry() throws Exception {
    var node = host.group(7, new Echo());
    propose(node);
    MeterRegistry other = new SimpleMeterRegistry();
    BalsaMetrics metrics =
        BalsaMetrics.of(node)
            .transport(transport)
            .perPeer(true)
            .perGroup(true)
            .tags(Tags.of("zone", "a"))
            .build();
    try (metrics) {
      metrics.bindTo(registry);
      metrics.bindTo(other);
      awaitSettled(node);
      node.changeMembership(MembershipChange.none().addLearner(Member.of(2, FreePorts.address())))
          .get();
      await(() -> gauge("peer_connected", "peer", "2") == 0);
      await(() -> gauge("peer_round_trip_seconds", "peer", "2") == 0);
      await(() -> gauge("group_replication_lag", "group", "7") > 0);
      assertThat(other.getMeters())
          .isNotEmpty()
          .allMatch(meter -> "a".equals(meter.getId().getTag("zone")));
    }
    assertThat(registry.getMeters()).isEmpty();
    assertThat(other.getMeters()).isEmpty();
    assertThatThrownBy(() -> metrics.bindTo(registry)).hasMessageContaining("closed");
  }

  @Test
  void incompleteSettingsAreNamed() {
    assertThatThrownBy(() -> BalsaMetrics.of(host).perPeer(true).build())
        .hasMessageContaining("transport(...)");
    assertThatThrownBy(() -> BalsaMetrics.of(host).wal(new ObservedLog(log)))
        .hasMessageContaining("start the host first");
  }

  @Test
  void includedMetricsComeAndGoWithTheirComponent() {
    Metric open = new Metric(Metric.Kind.GAUGE, "port_open", "connections", "Open connections");
    try (BalsaMetrics metrics = BalsaMetrics.of(host).build()) {
      Runnable remove = metrics.include(visitor -> visitor.gauge(open, () -> 1));
      metrics.bindTo(registry);
      assertThat(gauge("port_open")).isEqualTo(1);
      remove.run();
      assertThat(gauge("port_open")).isNaN();
      metrics.include(visitor -> visitor.gauge(open, () -> 2));
      assertThat(gauge("port_open")).isEqualTo(2);
    }
    assertThat(gauge("port_open")).isNaN();
  }

  private double bucket(String name, String bound) {
    return registry.get("balsa." + name + "_buckets").tag("le", bound).functionCounter().count();
  }

  @Test
  void bucketsShowTheTailThatTheQuantilesMiss() {
    var values = new HostMetrics.Recorder();
    for (int i = 0; i < 2005; i++) {
      values.record(i < 2000 ? 4 : 2_000_000_000);
    }
    MeterSet meters = new MeterSet(registry, Tags.empty());
    for (String name : List.of("call_nanos", "size")) {
      meters.histogram(new Metric(Metric.Kind.HISTOGRAM, name, "any", "Any"), values.histogram());
    }
    assertThat(gauge("call_nanos", "phi", "0.99")).isEqualTo(7);
    assertThat(bucket("call_seconds", "1.073741824")).isEqualTo(2000);
    assertThat(bucket("call_seconds", "2.147483648")).isEqualTo(2005);
    assertThat(bucket("size", "3.0")).isZero();
    assertThat(bucket("size", "7.0")).isEqualTo(2000);
    assertThat(bucket("size", "+Inf")).isEqualTo(2005);
  }
}
