// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NanoClock;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The only way into a running group's {@link HostedNode}, which documents each method.
 *
 * <p>An idle group gets no ticks and takes part in no iteration. So before each input this class
 * gives the core the ticks that it has missed, and schedules the iteration that will take the
 * input's Ready. Payloads are never copied.
 *
 * <p><b>Threads.</b> The one that starts the group, then the loop's alone.
 */
@NullMarked
public final class GroupCore {
  private final HostedNode raw;

  /** Null until the loop has the group, whose first iteration takes what was input before. */
  private @Nullable Runnable touch;

  private @Nullable Runnable onProgress;

  /** Whether the group's iteration has begun, and will still take a Ready. */
  private boolean isCollecting;

  private boolean isStatusOld;
  private boolean wasRestoreRequested;

  /** The program has asked for a restore, and no snapshot has replaced the state since. */
  private boolean isStateSuspect;

  /** The first corrupt entry when this run began a recovery, or 0. */
  private long corruptAtRefounding;

  private LongSupplier recentCommit = () -> 0;
  private Supplier<@Nullable Refusal> beforeProposal = () -> null;
  private BooleanSupplier beforeRead = () -> true;

  /** The caller must not use {@code raw} afterwards. */
  public GroupCore(HostedNode raw) {
    this.raw = raw;
  }

  // ---------------------------------------------------------------- for the loop

  /**
   * The loop has the group. {@code touch} is its {@link GroupHandle#touch}; {@code onProgress}
   * takes its place when entries become durable or are applied, which concerns no idle part.
   */
  public void attach(Runnable touch, Runnable onProgress) {
    this.onProgress = onProgress;
    this.touch = touch;
  }

  /** An iteration begins. Inputs until {@link #takeReady} need no further one. */
  public void collect() {
    isCollecting = true;
  }

  /** What the inputs have led to; null if nothing. */
  public @Nullable Ready takeReady() {
    isCollecting = false;
    Ready ready = raw.hasReady() ? raw.readyNoCopy() : null;
    isStateSuspect &= ready == null || ready.restore() == null;
    return ready;
  }

  public void tick(long nowNanos, int ticks) {
    raw.observeClock(nowNanos);
    raw.advance(ticks);
  }

  /** Call it just before {@link #takeReady}. Reads the clock only if leases need it. */
  public void observe(NanoClock clock) {
    if (raw.needsClock()) {
      raw.observeClock(clock.nanoTime());
    }
  }

  /** Schedules no iteration: it causes no Ready, and reaches all groups of a host at once. */
  public void setEntryCacheBytes(long maxBytes) {
    raw.setEntryCacheBytes(maxBytes);
  }

  /** Has the status published at the end of the group's next iteration, even without a Ready. */
  public void invalidateStatus() {
    isStatusOld = true;
  }

  /** Whether the published status has become out of date since the last call. */
  public boolean pollStatusChange() {
    boolean wasOld = isStatusOld;
    isStatusOld = false;
    return wasOld;
  }

  // ---------------------------------------------------------------- inputs

  private HostedNode input() {
    return input(touch);
  }

  private HostedNode input(@Nullable Runnable schedule) {
    if (!isCollecting && schedule != null) {
      schedule.run();
    }
    return raw;
  }

  public void step(Message message) {
    // Publishing a status for each heartbeat would be most of the cost of an idle group.
    isStatusOld |= !(message instanceof Heartbeat || message instanceof HeartbeatResponse);
    input().stepNoCopy(message);
  }

  /** {@code check} runs before each {@link #propose}, after earlier checks, and can refuse it. */
  public void beforeProposal(Supplier<@Nullable Refusal> check) {
    Supplier<@Nullable Refusal> earlier = beforeProposal;
    beforeProposal =
        () -> {
          Refusal refusal = earlier.get();
          return refusal == null ? check.get() : refusal;
        };
  }

