// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import static dev.balsa.raft.model.GatedFeature.CHECKPOINTS;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RestoreLayout;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.context.RestoredId;
import dev.balsa.raft.node.durable.RestoredFiles;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an empty host one of the founders of a cluster that begins with a backup's state. The host
 * does not run meanwhile.
 *
 * <p>Every founder stores the same first snapshot of a group. That is safe because the cluster id
 * is a hash of all that the snapshot depends on, so a host with any other state is refused at the
 * handshake. The first leader then draws a founding id, as for any new group.
 *
 * <p><b>Threads.</b> The caller's.
 */
@NullMarked
public record ClusterRestore(
    Backup backup,
    RestoreOptions options,
    long self,
    LogDirectory directory,
    @Nullable Path machineRoot,
    @Nullable Transport transport,
    boolean mayRepair) {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  static final String INTERRUPTED =
      "the restore of a backup into this data directory was interrupted; repeat it";

  private static final Pattern DATE = Pattern.compile("\\d{4}([-._/]\\d{1,2}){1,2}$");

  private static final int MAX_CHANGES = 1_024;

  /** Eight generations of indexes: one for a restore, and seven for recoveries after it. */
  private static final long RESTORE_STRIDE = 8L << 46;

  /** Above this index no strides are added, so that the log can still grow. */
  private static final long MAX_STRIDE_INDEX = 1L << 61;

  /**
   * Refuses a founder whose restore was killed between formatting the log and marking it, so that
   * only its cluster id shows the restore. Such founders would begin the cluster without its data.
   */
  public static void requireNotInterrupted(LogEngine log, long ownClusterId) throws IOException {
    long id = log.identity().clusterId();
    if (RestoredId.matches(id) && id != ownClusterId && LogDirectory.Contents.of(log).isUnused()) {
      throw new IllegalStateException(INTERRUPTED);
    }
  }

  /** Changes nothing before every check has passed. */
  public RestoreResult run(Members founders, String token, RestoreLayout layout)
      throws IOException {
    if (!founders.addresses().containsKey(self)) {
      throw new IllegalArgumentException(
          "member %s is not among the founders %s; name it there, or let it join the restored cluster"
              .formatted(self, founders.addresses().keySet()));
    }
    requireService();
    boolean isFormatted = directory.isFormatted();
    long gap = continuesWithoutGap(founders, token, isFormatted) ? 0 : gapOf(token);
    long clusterId = clusterIdOf(founders, token, gap);
    if (isFormatted && isRestored(clusterId)) {
      LOG.info(
          "member {}: {} was restored here earlier, so nothing is changed and later writes remain",
          MemberId.text(self),
          backup);
      return RestoreResult.UNCHANGED;
    } else if (!isFormatted && machineRoot != null) {
      RestoredFiles.requireEmpty(machineRoot);
    }
    Map<Long, RestoreLayout.Group> groups = layout.groups(founders);
    Map<Long, SnapshotMetadata> own = new TreeMap<>();
    for (BackupPart part : backup.info().parts()) {
      requireSupported(part);
      RestoreLayout.Group group = groups.get(part.group());
      if (group != null && group.members().addresses().containsKey(self)) {
        RestoredFiles.requirePlace(machineRoot, part);
        own.put(part.group(), firstSnapshot(part, group.members(), clusterId, gap));
      }
    }
    // With the backup's state, an emptied host could not be repaired in a group that has since left
    // it, or of which it is the only voter.
    boolean isLost = hasRunWithAnotherDirectory(founders, clusterId);
    if (!isFormatted) {
      // A cluster that has run, or a restore that has begun, must keep the token that it has.
      if (!isLost) {
        requireOwnToken(token);
      }
      directory.format(clusterId, self);
    }
    try (LogEngine log = directory.open()) {
      DirectoryState state = stateOf(log);
      if (isLost && !state.isRestoring()) {
        LOG.warn(
            "member {}: the restored cluster has run with another directory of this member, so {} is out of date. The member starts empty, and is repaired by its peers",
            MemberId.text(self),
            backup);
        log.store(state.replacing(own.keySet()));
        return RestoreResult.LEFT_FOR_REPAIR;
      }
      // Started with only some of its groups, the host would found the others again, empty.
      mark(log, true);
      for (long group : List.copyOf(own.keySet())) {
        if (log.recover(group) != null) {
          own.remove(group);
        }
      }
      copy(log, groups, own);
      begin(log, own);
      mark(log, false);
    }
    LOG.info(
        "member {}: restored {} of service {}; {}, unless RestoreOptions or balsa.restore set a minimum term and index",
        MemberId.text(self),
        backup,
        backup.info().source().serviceText(),
        backup.info().describeFencing(token));
    if (!backup.info().omitted().isEmpty()) {
      LOG.warn(
          "{} leaves out shards {}, so they are LOST until each is restored or deleted",
          backup,
          backup.info().omitted());
    }
    return RestoreResult.RESTORED;
  }

  /** A hash of all that the first snapshots depend on. */
  private long clusterIdOf(Members founders, String token, long gap) {
    String choices =
        gap == 0 && options.floorIndex() == 0
            ? ""
            : "\0" + gap + " " + options.floorIndex() + " " + options.isNewService();
    long hash = founders.clusterId(token + "\0restored from " + backup.info().id() + choices);
    return RestoredId.of(hash);
  }

  /**
   * Whether this founder belongs to a restore that skipped no indexes, as preview 14 made it of a
   * backup below feature level 4. The gap is part of the cluster id, so it must stay.
   */
  private boolean continuesWithoutGap(Members founders, String token, boolean isFormatted)
      throws IOException {
    if (backup.info().source().isPermanent()) {
      return false;
    }
    long clusterId = clusterIdOf(founders, token, 0);
    return isFormatted
        ? directory.peek().clusterId() == clusterId
        : hasRunWithAnotherDirectory(founders, clusterId);
  }

  private boolean hasRunWithAnotherDirectory(Members founders, long clusterId) {
    return mayRepair
        && findCluster(founders, self, transport, answer -> answer.clusterId() == clusterId)
            .isPresent();
  }

  private void requireService() throws BackupException {
    BackupPart.Source source = backup.info().source();
    if (source.service() == 0) {
      LOG.warn("{} has no service id; make sure that it is a backup of this service", backup);
    } else if (options.service() != 0 && options.service() != source.service()) {
      throw new BackupException(
          BackupException.Reason.UNSUITABLE,
          "%s is a backup of service %s, not of service %016x; use another backup"
              .formatted(backup, source.serviceText(), options.service()));
    }
  }

  /**
   * Nothing but the token distinguishes two restores of one backup. Without a number in it, both
   * would continue at the same term and index, and so issue the same fencing tokens.
   */
  private void requireOwnToken(String token) {
    // The day of a date would count as the number, and falls again in the next month.
    boolean lacksNumber =
        backup.info().restoreNumber(token).isEmpty() || DATE.matcher(token).find();
    if (token.isBlank() || (lacksNumber && options.floorIndex() == 0)) {
      throw new InvalidOptionException(
          "token",
          "a restore needs a cluster token that ends in a number from 1 to 999 and not in a date, or fencing tokens could repeat, but the token is '%s'; use restore-1 for this service's first restore, restore-2 for the next, and so on. Pass it to bootstrap(members, token), as balsa.cluster-token, or to balsa-admin as --token"
              .formatted(token));
    }
  }

  /**
   * How many indexes to skip, so that fencing tokens exceed those of recoveries since the backup,
   * and those of restores whose token ends in a lower number. Founders share nothing else that
   * rises.
   */
  private long gapOf(String token) {
    return (backup.info().restoreNumber(token).orElse(0) + 1) * RESTORE_STRIDE;
  }

  /**
   * The restored cluster that this emptied founder belongs to, if another founder says so. Its id
   * cannot be derived without the backup.
   */
  public static OptionalLong findRestored(Members founders, long self, Transport transport) {
    // The address keeps a member with a mistyped peer from taking its id's place in another
    // service.
    String address = Members.addressOf(Addresses.normalized(founders, transport).member(self));
    return findCluster(
        founders,
        self,
        transport,
        answer ->
            RestoredId.matches(answer.clusterId()) && address.equals(answer.addresses().get(self)));
  }

  /** A cluster that has already run with another directory of this member. */
  private static OptionalLong findCluster(
      Members founders,
      long self,
      @Nullable Transport transport,
      Predicate<Introduction> isWanted) {
    for (Map.Entry<Long, String> founder : founders.addresses().entrySet()) {
      try {
        if (transport != null && founder.getKey() != self) {
          Introduction answer = transport.ask(founder.getValue());
          if (isWanted.test(answer) && answer.bound().contains(self)) {
            return OptionalLong.of(answer.clusterId());
          }
        }
      } catch (IOException e) {
        LOG.debug("founder {} does not answer; it may not have started yet", founder.getKey(), e);
      }
    }
    return OptionalLong.empty();
  }

  /** Whether the directory holds this restore, finished; throws if it holds anything else. */
  private boolean isRestored(long clusterId) throws IOException {
    LogDirectory.Contents found = directory.peek();
    if (found.clusterId() != clusterId || found.memberId() != self) {
      throw new BackupException(
          BackupException.Reason.TARGET_NOT_EMPTY,
          "the data directory holds %s of member %s in cluster %s; move it and the machine directory away, or restore into others"
              .formatted(
                  found.isUnused() ? "an unfinished restore or an unused log" : "the data",
                  MemberId.text(found.memberId()),
                  Long.toHexString(found.clusterId())));
    }
    return !found.isUnused();
  }

  static void requireSupported(BackupPart part) throws BackupException {
    if (part.featureLevel() > HostSettings.FEATURE_LEVEL) {
      throw new BackupException(
          BackupException.Reason.TOO_NEW,
          "group %s of the backup is at feature level %s, and this release supports level %s; use the newer release"
              .formatted(part.group(), part.featureLevel(), HostSettings.FEATURE_LEVEL));
    }
  }

  /** It is far above the backup's index, so no session id of the old cluster is issued again. */
  private SnapshotMetadata firstSnapshot(
      BackupPart part, Members members, long clusterId, long gap) {
    Membership first = members.membership();
    if (transport != null) {
      Addresses.require(members, transport);
      first = Addresses.normalized(members, transport);
    }
    int level = Math.max(part.featureLevel(), part.isDurable() ? CHECKPOINTS.level() : 0);
    long highest = Math.max(part.index(), options.floorIndex());
    if (highest <= MAX_STRIDE_INDEX) {
      highest += gap;
    }
    long index = new Founding(clusterId, 1).successor(highest, clusterId).index();
    boolean keepsOrigin =
        part.source().isPermanent()
            && backup.info().source().isPermanent()
            && !options.isNewService();
    return new SnapshotMetadata(
        new EntryId(firstTerm(index), index),
        first
            .withFeatureLevel(level)
            .withLeaseReads(part.leaseReads())
            .withOrigin(keepsOrigin ? part.source().origin() : 0));
  }

  /**
   * Terms are fencing tokens, so they must not start again. Each generation of indexes gets 2^23 of
   * them, which keeps the highest below the jump that a new member accepts.
   */
  static long firstTerm(long index) {
    return Founding.generationOf(index) << 23;
  }

  private static void mark(LogEngine log, boolean isUnfinished) throws IOException {
    log.store(stateOf(log).restoring(isUnfinished));
  }

  private static DirectoryState stateOf(LogEngine log) throws IOException {
    return Objects.requireNonNull(log.directoryState(), "the log has no directoryState()");
  }

  private void copy(
      LogEngine log, Map<Long, RestoreLayout.Group> groups, Map<Long, SnapshotMetadata> own)
      throws IOException {
    List<RestoredFiles> written = new ArrayList<>();
    backup.read(
        part -> {
          SnapshotMetadata first = own.get(part.group());
          if (first == null) {
            return FileSink.NONE;
          }
          RestoredFiles files = new RestoredFiles(log, machineRoot, part.group(), part, first);
          written.add(files);
          Optional<StateMachine.Snapshot> replacement =
              Objects.requireNonNull(groups.get(part.group())).snapshot();
          if (replacement.isEmpty()) {
            return files;
          }
          ByteArrayOutputStream bytes = new ByteArrayOutputStream();
          replacement.get().writeTo(bytes);
          files.accept(
              BackupPart.SNAPSHOT, bytes.size(), new ByteArrayInputStream(bytes.toByteArray()));
          return FileSink.NONE;
        });
    for (RestoredFiles files : written) {
      files.commit();
    }
  }

  private static void begin(LogEngine log, Map<Long, SnapshotMetadata> own) throws IOException {
    List<GroupChange> changes = new ArrayList<>();
    own.forEach((group, first) -> changes.add(GroupChange.bootstrap(group, first)));
    for (int from = 0; from < changes.size(); from += MAX_CHANGES) {
      LogEngine.Submission write =
          log.submitChanges(changes.subList(from, Math.min(changes.size(), from + MAX_CHANGES)));
      while (!write.advance()) {
        if (write.waitsForRoom()) {
          throw new IOException("the log's disk is full; free space, and repeat the restore");
        }
      }
    }
  }
}
