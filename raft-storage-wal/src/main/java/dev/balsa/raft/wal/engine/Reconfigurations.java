// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.node.Members;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The configurations and cluster ids that offline recovery writes. */
@NullMarked
final class Reconfigurations {
  private static final long UPPER_HALF = 0xffff_ffff_0000_0000L;

  private Reconfigurations() {}

  /**
   * The survivor as the only voter, and the others as learners that are promoted when they have
   * caught up. As voters with empty logs they could elect each other and overwrite its log.
   */
  static Membership forced(MemberId survivor, Membership wanted, Membership old) {
    List<Member> members = new ArrayList<>();
    for (Member given : wanted.members()) {
      Member known = old.member(given.id());
      Member member = known == null ? given : readdressed(known, given);
      boolean isSurvivor = given.id() == survivor.id();
      members.add(
          new Member(
              isSurvivor ? survivor : new MemberId(given.id(), 0),
              false,
              given.priority() == 0 ? member.priority() : given.priority(),
              !isSurvivor,
              member.context()));
    }
    long[] others =
        members.stream().mapToLong(Member::id).filter(id -> id != survivor.id()).toArray();
    return new Membership(
            EntryId.ZERO,
            members,
            IdSet.of(survivor.id()),
            IdSet.EMPTY,
            IdSet.of(others),
            IdSet.EMPTY,
            false,
            0)
        .withOrigin(old.keepsOrigin() ? old.originId() : 0);
  }

  /** Depends on nothing but its arguments, so equal entries stay equal on all members. */
  static Membership readdressed(Membership old, Membership addresses) {
    List<Member> members = new ArrayList<>();
    for (Member member : old.members()) {
      Member given = addresses.member(member.id());
      members.add(given == null ? member : readdressed(member, given));
    }
    return old.withMembers(members);
  }

  /** Whether the member's real address is in another group, such as the shard catalog. */
  static boolean hasSharedAddress(Member member) {
    return Members.addressOf(member).equals(Members.sharedAddress(member.id()));
  }

  /** Keeps the zone, and the note and client address unless new ones are given. */
  private static Member readdressed(Member old, Member given) {
    String address = Members.addressOf(hasSharedAddress(old) ? old : given);
    String note = Members.noteOf(given);
    if (note.isEmpty()) {
      // A note may repeat the address as a URL, as those of the key-value server do.
      note =
          Members.noteOf(old)
              .replaceAll(
                  "(?m)://" + Pattern.quote(Members.addressOf(old)) + "$",
                  Matcher.quoteReplacement("://" + address));
    }
    String context = note.isEmpty() ? address : address + "\n" + note;
    return new Member(old.memberId(), old.witness(), old.priority(), old.autoPromote(), context)
        .withClientAddress(given.clientAddress().or(old::clientAddress).orElse(""))
        .withZone(old.zone().orElse(""));
  }

  /**
   * The id of a cluster that has moved to these addresses. Members compute it separately, so it
   * must not depend on their logs, nor on how often or with which mistakes one of them ran the
   * command before. Hence the upper half never changes, and the lower half is a hash of it and the
   * list.
   */
  static long movedClusterId(long clusterId, Members addresses) {
    long upper = clusterId & UPPER_HALF;
    // With the notes and client addresses: members given different ones would store different
    // configurations under the same entry ids.
    byte[] list = MembershipCodec.encode(addresses.membership());
    long hash = Members.none().clusterId("moved " + upper + " " + HexFormat.of().formatHex(list));
    return upper | Math.max(1, hash & ~UPPER_HALF);
  }

  /** Whether at most address changes lie between two cluster ids. */
  static boolean isSameHistory(long one, long other) {
    return (one & UPPER_HALF) == (other & UPPER_HALF);
  }

  /** Refuses an empty list, an empty address and an address that is given twice. */
  static void requireUsable(Members members) {
    Map<String, Long> owners = new TreeMap<>();
    for (Member member : members.membership().members()) {
      String address = Members.addressOf(member);
      Long other = owners.put(address.toLowerCase(Locale.ROOT), member.id());
      if (address.isEmpty() || other != null) {
        throw new IllegalArgumentException(
            "member "
                + Long.toUnsignedString(member.id())
                + (address.isEmpty() ? " has no address" : " shares the address " + address)
                + "; give each member a host or port of its own");
      }
    }
    // Throws if there are too many members, or a context is too long.
    MembershipCodec.encode(members.membership());
  }
}