  public ProposeResult propose(List<byte[]> commands) {
    Refusal refusal = beforeProposal.get();
    return refusal == null ? proposeUnchecked(commands) : ProposeResult.refused(refusal);
  }

  public ProposeResult proposeUnchecked(List<byte[]> commands) {
    return input().proposeNoCopy(commands);
  }

  public @Nullable Refusal forward(RequestId first, List<byte[]> commands) {
    return input().forwardNoCopy(first, commands);
  }

  /** Sets what {@link #prepareRead} runs. */
  public void beforeRead(BooleanSupplier step) {
    beforeRead = step;
  }

  /** Called before clients' reads are served. Linearizable ones must wait while it is false. */
  public boolean prepareRead() {
    return beforeRead.getAsBoolean();
  }

  public @Nullable Refusal readIndex(RequestId request) {
    return input().readIndex(request);
  }

  /**
   * Sets the source of {@link HostedNode#setRecentCommit}, which is read whenever lag is judged.
   */
  public void judgeLagBy(LongSupplier recentCommit) {
    this.recentCommit = recentCommit;
  }

  public ProposeResult proposeMembership(MembershipChange change) {
    raw.setRecentCommit(recentCommit.getAsLong());
    return input().proposeMembership(change);
  }

  public ProposeResult leaveJoint(@Nullable EntryId expected) {
    return input().leaveJoint(expected);
  }

  public ProposeResult proposeLeaseReads(LeaseReads settings) {
    return input().proposeLeaseReads(settings);
  }

  public ProposeResult raiseFeatureLevel(int level) {
    return input().raiseFeatureLevel(level);
  }

  public @Nullable Refusal transferLeadership(long target) {
    return input().transferLeadership(target);
  }

  public @Nullable Refusal restoreFromLeader() {
    boolean wasLost = raw.isRestoring() && !wasRestoreRequested;
    Refusal refusal = input().restoreFromLeader();
    wasRestoreRequested |= refusal == null && !wasLost;
    isStateSuspect |= refusal == null && !wasLost;
    return refusal;
  }

  public void stepDownAndCampaign() {
    input().stepDownAndCampaign();
  }

  public void hastenElection() {
    input().hastenElection();
  }

  public void unreachable(long peer) {
    input().unreachable(peer);
  }

  public void storageFull(boolean full) {
    isStatusOld = true;
    input().storageFull(full);
  }

  public void onPersisted(long number) {
    isStatusOld = true;
    input(onProgress).onPersisted(number);
  }

  public void onApplied(long index) {
    isStatusOld = true;
    input(onProgress).onApplied(index);
  }

  public void onFetched(FetchRequest request, List<Entry> entries) {
    input().onFetched(request, entries);
  }

  public void onSnapshotReceived(EntryId offered, SnapshotMetadata received) {
    input().onSnapshotReceived(offered, received);
  }

  public boolean isFetchSuperseded() {
    return raw.isFetchSuperseded();
  }

  public void onSnapshotFailed(EntryId snapshot) {
    input().onSnapshotFailed(snapshot);
  }

  public boolean compact(SnapshotMetadata snapshot, long firstIndex) {
    return input().compact(snapshot, firstIndex);
  }

  public void onStateLost() {
    wasRestoreRequested = false;
    input().onStateLost();
  }

  public void setCorruptEntries(List<EntryId> entries, boolean wantsSnapshot) {
    input().setCorruptEntries(entries, wantsSnapshot);
  }

  public void setTornEntries(List<EntryId> entries, boolean awaitsLearners) {
    input().setTornEntries(entries, awaitsLearners);
  }

  public @Nullable Membership membershipBeforeTorn() {
    return raw.membershipBeforeTorn();
  }

  public void requireSnapshotForEmptyPeers() {
    raw.requireSnapshotForEmptyPeers();
  }

  public void enableReplacement() {
    input().enableReplacement();
  }

  public void startAsReplacement(boolean mayBeNewGroup) {
    input().startAsReplacement(mayBeNewGroup);
  }

