// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.Shards;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;

/**
 * What one host knows of itself, for a {@link Diagnosis}. It holds no client data.
 *
 * <p><b>Threads.</b> Immutable. Any thread can make one; that needs no quorum, and waits for no
 * group.
 */
@NullMarked
public final class HostReport {
  /** The limit of an encoded report, in bytes: 3 MiB, enough for over 50,000 shards. */
  public static final int MAX_BYTES = 3 << 20;

  private static final int MAX_INFLATED_BYTES = 64 << 20;
  private static final Codec<ReplicaReport> REPLICA = Codec.of(ReplicaReport.class);
  private static final Codec<ShardReport> SHARD = Codec.of(ShardReport.class);
  private static final Codec<ReplicaDetails> DETAILS = Codec.of(ReplicaDetails.class);
  private static final Codec<CheckReport> CHECK = Codec.of(CheckReport.class);
  private static final Codec<ZoneReport> ZONE = Codec.of(ZoneReport.class);
  private static final Codec<OldCopy> COPY = Codec.of(OldCopy.class);
  private static final Codec<CopyReport> UNFINISHED = Codec.of(CopyReport.class);
  private static final Codec<CatalogReport> CATALOG = Codec.of(CatalogReport.class);
  private static final Codec<ReleaseReport> RELEASE = Codec.of(ReleaseReport.class);
  private static final Codec<BuildReport> BUILD = Codec.of(BuildReport.class);

  private final long host;
  final List<ReplicaReport> replicas;
  final List<ShardReport> shards;

  /** The members of its groups to which it is connected. */
  final List<Long> connected;

  final CatalogReport catalog;

  /** By group. */
  final Map<Long, ReplicaDetails> details = new TreeMap<>();

  /** By group. */
  final Map<Long, CheckReport> checks = new TreeMap<>();

  /** The unexpected replicas that the catalog lists. */
  final List<OldCopy> copies;

  final List<ZoneReport> zones;

  /** The copies of shards that have never served, by group. */
  final Map<Long, CopyReport> unfinished = new TreeMap<>();

  /** One element. */
  final List<ReleaseReport> releases;

  /** The SQL engines of its groups, such as "SQLite 3.53.4". */
  final Set<String> engines = new TreeSet<>();

  /** For tests of the rules: without zones, unfinished copies and releases. */
  HostReport(
      long host,
      Collection<ReplicaReport> replicas,
      List<ShardReport> shards,
      List<Long> connected,
      CatalogReport catalog,
      Collection<ReplicaDetails> details,
      List<OldCopy> copies,
      List<CheckReport> checks) {
    this(
        host, replicas, shards, connected, catalog, details, copies, checks, List.of(), List.of(),
        List.of(), List.of());
  }

  private HostReport(
      long host,
      Collection<ReplicaReport> replicas,
      List<ShardReport> shards,
      List<Long> connected,
      CatalogReport catalog,
      Collection<ReplicaDetails> details,
      List<OldCopy> copies,
      List<CheckReport> checks,
      List<ZoneReport> zones,
      List<CopyReport> unfinished,
      List<ReleaseReport> releases,
      List<RaftNode<?>> nodes) {
    nodes.forEach(node -> engines.add(RunningNode.of(node).notes().engine()));
    engines.remove("");
    this.releases = releases;
    unfinished.forEach(each -> this.unfinished.put(each.group(), each));
    this.zones = zones;
    this.host = host;
    this.replicas = new ArrayList<>(replicas); // changed only by decode
    this.shards = shards;
    this.connected = connected;
    this.catalog = catalog;
    details.forEach(each -> this.details.put(each.group(), each));
    this.copies = copies;
    checks.forEach(each -> this.checks.put(each.group(), each));
  }

  private static List<Long> connected(Collection<ReplicaReport> replicas, LongPredicate reaches) {
    return replicas.stream()
        .flatMap(replica -> replica.members().keySet().stream())
        .distinct()
        .filter(reaches::test)
        .sorted()
        .toList();
  }

  /** The report of a service with one group. */
  public static HostReport of(RaftNode<?> node) {
    List<ReplicaReport> one = List.of(ReplicaReport.of(node, false));
    return new HostReport(
        node.self().id(),
        one,
        List.of(),
        connected(one, RunningNode.of(node).host()::isReachable),
        CatalogReport.NONE,
        List.of(ReplicaDetails.of(node)),
        List.of(),
        CheckReport.of(node).toList(),
        ZoneReport.of(node),
        List.of(),
        List.of(ReleaseReport.of(List.of(node))),
        List.of(node));
  }

