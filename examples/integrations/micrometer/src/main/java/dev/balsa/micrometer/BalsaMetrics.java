// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.wal.Wal;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a host's metrics with Micrometer, under the prefix {@code balsa}. Close it with the
 * host: until then its meters hide those of a successor with the same tags.
 *
 * <p><b>Threads.</b> Safe for any thread. Once a second, one daemon thread adds and removes the
 * meters of types, groups and peers. Values are read when the registry asks for them.
 */
@NullMarked
public final class BalsaMetrics implements MeterBinder, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BalsaMetrics.class);

  private final HostMetrics host;
  private final @Nullable NettyTransport transport;
  private final @Nullable Wal wal;
  private final @Nullable ShardMeters shards;
  private final Tags tags;
  private final List<Function<MeterSet, TaggedMeters>> taggedKinds = new ArrayList<>();
  private final List<MeterSet> totals = new ArrayList<>();
  private final List<TaggedMeters> tagged = new ArrayList<>();
  private final List<TypeMeters> types = new ArrayList<>();
  private final List<Source> sources = new ArrayList<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(BalsaMetrics::daemon);

  private BalsaMetrics(Builder builder) {
    host = builder.host;
    transport = builder.transport;
    wal = builder.wal;
    shards = builder.shards;
    tags = builder.tags;
    Supplier<Stream<RaftNode<?>>> nodes = builder.nodes;
    taggedKinds.add(parent -> new ReleaseMeters(parent, nodes));
    if (builder.perGroup) {
      taggedKinds.add(builder.groups);
    }
    if (builder.perPeer) {
      NettyTransport peers = builder.transport;
      if (peers == null) {
        throw new IllegalStateException("perPeer(true) needs the transport; call transport(...)");
      }
      taggedKinds.add(parent -> new PeerMeters(parent, peers));
    }
  }

  /** For a host and all its groups. */
  public static Builder of(RaftHost host) {
    return new Builder(
        host.metrics(),
        parent -> new GroupMeters(parent, host::runningGroups, host::find),
        () -> host.runningGroups().stream().flatMap(id -> host.find(id).stream()));
  }

  /** For a node that has its host to itself. */
  public static Builder of(RaftNode<?> node) {
    return new Builder(
        node.metrics(),
        parent -> new GroupMeters(parent, () -> Set.of(node.group()), id -> Optional.of(node)),
        () -> Stream.of(node));
  }

  /**
   * Registers the meters. It may be called for several registries.
   *
   * @throws IllegalStateException after {@link #close}
   */
  @Override
  public synchronized void bindTo(MeterRegistry registry) {
    if (timer.isShutdown()) {
      throw new IllegalStateException("this BalsaMetrics is closed; build a new one");
    }
    MeterSet meters = new MeterSet(registry, tags);
    totals.add(meters);
    host.visit(meters);
    meters.gauge("heap_live_percent", "Share of the heap in live objects", HeapUse::livePercent);
    if (transport != null) {
      transport.visitMetrics(meters);
    }
    if (wal != null) {
      register(meters, wal);
    }
    sources.forEach(source -> source.register(meters));
    if (shards != null) {
      shards.register(meters);
    }
    if (types.isEmpty()) {
      var _ = timer.scheduleWithFixedDelay(this::refresh, 1, 1, TimeUnit.SECONDS);
    }
    types.add(new TypeMeters(meters, host));
    taggedKinds.forEach(kind -> tagged.add(kind.apply(meters)));
    refresh();
  }

  /**
   * Adds the metrics of another component, such as {@code remoteServer::visitMetrics}, to the
   * registries that are bound now or later.
   *
   * @return removes them again; run it when that component closes
   */
  public synchronized Runnable include(Consumer<MetricVisitor> metrics) {
    Source source = new Source(metrics, new ArrayList<>());
    sources.add(source);
    totals.forEach(source::register);
    return () -> exclude(source);
  }

  private synchronized void exclude(Source source) {
    sources.remove(source);
    source.sets.forEach(MeterSet::remove);
  }

  private record Source(Consumer<MetricVisitor> metrics, List<MeterSet> sets) {
    void register(MeterSet host) {
      MeterSet meters = host.sibling();
      sets.add(meters);
      metrics.accept(meters);
    }
  }

  /** Without isStorageLow, which updates a cache that belongs to the log's writer. */
  private static void register(MeterSet meters, Wal wal) {
    meters.gauge("wal_segments", "Segment files, excluding spares", wal::segmentCount);
    meters.gauge("wal_free_bytes", "Usable space on the log's disk", wal::freeBytes);
    meters.gauge("wal_trimmed_bytes", "Torn write removed at startup", wal::trimmedBytes);
    meters.gauge("wal_storage_full", "1 if the disk is full", () -> wal.isStorageFull() ? 1 : 0);
    meters.gauge(
        "wal_repair_pending",
        "1 if a corrupt segment is yet to be set aside",
        () -> wal.hasRepairWork() ? 1 : 0);
  }

  private synchronized void refresh() {
    try {
      tagged.forEach(TaggedMeters::refresh);
      types.forEach(TypeMeters::refresh);
    } catch (RuntimeException e) {
      // An exception would cancel the timer silently.
      LOG.warn("cannot register the meters of a type, group or peer", e);
    }
  }

  /** Removes the meters from all registries and stops the thread. The host goes on. */
  @Override
  public synchronized void close() {
    timer.shutdown();
    tagged.forEach(meters -> meters.retain(Set.of()));
    tagged.clear();
    types.clear();
    List.copyOf(sources).forEach(this::exclude);
    totals.forEach(MeterSet::remove);
    totals.clear();
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "balsa-metrics");
    thread.setDaemon(true);
    return thread;
  }

  /** Selects the metrics; by default only the host's totals. Not thread-safe. */
  public static final class Builder {
    private final HostMetrics host;
    private final Function<MeterSet, TaggedMeters> groups;
    private final Supplier<Stream<RaftNode<?>>> nodes;
    private @Nullable NettyTransport transport;
    private @Nullable Wal wal;
    private @Nullable ShardMeters shards;
    private Tags tags = Tags.empty();
    private boolean perGroup;
    private boolean perPeer;

    private Builder(
        HostMetrics host,
        Function<MeterSet, TaggedMeters> groups,
        Supplier<Stream<RaftNode<?>>> nodes) {
      this.host = host;
      this.groups = groups;
      this.nodes = nodes;
    }

    /** Adds the transport's totals. */
    public Builder transport(NettyTransport transport) {
      this.transport = Objects.requireNonNull(transport, "transport");
      return this;
    }

    /** Adds the gauges of a log that the caller opened. */
    public Builder wal(Wal wal) {
      this.wal = Objects.requireNonNull(wal, "wal");
      return this;
    }

    /**
     * Adds the gauges of a log that the host opened.
     *
     * @throws IllegalStateException if no host has started on it
     */
    public Builder wal(ObservedLog log) {
      return wal(log.wal());
    }

    /**
     * Adds gauges for lost and blocked shards, and for replicas that do not run. Reading the first
     * two lists the catalog in the background, and returns the count of the previous listing.
     */
    public Builder shards(Shards<?, ?, ?> shards) {
      this.shards = new ShardMeters(Objects.requireNonNull(shards, "shards"));
      return this;
    }

    /** Whether each running group gets ten gauges with the tag {@code group}. Default: false. */
    public Builder perGroup(boolean perGroup) {
      this.perGroup = perGroup;
      return this;
    }

    /** Whether each peer gets nine meters with the tag {@code peer}. Default: false. */
    public Builder perPeer(boolean perPeer) {
      this.perPeer = perPeer;
      return this;
    }

    /** Tags for every meter. Hosts that share a registry need different ones. Default: none. */
    public Builder tags(Iterable<Tag> tags) {
      this.tags = Tags.of(tags);
      return this;
    }

    /**
     * Returns a binder that is not bound yet.
     *
     * @throws IllegalStateException with {@link #perPeer} and no {@link #transport}
     */
    public BalsaMetrics build() {
      return new BalsaMetrics(this);
    }
  }
}
