// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import dev.balsa.raft.lease.LeaseReads;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The bytes of a {@link Membership}: the payload of a configuration entry, and part of a snapshot's
 * description. Equal configurations have equal bytes.
 *
 * <p>The {@link Membership#id() entry id} is not among them: it is the entry's own.
 */
public final class MembershipCodec {
  /** How many members a configuration may name. */
  public static final int MAX_MEMBERS = 1024;

  /** How long a member's context may be, in bytes of UTF-8. */
  public static final int MAX_CONTEXT_BYTES = 64 << 10;

  private static final byte VERSION = 1;
  private static final int AUTO_LEAVE = 1;

  /** Feature level 2: the lease length in nanoseconds and the drift bound follow the members. */
  private static final int LEASE_READS = 0x40;

  /** Feature level 4: the origin follows. */
  private static final int ORIGIN = 0x20;

  /** Feature level 5: the branch comes last. */
  private static final int BRANCH = 0x10;

  private static final int VOTER = 1;
  private static final int OUTGOING = 2;
  private static final int LEARNER = 4;
  private static final int LEARNER_NEXT = 8;
  private static final int WITNESS = 16;
  private static final int AUTO_PROMOTE = 32;
  private static final int ALL_FLAGS = 63;
  private static final int BYTES_BESIDE_CONTEXT = 8 + 8 + 1 + 4 + 4;

  private MembershipCodec() {}

  /**
   * The bytes of this configuration.
   *
   * @throws IllegalArgumentException if it is over a limit
   */
  public static byte[] encode(Membership membership) {
    require(membership.members().size() <= MAX_MEMBERS, "too many members");
    List<byte[]> contexts = new ArrayList<>(membership.members().size());
    LeaseReads leases = membership.leaseReads();
    boolean hasOrigin = membership.origin() != 0;
    int size = 1 + 1 + 4 + 4 + (leases.isOn() ? 8 + 8 : 0) + (hasOrigin ? 8 : 0);
    Membership.Branch branch = membership.branch();
    boolean hasBranch = !branch.equals(Membership.Branch.NONE);
    size += hasBranch ? 8 + 8 + 4 + (8 + 8) * branch.absentVoters().size() : 0;
    for (String stored : Founding.Line.write(membership)) {
      byte[] context = stored.getBytes(StandardCharsets.UTF_8);
      require(context.length <= MAX_CONTEXT_BYTES, "a member's context is too long");
      contexts.add(context);
      size += BYTES_BESIDE_CONTEXT + context.length;
    }
    ByteBuffer out = ByteBuffer.allocate(size);
    int header = (membership.autoLeave() ? AUTO_LEAVE : 0) | (leases.isOn() ? LEASE_READS : 0);
    out.put(VERSION).put((byte) (header | (hasOrigin ? ORIGIN : 0) | (hasBranch ? BRANCH : 0)));
    out.putInt(membership.featureLevel()).putInt(membership.members().size());
    for (int i = 0; i < contexts.size(); i++) {
      Member member = membership.members().get(i);
      out.putLong(member.id()).putLong(member.memberId().incarnation());
      out.put((byte) flags(membership, member)).putInt(member.priority());
      out.putInt(contexts.get(i).length).put(contexts.get(i));
    }
    if (leases.isOn()) {
      out.putLong(leases.lengthNanos()).putDouble(leases.maxClockDrift());
    }
    if (hasOrigin) {
      out.putLong(membership.origin());
    }
    if (hasBranch) {
      out.putLong(branch.last().term()).putLong(branch.last().index());
      out.putInt(branch.absentVoters().size());
      Arrays.stream(branch.absentVoters().toArray()).forEach(out::putLong);
      branch.bootEpochs().forEach(out::putLong);
    }
    return out.array();
  }

  /**
   * Whether the members' contexts leave space for the {@link Founding}, which is stored in them. If
   * not, {@link #encode} omits it or throws.
   */
  public static boolean hasSpaceForFounding(Membership membership) {
    return Founding.Line.hasSpace(membership);
  }

  private static int flags(Membership membership, Member member) {
    long id = member.id();
    return (membership.voters().contains(id) ? VOTER : 0)
        | (membership.outgoingVoters().contains(id) ? OUTGOING : 0)
        | (membership.learners().contains(id) ? LEARNER : 0)
        | (membership.learnersNext().contains(id) ? LEARNER_NEXT : 0)
        | (member.witness() ? WITNESS : 0)
        | (member.autoPromote() ? AUTO_PROMOTE : 0);
  }

  /**
   * The configuration that these bytes describe, carried by the entry {@code id}.
   *
   * @throws NewerFormatException if a newer program may know what they describe
   * @throws IllegalArgumentException if they describe none
   */
  public static Membership decode(EntryId id, byte[] bytes) {
    try {
      return Founding.Line.read(decode(id, ByteBuffer.wrap(bytes)));
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("a configuration ends before its end", e);
    }
  }

  private static Membership decode(EntryId id, ByteBuffer in) {
    int version = in.get();
    requireKnown(version == VERSION, "a configuration of version ", version);
    int header = in.get();
    requireKnown(
        (header & ~(AUTO_LEAVE | LEASE_READS | ORIGIN | BRANCH)) == 0,
        "a configuration with the flags ",
        header);
    int featureLevel = in.getInt();
    int count = in.getInt();
    require(count >= 0 && count <= MAX_MEMBERS, "a configuration of %d members", count);
    require(count <= in.remaining() / BYTES_BESIDE_CONTEXT, "fewer bytes than members");
    List<Member> members = new ArrayList<>(count);
    int[] flags = new int[count];
    for (int i = 0; i < count; i++) {
      long member = in.getLong();
      require(member != 0, "a member's id is never 0");
      long incarnation = in.getLong();
      flags[i] = in.get() & 0xff;
      requireKnown((flags[i] & ~ALL_FLAGS) == 0, "a member with the flags ", flags[i]);
      int priority = in.getInt();
      int length = in.getInt();
      require(length >= 0 && length <= MAX_CONTEXT_BYTES, "a context of %d bytes", length);
      require(length <= in.remaining(), "a context beyond the end");
      byte[] context = new byte[length];
      in.get(context);
      members.add(
          new Member(
              new MemberId(member, incarnation),
              (flags[i] & WITNESS) != 0,
              priority,
              (flags[i] & AUTO_PROMOTE) != 0,
              new String(context, StandardCharsets.UTF_8)));
    }
    LeaseReads leases =
        (header & LEASE_READS) == 0 ? LeaseReads.OFF : new LeaseReads(in.getLong(), in.getDouble());
    long origin = (header & ORIGIN) == 0 ? 0 : in.getLong();
    Membership.Branch branch = (header & BRANCH) == 0 ? Membership.Branch.NONE : readBranch(in);
    require(!in.hasRemaining(), "%d bytes too many", in.remaining());
    return new Membership(
            id,
            members,
            withFlag(members, flags, VOTER),
            withFlag(members, flags, OUTGOING),
            withFlag(members, flags, LEARNER),
            withFlag(members, flags, LEARNER_NEXT),
            (header & AUTO_LEAVE) != 0,
            featureLevel)
        .withLeaseReads(leases)
        .withOrigin(origin)
        .withBranch(branch);
  }

  private static Membership.Branch readBranch(ByteBuffer in) {
    EntryId last = new EntryId(in.getLong(), in.getLong());
    int count = in.getInt();
    require(count >= 0 && count <= MAX_MEMBERS, "a branch of %d voters", count);
    long[] absent = new long[count];
    Arrays.setAll(absent, i -> in.getLong());
    List<Long> bootEpochs = LongStream.generate(in::getLong).limit(count).boxed().toList();
    return new Membership.Branch(last, IdSet.of(absent), bootEpochs);
  }

  private static IdSet withFlag(List<Member> members, int[] flags, int flag) {
    long[] ids = new long[members.size()];
    int size = 0;
    for (int i = 0; i < flags.length; i++) {
      if ((flags[i] & flag) != 0) {
        ids[size++] = members.get(i).id();
      }
    }
    return IdSet.of(Arrays.copyOf(ids, size));
  }

  private static void requireKnown(boolean isKnown, String what, int number) {
    if (!isKnown) {
      throw new NewerFormatException(what + number);
    }
  }

  private static void require(boolean holds, String problem) {
    require(holds, problem, 0);
  }

  /** The text, in which the number takes the place of {@code %d}, is made only if it is needed. */
  private static void require(boolean holds, String problem, int number) {
    if (!holds) {
      throw new IllegalArgumentException(problem.replace("%d", Integer.toString(number)));
    }
  }
}
