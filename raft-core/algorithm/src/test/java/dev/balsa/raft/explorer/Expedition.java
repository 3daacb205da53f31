// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.explorer.Bounds.Event;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.testkit.SafetyViolation;
import dev.balsa.raft.testkit.TestNode;
import java.util.ArrayList;
import java.util.List;

/**
 * Where to look for what a broken core does: a world just large enough, and the state from which to
 * explore it, told as the actions that lead there from a new cluster.
 *
 * @param core the name of the broken core
 * @param bounds the world
 * @param prologue the actions, empty to start from a new cluster
 * @param property what is to be found broken
 */
public record Expedition(String core, Bounds bounds, List<String> prologue, String property) {
  private static final long MAX_STATES = 1_500_000;
  private static final MembershipChange REPLACE_2_BY_3 =
      MembershipChange.none().addVoter(newMember(3)).remove(2);

  private static final Bounds UNBOUND_SUCCESSOR =
      Bounds.of(3, 2).withSuccessor().withUnboundIncarnations();

  private static final Bounds TWO_EMPTIED = Bounds.of(3, 1).withEmptied(2).with(Event.PROPOSAL, 1);
  static final Bounds LEASES =
      Bounds.of(3, 2).withLeases(LeaseModel.PROLOGUE_STEPS + 2).with(Event.HEARTBEAT, 1);

  static final Bounds TWO_FORWARDS =
      Bounds.of(2, 1).with(Event.PROPOSAL, 2).with(Event.DUPLICATION, 1).withForwarding();

  static final Bounds TORN =
      Bounds.of(3, 2).withTornWrites().with(Event.PROPOSAL, 1).with(Event.CRASH, 2);

  private static final String MIX = "Foundings Never Mix";

