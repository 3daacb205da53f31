// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this host's {@link DirectoryState}, and turns a finding into the exception that stops it.
 *
 * <p><b>Threads.</b> Any. A method that changes the state waits for the disk.
 */
@NullMarked
public final class OwnDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final String RESTART =
      "start the member again: it sets its files aside and repairs itself from its peers";

  /** What to do about an older copy without repair. */
  public static final String REMEDY =
      "start it on its latest directory; if that is gone, remove the member and add it anew under another id, with an empty directory";

  private final LogEngine storage;
  private final boolean isRepairOn;
  private final Set<Long> announced = ConcurrentHashMap.newKeySet();
  private final Mailbox worker;
  private final AtomicInteger suspensions = new AtomicInteger();
  private final Map<Long, Long> databaseIndexes = new ConcurrentHashMap<>();
  private final Map<Long, DirectoryState.Results> unstoredResults = new TreeMap<>();
  private final Broadcast loops;
  private final Withdrawals withdrawals;
  private volatile DirectoryState state;

  /** Why the state could not be stored; null if it is durable. */
  private volatile @Nullable IOException storeFailure;

  /** A finding that holds for this run only; null if there is none. */
  private volatile @Nullable String suspicion;

  private volatile Runnable proofSearch = () -> {};

  OwnDirectory(
      LogEngine storage,
      boolean isRepairOn,
      Mailbox worker,
      Broadcast loops,
      EstablishedGroups established) {
    this.withdrawals = new Withdrawals(this, storage, established, loops);
    this.loops = loops;
    this.worker = worker;
    this.storage = storage;
    this.isRepairOn = isRepairOn;
    try {
      DirectoryState found = storage.directoryState();
      if (found == null) {
        // After a restart, the member would forget that it is out of date, and what it has skipped.
        throw new IllegalArgumentException(
            "the log engine %s keeps no DirectoryState, which feature level 8 needs; implement directoryState() and store(DirectoryState)"
                .formatted(storage.getClass().getName()));
      }
      this.state = found;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public DirectoryState state() {
    return state;
  }

  /** Whether messages may be taken: there is no finding, none on its way, and no unstored state. */
  public boolean isTrusted() {
    // In this order, because a suspension ends after its finding is set.
    return suspensions.get() == 0 && !hasFinding() && storeFailure == null;
  }

  /** Whether this directory is known to be out of date, so that nothing may be served from it. */
  public boolean hasFinding() {
    return state.refusal() != null || suspicion != null;
  }

  /** Whether nothing may be served from the replica of this group. */
  public boolean hasFinding(long group) {
    // In this order, because the groups are withdrawn before the directory's finding ends.
    return hasFinding() || withdrawals.isWithdrawn(group);
  }

  public Withdrawals withdrawals() {
    return withdrawals;
  }

  /** Whether the finding is only that the log may have forgotten votes and entries. */
  boolean isOlderCopy() {
    return awaitsProof() && suspicion == null && state.refusal() == HandshakeRefusal.OLDER_COPY;
  }

  /** What is wrong with this directory, for people; empty if nothing. */
  public String finding() {
    return state.refusal() != null ? state.finding() : Objects.requireNonNullElse(suspicion, "");
  }

  /**
   * As {@link #refuse} with repair on, but stores nothing until there is a proof. For what a wrong
   * mount would explain as well, so that a start with the right one is not affected.
   */
  public void suspect(String finding) {
    suspicion = finding;
    loops.post(Broadcast.Receiver::onDirectoryChanged);
  }

  /** Whether {@link #retry} is to be called from time to time. */
  public boolean isWaiting() {
    return storeFailure != null || awaitsProof() || withdrawals.hasAny();
  }

  /** Whether the member stays up to ask if its out-of-date log may be set aside. */
  public boolean awaitsProof() {
    return (state.refusal() == null ? suspicion != null : state.needsProof()) && mayRepair();
  }

  /** Names what asks the peers for the proof that a finding needs; run by the fetch worker. */
  public void onProofNeeded(Runnable search) {
    proofSearch = search;
  }

  /** Has the fetch worker store the state again, and ask for a missing proof. Does not wait. */
  public void retry() {
    worker.add(
        Task.of(
            () -> {
              maybeStoreAgain();
              proofSearch.run();
            }));
  }

  private synchronized void maybeStoreAgain() {
    if (storeFailure != null) {
      change(state);
    }
  }

  /** Takes effect at once. If the disk is full, the member abstains until a retry succeeds. */
  void change(DirectoryState next) {
    suspensions.incrementAndGet();
    state = next;
    try {
      storage.store(next);
      storeFailure = null;
    } catch (IOException e) {
      if (storeFailure == null) {
        LOG.warn(
            "member {} abstains until it can store the state of its directory; free disk space or correct the fault: {}",
            storage.identity().member(),
            e.toString());
      }
      storeFailure = e;
    } finally {
      suspensions.decrementAndGet();
    }
    loops.post(Broadcast.Receiver::onDirectoryChanged);
  }

  /**
   * Has the fetch worker run an action that may store a finding: no loop may wait for the disk, and
   * the log worker may be waiting for space. Until then the directory is not trusted.
   */
  public void suspendFor(Runnable action) {
    suspensions.incrementAndGet();
    worker.add(
        Task.of(
            () -> {
              action.run();
              suspensions.decrementAndGet();
            }));
  }

  /** Whether this member may be replaced under its id. */
  public boolean mayRepair() {
    return isRepairOn;
  }

  /**
   * Whether no peer can have this group's data. A replacement replays old configurations, in which
   * its predecessor may have been the only voter.
   */
  public boolean isSoleVoter(Status status) {
    Membership membership = status.membership();
    return membership.isSoleVoter(status.self().id())
        && (membership.binds(status.self()) || !state.formerGroups().contains(status.group()));
  }

  /** Notes this start, before any peer can see it. */
  public synchronized void onStart() {
    LogIdentity identity = storage.identity();
    if (identity.bootMark() == 0) {
      return;
    }
    state = state.started(Map.of(identity.bootEpoch(), identity.bootMark()));
    try {
      storage.store(state);
    } catch (IOException e) {
      // A member must start on a full disk. A start that is not on record is never held against it.
      LOG.warn("member {}: cannot record this start: {}", identity.member(), e.toString());
    }
  }

  /** Announces a call of {@link #replace}, so that one write serves many groups. Does not wait. */
  public void willReplace(long group) {
    announced.add(group);
  }

  /** Durably makes this directory a replacement in these groups; a failure changes nothing. */
  public synchronized void replace(Collection<Long> groups) throws IOException {
    if (!isReplacing(groups)) {
      DirectoryState next = replacing(groups);
      storage.store(next);
      state = next;
    }
  }

  /** As {@link #replace}, but after a failure the member abstains until a retry succeeds. */
  public synchronized void replaceOrAbstain(Collection<Long> groups) {
    if (!isReplacing(groups)) {
      change(replacing(groups));
    }
  }

  private boolean isReplacing(Collection<Long> groups) {
    return state.isReplacement() && state.formerGroups().containsAll(groups);
  }

  private DirectoryState replacing(Collection<Long> groups) {
    List<Long> batch = new ArrayList<>(announced);
    batch.forEach(announced::remove);
    batch.addAll(groups);
    return state.replacing(batch);
  }

  /**
   * Whether a replica can continue on this log when the directory turns out to replace a lost one.
   * Every founder of a restored cluster has the same first snapshot, because the cluster id is its
   * hash. That does not hold for an import, and a backup's other shards may have moved since.
   */
  public boolean holdsNothingOfItsOwn(Status status) {
    return status.last().index() == 0
        || (RestoredId.matches(storage.identity().clusterId())
            && !EstablishedGroups.hasHadLeader(status)
            && withdrawals.storedGroups().size() == 1);
  }

  /** Stores that a peer has refused this directory before any group had bound it. */
  public synchronized void onRefusedUnbound() {
    if (!state.wasRefused()) {
      change(state.onceRefused());
    }
  }

  /** Stores whether the replica of this group comes from an accidental founding. */
  public void setSuperseded(long group, boolean isSuperseded) {
    changeSuperseded(isSuperseded ? Set.of(group) : Set.of(), Set.of(group));
  }

  /** Changes {@link DirectoryState#supersededGroups} in one write. An addition wins. */
  public synchronized void changeSuperseded(Set<Long> added, Set<Long> removed) {
    Set<Long> groups = new TreeSet<>(state.supersededGroups());
    groups.removeAll(removed);
    groups.addAll(added);
    if (!groups.equals(state.supersededGroups())) {
      change(state.superseded(groups));
    }
  }

  /** Durably replaces the skips of this group; a failure changes nothing. */
  public synchronized void setSkips(long group, List<DirectoryState.Skip> skips)
      throws IOException {
    List<DirectoryState.Skip> all = new ArrayList<>(state.skips());
    all.removeIf(skip -> skip.group() == group || storage.isDeleted(skip.group()));
    all.addAll(skips);
    if (!all.equals(state.skips())) {
      DirectoryState next = state.skipping(all);
      storage.store(next);
      state = next;
    }
  }

  /** Keeps these for {@link #storeResults}, in place of the group's earlier ones. */
  public synchronized void onResults(DirectoryState.Results results) {
    unstoredResults.put(results.group(), results);
  }

  /** One write for all groups, as just before the log is closed. */
  public synchronized void storeResults() {
    if (unstoredResults.isEmpty()) {
      return;
    }
    state.results().forEach(each -> unstoredResults.putIfAbsent(each.group(), each));
    unstoredResults.keySet().removeIf(storage::isDeleted);
    try {
      DirectoryState next = state.withResults(unstoredResults.values());
      storage.store(next);
      state = next;
    } catch (IOException e) {
      // A full disk must not fail a stop that has lost nothing.
      LOG.warn(
          "cannot store the hashes that let the next build check its replay: {}", e.toString());
    }
  }

  /** The database of this group has applied this index, which the log lacks; 0 if it has not. */
  public void onDatabaseAhead(long group, long index) {
    databaseIndexes.put(group, index);
  }

  /** The index given to {@link #onDatabaseAhead}; otherwise 0. */
  public long databaseIndex(long group) {
    return databaseIndexes.getOrDefault(group, 0L);
  }

  /**
   * Stores that no group may use this directory.
   *
   * @param groups the last configuration of each group
   * @return the exception to stop with; null if the member goes on, serving nothing, until peers
   *     have shown that its log is no longer needed
   */
  public synchronized @Nullable PeerRefusalException refuse(
      HandshakeRefusal reason, String finding, Map<Long, Membership> groups) {
    if (state.refusal() == null) {
      change(state.refused(reason, finding).needingProof(true));
      withdrawals.onHostFinding();
    }
    return mayRepair() && staysUp(groups) ? null : withoutRepair(reason, finding, groups);
  }

  /**
   * Stores that the next start may set the log aside.
   *
   * @return the exception to stop with; null if that could not be stored yet
   */
  public synchronized @Nullable PeerRefusalException onProof() {
    HandshakeRefusal reason =
        Objects.requireNonNullElse(state.refusal(), HandshakeRefusal.OLDER_COPY);
    DirectoryState proven = state.refused(reason, finding()).needingProof(false);
    try {
      storage.store(proven);
    } catch (IOException e) {
      LOG.debug("the proof cannot be stored yet", e);
      return null;
    }
    state = proven;
    return new PeerRefusalException(reason, state.finding() + "; " + RESTART, true);
  }

  /** As {@link #refuse}, for an emptied directory that a peer would not accept as a replacement. */
  public synchronized PeerRefusalException refuseUnrepairable(String finding) {
    if (state.refusal() == null) {
      state = state.unrepairable();
    }
    return Objects.requireNonNull(refuse(HandshakeRefusal.WRONG_INCARNATION, finding, Map.of()));
  }

  /** The exception for a finding of an earlier run; null if there is none, or it awaits a proof. */
  public @Nullable PeerRefusalException storedRefusal(Map<Long, Membership> groups) {
    HandshakeRefusal reason = state.refusal();
    return reason == null || (awaitsProof() && staysUp(groups))
        ? null
        : withoutRepair(reason, state.finding(), groups);
  }

  /** A sole voter rules a new log out, but the other groups can resume on this one. */
  private boolean staysUp(Map<Long, Membership> groups) {
    return obstacle(groups) == null
        || (isOlderCopy()
            && withdrawals.isEnabled()
            && groups.values().stream().anyMatch(each -> each.voters().size() > 1));
  }

  /** Why repair cannot help a member with these configurations; null if it can. */
  public @Nullable String obstacle(Map<Long, Membership> groups) {
    return !state.isRepairable()
        ? "repair needs feature level 1, which the peer that refused it did not report"
        : state.obstacleToSettingAside(storage.identity().member().id(), groups);
  }

  private PeerRefusalException withoutRepair(
      HandshakeRefusal reason, String finding, Map<Long, Membership> groups) {
    String why = "";
    if (isRepairOn) {
      String obstacle = obstacle(groups);
      why =
          ". It does not repair itself: "
              + (obstacle != null
                  ? obstacle
                  : "that needs a writable log that was opened through LogDirectory.withRepair()");
    }
    PeerRefusalException refusal =
        new PeerRefusalException(reason, finding + "; " + REMEDY + why, finding + why);
    IOException unstored = storeFailure;
    if (unstored != null) {
      refusal.addSuppressed(unstored);
    }
    return refusal;
  }
}