  /** The report of a host without {@link Shards}. */
  public static HostReport of(RaftHost host) {
    long self = host.self().id();
    Map<Long, ReplicaReport> replicas = running(host, false);
    try {
      host.storedGroups()
          .forEach(
              id ->
                  replicas.putIfAbsent(
                      id, ReplicaReport.notRunning(id, self, "it is stored, but stopped")));
    } catch (UnsupportedOperationException e) {
      // Listing groups is optional for a log engine.
    }
    List<Long> peers = connected(replicas.values(), RunningHost.of(host)::isReachable);
    return new HostReport(
        self,
        replicas.values(),
        List.of(),
        peers,
        CatalogReport.NONE,
        detailsOf(host),
        List.of(),
        checksOf(host),
        host.runningGroups().stream()
            .flatMap(id -> host.find(id).stream())
            .flatMap(node -> ZoneReport.of(node).stream())
            .distinct()
            .toList(),
        List.of(),
        List.of(ReleaseReport.of(nodesOf(host))),
        nodesOf(host));
  }

  /** The report of a host with shards, with its copy of the catalog. */
  public static HostReport of(Shards<?, ?, ?> shards) {
    // Read before and after the rows, or a copy that ends or begins meanwhile would seem lost.
    Map<Long, Duration> unfinished = new TreeMap<>(shards.unfinishedCopies());
    Shards.LocalView view = shards.localView();
    unfinished.putAll(shards.unfinishedCopies());
    long self = view.host().self().id();
    Map<Long, ReplicaReport> replicas = running(view.host(), true);
    Map<Long, String> problems = shards.localProblems();
    for (long id : shards.pendingReplicas()) {
      replicas.putIfAbsent(id, ReplicaReport.notRunning(id, self, ""));
    }
    problems.forEach(
        (id, problem) -> {
          if (view.host().find(id).isEmpty()) {
            Map<String, String> wrongBuild =
                EvidenceCollector.collectWrongBuild(shards.catalog(), id);
            replicas.put(
                id,
                wrongBuild.isEmpty()
                    ? ReplicaReport.notRunning(id, self, problem)
                    : ReplicaReport.notRunning(id, self, wrongBuild));
          }
        });
    List<ShardReport> rows = view.rows().stream().map(ShardReport::of).toList();
    List<Long> peers = connected(replicas.values(), RunningHost.of(view.host())::isReachable);
    CatalogReport catalog = new CatalogReport(view.draining(), view.chosenSizes());
    List<OldCopy> copies =
        view.rows().stream().flatMap(row -> row.kept().stream()).map(OldCopy::of).toList();
    return new HostReport(
        self,
        replicas.values(),
        rows,
        peers,
        catalog,
        detailsOf(view.host()),
        copies,
        checksOf(view.host()),
        ZoneReport.of(shards.catalog()),
        unfinished.entrySet().stream()
            .map(copy -> new CopyReport(copy.getKey(), copy.getValue().toMillis()))
            .toList(),
        List.of(ReleaseReport.of(nodesOf(view.host()))),
        nodesOf(view.host()));
  }

  private static List<RaftNode<?>> nodesOf(RaftHost host) {
    List<RaftNode<?>> nodes = new ArrayList<>();
    host.runningGroups().forEach(id -> host.find(id).ifPresent(nodes::add));
    return nodes;
  }

  private static List<ReplicaDetails> detailsOf(RaftHost host) {
    return host.runningGroups().stream()
        .flatMap(id -> host.find(id).stream())
        .map(ReplicaDetails::of)
        .toList();
  }

  private static List<CheckReport> checksOf(RaftHost host) {
    return host.runningGroups().stream()
        .flatMap(id -> host.find(id).stream())
        .flatMap(CheckReport::of)
        .toList();
  }

  private static Map<Long, ReplicaReport> running(RaftHost host, boolean hasShards) {
    Map<Long, ReplicaReport> replicas = new TreeMap<>();
    for (long id : host.runningGroups()) {
      boolean isShard = hasShards && id < Shards.CATALOG_GROUP;
      host.find(id).ifPresent(node -> replicas.put(id, ReplicaReport.of(node, isShard)));
    }
    return replicas;
  }