  /** All of them. */
  static List<Expedition> all() {
    return List.of(
        new Expedition(
            "own-term", Bounds.of(3, 4).withOneEntryPerAppend(), figure8(), "Leader Completeness"),
        new Expedition(
            "early-vote",
            Bounds.of(3, 1).with(Event.CRASH, 1).withoutPromises(),
            List.of(),
            "One Vote Per Term"),
        new Expedition(
            "early-request",
            Bounds.of(3, 2).with(Event.CRASH, 1).withoutPromises(),
            claimedAndNotDurable(),
            "Leader Completeness"),
        new Expedition(
            "lease-no-wait", LEASES, LeaseModel.succeeded(LeaseModel.leased()), "Linearizability"),
        new Expedition(
            "lease-no-drift", LEASES, LeaseModel.succeeded(LeaseModel.leased()), "Linearizability"),
        new Expedition(
            "lease-any-release",
            LEASES,
            LeaseModel.succeeded(LeaseModel.leased()),
            "Linearizability"),
        new Expedition(
            "lease-from-answer",
            LEASES,
            LeaseModel.succeeded(LeaseModel.granting()),
            "Linearizability"),
        new Expedition(
            "lease-longer",
            LEASES.withLeaseChange(LeaseModel.LONGER),
            LeaseModel.succeeded(LeaseModel.leased()),
            "Linearizability"),
        new Expedition("half", Bounds.of(2, 1).withoutPromises(), List.of(), "Election Safety"),
        new Expedition("completion", Bounds.of(3, 2), elect(1, 2, 1), "Durability"),
        new Expedition(
            "old-append",
            Bounds.of(3, 2).with(Event.PROPOSAL, 1).with(Event.DUPLICATION, 1).withoutPromises(),
            committedByTwo(),
            "Leader Completeness"),
        new Expedition(
            "stale-round",
            Bounds.of(3, 2).with(Event.HEARTBEAT, 1).with(Event.READ, 1),
            heartbeatUnderWay(),
            "Linearizability"),
        new Expedition(
            "commit-by-index", Bounds.of(3, 3), committedWhereAnotherIs(), "State Machine Safety"),
        new Expedition("unsynced-leader", Bounds.of(3, 1), List.of(), "Commit Is Durable"),
        new Expedition("second-vote", Bounds.of(3, 1), List.of(), "No Failure"),
        new Expedition("blind-vote", Bounds.of(3, 2), elect(1, 2, 1), "Leader Completeness"),
        new Expedition(
            "early-ack",
            Bounds.of(3, 2).with(Event.CRASH, 1).withoutPromises(),
            elect(1, 2, 1),
            "Leader Completeness"),
        new Expedition("old-votes", Bounds.of(3, 2), List.of(), "Election Safety"),
        new Expedition(
            "joint-union",
            Bounds.of(3, 1).withVoters(2).withChanges(REPLACE_2_BY_3),
            lines(elect(1, 2, 1), replicate(1, 2, "t1 append after 0/0")),
            "Commit Is Durable"),
        new Expedition(
            "change-on-change",
            Bounds.of(3, 2)
                .withChanges(MembershipChange.none().remove(3), MembershipChange.none().remove(2))
                .withoutPromises(),
            lines(elect(1, 2, 1), replicate(1, 2, "t1 append after 0/0")),
            "Leader Completeness"),
        new Expedition(
            "early-change",
            Bounds.of(4, 3)
                .withChanges(MembershipChange.none().remove(4), MembershipChange.none().remove(1)),
            twoLeadersOfFour(),
            "Leader Completeness"),
        new Expedition(
            "early-install",
            Bounds.of(3, 1).with(Event.COMPACTION, 1).with(Event.HEARTBEAT, 1),
            elected(),
            "acknowledges what is not durable"),
        new Expedition(
            "over-log",
            Bounds.of(3, 2)
                .with(Event.PROPOSAL, 1)
                .with(Event.HEARTBEAT, 2)
                .with(Event.COMPACTION, 1)
                .withoutPromises(),
            lines(offerUnderWay(), "1 receives from 3 t1 ack 2", "1 persists"),
            "Leader Completeness"),
        new Expedition(
            "stale-snapshot",
            Bounds.of(3, 1)
                .with(Event.PROPOSAL, 1)
                .with(Event.HEARTBEAT, 2)
                .with(Event.COMPACTION, 2),
            lines(
                offerUnderWay(),
                "1 persists",
                "1 receives from 3 t1 ack 2",
                "3 receives from 1 t1 heartbeat commit 1/2",
                "3 compacts"),
            "No Failure"),
        new Expedition(
            "repair-back",
            Bounds.of(3, 1)
                .with(Event.PROPOSAL, 1)
                .with(Event.HEARTBEAT, 2)
                .with(Event.COMPACTION, 1)
                .with(Event.REPAIR, 1),
            lines(
                offerUnderWay(),
                "1 persists",
                "1 receives from 3 t1 ack 2",
                "3 receives from 1 t1 heartbeat commit 1/2"),
            "No Failure"),
        new Expedition(
            "hasty-transfer", Bounds.of(2, 1).with(Event.TRANSFER, 1), List.of(), "Transfer"),
        new Expedition(
            "busy-transfer",
            Bounds.of(2, 1).with(Event.TRANSFER, 1).with(Event.PROPOSAL, 1),
            List.of(),
            "Transfer"),
        new Expedition(
            "pre-votes",
            Bounds.of(3, 1).withTime(),
            List.of(
                "1 campaigns",
                "2 receives from 1 t1 PreVote",
                "3 receives from 1 t1 PreVote",
                "2 campaigns",
                "1 receives from 2 t1 PreVote",
                "3 receives from 2 t1 PreVote"),
            "Election Safety"),
        new Expedition(
            "follower-read",
            Bounds.of(2, 1).with(Event.READ, 1).withForwarding(),
            List.of(),
            "Linearizability"),
        new Expedition(
            "propose-twice",
            Bounds.of(2, 1).with(Event.PROPOSAL, 1).with(Event.DUPLICATION, 1).withForwarding(),
            List.of(),
            "Exactly Once"),
        new Expedition("forward-overtaken", TWO_FORWARDS, List.of(), "Forward Answered"),
        new Expedition("forward-late-copy", TWO_FORWARDS, List.of(), "Exactly Once"),
        new Expedition(
            "early-commit",
            Bounds.of(3, 2).with(Event.CRASH, 1).with(Event.HEARTBEAT, 1),
            committedWithoutTheOldLeader(),
            "State Machine Safety"),
        new Expedition(
            "corrupt-ack",
            Bounds.of(2, 1).with(Event.PROPOSAL, 1).withCorruptEntries(1),
            List.of(),
            "Corrupt Entry"),
        new Expedition(
            "corrupt-candidate", Bounds.of(2, 2).withCorruptEntries(1), List.of(), "Corrupt Entry"),
        new Expedition(
            "corrupt-leader", Bounds.of(2, 1).withCorruptEntries(1), List.of(), "Corrupt Entry"),
        new Expedition(
            "corrupt-vote",
            Bounds.of(3, 2).withCorruptEntries(1),
            elected(),
            "Leader Completeness"),
        new Expedition("torn-quorum", TORN, commandCommitted(), "Leader Completeness"),
        new Expedition("torn-kept", TORN, dropBegun(), "Corrupt Entry"),
        new Expedition("torn-any-candidate", TORN, commandCommitted(), "Leader Completeness"),
        new Expedition(
            "successor-votes", UNBOUND_SUCCESSOR, committedWithOriginal(), "Leader Completeness"),
        new Expedition(
            "successor-campaigns",
            UNBOUND_SUCCESSOR,
            committedWithOriginal(),
            "Leader Completeness"),
        new Expedition(
            "successor-acks",
            UNBOUND_SUCCESSOR.withoutPromises(),
            deposedWithOriginal(),
            "State Machine Safety"),
        new Expedition(
            "swap",
            Bounds.of(3, 2).withSuccessor().with(Event.HEARTBEAT, 1).withoutPromises(),
            requestToDeposedLeader(),
            "State Machine Safety"),
        new Expedition(
            "foreign-founded",
            TWO_EMPTIED.with(Event.HEARTBEAT, 1),
            lines(commandOnThree(), committedAgain()),
            MIX),
        new Expedition("foreign-leader", TWO_EMPTIED, lines(commandOnThree(), foundedAgain()), MIX),
        new Expedition(
            "equal-founding", TWO_EMPTIED, lines(foundedWithThree(), foundedAgain()), MIX),
        new Expedition(
            "foreign-commit",
            Bounds.of(3, 2).withEmptied(2).with(Event.HEARTBEAT, 1),
            lines(foundedWithThree(), committedAgain()),
            MIX),
        new Expedition(
            "early-command",
            Bounds.of(3, 2).withFoundingIds().with(Event.PROPOSAL, 1),
            elect(1, 2, 1),
            "Commands Are Kept"),
        new Expedition(
            "lost-commit",
            TWO_EMPTIED.with(Event.CRASH, 1),
            lines(commandSentToThree(), foundedAgain()),
            "Commands Are Kept"),
        new Expedition(
            "foreign-snapshot",
            TWO_EMPTIED.with(Event.COMPACTION, 1).with(Event.HEARTBEAT, 1),
            lines(snapshotOfferedToThree(), foundedAgain()),
            "Commit Is Durable"),
        new Expedition(
            "hasty-conflict",
            Bounds.of(3, 2).withFoundingIds(),
            lines(elect(1, 2, 1), elect(2, 3, 2)),
            "No False Alarm"),
        new Expedition(
            "narrow-window",
            Bounds.of(2, 1).with(Event.PROPOSAL, 3).with(Event.LIMIT, 1).withOneEntryPerAppend(),
            List.of(),
            "No Failure"));
  }

