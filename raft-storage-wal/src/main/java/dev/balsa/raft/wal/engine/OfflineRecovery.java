// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.LogBackup;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.DirectorySwap;
import dev.balsa.raft.wal.segment.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Recovers a cluster from the data directory of a stopped member, when the members cannot form a
 * quorum by themselves.
 *
 * <p>Every operation locks the directory and throws a {@link WalException} if it is in use. Those
 * that change it need disk space for a second copy of the log, keep the old files in {@code
 * before-recovery-N} inside it, and assign a new cluster id, so that members that were left out are
 * refused. After a crash the directory has the old log or the new one, or does not open until the
 * operation is repeated. The database of a durable state machine is bound to the new id at the next
 * start.
 *
 * <p><b>Threads.</b> Immutable; any thread.
 */
@NullMarked
public final class OfflineRecovery {
  private final WalConfig config;
  private final boolean isDryRun;
  private final boolean acceptsLoss;

  private OfflineRecovery(WalConfig config, boolean isDryRun, boolean acceptsLoss) {
    this.config = config;
    this.isDryRun = isDryRun;
    this.acceptsLoss = acceptsLoss;
  }

  /** For this directory of the real file system. */
  public static OfflineRecovery of(Path directory) {
    return of(WalConfig.of(directory));
  }

  /** For the configured directory. */
  public static OfflineRecovery of(WalConfig config) {
    return new OfflineRecovery(config, false, false);
  }

  /** Whether operations only check and report, and write nothing. Default false. */
  public OfflineRecovery withDryRun(boolean dryRun) {
    return new OfflineRecovery(config, dryRun, acceptsLoss);
  }

  /**
   * Whether forcing, exporting and replaying accept a directory with {@linkplain
   * RecoveryReport#losses losses}. Each group then keeps its entries up to the first unreadable
   * one. Default false.
   */
  public OfflineRecovery withDataLossAccepted(boolean accepted) {
    return new OfflineRecovery(config, isDryRun, accepted);
  }

  /**
   * Finds the directory to recover from. Corrupt ones count as far as they can be read.
   *
   * @throws WalException if they belong to different clusters
   */
  public static LogComparison compare(List<WalConfig> directories) throws IOException {
    List<RecoveryReport> logs = new ArrayList<>();
    Map<Path, Map<Long, OfflineGroup>> groups = new TreeMap<>();
    for (WalConfig directory : directories) {
      RecoveryReport log =
          of(directory)
              .run(
                  false,
                  opened -> {
                    RecoveryReport report = unchanged(opened, List.of());
                    groups.put(report.directory(), opened.groups);
                    return report;
                  });
      logs.add(log);
      if (log.clusterId() != logs.get(0).clusterId()) {
        throw new WalException(
            String.format(
                Locale.ROOT,
                "%s belongs to cluster %x and %s to cluster %x; compare members of one cluster",
                logs.get(0).directory(),
                logs.get(0).clusterId(),
                log.directory(),
                log.clusterId()));
      }
    }
    return new LogComparison(logs, groups);
  }

  /**
   * Completes a forced membership or address change that a crash interrupted, so that the directory
   * opens again. Does nothing if there is none, or in a dry run.
   */
  public void finishInterrupted() throws IOException {
    DirectorySwap swap = new DirectorySwap(config);
    if (!isDryRun && swap.isUnfinished()) {
      AutoCloseable lock = DataDirectory.lock(config);
      try {
        swap.finish();
      } finally {
        DataDirectory.unlock(lock);
      }
    }
  }

  /**
   * Lets the groups start again that this member stopped because it took their founding for a
   * second, accidental one. Stop the other founding's members first, or they are stopped again.
   * Unlike the other operations it keeps the cluster id and rewrites no log.
   */
  public RecoveryReport reinstate() throws IOException {
    return open(
        !isDryRun,
        log -> {
          DirectoryState state = StateFile.stateOf(config, log.identity);
          if (state.supersededGroups().isEmpty()) {
            return unchanged(log, List.of("no group here was stopped as a second founding"));
          }
          if (!isDryRun) {
            StateFile.of(log.identity, state.superseded(List.of())).write(config);
            config
                .fileSystem()
                .copyOwner(config.directory(), config.directory().resolve(StateFile.NAME));
          }
          return unchanged(log, List.of());
        });
  }

