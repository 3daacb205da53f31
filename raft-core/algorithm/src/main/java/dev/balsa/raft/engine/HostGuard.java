// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.engine;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Enforces for any host of a {@link dev.balsa.raft.RawNode} the rules that Balsa's own host keeps
 * by other means, such as repair, its own request ids and its order of writes.
 */
@NullMarked
public final class HostGuard {
  private final Raft raft;

  /** The host's id of each unanswered read, by the sequence that its messages have. */
  private final Map<Long, RequestId> reads = new TreeMap<>();

  /** The values of {@link #reads}. */
  private final Set<RequestId> unanswered =
      new TreeSet<>(
          Comparator.comparingLong(RequestId::bootEpoch).thenComparingLong(RequestId::sequence));

  private long lastRead;
  private long lastForward = Long.MIN_VALUE;

  private HostGuard(Raft raft) {
    this.raft = raft;
  }

  /** Guards a member that has just been created. */
  public static HostGuard of(Raft raft) {
    // With a majority, two founders that have lost their disks would start an empty cluster.
    raft.foundings().setFirstElection(FirstElection.ALL_FOUNDERS);
    return new HostGuard(raft);
  }

  /** The same for the twin of its member. */
  public HostGuard copy(Raft twin) {
    HostGuard copy = new HostGuard(twin);
    copy.reads.putAll(reads);
    copy.unanswered.addAll(unanswered);
    copy.lastRead = lastRead;
    copy.lastForward = lastForward;
    return copy;
  }

  /** Returns the log, unless this member would acknowledge an entry of it that it cannot read. */
  public static RecoveredLog requireIntact(RecoveredLog log) {
    if (log.firstCorruptIndex() != 0) {
      throw new IllegalArgumentException(
          "the log's entry at index "
              + log.firstCorruptIndex()
              + " is corrupt or torn, and RawNode cannot repair it. Keep this directory, remove the"
              + " member, and add it under a new id on an empty directory. Open that new log"
              + " with repair off, so that a power cut tears no entry. If the other members have no"
              + " quorum, see docs/2-algorithm/pure-core.md#a-log-that-does-not-open");
    }
    return log;
  }

  /** Forwards the commands; returns null if they were sent. */
  public @Nullable Refusal forward(RequestId first, List<byte[]> commands) {
    // The leader's late answer to an earlier call would be taken for the answer to this one.
    if (first.bootEpoch() != raft.config().bootEpoch() || first.sequence() <= lastForward) {
      throw new IllegalArgumentException(
          first
              + " may have been used before; each forward needs the boot epoch "
              + raft.config().bootEpoch()
              + ", and a higher sequence than the one before");
    }
    String excess = excessOf(commands);
    if (excess != null) {
      return raft.refusal(Refusal.Reason.TOO_LARGE, excess);
    }
    Refusal refusal = raft.requests().forward(first, commands);
    if (refusal == null) {
      lastForward = first.sequence();
    }
    return refusal;
  }

  /** The transport would drop a message that is too large, and the host would get no answer. */
  private @Nullable String excessOf(List<byte[]> commands) {
    int commandLimit = raft.config().maxCommandBytes();
    long total = 0;
    for (byte[] command : commands) {
      if (command.length > commandLimit) {
        return "a command of " + command.length + " bytes exceeds maxCommandBytes=" + commandLimit;
      }
      total += command.length + Entry.OVERHEAD_BYTES;
    }
    // The transport must carry this much for the leader's appends anyway.
    long limit =
        Math.max((long) commandLimit + Entry.OVERHEAD_BYTES, raft.config().maxBytesPerAppend());
    return total <= limit
        ? null
        : "these commands take "
            + total
            + " bytes as entries, and one message carries "
            + limit
            + "; forward them in several calls";
  }

  /**
   * Asks for a read index; returns null if it has asked. The messages get an id of their own,
   * because with a reused one, a duplicate of an old answer would make the read stale.
   */
  public @Nullable Refusal readIndex(RequestId request) {
    if (unanswered.contains(request)) {
      throw new IllegalArgumentException(request + " waits for an answer already");
    }
    RequestId own = new RequestId(raft.config().bootEpoch(), ++lastRead);
    Refusal refusal = raft.requests().readIndex(own);
    if (refusal == null) {
      reads.put(own.sequence(), request);
      unanswered.add(request);
    }
    return refusal;
  }

  /**
   * Proposes the change, unless no quorum of its voters answers. A configuration takes effect when
   * it is appended, so such a one could neither commit nor be taken back.
   */
  public ProposeResult proposeMembership(MembershipChange change) {
    if (raft.role() instanceof Leader leader
        && leader.reconfiguration().check(change) == null
        && !leader.reconfiguration().hasQuorumAfter(change)) {
      return ProposeResult.refused(
          raft.refusal(
              Refusal.Reason.TIMED_OUT,
              "no quorum of the voters after this change has answered within electionTicks="
                  + raft.config().electionTicks()
                  + "; retry once they answer, or remove the unreachable ones first. Add a new member as a learner before it votes"));
    }
    return raft.requests().proposeMembership(change);
  }

  /** The Ready as the host gets it. */
  public Ready adapt(Ready ready) {
    if (ready.reads().isEmpty() && ready.persist().compaction() == null) {
      return ready;
    }
    Ready.Extras extras =
        new Ready.Extras(
            ready.restore(),
            ready.reads().stream().map(this::withIdOfHost).toList(),
            ready.forwards(),
            ready.fetches(),
            ready.snapshotFetch(),
            ready.softState(),
            ready.membership(),
            ready.violations());
    return new Ready(
        ready.number(),
        ready.messages(),
        withSyncedCompaction(ready.persist()),
        ready.messagesAfterPersist(),
        ready.committed(),
        extras);
  }

  /**
   * The host then deletes the previous snapshot, which a restart needs until this write is synced.
   */
  private static Persist withSyncedCompaction(Persist write) {
    return write.compaction() == null
        ? write
        : new Persist(write.reset(), write.entries(), write.hardState(), write.compaction(), true);
  }

  private ReadState withIdOfHost(ReadState answer) {
    RequestId request = Objects.requireNonNull(reads.remove(answer.request().sequence()));
    unanswered.remove(request);
    return new ReadState(request, answer.index(), answer.refusal());
  }
}
