// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.trace.TraceEvent;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports the moments in which a replica is between two states, which random times seldom hit. */
@NullMarked
public final class Transitions {
  /** What has just happened at a replica. Feature levels and lease settings are configurations. */
  public enum Kind {
    CONFIGURATION_APPENDED,
    CONFIGURATION_COMMITTED,
    LIMITS_COMMITTED,
    VERSION_COMMITTED,
    SETTINGS_COMMITTED,
    /** Each step of a move is an entry of the catalog. */
    CATALOG_COMMITTED,
    STARTED_EMPTY,
    SNAPSHOT_OFFERED,
    SNAPSHOT_INSTALLED;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /** Called from within the host. */
  public interface Listener {
    void on(Kind kind, Machine machine, Watch replica);
  }

  private @Nullable Listener listener;

  /** Null to report no more. */
  public void listen(@Nullable Listener newListener) {
    listener = newListener;
  }

  /** The watch's view is still that of before the event. */
  void onTrace(Machine machine, Watch watch, TraceEvent event) {
    if (listener != null) {
      Kind kind = kindOf(watch, event);
      if (kind != null) {
        listener.on(kind, machine, watch);
      }
    }
  }

  private static @Nullable Kind kindOf(Watch watch, TraceEvent event) {
    if (event instanceof TraceEvent.Committed now) {
      return committed(watch, now.index());
    } else if (event instanceof TraceEvent.Configured) {
      return Kind.CONFIGURATION_APPENDED;
    } else if (event instanceof TraceEvent.Started started && started.lastIndex() == 0) {
      return Kind.STARTED_EMPTY;
    } else if (event instanceof TraceEvent.Received received
        && received.message() instanceof InstallSnapshot) {
      return Kind.SNAPSHOT_OFFERED;
    }
    return event instanceof TraceEvent.Reset || event instanceof TraceEvent.Restoring
        ? Kind.SNAPSHOT_INSTALLED
        : null;
  }

  private static @Nullable Kind committed(Watch watch, long commit) {
    NodeView view = watch.view();
    for (long index = view.commit() + 1; index <= commit; index++) {
      Kind kind =
          index == view.membership().id().index()
              ? Kind.CONFIGURATION_COMMITTED
              : settingOf(watch.observed().submitted().entry(index));
      if (kind != null) {
        return kind;
      }
    }
    return watch.group() == Shards.CATALOG_GROUP ? Kind.CATALOG_COMMITTED : null;
  }

  /**
   * Reads the version and kind bytes of docs/internals/session-format.md. An untyped command may
   * look the same, which only adds a fault.
   */
  private static @Nullable Kind settingOf(@Nullable Entry entry) {
    if (entry == null
        || entry.type() != EntryType.NORMAL
        || entry.data().length < 2
        || entry.data()[0] != 1) {
      return null;
    }
    return switch (entry.data()[1]) {
      case 6, 8 -> Kind.LIMITS_COMMITTED;
      case 11 -> Kind.VERSION_COMMITTED;
      case 12 -> Kind.SETTINGS_COMMITTED;
      default -> null;
    };
  }
}