  /** Reports what can be read, and changes nothing. */
  public RecoveryReport inspect() throws IOException {
    return run(false, log -> unchanged(log, List.of()));
  }

  /** As {@link #forceMembership(Members)}, with this member alone at its current address. */
  public RecoveryReport forceMembership() throws IOException {
    return run(!isDryRun, log -> force(log, alone(log)));
  }

  /**
   * Makes this member's whole log, committed or not, that of a new cluster with these members in
   * every group. Call it for one directory only. This member is the only voter at first. The others
   * must join with empty directories, and become voters when they have caught up.
   *
   * @param members must include this one. Known members keep their note, client address and
   *     priority unless one is given
   * @throws IllegalArgumentException if this member is not among them, or two share an address
   * @throws WalException if there are losses that were not accepted
   */
  public RecoveryReport forceMembership(Members members) throws IOException {
    Reconfigurations.requireUsable(members);
    return run(!isDryRun, log -> force(log, members));
  }

  /** A new cluster without groups would only keep the member from joining any other. */
  private static void requireGroups(OfflineLog log) throws WalException {
    if (log.groups.isEmpty()) {
      throw new WalException(
          log.config.directory()
              + " holds no data of any group. Use another member's directory, or a backup");
    }
  }

  private static Members alone(OfflineLog log) throws WalException {
    requireGroups(log);
    long id = log.identity.member().id();
    for (OfflineGroup group : log.groups.values()) {
      Member self = group.membership().member(id);
      if (self != null && !Reconfigurations.hasSharedAddress(self)) {
        return Members.none().and(id, Members.addressOf(self), "");
      }
    }
    throw new WalException(
        "no current configuration in "
            + log.config.directory()
            + " has the address of member "
            + Long.toUnsignedString(id)
            + "; name the member and its address");
  }

  private RecoveryReport force(OfflineLog log, Members members) throws IOException {
    MemberId self = log.identity.member();
    requireSelf(log, members);
    requireGroups(log);
    requireAccepted(log);
    List<String> warnings = tailWarnings(log);
    Map<Long, Membership> forced = new TreeMap<>();
    for (OfflineGroup group : log.groups.values()) {
      Membership old = group.membership();
      if (isShard(log, group)) {
        // Forced, it would serve an empty or partial copy as the whole shard.
        if (group.last().index() == 0) {
          forced.put(group.id(), Membership.NONE);
          warnings.add(
              "shard " + group.id() + " is lost: this member has received none of its data");
          continue;
        }
        if (!acceptsLoss
            && !(old.isVoter(self.id()) && old.member(self.id()).memberId().matches(self))) {
          warnings.add(
              "shard "
                  + group.id()
                  + " will not serve: this member's copy has no vote, and may be partial. To use it, run 'balsa-admin recover' later, or force with --accept-data-loss");
          continue;
        }
      }
      forced.put(group.id(), Reconfigurations.forced(self, members.membership(), old));
      if (!old.isVoter(self.id())) {
        warnings.add("this member was no voter of group " + group.id() + ", and may be far behind");
      }
    }
    warnings.add(
        "former members that still run may go on serving their clients as a separate cluster; stop"
            + " them, and empty their directories before they join");
    // Random, so that forcing two copies of one directory gives two clusters that refuse each
    // other.
    long clusterId = DataDirectory.incarnation(Surroundings.chance());
    LogRewriter.Change change = (group, old) -> forced.getOrDefault(group, old);
    return rewrite(log, new LogRewriter(log, clusterId, change, true), clusterId, warnings);
  }

