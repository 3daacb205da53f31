// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.Settings;
import dev.balsa.server.settings.Syntax;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.unit.DataSize;

/**
 * The {@code balsa.*} properties. The parameter comments become the metadata that IDEs show.
 *
 * <p>Durations are written as {@code 500ms}, {@code 1h30m} or {@code PT10S}. Sizes are written as
 * {@code 64MB} or {@code 64 MiB}, and all their units are powers of 1024. Maps of members from
 * several sources are merged, so {@code BALSA_MEMBERS_2} overrides one entry.
 *
 * @param enabled Whether to start Balsa.
 * @param id This member's id, 1 or more. Required without balsa.pods.address.
 * @param dataDir Directory for the log and the databases. Required.
 * @param machineDir Directory for the databases. By default machines in balsa.data-dir.
 * @param members Founding members, each as id=host:port, or a map from id to host:port; the same
 *     text on all of them.
 * @param clusterToken Distinguishes clusters that have the same founding members.
 * @param restoreFrom Backup file from which an empty founding member is restored as it starts.
 * @param importFrom An existing SQLite file, on a copy of which the only founder starts the group.
 * @param convertToShards Whether a ShardedService makes the stored group of a GroupService shard 1.
 * @param preset Whether to use four apply threads, and to turn on strict mode in a cluster that
 *     began without it.
 * @param requireAllFounders Whether later groups need all their founders for the first election, as
 *     a cluster's first group does.
 * @param join Peer addresses of existing members, in place of balsa.members.
 * @param joinTimeout How long the start waits for one of them to answer.
 * @param zone This host's failure domain, such as eu-west-1a.
 * @param leaderZone Zones in which leaders should run, the best first; none resets the priorities.
 * @param replaceAfter Time after which a silent host is replaced by a spare; 0 for never.
 * @param probes Whether the application's liveness and readiness follow Balsa's.
 * @param maxLoopStall Time after which a blocked event loop fails liveness; 0 for never.
 * @param backup Scheduled backups.
 * @param pods One configuration for all pods of a StatefulSet.
 * @param peer The port for other members.
 * @param remote The port for clients.
 * @param node Timers, limits and threads.
 * @param wal The write-ahead log.
 * @param metrics The meters.
 */
