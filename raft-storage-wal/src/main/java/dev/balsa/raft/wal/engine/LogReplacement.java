// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import static dev.balsa.raft.model.GatedFeature.WITHDRAWALS;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.CorruptionErrors;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.recovery.TornWrite;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.SetAside;
import dev.balsa.raft.wal.segment.StateFile;
import dev.balsa.raft.wal.segment.StateFile.Stage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a log for repair, and replaces one that has lost state by an empty one with a new
 * incarnation. Files are renamed in place, because the directory may be a mount point. Each stage
 * is recorded in the {@link StateFile} before it begins, so the next start continues after a crash.
 */
@NullMarked
public final class LogReplacement {
  private static final Logger LOG = LoggerFactory.getLogger(LogReplacement.class);

  static final String BROKEN_LAST_WRITE =
      "its last write is corrupt, or was torn by a power cut under preview 14 or older. An intact"
          + " quorum repairs that; if there is none, start all hosts and run 'balsa-admin recover"
          + " --all' (in Java, RaftHost.recover), which keeps all that precedes that write. Below"
          + " feature level 3, run 'wal force-membership --accept-data-loss' instead";

  private final WalConfig config;
  private final FileSystem files;
  private final RandomGenerator random;

  public LogReplacement(WalConfig config, RandomGenerator random) {
    this.config = config;
    this.files = config.fileSystem();
    this.random = random;
  }

  /** True also for what is left of a log. */
  boolean isFormatted() throws IOException {
    try {
      return Wal.isFormatted(config);
    } catch (StateLostException e) {
      return true;
    }
  }

  public Wal open() throws IOException {
    return open(StateFile.readIfIntact(config));
  }

  /** The same, taking files that do not say whose they are for this member's. */
  public Wal open(long clusterId, long memberId) throws IOException {
    StateFile stored = StateFile.readIfIntact(config);
    MemberId assumed = new MemberId(memberId, 0);
    return open(
        stored != null
            ? stored
            : new StateFile(clusterId, assumed, Stage.DONE, DirectoryState.NEW, Map.of()));
  }

  private Wal open(@Nullable StateFile stored) throws IOException {
    if (stored != null && stored.stage() != Stage.DONE) {
      return replace(stored);
    }
    Wal wal;
    try {
      wal = LogOpener.open(config, null, true);
    } catch (StateLostException e) {
      // A sole voter rules a replacement out, but must not keep the other groups from resuming.
      StateFile replacement = hasGroupThatMayResume(e) ? null : plan(e, stored);
      if (!refuseIfOnlyShortened(e) && !refuseIfOnlyLastWriteIsBroken()) {
        return replace(replacement == null ? plan(e, stored) : replacement);
      }
      wal = Wal.open(config);
    }
    StateFile plan;
    try {
      plan = planIfRefused(wal);
    } catch (IOException | RuntimeException e) {
      wal.close();
      throw e;
    }
    if (plan == null) {
      return wal;
    }
    wal.close();
    return replace(plan);
  }

  private static boolean hasGroupThatMayResume(StateLostException lost) {
    return lost.configurations().values().stream()
        .anyMatch(
            last ->
                WITHDRAWALS.isOn(last.membership().featureLevel())
                    && last.membership().voters().size() > 1);
  }

  /**
   * A log that lacks only its end is readable, and may be a copy that was taken while its member
   * ran. Like any older copy it stays in place, refused, until peers show that it is not needed.
   *
   * @return false, with nothing changed, if the log does not open without its end file either
   */
  private boolean refuseIfOnlyShortened(StateLostException lost) throws IOException {
    Path end = config.directory().resolve(DurableEnd.NAME);
    AutoCloseable lock = DataDirectory.lock(config);
    try {
      LogIdentity identity = files.exists(end) ? identityWithout(end) : null;
      if (identity == null) {
        return false;
      }
      DirectoryState state = StateFile.stateOf(config, identity);
      if (state.refusal() == null) {
        String finding = String.valueOf(lost.getMessage());
        state = state.refused(HandshakeRefusal.OLDER_COPY, finding).needingProof(true);
      }
      // Durable first: without the end file, only this keeps the shortened log from voting.
      StateFile.of(identity, state).write(config);
      files.delete(end);
      files.syncDirectory(config.directory());
      return true;
    } finally {
      DataDirectory.unlock(lock);
    }
  }