  /**
   * Explores with whatever core the class loader of this class has, and then goes through the story
   * that was found once more. For a call by reflection, so its values are of classes that all class
   * loaders share.
   *
   * @return what is broken, or null; what is broken when the story is told again, or null; and all
   *     in words
   */
  public static String[] explore(String core) {
    for (Expedition expedition : all()) {
      if (expedition.core.equals(core)) {
        return expedition.explore();
      }
    }
    throw new IllegalArgumentException("no expedition for " + core);
  }

  private String[] explore() {
    Explorer.Result result = Explorer.explore(bounds, prologue, MAX_STATES, progress -> {});
    String again = null;
    if (result.story() != null) {
      try {
        Explorer.replay(bounds, result.story());
      } catch (SafetyViolation e) {
        again = e.getMessage();
      }
    }
    return new String[] {result.violation(), again, result.toString()};
  }

  private static dev.balsa.raft.model.Member newMember(long id) {
    return dev.balsa.raft.model.Member.of(id, "").bound(TestNode.memberId(id).incarnation());
  }

  // ---------------------------------------------------------------- prologues

  static List<String> lines(Object... parts) {
    List<String> lines = new ArrayList<>();
    for (Object part : parts) {
      if (part instanceof List<?> several) {
        several.forEach(line -> lines.add((String) line));
      } else {
        lines.add((String) part);
      }
    }
    return lines;
  }

  /** {@code candidate} is elected by {@code voter}, and has its no-op on its own disk. */
  private static List<String> elect(int candidate, int voter, int term) {
    return List.of(
        candidate + " campaigns",
        candidate + " persists",
        voter + " receives from " + candidate + " t" + term + " RequestVote",
        voter + " persists",
        candidate + " receives from " + voter + " t" + term + " vote",
        candidate + " persists");
  }

  /** 1 leads term 1 and has committed its no-op with 2; everybody knows of the term. */
  static List<String> elected() {
    return lines(elect(1, 2, 1), replicate(1, 2, "t1 append after 0/0"), hears(3, 1, 1));
  }

