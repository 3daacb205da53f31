// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.server.settings.Setting.BACKUP_DIR;
import static dev.balsa.server.settings.Setting.DEV;
import static dev.balsa.server.settings.Setting.LEADER_ZONE;
import static dev.balsa.server.settings.Setting.NODE_ACCEPT_RELEASE;
import static dev.balsa.server.settings.Setting.NODE_APPLY_THREADS;
import static dev.balsa.server.settings.Setting.NODE_AUTOMATIC_SKIPS_PER_MINUTE;
import static dev.balsa.server.settings.Setting.NODE_BALANCE_LEADERS;
import static dev.balsa.server.settings.Setting.NODE_CHECKPOINT_BYTES_PER_SECOND;
import static dev.balsa.server.settings.Setting.NODE_EARLY_STATE_CHECK_INTERVAL;
import static dev.balsa.server.settings.Setting.NODE_ELECTION_TICKS;
import static dev.balsa.server.settings.Setting.NODE_ENTRY_CACHE_BYTES;
import static dev.balsa.server.settings.Setting.NODE_HEARTBEAT_TICKS;
import static dev.balsa.server.settings.Setting.NODE_INBOX_BYTES;
import static dev.balsa.server.settings.Setting.NODE_INBOX_CAPACITY;
import static dev.balsa.server.settings.Setting.NODE_LOOPS;
import static dev.balsa.server.settings.Setting.NODE_MAX_COMMAND_BYTES;
import static dev.balsa.server.settings.Setting.NODE_MAX_QUERY_ROWS;
import static dev.balsa.server.settings.Setting.NODE_MAX_QUERY_TIME;
import static dev.balsa.server.settings.Setting.NODE_MAX_REPORT_TIME;
import static dev.balsa.server.settings.Setting.NODE_REFUSE_WHEN_ODD;
import static dev.balsa.server.settings.Setting.NODE_REPAIR;
import static dev.balsa.server.settings.Setting.NODE_REQUEST_TIMEOUT;
import static dev.balsa.server.settings.Setting.NODE_SLEEP_AFTER_TICKS;
import static dev.balsa.server.settings.Setting.NODE_SLOW_THRESHOLD;
import static dev.balsa.server.settings.Setting.NODE_SNAPSHOT_EVERY;
import static dev.balsa.server.settings.Setting.NODE_SNAPSHOT_EVERY_BYTES;
import static dev.balsa.server.settings.Setting.NODE_STATE_CHECK_INTERVAL;
import static dev.balsa.server.settings.Setting.NODE_STRICT;
import static dev.balsa.server.settings.Setting.NODE_TICK;
import static dev.balsa.server.settings.Setting.NODE_TRAILING_BYTES;
import static dev.balsa.server.settings.Setting.NODE_TRAILING_ENTRIES;
import static dev.balsa.server.settings.Setting.PEER_COMPRESS_SNAPSHOTS;
import static dev.balsa.server.settings.Setting.PEER_EVENT_LOOP_THREADS;
import static dev.balsa.server.settings.Setting.PEER_MAX_FRAME_BYTES;
import static dev.balsa.server.settings.Setting.PRESET;
import static dev.balsa.server.settings.Setting.REMOTE_BIND_SESSIONS;
import static dev.balsa.server.settings.Setting.REMOTE_MAX_CALLS_PER_CONNECTION;
import static dev.balsa.server.settings.Setting.REMOTE_MAX_CONNECTIONS;
import static dev.balsa.server.settings.Setting.REMOTE_MAX_MESSAGE_BYTES;
import static dev.balsa.server.settings.Setting.REMOTE_MAX_REQUESTS;
import static dev.balsa.server.settings.Setting.REMOTE_MAX_WATCHES;
import static dev.balsa.server.settings.Setting.REMOTE_MAX_WATCH_BYTES;
import static dev.balsa.server.settings.Setting.REMOTE_MEMORY_BYTES;
import static dev.balsa.server.settings.Setting.REMOTE_SESSION_SHARE_PERCENT;
import static dev.balsa.server.settings.Setting.REPLACE_AFTER;
import static dev.balsa.server.settings.Setting.RESTORE_MIN_INDEX;
import static dev.balsa.server.settings.Setting.RESTORE_MIN_TERM;
import static dev.balsa.server.settings.Setting.RESTORE_NEW_SERVICE;
import static dev.balsa.server.settings.Setting.RESTORE_SERVICE;
import static dev.balsa.server.settings.Setting.WAL_SEGMENT_BYTES;
import static dev.balsa.server.settings.Setting.WAL_SPARE_SEGMENTS;
import static dev.balsa.server.settings.Setting.ZONE;
import static dev.balsa.server.settings.SettingException.naming;

import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.netty.TransportOptions;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.settings.Settings;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Turns settings into the library's options, which check their own ranges. */
@NullMarked
public final class LibraryOptions {
  private static final long REWIND_BYTES = 256L << 20;

  /** A kept entry takes up to 48 bytes of heap, and too many would make a restart impossible. */
  private static final long HEAP_BYTES_PER_ENTRY = 1024;

  private LibraryOptions() {}