@NullMarked
@ConfigurationProperties(prefix = "balsa", ignoreUnknownFields = false)
record BalsaProperties(
    @DefaultValue("true") boolean enabled,
    @Nullable Long id,
    @Nullable String dataDir,
    @Nullable String machineDir,
    @DefaultValue List<String> members,
    @Nullable String clusterToken,
    @Nullable String restoreFrom,
    @Nullable String importFrom,
    @DefaultValue("false") boolean convertToShards,
    @DefaultValue("false") boolean preset,
    @DefaultValue("false") boolean requireAllFounders,
    @DefaultValue List<String> join,
    @DefaultValue("30s") Duration joinTimeout,
    @Nullable String zone,
    @DefaultValue List<String> leaderZone,
    @DefaultValue("0s") Duration replaceAfter,
    @DefaultValue("true") boolean probes,
    @DefaultValue("0s") Duration maxLoopStall,
    @DefaultValue Backup backup,
    @DefaultValue Restore restore,
    @DefaultValue Pods pods,
    @DefaultValue Peer peer,
    @DefaultValue Remote remote,
    @DefaultValue Node node,
    @DefaultValue Log wal,
    @DefaultValue Metrics metrics) {

  BalsaProperties {
    dataDir = stripped(dataDir);
    machineDir = stripped(machineDir);
    clusterToken = stripped(clusterToken);
    restoreFrom = Syntax.unquoted(restoreFrom);
    importFrom = Syntax.unquoted(importFrom);
    members = Syntax.addresses(members);
    join = Syntax.addresses(join);
    zone = Syntax.unquoted(zone);
    leaderZone = Syntax.addresses(leaderZone);
  }

  /**
   * Scheduled backups of a GroupService.
   *
   * @param dir Directory for the backups, which members may share. Without one, none are taken.
   * @param interval Time between this member's backups.
   * @param keep How many backups this member keeps.
   */
  record Backup(
      @Nullable String dir, @DefaultValue("1h") Duration interval, @DefaultValue("24") int keep) {
    Backup {
      dir = Syntax.unquoted(dir);
    }
  }

  /**
   * The options of balsa.restore-from; the same on all founders.
   *
   * @param service Id of the service that the backup must be of. By default any.
   * @param newService Whether the restored cluster gets its own service id, as a staging copy
   *     should.
   * @param minTerm Terms continue above this one.
   * @param minIndex Log indexes and session ids continue above this one.
   */
  record Restore(
      @Nullable String service,
      @DefaultValue("false") boolean newService,
      @DefaultValue("0") long minTerm,
      @DefaultValue("0") long minIndex) {}

  /**
   * One configuration for all pods of a StatefulSet.
   *
   * @param address Peer address of each pod, as host:port with {ordinal} in place of its ordinal.
   *     Replaces balsa.id, balsa.members and balsa.join.
   * @param founders How many pods found the cluster; 0 once it exists, so that none ever does.
   * @param name This pod's name, which ends in its ordinal. By default the host name.
   * @param retiredIds Ids that were removed from the cluster. Their pods use an id 1000 higher.
   */
  record Pods(
      @Nullable String address,
      @DefaultValue("3") int founders,
      @Nullable String name,
      @DefaultValue List<Long> retiredIds) {
    Pods {
      address = Syntax.unquoted(address);
      name = Syntax.unquoted(name);
    }
  }

  /**
   * The port for other members.
   *
   * @param bind Listen address, as host:port. By default this member's address in balsa.members.
   * @param sslBundle SSL bundle with this member's key and the CAs of the members, for mutual TLS.
   * @param plaintext Whether to allow an address other than loopback without TLS.
   * @param maxFrameBytes Largest frame; equal on all members.
   * @param eventLoopThreads Network threads.
   * @param compressSnapshots Whether to compress snapshot transfers to and from this member.
   */
  record Peer(
      @Nullable String bind,
      @Nullable String sslBundle,
      @DefaultValue("false") boolean plaintext,
      @DefaultValue("8MB") DataSize maxFrameBytes,
      @DefaultValue("1") int eventLoopThreads,
      @DefaultValue("false") boolean compressSnapshots) {
    Peer {
      bind = Syntax.unquoted(bind);
      sslBundle = Syntax.unquoted(sslBundle);
    }
  }

  /**
   * The gRPC port for clients and balsa-admin.
   *
   * @param bind Listen address, as host:port. Without one, the port is not opened.
   * @param httpBind Listen address for commands and queries in plain HTTP, as host:port.
   * @param advertise Address at which clients reach this host. By default the listen address.
   * @param hostNames Further DNS names by which clients call the HTTP port without TLS, such as
   *     that of a proxy.
   * @param sslBundle SSL bundle with this server's key and the CAs of the clients, for mutual TLS.
   * @param clientSslBundle SSL bundle of the RemoteClient bean, with a client's key and the CAs of
   *     the servers. By default this server's bundle.
   * @param plaintext Whether to allow an address other than loopback without TLS.
   * @param admins Common names of the client certificates that may administer.
   * @param allowAnyAdmin Whether every client may administer, which includes deleting shards.
   * @param maxMessageBytes Largest request or reply.
   * @param maxConnections Most client connections.
   * @param maxCallsPerConnection Open gRPC calls of a connection, beyond which its client queues.
   * @param maxRequests Most requests in flight.
   * @param maxWatches Most watches that wait for a change.
   * @param maxWatchBytes Memory for those watches.
   * @param memoryBytes Memory for all clients' requests and responses; by default a quarter of the
   *     maximum heap.
   * @param sessionSharePercent Part of a group's session table that one caller may take; 100, or 50
   *     in strict mode or with bound sessions.
   * @param bindSessions Whether only the certificate subject that opened a session may use it. By
   *     default that holds with TLS, from feature level 9 on.
   * @param defaultShard Shard for commands and queries that name none. By default they are refused.
   */
  record Remote(
      @Nullable String bind,
      @Nullable String httpBind,
      @Nullable String advertise,
      @DefaultValue List<String> hostNames,
      @Nullable String sslBundle,
      @Nullable String clientSslBundle,
      @DefaultValue("false") boolean plaintext,
      @DefaultValue List<String> admins,
      @DefaultValue("false") boolean allowAnyAdmin,
      @DefaultValue("4MB") DataSize maxMessageBytes,
      @DefaultValue("1024") int maxConnections,
      @Nullable Integer maxCallsPerConnection,
      @DefaultValue("8192") int maxRequests,
      @DefaultValue("8192") int maxWatches,
      @DefaultValue("64MB") DataSize maxWatchBytes,
      @Nullable DataSize memoryBytes,
      @Nullable Integer sessionSharePercent,
      @Nullable Boolean bindSessions,
      @Nullable Long defaultShard) {
    Remote {
      bind = Syntax.unquoted(bind);
      httpBind = Syntax.unquoted(httpBind);
      advertise = Syntax.unquoted(advertise);
      sslBundle = Syntax.unquoted(sslBundle);
      clientSslBundle = Syntax.unquoted(clientSslBundle);
      hostNames = stripped(hostNames);
      admins = stripped(admins);
    }
  }

  /**
   * The commonly changed {@link NodeOptions}.
   *
   * @param tick Unit of Raft's timers.
   * @param electionTicks Election timeout, in ticks; at least twice the heartbeat interval.
   * @param heartbeatTicks Heartbeat interval, in ticks.
   * @param requestTimeout Longest wait for a leader and a quorum. A command can wait longer for a
   *     slow state machine.
   * @param inboxCapacity Most open requests.
   * @param inboxBytes Most bytes in open proposals.
   * @param maxCommandBytes Largest command.
   * @param entryCacheBytes Size of the entry cache, for all groups together.
   * @param snapshotEvery Entries between a group's snapshots; 0 disables automatic snapshots.
   * @param snapshotEveryBytes Log growth between snapshots, for all groups together.
   * @param trailingEntries Entries kept below each group's snapshot for lagging followers; 10000,
   *     or one per KiB of heap with balsa.backup.dir.
   * @param trailingBytes Most bytes kept below the snapshots, for all groups together; 16MB, or
   *     256MB with balsa.backup.dir.
   * @param loops Event-loop threads.
   * @param applyThreads Threads that run state machines; 1, or 4 with the preset.
   * @param sleepAfterTicks Idle ticks after which a shard stops its heartbeats; 0 disables.
   * @param balanceLeaders Whether to spread leaders evenly over the hosts.
   * @param checkpointBytesPerSecond Download rate of checkpoints; 0 for no limit.
   * @param repair Whether to repair corrupt or lost storage from peers instead of stopping.
   * @param strict False allows unsafe schemas, and a new cluster without strict mode.
   * @param stateCheckInterval How often replicas are compared; 6h, or 0 for never.
   * @param earlyStateCheckInterval Least time between the extra checks of a small state that has
   *     changed; 0 for none, or 1m unless state-check-interval is set.
   * @param slowThreshold Time in one command or query from which it is logged.
   * @param maxQueryTime Time after which a query fails; 0 for no limit.
   * @param maxQueryRows Most rows that a query may fetch; 0 for no limit.
   * @param maxReportTime Time after which a report fails; 0 for no limit.
   * @param automaticSkipsPerMinute How many commands for which apply has thrown on every member a
   *     group may skip by itself in any minute; 0 to halt instead.
   * @param acceptRelease Hash of a build to run in place of the group's, as a refused start has
   *     printed it.
   * @param refuseWhenOdd Whether a member takes no calls while a state check names it as odd.
   */
  record Node(
      @DefaultValue("100ms") Duration tick,
      @DefaultValue("10") int electionTicks,
      @DefaultValue("1") int heartbeatTicks,
      @DefaultValue("5s") Duration requestTimeout,
      @DefaultValue("16384") int inboxCapacity,
      @DefaultValue("64MB") DataSize inboxBytes,
      @DefaultValue("4MB") DataSize maxCommandBytes,
      @DefaultValue("64MB") DataSize entryCacheBytes,
      @DefaultValue("100000") long snapshotEvery,
      @DefaultValue("64MB") DataSize snapshotEveryBytes,
      @Nullable Long trailingEntries,
      @Nullable DataSize trailingBytes,
      @DefaultValue("1") int loops,
      @Nullable Integer applyThreads,
      @DefaultValue("20") int sleepAfterTicks,
      @DefaultValue("true") boolean balanceLeaders,
      @DefaultValue("0B") DataSize checkpointBytesPerSecond,
      @DefaultValue("true") boolean repair,
      @Nullable Boolean strict,
      @Nullable Duration stateCheckInterval,
      @Nullable Duration earlyStateCheckInterval,
      @DefaultValue("100ms") Duration slowThreshold,
      @DefaultValue("0s") Duration maxQueryTime,
      @DefaultValue("0") long maxQueryRows,
      @DefaultValue("5m") Duration maxReportTime,
      @DefaultValue("0") int automaticSkipsPerMinute,
      @Nullable String acceptRelease,
      @Nullable Boolean refuseWhenOdd) {}

  /**
   * The write-ahead log.
   *
   * @param segmentBytes Size of a segment file. Two spares are preallocated.
   * @param spareSegments Segments kept for reuse.
   */
  record Log(@DefaultValue("64MB") DataSize segmentBytes, @DefaultValue("4") int spareSegments) {}

  /**
   * The Micrometer meters.
   *
   * @param perGroup Whether to add meters with a tag for each group.
   * @param perPeer Whether to add meters with a tag for each peer.
   */
  record Metrics(@DefaultValue("false") boolean perGroup, @DefaultValue("false") boolean perPeer) {}

  /** A properties file keeps trailing blanks, which would name another directory or cluster. */
  private static @Nullable String stripped(@Nullable String text) {
    return text == null || text.isBlank() ? null : text.strip();
  }

  private static List<String> stripped(List<String> texts) {
    return texts.stream().map(String::strip).filter(text -> !text.isEmpty()).toList();
  }

  /** These properties without those that only Spring has. */
  Settings toSettings() {
    Map<Setting, Object> values = new EnumMap<>(Setting.class);
    collect("balsa", this, values);
    return new Settings(values);
  }

  private static void collect(String name, @Nullable Object value, Map<Setting, Object> values) {
    if (value instanceof Record section) {
      for (RecordComponent part : section.getClass().getRecordComponents()) {
        Method accessor = part.getAccessor();
        ReflectionUtils.makeAccessible(accessor);
        collect(
            name + "." + part.getName(), ReflectionUtils.invokeMethod(accessor, section), values);
      }
    } else if (value != null) {
      Object plain = value instanceof DataSize size ? size.toBytes() : value;
      Setting.named(name).ifPresent(setting -> values.put(setting, plain));
    }
  }
}