  private static boolean isShard(OfflineLog log, OfflineGroup group) {
    return log.groups.containsKey(Shards.CATALOG_GROUP)
        && group.id() < Shards.CATALOG_GROUP
        && group.membership().members().stream().allMatch(Reconfigurations::hasSharedAddress);
  }

  /**
   * Gives members new addresses in every group. Stop all members, and call this for each with the
   * same ids and addresses; their logs may differ in length. The new cluster id follows from the
   * list, so a member with another list, or none, is refused until it gets the same one. Nothing is
   * lost, and repeating the call changes nothing.
   *
   * @param addresses must include this member. Notes and client addresses are kept unless given
   * @throws IllegalArgumentException if this member is not among them, or two share an address
   * @throws WalException if the directory is corrupt
   */
  public RecoveryReport setAddresses(Members addresses) throws IOException {
    Reconfigurations.requireUsable(addresses);
    return open(!isDryRun, log -> move(log, addresses));
  }

  private RecoveryReport move(OfflineLog log, Members addresses) throws IOException {
    requireSelf(log, addresses);
    // The member keeps its vote in the quorum, so it must keep all that it has acknowledged.
    if (!log.losses.isEmpty() || log.hasOtherSnapshot) {
      throw new WalException(
          config.directory()
              + " is corrupt, as 'wal verify' shows. Set the addresses of the other members, then"
              + " replace this one");
    }
    Membership wanted = addresses.membership();
    SortedSet<Long> known = new TreeSet<>();
    boolean isDifferent = false;
    for (OfflineGroup group : log.groups.values()) {
      Membership old = group.membership();
      old.members().forEach(member -> known.add(member.id()));
      isDifferent |= !Reconfigurations.readdressed(old, wanted).equals(old);
    }
    List<String> warnings = new ArrayList<>();
    for (long id : addresses.addresses().keySet()) {
      if (!known.remove(id)) {
        warnings.add(
            "this log has no member "
                + Long.toUnsignedString(id)
                + "; it is behind, or the id is wrong");
      }
    }
    known.forEach(
        id ->
            warnings.add(
                "member " + Long.toUnsignedString(id) + " is not listed and keeps its address"));
    long clusterId = Reconfigurations.movedClusterId(log.identity.clusterId(), addresses);
    if (clusterId == log.identity.clusterId() && !isDifferent) {
      return unchanged(log, warnings);
    }
    LogRewriter.Change change = (group, old) -> Reconfigurations.readdressed(old, wanted);
    return rewrite(log, new LogRewriter(log, clusterId, change, false), clusterId, warnings);
  }

  /**
   * Writes a {@link LogBackup} with every group's snapshot and all later commands, committed or
   * not. The directory is not changed.
   *
   * @param file must not exist
   * @throws WalException if there are losses that were not accepted
   */
  public RecoveryReport exportBackup(Path file) throws IOException {
    if (config.fileSystem().exists(file)) {
      throw new WalException(file + " exists already; choose another name");
    }
    return run(
        false,
        log -> {
          requireGroups(log);
          requireAccepted(log);
          List<String> warnings = tailWarnings(log);
          for (OfflineGroup group : log.groups.values()) {
            if (isDurable(log, group)) {
              warnings.add(
                  "the state of group "
                      + group.id()
                      + " is in its machine directory, which this backup lacks; copy that too");
            }
          }
          if (!isDryRun) {
            LogExport.write(log, file);
          }
          return unchanged(log, warnings);
        });
  }

  private static boolean isDurable(OfflineLog log, OfflineGroup group) throws IOException {
    if (group.snapshot().index() == 0) {
      return false;
    }
    try (SnapshotStore.Source snapshot = log.snapshotOf(group)) {
      return CommandReplay.markedIndex(PositionalInput.of(snapshot)) >= 0;
    }
  }

  /**
   * Gives a new, empty state machine what {@link LogBackup#restore} would, without a file between.
   * A group that the directory lacks leaves it empty.
   *
   * @throws WalException if there are losses that were not accepted
   */
  public RecoveryReport replay(long group, StateMachine<?> machine) throws IOException {
    return run(
        false,
        log -> {
          requireAccepted(log);
          OfflineGroup found = log.groups.get(group);
          if (found != null) {
            replay(log, found, machine);
          }
          return unchanged(log, List.of());
        });
  }