  /**
   * A power cut under preview 14 or older can leave such a write on every member at once, so the
   * log must not be set aside before an intact quorum has answered. The write moves into a file of
   * its own, and the rest of the log stays in place, refused, for that answer or for a recovery.
   *
   * @return false, with nothing changed, if the log does not open without its last write either
   */
  private boolean refuseIfOnlyLastWriteIsBroken() throws IOException {
    AutoCloseable lock = DataDirectory.lock(config);
    try {
      TornWrite write = TornWrite.find(config);
      LogIdentity identity = write == null ? null : LogOpener.identityWithout(write, config, null);
      if (write == null || identity == null) {
        return false;
      }
      write.keep();
      DirectoryState state = StateFile.stateOf(config, identity);
      if (state.refusal() == null) {
        state = state.refused(HandshakeRefusal.OLDER_COPY, BROKEN_LAST_WRITE).needingProof(true);
      }
      // Durable first: the write may have held a vote, and only this keeps the log from voting.
      StateFile.of(identity, state.lackingLastWrite()).write(config);
      write.warn("its bytes are kept in " + write.file() + ", and the member waits for its peers");
      write.discardIn(files);
      return true;
    } finally {
      DataDirectory.unlock(lock);
    }
  }

  /** Rehearses a start without this file; null if the state is lost all the same. */
  private @Nullable LogIdentity identityWithout(Path file) throws IOException {
    FileSystem view = new RehearsalFileSystem(files);
    view.delete(file);
    WalConfig rehearsal = config.withFileSystem(view).withSpareExecutor(task -> {});
    try (Wal wal = LogOpener.open(rehearsal, null, false)) {
      return wal.identity();
    } catch (StateLostException e) {
      return null;
    }
  }

  private StateFile plan(StateLostException lost, @Nullable StateFile stored) throws IOException {
    MemberId member = lost.member() == null && stored != null ? stored.member() : lost.member();
    long clusterId =
        lost.clusterId() == 0 && stored != null ? stored.clusterId() : lost.clusterId();
    if (member == null || clusterId == 0) {
      throw beyondRepair(
          lost,
          "no file says whose directory this is. Move it away and start the member with an empty one");
    }
    Map<Long, Membership> groups = new TreeMap<>();
    lost.terms().keySet().forEach(group -> groups.put(group, Membership.NONE));
    lost.configurations().forEach((group, last) -> groups.put(group, last.membership()));
    String obstacle = DirectoryState.obstacleToRepair(member.id(), groups);
    if (obstacle != null) {
      throw beyondRepair(lost, obstacle);
    }
    LOG.warn("{} needs repair from peers: {}", config.directory(), lost.getMessage());
    Map<Long, Tombstone> deleted = new TreeMap<>(lost.tombstones());
    deleted.keySet().removeAll(lost.terms().keySet());
    DirectoryState before = stored == null ? DirectoryState.NEW : stored.state();
    return plan(clusterId, member, before, groups.keySet(), deleted);
  }

  private static WalException beyondRepair(StateLostException lost, String why) {
    Exception strict = lost.getCause() instanceof WalException cause ? cause : lost;
    // Its own remedy, to empty the directory, would destroy a sole voter's only copy.
    return CorruptionErrors.create(
        Damage.reason(strict) + ". It does not repair itself: " + why, lost);
  }

