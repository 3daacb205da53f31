// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import static dev.balsa.raft.model.GatedFeature.GROUP_RECOVERY;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.storage.StoredConfigurations;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a host answers about its replica of a group that may be recovered. The encoding is in
 * docs/6-internals/wire-format.md.
 *
 * @param last the last entry of its log; the one before the corrupt entry if {@code isCorrupt}
 * @param highestIndex the highest index that it has heard of, in any founding
 * @param leader 0 if it knows none
 * @param isHalted whether its only problem is a halt
 * @param isImpaired whether its disk is full or stalled, or its state machine is stopped or far
 *     behind
 * @param isCorrupt whether a corrupt entry follows {@code last}, and it can be the source up to
 *     there. Its log then ends at {@code highestIndex}.
 * @param problem why it is not chosen as the source, or else its corrupt entry; empty if neither
 */
@NullMarked
record ReplicaReport(
    MemberId host,
    Membership members,
    EntryId last,
    long term,
    long commit,
    long highestIndex,
    long leader,
    boolean runs,
    boolean votes,
    boolean isHalted,
    boolean isImpaired,
    boolean isCorrupt,
    String problem) {
  /** Other hosts recognize this text, so it is part of the protocol. */
  private static final String ODD = "its state is odd, and it is the source only if you name it";

  private static final String OLD_LEVEL = "it needs a founding id and feature level ";

  static ReplicaReport ofRunning(GroupRecovery replica) {
    Status status = replica.status();
    Membership members = status.membership();
    long commit = Math.max(status.hardState().commit(), replica.databaseIndex());
    long highest =
        Math.max(
            Math.max(status.last().index(), commit),
            Math.max(members.founding().index(), replica.successor().index()));
    String problem = replica.problem();
    if (status.last().index() == 0) {
      problem = "it is empty";
    } else if (!GROUP_RECOVERY.isOn(members.featureLevel()) || members.founding().isNone()) {
      problem = OLD_LEVEL + GROUP_RECOVERY.level() + ", and is at level " + members.featureLevel();
    } else if (!members.contains(status.self().id()) && !Addresses.isShared(members)) {
      problem = "its log does not name it as a member";
    }
    boolean isHalted = problem.isEmpty() && replica.isHalted();
    EntryId beforeCorrupt = problem.isEmpty() ? replica.lastBeforeCorrupt() : null;
    if (problem.isEmpty() && replica.isOdd()) {
      problem = ODD;
    } else if (beforeCorrupt != null) {
      // With this text, an older host does not take the replica for an intact source.
      problem = "entry " + (beforeCorrupt.index() + 1) + " is corrupt";
    }
    return new ReplicaReport(
        status.self(),
        members,
        beforeCorrupt == null ? status.last() : beforeCorrupt,
        status.hardState().term(),
        commit,
        highest,
        status.leader(),
        true,
        replica.votes(),
        isHalted,
        replica.isImpaired(),
        beforeCorrupt != null,
        isHalted ? "it is halted, and is the source only if you name it" : problem);
  }

  static ReplicaReport ofStored(MemberId host, @Nullable RecoveredLog log) {
    if (log == null) {
      return ofStopped(host, Membership.NONE, EntryId.ZERO, HardState.EMPTY, "it is empty");
    }
    List<Membership> all = StoredConfigurations.of(log);
    List<EntryId> runs = log.termRuns();
    EntryId last =
        runs.isEmpty()
            ? log.snapshot().id()
            : new EntryId(runs.get(runs.size() - 1).term(), log.lastIndex());
    HardState stored = log.hardState();
    // The stored commit index passes an installed snapshot only with the next write.
    long commit = Math.max(stored.commit(), log.snapshot().index());
    HardState state = new HardState(stored.term(), stored.votedFor(), commit);
    return ofStopped(host, all.get(all.size() - 1), last, state, "it does not run");
  }

  static ReplicaReport ofStopped(
      MemberId host, Membership members, EntryId last, HardState state, String problem) {
    long highest = Math.max(last.index(), members.founding().index());
    return new ReplicaReport(
        host,
        members,
        last,
        state.term(),
        state.commit(),
        highest,
        0,
        false,
        false,
        false,
        false,
        false,
        problem);
  }

  /** Whether the operator can name it as the source. */
  boolean isUsable() {
    return problem.isEmpty() || isCorrupt || mustBeNamed();
  }

  /** Whether only the operator may choose it as the source. */
  boolean mustBeNamed() {
    return isHalted || problem.equals(ODD);
  }

  /** The last index that a recovery from it keeps. Its database may be ahead of its log. */
  long keptIndex() {
    return isCorrupt ? last.index() : Math.max(commit, last.index());
  }

  /** Why the group cannot rely on this replica; empty if it can. */
  String healthProblem() {
    if (mustBeNamed()) {
      return isHalted ? "it is halted" : "its state is odd";
    } else if (!problem.isEmpty() && !problem.startsWith(OLD_LEVEL)) {
      return problem;
    } else if (!votes) {
      return "it is being repaired, or is superseded";
    }
    return isImpaired
        ? "its disk is full or stalled, or its state machine is stopped or far behind"
        : "";
  }

  /** Whether it has more than the other. A database that is ahead of its log has no term. */
  boolean isFurtherThan(ReplicaReport other) {
    return (keptIndex() > last.index() || other.keptIndex() > other.last.index())
        ? keptIndex() > other.keptIndex()
        : !other.last.isAtLeast(last);
  }

  Founding founding() {
    return members.founding();
  }

  byte[] encode() {
    byte[] configuration = MembershipCodec.encode(members);
    byte[] text = problem.getBytes(StandardCharsets.UTF_8);
    ByteBuffer out = ByteBuffer.allocate(6 * Long.BYTES + 2 + text.length + configuration.length);
    LongStream.of(last.term(), last.index(), term, commit, highestIndex, leader)
        .forEach(out::putLong);
    int flags = (runs ? 1 : 0) | (votes ? 2 : 0) | (isHalted ? 4 : 0) | (isImpaired ? 8 : 0);
    out.put((byte) (flags | (isCorrupt ? 16 : 0)));
    return out.put((byte) text.length).put(text).put(configuration).array();
  }

  /** Throws IllegalArgumentException or BufferUnderflowException for malformed bytes. */
  static ReplicaReport decode(MemberId host, byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    EntryId last = new EntryId(in.getLong(), in.getLong());
    long term = in.getLong();
    long commit = in.getLong();
    long highest = in.getLong();
    long leader = in.getLong();
    int flags = in.get();
    byte[] text = new byte[Byte.toUnsignedInt(in.get())];
    in.get(text);
    String problem = new String(text, StandardCharsets.UTF_8).replaceAll("\\p{Cc}", " ");
    return new ReplicaReport(
        host,
        membersAtEndOf(in),
        last,
        term,
        commit,
        highest,
        leader,
        (flags & 1) != 0,
        (flags & 2) != 0,
        (flags & 4) != 0,
        (flags & 8) != 0,
        (flags & 16) != 0,
        problem);
  }

  static Membership membersAtEndOf(ByteBuffer in) {
    byte[] rest = new byte[in.remaining()];
    in.get(rest);
    return MembershipCodec.decode(EntryId.ZERO, rest);
  }
}
