// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import static dev.balsa.examples.kv.server.http.Samples.counter;
import static dev.balsa.examples.kv.server.http.Samples.gauge;
import static dev.balsa.examples.kv.server.http.Samples.histogram;
import static dev.balsa.examples.kv.server.http.Samples.label;

import dev.balsa.examples.kv.machine.OperationCounts;
import dev.balsa.examples.kv.server.connection.ClientConnections;
import dev.balsa.examples.kv.server.grpc.MaintenanceService;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.examples.kv.server.request.Timer;
import dev.balsa.examples.kv.settings.FeatureGate;
import dev.balsa.examples.kv.store.State;
import dev.balsa.examples.kv.watch.WatchHub;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.TransportMetrics;
import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.RepairStatus;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * How a member does, for Prometheus: under etcd's own names where the meaning is the same, so that
 * dashboards and alerts made for etcd work. The figures are taken when somebody asks.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
public final class MemberMetrics {
  /** The major and minor part of the API version. */
  static final String CLUSTER_VERSION =
      MaintenanceService.API_VERSION.substring(0, MaintenanceService.API_VERSION.lastIndexOf('.'));

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final GrpcMetrics calls = new GrpcMetrics(registry);
  private final JvmCollectors jvm = new JvmCollectors(registry);

  private final ServiceContext context;
  private final LeaderChanges leaderChanges;
  private final HostMetrics host;
  private final Supplier<TransportMetrics> transport;
  private final WatchHub watches;
  private final Map<String, Supplier<Instant>> expiries;

  /** Counts how often another member was known to lead than before. */
  public static final class LeaderChanges {
    private long last;
    private volatile long count;

    public synchronized void onLeader(long leader) {
      if (leader != 0 && leader != last) {
        last = leader;
        count++;
      }
    }
  }

  public MemberMetrics(
      ServiceContext context,
      LeaderChanges leaderChanges,
      HostMetrics host,
      Supplier<TransportMetrics> transport,
      WatchHub watches,
      Map<String, Supplier<Instant>> expiries) {
    this.expiries = expiries;
    this.context = context;
    this.leaderChanges = leaderChanges;
    this.host = host;
    this.transport = transport;
    this.watches = watches;
    registry.register(this::collect);
  }

  /** Also reports each feature gate, and whether it is among these. */
  public void add(Set<FeatureGate> enabled) {
    GaugeSnapshot.Builder gates =
        GaugeSnapshot.builder()
            .name("etcd_server_feature_enabled")
            .help("Whether a feature gate is on.");
    for (FeatureGate gate : FeatureGate.values()) {
      // In etcd the stage of a stable feature is empty.
      String stage = gate.stage() == FeatureGate.Stage.STABLE ? "" : gate.stage().name();
      gates.dataPoint(
          GaugeDataPointSnapshot.builder()
              .labels(Labels.of("name", gate.title(), "stage", stage))
              .value(enabled.contains(gate) ? 1 : 0)
              .build());
    }
    MetricSnapshots snapshots = MetricSnapshots.of(gates.build());
    MultiCollector constant = () -> snapshots;
    registry.register(constant);
  }

  /** Also reports what clients hold of the memory budget. */
  public void add(ClientConnections connections) {
    MultiCollector usage =
        () -> {
          MetricSnapshots.Builder all = MetricSnapshots.builder();
          gauge(
              all,
              "balsa_kv_request_memory_bytes",
              "Heap charged to requests, streams and watches.",
              connections.requests.usedBytes());
          gauge(
              all,
              "balsa_kv_response_memory_bytes",
              "Memory charged to responses that clients have not read.",
              connections.responses.usedBytes());
          gauge(
              all,
              "balsa_kv_client_connections",
              "Open connections on the client port.",
              connections.clientPort.all().size());
          return all.build();
        };
    registry.register(usage);
  }

  /** Also reports the round-trip times to peers, which it starts to measure. */
  public void probePeers(NettyTransport peers, Timer timer) {
    new PeerProbes(peers, registry).start(timer);
  }

  /** Has to hear of every call. */
  public GrpcMetrics calls() {
    return calls;
  }

