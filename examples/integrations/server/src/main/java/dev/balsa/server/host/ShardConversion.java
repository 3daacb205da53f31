// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.server.settings.Setting.CONVERT_TO_SHARDS;
import static dev.balsa.server.settings.Setting.RESTORE_FROM;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.shard.Shards;
import dev.balsa.server.settings.Settings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries out {@code balsa.convert-to-shards} at a host's start: decides from the directory whether
 * the host founds the catalog or joins it. {@link Shards.Builder#convert} does the rest.
 *
 * <p><b>Threads.</b> The one that starts the host.
 */
@NullMarked
public final class ShardConversion {
  private static final String PROPERTY = CONVERT_TO_SHARDS.property();
  private static final String HOW_TO_CONVERT =
      "to convert it, back it up and set %s=true on all hosts (see docs/4-operate/growing.md)"
          .formatted(PROPERTY);

  private final Settings settings;
  private final DataLayout layout;
  private @Nullable Members storedVoters;

  ShardConversion(Settings settings, DataLayout layout) {
    this.settings = settings;
    this.layout = layout;
  }

  boolean isAsked() {
    return settings.isOn(CONVERT_TO_SHARDS);
  }

  /** Refuses, before any write, a directory of one group that is not to be converted. */
  public void refuseUnasked() throws IOException {
    if (!isAsked()) {
      ShardDirectory.requireCatalogBeside(ShardDirectory.of(layout).groups(), HOW_TO_CONVERT);
    }
  }

  /** The same for an open log, which may have needed a repair before it could be read. */
  public void refuseUnasked(RaftHost host) {
    if (!isAsked()) {
      ShardDirectory.requireCatalogBeside(host.storedGroups(), HOW_TO_CONVERT);
    }
  }

  /**
   * Reads the directory, and returns the addresses through which the host joins; empty if it may
   * found the cluster. An empty host only joins: its catalog would never get the group's data.
   */
  List<String> prepare(long self, Members founders, List<String> seeds) throws IOException {
    ShardDirectory directory = ShardDirectory.of(layout);
    storedVoters = directory.founders();
    if (!directory.isEmpty() || !seeds.isEmpty() || settings.has(RESTORE_FROM)) {
      return seeds;
    }
    List<String> others =
        founders.addresses().entrySet().stream()
            .filter(founder -> founder.getKey() != self)
            .map(Map.Entry::getValue)
            .toList();
    require(
        !others.isEmpty(),
        PROPERTY,
        layout.root()
            + " holds no group to convert; correct balsa.data-dir, or remove this setting for a new service, and for an emptied member of a converted one");
    return others;
  }

  /** A restore has filled the directory since {@link #prepare}. */
  void onRestored() throws IOException {
    storedVoters = ShardDirectory.of(layout).founders();
  }

  /** Has the shards convert group 1, if the setting asks for that. */
  public void configure(RaftHost host, Shards.Builder<?, ?, ?> shards) {
    if (!isAsked()) {
      return;
    }
    shards.convert(1);
    if (storedVoters != null) {
      shards.founders(storedVoters);
    } else {
      ShardDirectory.requireCatalogBeside(
          host.storedGroups(),
          "its members are unknown, so let the program for one group repair it before the conversion");
    }
  }
}