  /** The id of the host that made it. */
  public long host() {
    return host;
  }

  /** The host's release of Balsa, such as {@code 0.1.0-SNAPSHOT preview 13 commit 0123456789ab}. */
  public Optional<String> release() {
    return releases.stream().map(ReleaseReport::balsa).findFirst();
  }

  /**
   * The highest application version that the host's code supports. It is empty if the host runs no
   * group.
   */
  public Optional<Integer> supportedVersion() {
    return releases.stream().map(ReleaseReport::supportedVersion).filter(v -> v > 0).findFirst();
  }

  /**
   * The ids of the releases that the host's replicas run, each with its application version. Empty
   * unless their machines call {@code runPreviousRelease}.
   *
   * @param group 0 for all
   */
  public List<Map.Entry<Integer, String>> runningReleases(long group) {
    return replicas.stream()
        .filter(each -> group == 0 || each.group() == group)
        .map(RunningRelease::of)
        .filter(each -> each.version() > 0)
        .distinct()
        .map(each -> Map.entry(each.version(), each.id().toString()))
        .toList();
  }

  /**
   * The report as at most {@link #MAX_BYTES} bytes.
   *
   * @throws IllegalStateException if it does not fit
   */
  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(bytes))) {
      out.writeLong(host);
      write(
          out,
          REPLICA,
          replicas.stream().map(each -> BuildReport.replaceIn(each, Map.of())).toList());
      write(out, SHARD, shards);
      write(out, Codec.LONG, connected);
      write(out, CATALOG, List.of(catalog));
      write(out, DETAILS, List.copyOf(details.values()));
      write(out, COPY, copies);
      write(out, CHECK, List.copyOf(checks.values()));
      write(out, ZONE, zones);
      write(out, UNFINISHED, List.copyOf(unfinished.values()));
      write(out, RELEASE, releases);
      List<BuildReport> builds =
          replicas.stream().map(BuildReport::of).filter(it -> !it.findings().isEmpty()).toList();
      write(out, BUILD, List.of()); // unused, but readers find a section by its position
      write(out, Codec.STRING, List.copyOf(engines));
      write(out, BUILD, builds);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (bytes.size() > MAX_BYTES) {
      throw new IllegalStateException(
          "the report has %s bytes, and the limit is %s; use the host's metrics"
              .formatted(bytes.size(), MAX_BYTES));
    }
    return bytes.toByteArray();
  }

  /**
   * Reads what {@link #encode} wrote, and ignores the sections and findings that a later release
   * has added.
   *
   * @throws IOException if the bytes are malformed or too many
   */
  public static HostReport decode(byte[] bytes) throws IOException {
    try (InflaterInputStream inflated = new InflaterInputStream(new ByteArrayInputStream(bytes))) {
      DataInputStream in = streamOf(inflated.readNBytes(MAX_INFLATED_BYTES));
      HostReport report =
          new HostReport(
              in.readLong(),
              read(in, REPLICA),
              read(in, SHARD),
              read(in, Codec.LONG),
              read(in, CATALOG).get(0),
              read(in, DETAILS),
              read(in, COPY),
              read(in, CHECK),
              read(in, ZONE),
              read(in, UNFINISHED),
              read(in, RELEASE),
              List.of());
      read(in, BUILD);
      report.engines.addAll(read(in, Codec.STRING));
      Map<Long, Map<String, String>> builds = new TreeMap<>();
      read(in, BUILD).forEach(each -> builds.put(each.group(), each.findings()));
      report.replicas.replaceAll(
          each -> BuildReport.replaceIn(each, builds.getOrDefault(each.group(), Map.of())));
      return report;
    } catch (RuntimeException e) {
      throw new IOException("malformed host report: " + e, e);
    }
  }

  /** Each value has a length, so that a reader can skip what it does not know. */
  private static <T> void write(DataOutputStream out, Codec<T> codec, List<T> values)
      throws IOException {
    out.writeInt(values.size());
    for (T value : values) {
      Codec.BYTES.write(codec.encode(value), out);
    }
  }

  private static <T> List<T> read(DataInputStream in, Codec<T> codec) throws IOException {
    List<T> values = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      values.add(codec.read(streamOf(Codec.BYTES.read(in))));
    }
    return values;
  }

  private static DataInputStream streamOf(byte[] bytes) {
    return new DataInputStream(new ByteArrayInputStream(bytes));
  }
}
