// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static dev.balsa.raft.model.GatedFeature.WITHDRAWALS;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the replicas that take no part in their group while the rest of the host runs.
 *
 * <pre>
 * withdrawn  stored; the replica takes no message and serves nothing
 * resuming   it takes part under a {@link Permit}; a restart withdraws it again
 * intact     its log holds a committed entry of the permit's term
 * </pre>
 *
 * <p><b>Threads.</b> Any. Changes hold the directory's lock and wait for the disk, unless a method
 * says otherwise.
 */
@NullMarked
public final class Withdrawals {
  /**
   * The conditions under which a replica resumes.
   *
   * @param term above all in which it may have voted
   * @param floor it votes only for logs that reach this entry
   */
  public record Permit(long term, EntryId floor) {}

  private final OwnDirectory directory;
  private final LogEngine storage;
  private final EstablishedGroups established;
  private final Broadcast loops;
  private final Map<Long, Permit> permits = new ConcurrentHashMap<>();
  private final Map<Long, Contradiction> contradictions = new ConcurrentHashMap<>();
  private final Map<Long, Permit> caughtUp = new ConcurrentHashMap<>();
  private volatile boolean supersedesOtherStarts;

  Withdrawals(
      OwnDirectory directory, LogEngine storage, EstablishedGroups established, Broadcast loops) {
    this.directory = directory;
    this.storage = storage;
    this.established = established;
    this.loops = loops;
  }

  /** Not while the host can be rolled back to a release that would let withdrawn replicas vote. */
  public boolean isEnabled() {
    return WITHDRAWALS.isOn(established.ownLevel()) && !storedGroups().isEmpty();
  }

  /** Whether a finding about one group can leave other groups running. */
  public boolean canContain() {
    return isEnabled() && storedGroups().size() > 1;
  }

  /** Empty if the engine cannot list them. */
  public Set<Long> storedGroups() {
    try {
      return storage.storedGroups();
    } catch (UnsupportedOperationException e) {
      return Set.of();
    }
  }

  public boolean hasAny() {
    return !directory.state().withdrawnGroups().isEmpty() || !contradictions.isEmpty();
  }

  boolean isWithdrawn(long group) {
    return hasAny()
        && (contradictions.containsKey(group) || (isListed(group) && !permits.containsKey(group)));
  }

  /** Whether the replica is stored as withdrawn, which it still is while it resumes. */
  public boolean isListed(long group) {
    return directory.state().withdrawnGroups().contains(group);
  }

  /** Whether the directory's finding, if it has one, lets single groups resume. */
  public boolean mayResume() {
    return !directory.hasFinding() || (directory.isOlderCopy() && isEnabled());
  }

  /** Null unless the replica is resuming. */
  public @Nullable Permit permit(long group) {
    return permits.isEmpty() ? null : permits.get(group);
  }

  /** Whether this run has resumed an older copy, so that peers must forget the later starts. */
  public boolean supersedesOtherStarts() {
    return supersedesOtherStarts;
  }

  /** Withdraws one replica. */
  public void withdraw(long group, String finding) {
    synchronized (directory) {
      if (directory.hasFinding()) {
        return;
      }
      Set<Long> groups = new TreeSet<>(directory.state().withdrawnGroups());
      groups.add(group);
      permits.remove(group);
      directory.change(directory.state().withdrawing(groups, finding));
      if ((permits.isEmpty() && groups.containsAll(storedGroups())) || !isStored(groups)) {
        // No group uses this log any more, so it may be set aside.
        directory.refuse(HandshakeRefusal.OLDER_COPY, finding, Map.of());
      }
    }
  }

  /** Reads the list back, because the store may have failed. */
  private boolean isStored(Set<Long> groups) {
    try {
      DirectoryState stored = storage.directoryState();
      return stored != null && stored.withdrawnGroups().equals(groups);
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Withdraws a replica for this run, because its leader or its own log denies a committed entry.
   * Does not wait.
   */
  public void onContradiction(long group, Runbook problem, String description) {
    contradictions.putIfAbsent(group, new Contradiction(problem, description));
    loops.post(Broadcast.Receiver::onDirectoryChanged);
  }

  /** What was found, and under which name. */
  public record Contradiction(Runbook problem, String description) {}

  /** Null unless the replica's leader has denied a committed entry. */
  public @Nullable Contradiction contradiction(long group) {
    return contradictions.get(group);
  }

  void onHostFinding() {
    permits.clear();
  }

  /**
   * Lets one replica resume. A finding about the directory becomes one about each stored group.
   * Returns false if that cannot be stored.
   */
  public boolean resume(long group, Permit permit) {
    synchronized (directory) {
      if (!mayResume()) {
        return false;
      }
      DirectoryState state = directory.state();
      boolean isHostWide = directory.hasFinding();
      if (isHostWide || !isListed(group) || !state.isReplacement()) {
        Set<Long> groups = new TreeSet<>(isHostWide ? storedGroups() : state.withdrawnGroups());
        groups.add(group);
        // As a replacement, it founds no group that another directory of this member may have had.
        directory.change(state.withdrawing(groups, state.finding()).replacing(List.of()));
        if (!isStored(groups)) {
          return false;
        }
      }
      if (isHostWide) {
        supersedesOtherStarts = true;
        directory.change(directory.state().onceOutdated());
      }
      permits.put(group, permit);
      contradictions.remove(group);
      return true;
    }
  }

  /** Withdraws a resuming replica again. Does not wait. */
  public void revoke(long group, Permit permit) {
    permits.remove(group, permit);
  }

  /** The log now covers all that the permit stands for. Does not wait. */
  public void onCaughtUp(long group, Permit permit) {
    caughtUp.put(group, permit);
  }

  /** Ends, in one write, the withdrawals of the replicas that have caught up or were deleted. */
  public void storeProgress() {
    synchronized (directory) {
      contradictions.keySet().removeIf(storage::isDeleted);
      DirectoryState state = directory.state();
      Set<Long> groups = new TreeSet<>(state.withdrawnGroups());
      if (!directory.hasFinding() && groups.removeIf(this::isOver)) {
        directory.change(state.withdrawing(groups, groups.isEmpty() ? "" : state.finding()));
        permits.keySet().retainAll(groups);
      }
    }
  }

  private boolean isOver(long group) {
    Permit fulfilled = caughtUp.remove(group);
    return storage.isDeleted(group) || (fulfilled != null && fulfilled.equals(permits.get(group)));
  }
}