  /** All three hold the first entry of term 1, and 1 has a command that it has not stored yet. */
  private static List<String> commandProposed() {
    return lines(elected(), replicate(1, 3, "t1 append after 0/0"), List.of("1 proposes a"));
  }

  /** 1 has committed a command with 2, which does not know that. 3 lacks it. */
  static List<String> commandCommitted() {
    return lines(
        commandProposed(), List.of("1 persists"), replicate(1, 2, "t1 append after 1/1 [1/2=a]"));
  }

  /** A power cut has torn a command on 1 and 2. 3 lacks it. */
  private static List<String> commandTornOnTwo() {
    return lines(
        commandProposed(),
        List.of(
            "2 receives from 1 t1 append after 1/1 [1/2=a]",
            "1 crashes and keeps all but a command",
            "2 crashes and keeps all but a command"));
  }

  /** After {@link #commandTornOnTwo}, 1 has all pre-votes for the drop, and asks for votes. */
  static List<String> dropBegun() {
    return lines(
        commandTornOnTwo(),
        List.of(
            "1 campaigns",
            "2 receives from 1 t2 PreVote",
            "3 receives from 1 t2 PreVote",
            "1 receives from 2 t2 pre-vote",
            "1 receives from 3 t2 pre-vote",
            "1 persists"));
  }

  /** {@code member} hears of the term from a candidate and does not elect it, or does in vain. */
  private static List<String> hears(int member, int candidate, int term) {
    return List.of(
        member + " receives from " + candidate + " t" + term + " RequestVote",
        member + " persists");
  }

  /** {@code follower} stores what the leader has sent; the leader hears of it. */
  private static List<String> replicate(int leader, int follower, String append) {
    return List.of(
        follower + " receives from " + leader + " " + append,
        follower + " persists",
        leader + " receives from " + follower + " " + append.substring(0, 2) + " ack");
  }

  /**
   * 1 has committed with 3 alone. If 3 loses its disk, it is a majority with 2, and both lack that.
   */
  static List<String> committedWithOriginal() {
    return lines(elect(1, 3, 1), replicate(1, 3, "t1 append after 0/0"), hears(2, 1, 1));
  }

  /** 1 leads term 1 and has heard nothing more; 2 has committed in term 2 with 3. */
  static List<String> deposedWithOriginal() {
    return lines(
        elect(1, 2, 1),
        elect(2, 3, 2),
        List.of("3 receives from 2 t2 append after 0/0", "3 persists", "2 receives from 3 t2 ack"));
  }

  /** 1 has committed in term 1 and is asked to replace 3, with which 2 has committed in term 2. */
  static List<String> requestToDeposedLeader() {
    return lines(
        elected(),
        elect(2, 3, 2),
        "3 receives from 2 t2 append after 1/1",
        "2 receives from 3 t2 rejection",
        replicate(2, 3, "t2 append after 0/0"),
        // Within the tick in which 2 last answered: later, 1 would wait for a quorum to answer.
        "4 receives from 1 t1 append after 0/0",
        "1 receives from 4 t1 REQUEST",
        "1 persists");
  }

  /** 1 has committed its founding entry with 3, which has not heard of the commit. */
  static List<String> foundedWithThree() {
    return lines(elect(1, 3, 1), replicate(1, 3, "t1 append after 0/0"));
  }

  private static List<String> commandSentToThree() {
    return lines(foundedWithThree(), "1 proposes a", "1 persists");
  }

  /** 1 and 3 hold a command of the first founding. */
  static List<String> commandOnThree() {
    return lines(commandSentToThree(), "3 receives from 1 t1 append after 1/1", "3 persists");
  }

  /** 3 is empty, and fetches a snapshot that 1 has made of its founding with 2. */
  static List<String> snapshotOfferedToThree() {
    return lines(
        elect(1, 2, 1),
        replicate(1, 2, "t1 append after 0/0"),
        "1 compacts",
        "1 ticks",
        "3 receives from 1 t1 heartbeat",
        "3 persists",
        "1 receives from 3 t1 beat",
        "3 receives from 1 t1 offer");
  }

  /** 1 and 2 are emptied, and 1 leads term 1 again, with another entry 1/1. */
  static List<String> foundedAgain() {
    return List.of(
        "1 changes disks",
        "2 changes disks",
        "1 campaigns",
        "1 persists",
        "2 receives from 1' t1 RequestVote",
        "2 persists",
        "1 receives from 2' t1 vote",
        "1 persists");
  }