  public void withdraw() {
    input().withdraw();
  }

  public void resume(long term, EntryId forgotten) {
    input().setForgottenLog(forgotten);
    input().resume(term);
  }

  public void beginRefounding(Membership next, long term) {
    corruptAtRefounding = raw.firstCorruptIndex();
    input().beginRefounding(next, term);
  }

  public void finishRefounding(SnapshotMetadata first) {
    input().finishRefounding(first);
  }

  public void setFoundingId(long id) {
    input().setFoundingId(id);
  }

  public void setFoundingFeatureLevel(int level) {
    input().setFoundingFeatureLevel(level);
  }

  public void setFirstElection(FirstElection rule) {
    input().setFirstElection(rule);
  }

  // ---------------------------------------------------------------- queries

  public @Nullable ReadLease readLease() {
    return raw.needsClock() ? raw.readLease() : null;
  }

  public Status status() {
    return raw.status();
  }

  public long termOf(long index) {
    return raw.termOf(index);
  }

  public SnapshotMetadata snapshotMetadata(long index) {
    return raw.snapshotMetadata(index);
  }

  public @Nullable Refusal checkMembership(MembershipChange change) {
    raw.setRecentCommit(recentCommit.getAsLong());
    return raw.checkMembership(change);
  }

  public long formerIncarnation(long id) {
    return raw.formerIncarnation(id);
  }

  public boolean isCaughtUp(long peer) {
    raw.setRecentCommit(recentCommit.getAsLong());
    return raw.isCaughtUp(peer);
  }

  /** Whether this member leads, and a follower that answers needs its snapshot. */
  public boolean isSnapshotNeeded() {
    return raw.snapshotWantedAt() > 0
        || raw.status().progress().stream()
            .filter(Status.PeerProgress::active)
            // A follower whose database is lost goes on replicating while it fetches.
            .anyMatch(peer -> peer.state().equals("snapshot") || raw.isRepairing(peer.id()));
  }

  public boolean isRestoring() {
    return raw.isRestoring();
  }

  /**
   * Whether the state is lost or out of date, as opposed to being replaced at the user's request.
   */
  public boolean isStateLost() {
    return raw.hasLostEntries() || (raw.isRestoring() && !wasRestoreRequested);
  }

  /** Whether it has dropped a {@link #restoreFromLeader} as the leader, and kept its state. */
  public boolean hasGivenUpRestore() {
    return isStateSuspect && !raw.isRestoring();
  }

  public boolean isAbstaining() {
    return raw.isAbstaining();
  }

  public boolean hasLostEntries() {
    return raw.hasLostEntries();
  }

  public boolean isOfOtherFounding(Message message) {
    return raw.isOfOtherFounding(message);
  }

  public boolean isRefounding() {
    return raw.isRefounding();
  }

  /**
   * Whether this is the source of a recovery that ends before the first corrupt entry. An earlier
   * entry that turns out corrupt does not count, because the operator has not accepted its loss.
   */
  public boolean isRefoundingBeforeCorrupt() {
    long corrupt = raw.firstCorruptIndex();
    // From feature level 5 on, the log records where the recovery ends, so that survives a crash.
    return corrupt != 0
        && raw.isRefounding()
        && (corrupt == corruptAtRefounding
            || corrupt == raw.status().membership().branch().last().index() + 1);
  }

  public void setSuperseded(boolean isSuperseded) {
    input().setSuperseded(isSuperseded);
  }

  public Founding successor() {
    return raw.successorFounding();
  }

  public long snapshotWantedAt() {
    return raw.snapshotWantedAt();
  }

  public long firstCorruptIndex() {
    return raw.firstCorruptIndex();
  }

  public List<Entry> cachedEntries(List<EntryId> ids) {
    return raw.cachedEntries(ids);
  }

  public int ticksUntilDue() {
    return raw.ticksUntilDue();
  }
}
