// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a host says about its replica when logs are compared. The encoding is in
 * docs/6-internals/wire-format.md.
 *
 * @param needed the highest index known to be committed, by the log or by the database
 * @param isIntact whether the replica has entries, none of them torn, and is neither withdrawn nor
 *     resuming
 * @param differs whether it has another entry at the index of the asker's {@code committed}
 * @param isForked whether it has another command under the term and index of one of the asker's
 * @param hasLeft whether the host has deleted its replica
 */
@NullMarked
record LogSummary(
    MemberId host,
    long term,
    Sample committed,
    Sample last,
    long needed,
    boolean isIntact,
    boolean leads,
    boolean differs,
    boolean isForked,
    boolean hasLeft,
    Membership members) {
  /** One entry. Its term or checksum is 0 if that is not known. */
  record Sample(EntryId id, int checksum) {
    static final Sample NONE = new Sample(EntryId.ZERO, 0);

    static Sample read(HostContext context, Status status, long index) {
      Entry entry =
          index > status.durableIndex() ? null : StoredEntries.read(context, status.group(), index);
      if (index == status.last().index() && (entry == null || !entry.id().equals(status.last()))) {
        return new Sample(status.last(), 0);
      }
      // Offline recovery rewrites configurations, and versions may differ in how.
      return entry == null
          ? new Sample(new EntryId(0, index), 0)
          : new Sample(entry.id(), entry.type() == EntryType.NORMAL ? entry.crc() : 0);
    }

    /** Members that were restored from backups use terms and indexes again. */
    boolean isForkOf(Sample other) {
      return id.equals(other.id)
          && checksum != 0
          && other.checksum != 0
          && checksum != other.checksum;
    }

    boolean differsFrom(Sample other) {
      return isForkOf(other)
          || (id.term() != 0 && other.id.term() != 0 && id.term() != other.id.term());
    }
  }

  static LogSummary absent(MemberId host, boolean hasLeft) {
    return new LogSummary(
        host, 0, Sample.NONE, Sample.NONE, 0, false, false, false, false, hasLeft, Membership.NONE);
  }

  /** Describes this host's replica, and compares it with {@code other}. Not for the loop. */
  static LogSummary of(HostContext context, Status status, LogSummary other) {
    long group = status.group();
    long commit = status.hardState().commit();
    Sample atCommit = Sample.read(context, status, other.commit());
    Sample atLast = Sample.read(context, status, other.last.id.index());
    boolean isIntact =
        status.last().index() > 0
            && !context.directory.hasFinding(group)
            && !context.directory.withdrawals().isListed(group)
            // It may need the vote of the asker, which would wait for it to elect a leader.
            && context.storage.tornEntries(group).isEmpty();
    return new LogSummary(
        status.self(),
        status.hardState().term(),
        Sample.read(context, status, commit),
        Sample.read(context, status, status.last().index()),
        Math.max(commit, context.directory.databaseIndex(group)),
        isIntact,
        status.role() == RoleType.LEADER,
        atCommit.differsFrom(other.committed),
        atCommit.isForkOf(other.committed) || atLast.isForkOf(other.last),
        false,
        status.membership());
  }

  long commit() {
    return committed.id.index();
  }

  /** {@link Founding#NONE} unless it is committed. */
  Founding founding() {
    return members.founding().isCommittedAt(commit()) ? members.founding() : Founding.NONE;
  }

  byte[] encode() {
    byte[] configuration = MembershipCodec.encode(members);
    ByteBuffer out =
        ByteBuffer.allocate(8 * Long.BYTES + 2 * Integer.BYTES + 1 + configuration.length);
    out.put(
            (byte)
                ((isIntact ? 1 : 0)
                    | (leads ? 2 : 0)
                    | (differs ? 4 : 0)
                    | (isForked ? 8 : 0)
                    | (hasLeft ? 16 : 0)))
        .putLong(term);
    for (Sample sample : List.of(committed, last)) {
      out.putLong(sample.id.term()).putLong(sample.id.index()).putInt(sample.checksum);
    }
    return out.putLong(needed)
        .putLong(members.id().term())
        .putLong(members.id().index())
        .put(configuration)
        .array();
  }

  /** Null for malformed bytes. */
  static @Nullable LogSummary decode(MemberId host, byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      int flags = in.get();
      return new LogSummary(
          host,
          in.getLong(),
          new Sample(idOf(in), in.getInt()),
          new Sample(idOf(in), in.getInt()),
          in.getLong(),
          (flags & 1) != 0,
          (flags & 2) != 0,
          (flags & 4) != 0,
          (flags & 8) != 0,
          (flags & 16) != 0,
          MembershipCodec.decode(idOf(in), Arrays.copyOfRange(bytes, in.position(), bytes.length)));
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      return null;
    }
  }

  private static EntryId idOf(ByteBuffer in) {
    return new EntryId(in.getLong(), in.getLong());
  }
}