  private static List<String> committedAgain() {
    return lines(
        foundedAgain(), "2 receives from 1' t1 append", "2 persists", "1 receives from 2' t1 ack");
  }

  /** Figure 8 up to (c): 1 leads again, and has not sent its old entry to 2 yet. */
  private static List<String> figure8() {
    return lines(
        elect(1, 2, 1),
        hears(3, 1, 1),
        elect(3, 2, 2),
        hears(1, 3, 2),
        elect(1, 2, 3),
        hears(3, 1, 3));
  }

  /** 1 has committed its no-op with 2. 3 has it in memory only, and hears nothing more of 1. */
  private static List<String> claimedAndNotDurable() {
    return lines(
        elect(1, 2, 1),
        hears(3, 1, 1),
        "3 receives from 1 t1 append after 0/0",
        replicate(1, 2, "t1 append after 0/0"));
  }

  /** 1 has committed its no-op and a command with 2, which has not heard of it. */
  private static List<String> committedByTwo() {
    return lines(
        elect(1, 2, 1).subList(0, 5),
        "2 receives from 1 t1 append after 0/0 [1/1] commit 0, a copy",
        "2 persists",
        "1 receives from 2 t1 ack 1",
        "1 proposes a",
        replicate(1, 2, "t1 append after 1/1"),
        "1 persists",
        "1 persists");
  }

  /**
   * 1 has committed its no-op with 2 and compacted its log, and offers the snapshot to 3; which has
   * by then got the no-op and a command from it, and has not heard of the commit.
   */
  private static List<String> offerUnderWay() {
    return lines(
        elect(1, 2, 1),
        hears(3, 1, 1),
        "1 proposes a",
        "1 ticks",
        "3 receives from 1 t1 heartbeat commit 0/0",
        "1 receives from 3 t1 beat",
        replicate(1, 2, "t1 append after 0/0 [1/1] commit"),
        "1 compacts",
        "1 ticks",
        "3 receives from 1 t1 heartbeat commit 0/0",
        "1 receives from 3 t1 beat",
        "3 receives from 1 t1 append after 0/0 [1/1 ",
        "3 persists");
  }

  /** 2 has answered a heartbeat of 1, which does not know it yet; and votes for 3. */
  private static List<String> heartbeatUnderWay() {
    return lines(
        elect(1, 2, 1),
        replicate(1, 2, "t1 append after 0/0"),
        hears(3, 1, 1),
        "3 receives from 1 t1 append after 0/0",
        "3 persists",
        "1 ticks",
        "2 receives from 1 t1 heartbeat commit 1/1 round 0",
        elect(3, 2, 2));
  }

  /**
   * 1 leads term 1, has committed and then appended for itself that 4 is removed. 2 leads term 2 by
   * the votes of 3 and 4, without having heard of that; 1 asks for the vote of 3 in term 3.
   */
  private static List<String> twoLeadersOfFour() {
    return lines(
        elect(1, 2, 1).subList(0, 4),
        "3 receives from 1 t1 RequestVote",
        "3 persists",
        "4 receives from 1 t1 RequestVote",
        "4 persists",
        "1 receives from 2 t1 vote",
        "1 receives from 3 t1 vote",
        "1 persists",
        replicate(1, 2, "t1 append after 0/0"),
        replicate(1, 3, "t1 append after 0/0"),
        replicate(1, 4, "t1 append after 0/0"),
        "1 changes the membership",
        "1 persists",
        "2 campaigns",
        "2 persists",
        "3 receives from 2 t2 RequestVote",
        "3 persists",
        "4 receives from 2 t2 RequestVote",
        "4 persists",
        "2 receives from 3 t2 vote",
        "2 receives from 4 t2 vote",
        "2 persists",
        replicate(2, 4, "t2 append after 1/1"),
        hears(1, 2, 2),
        "1 campaigns",
        "1 persists",
        hears(3, 1, 3));
  }

  /** 3 has led term 1 alone; 1 leads term 2 and has committed with 2. */
  private static List<String> committedWhereAnotherIs() {
    return lines(
        elect(3, 2, 1), hears(1, 3, 1), elect(1, 2, 2), replicate(1, 2, "t2 append after 0/0"));
  }

  /** Member 1 holds 1/1. Member 3 has committed 2/1, and is about to send it with that news. */
  private static List<String> committedWithoutTheOldLeader() {
    return lines(
        elect(1, 2, 1),
        hears(3, 1, 1),
        elect(3, 2, 2),
        replicate(3, 2, "t2 append after 0/0"),
        "3 ticks");
  }
}