  /** All of it, in Prometheus' text format. */
  public byte[] text() {
    jvm.complete();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, registry.scrape());
    } catch (IOException e) {
      throw new UncheckedIOException("memory takes everything", e);
    }
    return text.toByteArray();
  }

  private MetricSnapshots collect() {
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    collectRaft(all);
    collectRepairs(all);
    collectStore(all);
    collectOperations(all);
    label(all, "etcd_server_version", "server_version", MaintenanceService.API_VERSION);
    label(all, "etcd_cluster_version", "cluster_version", CLUSTER_VERSION);
    label(all, "etcd_server_id", "server_id", Long.toHexString(context.memberId()));
    collectRelease(all);
    collectPeers(all);
    if (!expiries.isEmpty()) {
      collectCertificates(all);
    }
    return all.build();
  }

  private static void collectRelease(MetricSnapshots.Builder all) {
    BalsaRelease release = BalsaRelease.CURRENT;
    Labels labels =
        Labels.of(
            "version", release.version(), "preview", release.preview(), "commit", release.commit());
    all.metricSnapshot(
        InfoSnapshot.builder()
            .name("balsa_build")
            .help("The release of Balsa, as labels.")
            .dataPoint(InfoSnapshot.InfoDataPointSnapshot.builder().labels(labels).build())
            .build());
  }

  private void collectRaft(MetricSnapshots.Builder all) {
    Status status = context.replica().status();
    gauge(all, "etcd_server_has_leader", "Whether a leader is known.", status.leader() != 0);
    gauge(
        all,
        "etcd_server_is_leader",
        "Whether this member leads.",
        status.role() == RoleType.LEADER);
    gauge(
        all,
        "etcd_server_is_learner",
        "Whether this member does not vote.",
        status.membership().learners().contains(context.memberId()));
    gauge(all, "balsa_raft_term", "This member's Raft term.", status.hardState().term());
    counter(all, "etcd_server_leader_changes_seen", "Changes of the leader.", leaderChanges.count);
    counter(
        all,
        "etcd_server_proposals_committed",
        "The log index up to which all is committed.",
        status.hardState().commit());
    counter(
        all,
        "etcd_server_proposals_applied",
        "The log index up to which all is applied here.",
        status.appliedIndex());
    gauge(
        all,
        "etcd_server_proposals_pending",
        "Proposals of this member's clients that are under way.",
        context.requests().pendingProposals());
    counter(
        all,
        "etcd_server_proposals_failed",
        "Proposals of this member's clients that came to nothing, or of which nobody knows.",
        context.requests().failedProposals());
    counter(
        all,
        "balsa_snapshots_installed",
        "Snapshots received from a leader and installed.",
        host.snapshotsInstalled.value());
    counter(
        all,
        "balsa_lease_reads",
        "Linearizable reads from this leader's lease.",
        host.leaseReads.value());
    counter(
        all,
        "balsa_read_index_reads",
        "Linearizable reads by ReadIndex.",
        host.readIndexReads.value());
    histogram(
        all,
        "etcd_disk_wal_fsync_duration_seconds",
        "How long writing to the log took, the sync included.",
        host.writeNanos);
    histogram(
        all,
        "etcd_disk_backend_commit_duration_seconds",
        "How long the store took to take in a batch of committed writes.",
        host.applyNanos);
    counter(all, "balsa_snapshots_taken", "Snapshots written here.", host.snapshotsTaken.value());
    counter(
        all,
        "balsa_snapshot_failures",
        "Attempts to write a snapshot that failed.",
        host.snapshotFailures.value());
    gauge(
        all,
        "balsa_snapshot_consecutive_failures",
        "Snapshots that failed since the last success; the log is not compacted meanwhile.",
        status.snapshotFailures());
    gauge(
        all,
        "balsa_storage_full",
        "Whether this member refuses writes for lack of disk space.",
        status.storageFull());
    gauge(
        all,
        "balsa_founding_conflict",
        "Whether this member has recently met another founding of its cluster.",
        !status.foundingConflict().isEmpty());
    gauge(
        all,
        "balsa_feature_level",
        "The cluster's feature level; at 0, automatic repair is limited.",
        status.membership().featureLevel());
    gauge(
        all,
        "balsa_feature_level_outdated",
        "Whether a raise of the feature level would add features.",
        isRaised("groups_below_feature_level"));
    gauge(
        all,
        "balsa_member_not_replicating",
        "Whether this member leads, and another is silent or cannot catch up.",
        isRaised("groups_missing_members") || isRaised("groups_lagging_members"));
  }

  private boolean isRaised(String hostGauge) {
    boolean[] isRaised = {false};
    host.visit(
        new MetricVisitor() {
          @Override
          public void counter(Metric metric, LongSupplier value) {}

          @Override
          public void gauge(Metric metric, LongSupplier value) {
            isRaised[0] |= metric.name().equals(hostGauge) && value.getAsLong() > 0;
          }

          @Override
          public void histogram(Metric metric, HostMetrics.Histogram values) {}
        });
    return isRaised[0];
  }

  private void collectRepairs(MetricSnapshots.Builder all) {
    List<RepairStatus> open = context.replica().repairs();
    gauge(all, "balsa_repairs_pending", "Unfinished repairs.", open.size());
    gauge(
        all,
        "balsa_repairs_blocked",
        "Unfinished repairs for which no reachable member has what is needed.",
        open.stream().filter(each -> each.phase() == RepairStatus.Phase.BLOCKED).count());
    counter(
        all,
        "balsa_corruptions_found",
        "Findings of corrupt or missing data.",
        host.corruptionsFound.value());
    counter(all, "balsa_repairs_completed", "Findings repaired.", host.repairsCompleted.value());
    counter(
        all,
        "balsa_torn_writes_dropped",
        "Last writes that a power cut left incomplete, and that were dropped.",
        host.tornWritesDropped.value());
    counter(all, "balsa_hosts_replaced", "Voters swapped for a spare.", host.hostsReplaced.value());
    counter(
        all, "balsa_scrubbed_bytes", "Bytes verified by the scrub.", host.bytesScrubbed.value());
  }

  private void collectStore(MetricSnapshots.Builder all) {
    State state = context.machine().state();
    gauge(
        all,
        "etcd_mvcc_db_total_size_in_bytes",
        "What the store is taken to occupy.",
        MaintenanceService.dbSize(state));
    gauge(
        all,
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "The same: what is not in use is given back.",
        MaintenanceService.dbSize(state));
    gauge(
        all,
        "etcd_server_quota_backend_bytes",
        "How large the store may grow.",
        context.quota().bytes());
    gauge(all, "etcd_debugging_mvcc_current_revision", "The store's revision.", state.revision());
    gauge(
        all,
        "etcd_debugging_mvcc_compact_revision",
        "The oldest revision that can be read.",
        state.compactRevision());
    gauge(all, "etcd_debugging_mvcc_keys_total", "Keys that there are.", state.keyCount());
    gauge(
        all,
        "etcd_debugging_lease_total",
        "Leases that there are.",
        context.machine().leases().size());
    gauge(
        all,
        "etcd_debugging_mvcc_watch_stream_total",
        "Streams of watches.",
        watches.streamCount());
    gauge(all, "etcd_debugging_mvcc_watcher_total", "Watchers.", watches.watcherCount());
    gauge(
        all,
        "etcd_debugging_mvcc_slow_watcher_total",
        "Watchers that have not been told everything yet.",
        watches.behindCount());
  }

  private void collectOperations(MetricSnapshots.Builder all) {
    OperationCounts counts = context.machine().operations();
    counter(all, "etcd_mvcc_range", "Ranges read here.", counts.ranges.sum());
    counter(all, "etcd_mvcc_put", "Puts applied here.", counts.puts.sum());
    counter(all, "etcd_mvcc_delete", "Deletes applied here.", counts.deletes.sum());
    counter(all, "etcd_mvcc_txn", "Transactions executed here.", counts.transactions.sum());
  }

  private void collectCertificates(MetricSnapshots.Builder all) {
    GaugeSnapshot.Builder gauge =
        GaugeSnapshot.builder()
            .name("balsa_certificate_expiry_timestamp_seconds")
            .help("When this member's certificate is valid no more, in Unix time.");
    expiries.forEach(
        (port, expires) ->
            gauge.dataPoint(
                GaugeDataPointSnapshot.builder()
                    .labels(Labels.of("for", port))
                    .value(expires.get().getEpochSecond())
                    .build()));
    all.metricSnapshot(gauge.build());
  }

  private void collectPeers(MetricSnapshots.Builder all) {
    TransportMetrics now = transport.get();
    peers(
        all,
        now,
        "etcd_network_peer_sent_failures",
        "Messages dropped, by peer.",
        "To",
        TransportMetrics.PeerMetrics::dropped);
    peers(
        all,
        now,
        "etcd_network_peer_sent_bytes",
        "Bytes sent, by peer.",
        "To",
        TransportMetrics.PeerMetrics::bytesSent);
    peers(
        all,
        now,
        "etcd_network_peer_received_bytes",
        "Bytes received, by peer.",
        "From",
        TransportMetrics.PeerMetrics::bytesReceived);
    GaugeSnapshot.Builder connected =
        GaugeSnapshot.builder()
            .name("etcd_network_active_peers")
            .help("Whether messages to a peer can leave.");
    for (TransportMetrics.PeerMetrics peer : now.peers()) {
      connected.dataPoint(
          GaugeDataPointSnapshot.builder()
              .labels(Labels.of("Remote", Long.toHexString(peer.id())))
              .value(peer.connected() ? 1 : 0)
              .build());
    }
    all.metricSnapshot(connected.build());
  }

  private static void peers(
      MetricSnapshots.Builder all,
      TransportMetrics now,
      String name,
      String help,
      String label,
      ToLongFunction<TransportMetrics.PeerMetrics> value) {
    CounterSnapshot.Builder counter = CounterSnapshot.builder().name(name).help(help);
    for (TransportMetrics.PeerMetrics peer : now.peers()) {
      counter.dataPoint(
          CounterDataPointSnapshot.builder()
              .labels(Labels.of(label, Long.toHexString(peer.id())))
              .value(value.applyAsLong(peer))
              .build());
    }
    all.metricSnapshot(counter.build());
  }
}
