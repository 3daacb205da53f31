// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.coverage.Marks.Asked;
import dev.balsa.raft.simulator.coverage.Marks.Relation;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Which situations cannot come about, whatever fails, and by which rule. Were one of them reached,
 * its rule would be broken. Also lists those that are possible but too rare to expect of a
 * campaign.
 */
final class Exclusions {
  /** What only the one leader of a term sends. */
  private static final Set<MessageType> FROM_LEADERS =
      EnumSet.of(
          MessageType.APPEND_ENTRIES,
          MessageType.HEARTBEAT,
          MessageType.INSTALL_SNAPSHOT,
          MessageType.TIMEOUT_NOW);

  /**
   * What is sent only to a member that has led in the term or acknowledged one of its entries. Both
   * make the term durable there, so even after a crash the member's term is at least as high.
   */
  private static final Set<MessageType> TO_PARTAKERS =
      EnumSet.of(
          MessageType.PROPOSE,
          MessageType.READ_INDEX,
          MessageType.TIMEOUT_NOW,
          MessageType.HEARTBEAT_RESPONSE,
          MessageType.INSTALL_SNAPSHOT_RESPONSE);

  /**
   * For what only a peer is dropped that breaks the rules, or whose handshake is refused, as that
   * of another directory under an old id is; here are none.
   */
  private static final Set<PeerViolation.Kind> OFFENCES =
      EnumSet.of(
          PeerViolation.Kind.NOT_FOR_ME,
          PeerViolation.Kind.WRONG_INCARNATION,
          PeerViolation.Kind.SECOND_LEADER,
          PeerViolation.Kind.ABSURD_TERM,
          PeerViolation.Kind.LOST_ENTRIES,
          PeerViolation.Kind.OTHER_FOUNDING,
          PeerViolation.Kind.MALFORMED);

  private Exclusions() {}

  static boolean excludes(MessageType type, RoleType role, Relation term) {
    boolean isSecondLeader =
        role == RoleType.LEADER && term == Relation.SAME && FROM_LEADERS.contains(type);
    boolean isLaterThanItsPart = TO_PARTAKERS.contains(type) && term == Relation.NEWER;
    // Who has led or followed in a term campaigns in a later one.
    boolean isPartakerThatCampaigns =
        TO_PARTAKERS.contains(type) && term == Relation.SAME && role == RoleType.CANDIDATE;
    // An offer follows an answer in the term. The receiver can lose that term in a crash, but not
    // win an older one afterwards: a quorum has left it.
    boolean isOfferToOlderLeader =
        type == MessageType.INSTALL_SNAPSHOT && role == RoleType.LEADER && term == Relation.NEWER;
    boolean isForTheHost =
        type == MessageType.SLEEP
            || type == MessageType.HOST_HEARTBEAT
            || type == MessageType.START_NOTICE
            || type == MessageType.LOG_CHECK
            || type == MessageType.MEMBER_POLL
            || type == MessageType.MEMBER_QUERY
            || type == MessageType.REPAIR_REQUEST
            || type == MessageType.CHANGE_MEMBERSHIP
            || type == MessageType.CHANGE_MEMBERSHIP_RESPONSE;
    return isForTheHost
        || isSecondLeader
        || isLaterThanItsPart
        || isPartakerThatCampaigns
        || isOfferToOlderLeader;
  }

  /**
   * A heartbeat is answered before its term is durable, and the answer can prompt a snapshot offer.
   * After a crash the receiver is in an older term, or campaigns for the one that it has lost.
   */
  static boolean isRare(MessageType type, RoleType role, Relation term) {
    if (type == MessageType.REPLACEMENT) {
      // A replacement answers its leader, which has seldom stepped down by then.
      return role != RoleType.LEADER || term != Relation.SAME;
    }
    // The core sees a repair response only if it has none of the entries asked for.
    return type == MessageType.REPAIR_RESPONSE
        || (type == MessageType.INSTALL_SNAPSHOT
            && (term == Relation.NEWER || (term == Relation.SAME && role == RoleType.CANDIDATE)));
  }

  /**
   * A granted pre-vote brings the voter's commit index without its term. A deposed leader of the
   * receiver's term may then contradict that index, or be sent it as an acknowledgement.
   */
  static boolean isRare(PeerViolation.Kind kind) {
    return kind == PeerViolation.Kind.TRUNCATES_COMMITTED
        || kind == PeerViolation.Kind.IMPOSSIBLE_ACKNOWLEDGEMENT;
  }

  /** Only a new leader that waits for a lease refuses a read for this reason. */
  static boolean isRare(Asked asked, Reason reason) {
    return asked == Asked.READ && reason == Reason.NO_COMMIT_IN_TERM;
  }

  /** A leader was a candidate before, and is a follower afterwards. */
  static boolean excludes(RoleType from, RoleType to) {
    return from == RoleType.LEADER
        ? to != RoleType.FOLLOWER
        : to == RoleType.LEADER && from != RoleType.CANDIDATE;
  }

  static boolean excludes(PeerViolation.Kind kind) {
    return OFFENCES.contains(kind);
  }

  /** Each request can be refused for some reasons only. */
  static boolean excludes(Asked asked, Reason reason) {
    List<Reason> possible =
        switch (asked) {
          case PROPOSAL ->
              List.of(
                  Reason.NOT_LEADER,
                  Reason.NO_LEADER,
                  Reason.TRANSFERRING,
                  Reason.STORAGE_FULL,
                  Reason.TOO_MANY_UNCOMMITTED);
          case CHANGE ->
              List.of(
                  Reason.NOT_LEADER,
                  Reason.NO_LEADER,
                  Reason.TRANSFERRING,
                  Reason.STORAGE_FULL,
                  Reason.NO_COMMIT_IN_TERM,
                  Reason.CHANGE_PENDING,
                  Reason.CONFIGURATION_MISMATCH,
                  Reason.LEARNER_BEHIND,
                  Reason.INVALID_CHANGE);
          case READ ->
              // Ten thousand could wait in a core; a host asks for one at a time, for all of its
              // reads.
              List.of(
                  Reason.NOT_LEADER,
                  Reason.LEADER_CHANGED,
                  Reason.TIMED_OUT,
                  Reason.RESTORING,
                  Reason.NO_COMMIT_IN_TERM);
          case TRANSFER -> List.of(Reason.NOT_LEADER, Reason.NO_LEADER, Reason.NOT_A_MEMBER);
        };
    return !possible.contains(reason);
  }
}
