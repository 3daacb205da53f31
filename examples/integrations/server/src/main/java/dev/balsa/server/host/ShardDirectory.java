// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.raft.shard.Shards.CATALOG_GROUP;
import static dev.balsa.server.settings.Setting.CONVERT_TO_SHARDS;
import static dev.balsa.server.settings.Setting.DATA_DIR;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a data directory holds, as a sharded program needs to know before it writes: once it has
 * stored a catalog, the program for one group refuses the directory.
 *
 * @param groups the stored groups, without a catalog that has no entry yet
 * @param first the log of group 1, if that is the only one
 * @param isReadable false if the log is corrupt or in use; the start then repairs or reports that
 */
@NullMarked
record ShardDirectory(Set<Long> groups, @Nullable RecoveredLog first, boolean isReadable) {
  private static final String CONVERT = CONVERT_TO_SHARDS.property();

  /** Only reads. */
  static ShardDirectory of(DataLayout layout) throws IOException {
    WalConfig config = WalConfig.of(layout.log());
    try {
      return Wal.isFormatted(config)
          ? new LogInspector(config).read(ShardDirectory::of)
          : new ShardDirectory(Set.of(), null, true);
    } catch (WalException e) {
      return new ShardDirectory(Set.of(), null, false);
    }
  }

  private static ShardDirectory of(LogEngine log) throws IOException {
    Set<Long> groups = new TreeSet<>(log.storedGroups());
    RecoveredLog catalog = log.recover(CATALOG_GROUP);
    if (catalog != null && catalog.lastIndex() == 0) {
      groups.remove(CATALOG_GROUP);
    }
    return new ShardDirectory(groups, groups.equals(Set.of(1L)) ? log.recover(1) : null, true);
  }

  boolean isEmpty() {
    return isReadable && groups.isEmpty();
  }

  /**
   * A new catalog would start empty beside these groups, and their data would not be served. The
   * application's own groups have higher ids.
   */
  static void requireCatalogBeside(Set<Long> groups, String remedy) {
    require(
        groups.contains(CATALOG_GROUP) || groups.stream().allMatch(id -> id > CATALOG_GROUP),
        DATA_DIR.property(),
        "holds %s, and no shards; %s"
            .formatted(
                groups.equals(Set.of(1L)) ? "a service with one group" : "groups " + groups,
                groups.equals(Set.of(1L)) ? remedy : "start it with the program that wrote it"));
  }

  /** The voters of the only group, who found the catalog; null if there is nothing to convert. */
  @Nullable Members founders() {
    if (first == null) {
      return null;
    }
    Membership committed = first.snapshot().membership();
    Membership latest = committed;
    for (Entry entry : first.configurations()) {
      if (entry.index() > first.snapshot().index()) {
        latest = MembershipCodec.decode(entry.id(), entry.data());
        committed = entry.index() <= first.hardState().commit() ? latest : committed;
      }
    }
    // The hosts could disagree on the founders, and found two catalogs. A late entry that only
    // publishes a client address is harmless.
    require(
        !latest.isJoint()
            && voters(latest).equals(voters(committed))
            && ids(latest).equals(ids(committed)),
        CONVERT,
        "the membership change at index %s is unfinished, or not known here to be committed. Run the program for one group on all hosts until 'balsa-admin status' is healthy, send one command, and convert again. If another host has already begun to convert, restore the backup"
            .formatted(latest.id().index()));
    return voters(latest).isEmpty() ? null : foundersOf(latest);
  }

  /**
   * The catalog can publish no client address before its first election. Without the group's,
   * status could not find the hosts that this one waits for.
   */
  private static Members foundersOf(Membership group) {
    Members founders = Members.of(voters(group));
    for (long id : voters(group).keySet()) {
      founders = founders.withClientAddress(id, group.clientAddress(id).orElse(""));
    }
    return founders;
  }

  private static Set<Long> ids(Membership members) {
    return new TreeSet<>(members.members().stream().map(Member::id).toList());
  }

  private static Map<Long, String> voters(Membership members) {
    Map<Long, String> addresses = new TreeMap<>();
    members.members().stream()
        .filter(member -> members.isVoter(member.id()))
        .forEach(member -> addresses.put(member.id(), Members.addressOf(member)));
    return addresses;
  }
}