  /** Null if the log may be used, or cannot be repaired; the host then reports why. */
  private @Nullable StateFile planIfRefused(Wal wal) throws IOException {
    DirectoryState state = wal.directoryState();
    // A readable log may hold the last copy of a write, until peers have shown otherwise.
    if (state.refusal() == null || !state.isRepairable() || state.needsProof()) {
      return null;
    }
    Map<Long, Membership> groups = new TreeMap<>();
    for (long group : wal.storedGroups()) {
      groups.put(group, lastMembership(wal.recover(group)));
    }
    if (state.obstacleToSettingAside(wal.identity().member().id(), groups) != null) {
      return null;
    }
    LOG.warn("{} needs repair from peers: {}", config.directory(), state.finding());
    Map<Long, Tombstone> deleted = new TreeMap<>();
    wal.deletedGroups().forEach(group -> deleted.put(group, wal.tombstone(group)));
    return plan(
        wal.identity().clusterId(), wal.identity().member(), state, groups.keySet(), deleted);
  }

  private static Membership lastMembership(RecoveredLog log) {
    List<Entry> all = log.configurations();
    Entry last = all.isEmpty() ? null : all.get(all.size() - 1);
    return last == null || last.index() <= log.snapshot().index()
        ? log.snapshot().membership()
        : MembershipCodec.decode(last.id(), last.data());
  }

  private static StateFile plan(
      long clusterId,
      MemberId member,
      DirectoryState before,
      Set<Long> groups,
      Map<Long, Tombstone> deleted) {
    DirectoryState state = DirectoryState.NEW.replacing(before.formerGroups()).replacing(groups);
    return new StateFile(clusterId, member, Stage.SETTING_ASIDE, state, deleted);
  }

  private Wal replace(StateFile plan) throws IOException {
    config.requireConsistent();
    AutoCloseable lock = DataDirectory.lock(config);
    try {
      if (plan.stage() == Stage.SETTING_ASIDE) {
        plan.write(config);
        setAside(plan.member());
        new StateFile(
                plan.clusterId(), plan.member(), Stage.FORMATTING, plan.state(), plan.tombstones())
            .write(config);
      } else {
        deleteUnfinishedLog();
      }
      LogOpener.formatLocked(
          config,
          plan.clusterId(),
          new MemberId(plan.member().id(), DataDirectory.incarnation(random)),
          0);
    } finally {
      DataDirectory.unlock(lock);
    }
    Wal wal = Wal.open(config);
    try {
      LogRewriter.writeTombstones(wal, plan.tombstones());
      wal.store(plan.state());
    } catch (IOException | RuntimeException e) {
      wal.close();
      throw e;
    }
    LOG.warn(
        "{}: incarnation {} replaces {}, whose files are kept as {}*; delete them only when this member is a voter again and the cluster serves your data",
        config.directory(),
        wal.identity().member(),
        plan.member(),
        prefix(plan.member()));
    return wal;
  }

  private void deleteUnfinishedLog() throws IOException {
    // Read before the lock was held: another process may have finished and used the new log.
    StateFile current = StateFile.readIfIntact(config);
    if (current == null || current.stage() != Stage.FORMATTING) {
      throw new WalException(
          "another process has changed " + config.directory() + "; start this member again");
    }
    for (String name : files.list(config.directory())) {
      if (Segment.isSegmentName(name)) {
        files.delete(config.directory().resolve(name));
      }
    }
    files.syncDirectory(config.directory());
  }

  private static String prefix(MemberId old) {
    return SetAside.LOST_PREFIX + Long.toHexString(old.incarnation()) + "-";
  }

  private void setAside(MemberId old) throws IOException {
    Path snapshots = config.directory().resolve(DataDirectory.SNAPSHOTS);
    if (files.exists(snapshots)) {
      setAside(snapshots, name -> !name.startsWith(SetAside.LOST_PREFIX), old);
    }
    setAside(config.directory(), Segment::isSegmentName, old);
  }

  private void setAside(Path directory, Predicate<String> isOfLog, MemberId old)
      throws IOException {
    for (String name : files.list(directory)) {
      if (isOfLog.test(name)) {
        // The suffix keeps it from being taken for a segment or a snapshot.
        Path target = directory.resolve(prefix(old) + name + ".old");
        for (int number = 2; files.exists(target); number++) {
          target = directory.resolve(prefix(old) + name + "." + number + ".old");
        }
        files.rename(directory.resolve(name), target);
      }
    }
    files.syncDirectory(directory);
  }
}