  /** A setting that has a value overrides the preset. */
  public static NodeOptions node(Settings settings) {
    NodeOptions.Builder options =
        settings.isOn(PRESET) ? NodeOptions.builder().preset() : NodeOptions.builder();
    // First and one at a time, so that an error names its property.
    naming(ZONE.property(), () -> options.zone(Objects.toString(settings.text(ZONE), "")).build());
    naming(LEADER_ZONE.property(), () -> options.leaderZones(settings.list(LEADER_ZONE)).build());
    if (settings.has(NODE_APPLY_THREADS)) {
      options.applyThreads(settings.count(NODE_APPLY_THREADS));
    }
    options.repair(settings.isOn(NODE_REPAIR));
    if (settings.has(NODE_STRICT)) {
      options.strict(settings.isOn(NODE_STRICT));
    }
    if (settings.has(NODE_STATE_CHECK_INTERVAL)) {
      options.stateCheckInterval(settings.duration(NODE_STATE_CHECK_INTERVAL));
    }
    if (settings.has(NODE_EARLY_STATE_CHECK_INTERVAL)) {
      options.earlyStateCheckInterval(settings.duration(NODE_EARLY_STATE_CHECK_INTERVAL));
    }
    if (settings.has(BACKUP_DIR)) {
      // A rewind needs the log since a backup.
      options.trailingBytes(REWIND_BYTES);
      options.trailingEntries(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_ENTRY);
    }
    if (settings.has(NODE_TRAILING_ENTRIES)) {
      options.trailingEntries(settings.number(NODE_TRAILING_ENTRIES));
    }
    if (settings.has(NODE_TRAILING_BYTES)) {
      options.trailingBytes(settings.number(NODE_TRAILING_BYTES));
    }
    options
        .tick(settings.duration(NODE_TICK))
        .electionTicks(settings.count(NODE_ELECTION_TICKS))
        .heartbeatTicks(settings.count(NODE_HEARTBEAT_TICKS))
        .requestTimeout(settings.duration(NODE_REQUEST_TIMEOUT))
        .inboxCapacity(settings.count(NODE_INBOX_CAPACITY))
        .inboxBytes(settings.number(NODE_INBOX_BYTES))
        .maxCommandBytes(settings.intBytes(NODE_MAX_COMMAND_BYTES))
        .entryCacheBytes(settings.number(NODE_ENTRY_CACHE_BYTES))
        .snapshotEvery(settings.number(NODE_SNAPSHOT_EVERY))
        .snapshotEveryBytes(settings.number(NODE_SNAPSHOT_EVERY_BYTES))
        .loops(settings.count(NODE_LOOPS))
        .sleepAfterTicks(settings.count(NODE_SLEEP_AFTER_TICKS))
        .balanceLeaders(settings.isOn(NODE_BALANCE_LEADERS))
        .checkpointBytesPerSecond(settings.number(NODE_CHECKPOINT_BYTES_PER_SECOND))
        .slowThreshold(settings.duration(NODE_SLOW_THRESHOLD))
        .maxQueryTime(settings.duration(NODE_MAX_QUERY_TIME))
        .maxQueryRows(settings.number(NODE_MAX_QUERY_ROWS))
        .maxReportTime(settings.duration(NODE_MAX_REPORT_TIME))
        .acceptRelease(Objects.toString(settings.text(NODE_ACCEPT_RELEASE), "").strip())
        .refuseWhenOdd(settings.isOn(NODE_REFUSE_WHEN_ODD))
        .checkRelease(!settings.isOn(DEV))
        .automaticSkipsPerMinute(settings.count(NODE_AUTOMATIC_SKIPS_PER_MINUTE))
        .build();
    // Last, because its minimum depends on the timers.
    naming(
        REPLACE_AFTER.property(),
        () -> options.replaceAfter(settings.duration(REPLACE_AFTER)).build());
    return options.build();
  }

  public static TransportOptions transport(Settings settings, TransportOptions options) {
    return options
        .maxFrameBytes(settings.intBytes(PEER_MAX_FRAME_BYTES))
        .eventLoopThreads(settings.count(PEER_EVENT_LOOP_THREADS))
        .compressSnapshots(settings.isOn(PEER_COMPRESS_SNAPSHOTS));
  }

  static RemoteServer.Builder remote(Settings settings, RemoteServer.Builder server) {
    if (settings.isOn(REMOTE_BIND_SESSIONS)) {
      server.bindSessions();
    } else if (settings.has(REMOTE_BIND_SESSIONS)) {
      server.shareSessions();
    }
    if (settings.has(REMOTE_MAX_CALLS_PER_CONNECTION)) {
      server.maxCallsPerConnection(settings.count(REMOTE_MAX_CALLS_PER_CONNECTION));
    }
    if (settings.has(REMOTE_MEMORY_BYTES)) {
      server.memoryBytes(settings.number(REMOTE_MEMORY_BYTES));
    }
    if (settings.has(REMOTE_SESSION_SHARE_PERCENT)) {
      server.sessionSharePercent(settings.count(REMOTE_SESSION_SHARE_PERCENT));
    }
    return server
        .maxMessageBytes(settings.intBytes(REMOTE_MAX_MESSAGE_BYTES))
        .maxConnections(settings.count(REMOTE_MAX_CONNECTIONS))
        .maxRequests(settings.count(REMOTE_MAX_REQUESTS))
        .maxWatches(settings.count(REMOTE_MAX_WATCHES))
        .maxWatchBytes(settings.number(REMOTE_MAX_WATCH_BYTES));
  }

  static WalConfig wal(Settings settings, Path directory) {
    return WalConfig.of(directory)
        .withSegmentBytes(settings.intBytes(WAL_SEGMENT_BYTES))
        .withSpareSegments(settings.count(WAL_SPARE_SEGMENTS));
  }

  static RestoreOptions restore(Settings settings) {
    RestoreOptions options =
        new RestoreOptions(
            0,
            settings.isOn(RESTORE_NEW_SERVICE),
            false,
            settings.number(RESTORE_MIN_TERM),
            settings.number(RESTORE_MIN_INDEX));
    String service = settings.text(RESTORE_SERVICE);
    return service == null || service.isBlank() ? options : options.ofService(service.strip());
  }
}