  private static void replay(OfflineLog log, OfflineGroup group, StateMachine<?> machine)
      throws IOException {
    if (group.snapshot().index() > 0) {
      try (SnapshotStore.Source snapshot = log.snapshotOf(group)) {
        CommandReplay.restore(group.id(), PositionalInput.of(snapshot), machine);
      }
    }
    CommandReplay.apply(
        machine,
        sink ->
            group.forEach(
                entries ->
                    entries.stream()
                        .filter(entry -> entry.type() == EntryType.NORMAL)
                        .forEach(entry -> sink.accept(entry.index(), entry.data()))));
  }

  private static List<String> tailWarnings(OfflineLog log) {
    List<String> warnings = new ArrayList<>();
    warnings.add("writes that other members acknowledged and this one had not received are lost");
    for (OfflineGroup group : log.groups.values()) {
      long commit = Math.max(group.hardState().commit(), group.snapshot().index());
      if (commit < group.last().index()) {
        warnings.add(
            "entries "
                + (commit + 1)
                + " to "
                + group.last().index()
                + " of group "
                + group.id()
                + " are kept, though they may never have been acknowledged");
      }
    }
    return warnings;
  }

  private void requireSelf(OfflineLog log, Members members) {
    long id = log.identity.member().id();
    if (!members.addresses().containsKey(id)) {
      throw new IllegalArgumentException(
          config.directory()
              + " belongs to member "
              + Long.toUnsignedString(id)
              + ", which is not in the list; add it");
    }
  }

  private void requireAccepted(OfflineLog log) throws WalException {
    if (!log.losses.isEmpty() && !acceptsLoss) {
      throw new WalException(
          config.directory()
              + " has lost data: "
              + String.join("; ", log.losses)
              + ". Use another member's directory, or keep what is readable by giving"
              + " --accept-data-loss to 'wal force-membership' or 'wal export'"
              + " (withDataLossAccepted in Java)");
    }
  }

  private static RecoveryReport unchanged(OfflineLog log, List<String> warnings) {
    return new RecoveryReport(log, warnings, log.identity.clusterId(), null);
  }

  private RecoveryReport rewrite(
      OfflineLog log, LogRewriter rewriter, long clusterId, List<String> warnings)
      throws IOException {
    if (isDryRun) {
      return unchanged(log, warnings);
    }
    DirectorySwap swap = new DirectorySwap(config);
    rewriter.stage(swap);
    log.close();
    return new RecoveryReport(log, warnings, clusterId, swap.swap());
  }

  private interface Operation {
    RecoveryReport apply(OfflineLog log) throws IOException;
  }

  private RecoveryReport run(boolean writes, Operation operation) throws IOException {
    return open(
        writes,
        log -> {
          LostState.applyTo(log);
          return operation.apply(log);
        });
  }

  private void requireRemainsOfLog() throws IOException {
    try {
      if (!DataDirectory.isFormatted(config)) {
        throw new WalException("there is no log in " + config.directory() + ". Correct the path");
      }
    } catch (WalException e) {
      // Without segments, the snapshots may still be worth keeping.
      if (!e.isDamage()) {
        throw e;
      }
    }
  }

  /** Runs the operation on the current log alone. */
  private RecoveryReport open(boolean writes, Operation operation) throws IOException {
    if (writes) {
      finishInterrupted();
    }
    requireRemainsOfLog();
    AutoCloseable lock = writes ? DataDirectory.lock(config) : DataDirectory.lockForReading(config);
    try {
      if (writes) {
        config
            .fileSystem()
            .copyOwner(config.directory(), config.directory().resolve(DataDirectory.LOCK));
      }
      try (OfflineLog log = OfflineLog.open(config)) {
        return operation.apply(log);
      }
    } finally {
      DataDirectory.unlock(lock);
    }
  }
}
