// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Validates and normalizes members' addresses before they enter a configuration. */
@NullMarked
public final class Addresses {
  /** The start of a {@link Members#sharedAddress}. */
  public static final String SHARED = "(address of host ";

  private Addresses() {}

  /** Whether this address or context is a placeholder, which the transport must not see. */
  public static boolean isShared(String address) {
    return address.startsWith(SHARED);
  }

  /** Whether this is the configuration of a shard, whose members have their hosts' addresses. */
  public static boolean isShared(Membership members) {
    return members.members().stream().anyMatch(each -> isShared(each.context()));
  }

  /** An address is a user's text, and must not forge a line of the log. */
  public static String printable(String address) {
    return address.replaceAll("\\p{Cc}", "?");
  }

  private static String addressOf(String context) {
    return Members.addressOf(Member.of(1, context));
  }

  /** What is wrong with the addresses that a change brings with it; null if nothing. */
  public static @Nullable String problemOf(MembershipChange change, Transport transport) {
    for (MembershipChange.Step step : change.steps()) {
      String problem =
          step.context() == null || isShared(step.context())
              ? null
              : transport.problemOf(addressOf(step.context()).strip());
      if (problem != null) {
        return "member " + MemberId.text(step.id()) + ": " + problem;
      }
    }
    return null;
  }

  /** The same change with its addresses in the transport's canonical spelling. */
  public static MembershipChange normalized(MembershipChange change, Transport transport) {
    List<MembershipChange.Step> steps = new ArrayList<>();
    for (MembershipChange.Step step : change.steps()) {
      switch (step) {
        case MembershipChange.AddVoter add ->
            steps.add(new MembershipChange.AddVoter(normalized(add.member(), transport)));
        case MembershipChange.AddLearner add ->
            steps.add(new MembershipChange.AddLearner(normalized(add.member(), transport)));
        case MembershipChange.UpdateContext update ->
            steps.add(
                new MembershipChange.UpdateContext(
                    update.id(), normalized(update.context(), transport)));
        default -> steps.add(step);
      }
    }
    return new MembershipChange(steps, change.expected(), change.explicitLeave());
  }

  /** The first configuration of these members, with addresses in their canonical spelling. */
  public static Membership normalized(Members members, Transport transport) {
    Membership first = members.membership();
    return first.withMembers(
        first.members().stream().map(each -> normalized(each, transport)).toList());
  }

  private static Member normalized(Member member, Transport transport) {
    return new Member(
        member.memberId(),
        member.witness(),
        member.priority(),
        member.autoPromote(),
        normalized(member.context(), transport));
  }

  private static String normalized(String context, Transport transport) {
    String address = addressOf(context);
    return isShared(address)
        ? context
        : transport.normalize(address.strip()) + context.substring(address.length());
  }

  /**
   * Which two members would share an address after this change; null if none. A pair that shares
   * one already does not count: it must not block the changes that repair it.
   */
  public static @Nullable String conflictOf(
      MembershipChange change, Membership current, Transport transport) {
    Map<Long, String> before = new TreeMap<>();
    current.members().forEach(member -> before.put(member.id(), Members.addressOf(member)));
    TreeMap<Long, String> after = new TreeMap<>(before);
    // Steps that add a member twice or update an unknown one are left to the core to refuse.
    for (MembershipChange.Step step : change.steps()) {
      if (step instanceof MembershipChange.Remove) {
        after.remove(step.id());
      } else if (step instanceof MembershipChange.UpdateContext) {
        after.replace(step.id(), addressOf(step.context()));
      } else if (step.context() != null) {
        after.putIfAbsent(step.id(), addressOf(step.context()));
      }
    }
    return conflictOf(before, after, transport);
  }

  private static @Nullable String conflictOf(
      Map<Long, String> before, NavigableMap<Long, String> after, Transport transport) {
    for (long one : after.keySet()) {
      for (long other : after.tailMap(one, false).keySet()) {
        if (share(after, one, other, transport) && !share(before, one, other, transport)) {
          return "member "
              + MemberId.text(one)
              + " ("
              + after.getOrDefault(one, "").strip()
              + ") and member "
              + MemberId.text(other)
              + " ("
              + after.getOrDefault(other, "").strip()
              + ") would have the same address; give each member a host or port of its own";
        }
      }
    }
    return null;
  }

  private static boolean share(
      Map<Long, String> addresses, long one, long other, Transport transport) {
    String first = addresses.get(one);
    String second = addresses.get(other);
    return first != null
        && second != null
        && !isShared(first)
        && !isShared(second)
        && transport.isSameEndpoint(first, second);
  }

  /**
   * Refuses members at whose addresses nobody could listen.
   *
   * @throws IllegalArgumentException naming the first whose address is none, or two that share one
   */
  public static void require(Members members, Transport transport) {
    members
        .addresses()
        .forEach(
            (id, address) -> {
              String problem = isShared(address) ? null : transport.problemOf(address);
              if (problem != null) {
                throw new InvalidOptionException(
                    "bootstrap", "member " + MemberId.text(id) + ": " + problem);
              }
            });
    String conflict = conflictOf(Map.of(), new TreeMap<>(members.addresses()), transport);
    if (conflict != null) {
      throw new InvalidOptionException("bootstrap", conflict);
    }
  }
}
