// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * How large the world is. Within it everything happens in every order: messages overtake each other
 * and get lost (a message that is never delivered), writes complete late, members crash at any time
 * and keep any prefix of the writes under way.
 */
final class Bounds {
  /** The most that can be counted of anything. */
  static final int MOST = 7;

  /** Process 4, in a world {@linkplain #withSuccessor with a successor}. */
  static final MemberId SUCCESSOR = new MemberId(3, 33);

  /** The number of the process that is, or is taken for, this member. */
  static int processOf(MemberId member) {
    return member.equals(SUCCESSOR) ? 4 : (int) member.id();
  }

  /** What happens so many times and no more. */
  enum Event {
    /** A command is proposed, to whoever leads. */
    PROPOSAL,
    /** A member crashes and starts again from its disk. */
    CRASH,
    /** A message is delivered and stays under way all the same. */
    DUPLICATION,
    /** A leader's tick passes; in a timed world, anybody's. */
    HEARTBEAT,
    /** A read is asked of a leader. */
    READ,
    /** A change of membership is proposed. */
    CHANGE,
    /** A member takes a snapshot and compacts its log. */
    COMPACTION,
    /** A leader is told to hand over. */
    TRANSFER,
    /** A follower asks for a snapshot that its log does not need. */
    REPAIR,
    /** The windows of a leader's peers become narrow, or wide again. */
    LIMIT
  }

  private final int members;
  private final int terms;
  private final Map<Event, Integer> events;
  private int bytesPerAppend = 1 << 20;
  private int voters;
  private List<MembershipChange> changes = List.of();
  private boolean lateApplies;
  private boolean forwards;
  private boolean timed;
  private boolean leases;
  private LeaseReads leaseChange;
  private boolean corrupts;
  private boolean tears;
  private boolean promises = true;
  private boolean successor;
  private boolean unbound;
  private boolean foundingIds;
  private int emptied;
  private boolean disksReturn;

  private Bounds(int members, int terms, Map<Event, Integer> events) {
    this.members = members;
    this.voters = members;
    this.terms = terms;
    this.events = events;
  }

  /** So many members, numbered from 1, that campaign up to this term; and nothing else happens. */
  static Bounds of(int members, int terms) {
    if (members < 1 || members > 4 || terms < 1 || terms > MOST) {
      throw new IllegalArgumentException("1 to 4 members and 1 to 7 terms");
    }
    return new Bounds(members, terms, new EnumMap<>(Event.class));
  }

  private Bounds copy() {
    Bounds copy = new Bounds(members, terms, new EnumMap<>(Event.class));
    copy.events.putAll(events);
    copy.bytesPerAppend = bytesPerAppend;
    copy.voters = voters;
    copy.changes = changes;
    copy.lateApplies = lateApplies;
    copy.forwards = forwards;
    copy.timed = timed;
    copy.leases = leases;
    copy.leaseChange = leaseChange;
    copy.corrupts = corrupts;
    copy.tears = tears;
    copy.promises = promises;
    copy.successor = successor;
    copy.unbound = unbound;
    copy.foundingIds = foundingIds;
    copy.emptied = emptied;
    copy.disksReturn = disksReturn;
    return copy;
  }

  /** The same, but this happens at most so often. */
  Bounds with(Event event, int times) {
    if (times < 0 || times > MOST) {
      throw new IllegalArgumentException("0 to 7 times");
    }
    Bounds copy = copy();
    copy.events.put(event, times);
    return copy;
  }

  /** The same, but only the first so many members vote at the beginning. */
  Bounds withVoters(int voters) {
    Bounds copy = copy();
    copy.voters = voters;
    return copy;
  }

  /** The same, but these changes of membership are proposed, in this order, to whoever leads. */
  Bounds withChanges(MembershipChange... changes) {
    Bounds copy = with(Event.CHANGE, changes.length);
    copy.changes = List.of(changes);
    return copy;
  }

  /** The same, but so many entries become corrupt, in place of requests for a snapshot. */
  Bounds withCorruptEntries(int count) {
    Bounds copy = with(Event.REPAIR, count);
    copy.corrupts = true;
    return copy;
  }

  /**
   * The same, but a crash may tear the first command of a write. One command that was durable may
   * become corrupt too, and its member takes that for a torn one. With only one such mistake, every
   * committed entry has a copy that is not in doubt, so none may be lost.
   */
  Bounds withTornWrites() {
    Bounds copy = withCorruptEntries(1);
    copy.tears = true;
    return copy;
  }

  boolean tears() {
    return tears;
  }

  /** The same in timed mode with lease reads, and with so many steps of {@link LeaseModel} time. */
  Bounds withLeases(int steps) {
    Bounds copy = withTime().with(Event.LIMIT, steps);
    copy.leases = true;
    return copy;
  }

  /** The same, but these lease settings are proposed in place of a change of membership. */
  Bounds withLeaseChange(LeaseReads settings) {
    Bounds copy = with(Event.CHANGE, 1);
    copy.leaseChange = settings;
    return copy;
  }

  boolean hasLeases() {
    return leases;
  }

  LeaseReads leaseChange() {
    return leaseChange;
  }

  boolean corrupts() {
    return corrupts;
  }

  /** The same, but every entry is sent by itself. */
  Bounds withOneEntryPerAppend() {
    Bounds copy = copy();
    copy.bytesPerAppend = 1;
    return copy;
  }

  /** The same, but the state machine takes its time; else it applies at once. */
  Bounds withLateApplies() {
    Bounds copy = copy();
    copy.lateApplies = true;
    return copy;
  }

  /** The same, but proposals and reads are asked of followers too, who ask the leader. */
  Bounds withForwarding() {
    Bounds copy = copy();
    copy.forwards = true;
    return copy;
  }

  /**
   * The same, but time counts: an election timeout is two to three ticks, a tick may pass for any
   * member, and pre-vote and check-quorum are on.
   */
  Bounds withTime() {
    Bounds copy = copy();
    copy.timed = true;
    return copy;
  }

  /**
   * The same, but neither promises nor commits are compared with the disks: what comes of a broken
   * one is waited for.
   */
  Bounds withoutPromises() {
    Bounds copy = copy();
    copy.promises = false;
    return copy;
  }

  /**
   * The same at feature level 1, and with a fourth process: a new incarnation of member 3 on an
   * empty disk. Messages to 3 reach either. The original has lost its disk in every story in which
   * it falls silent, and is still running in the others.
   */
  Bounds withSuccessor() {
    Bounds copy = copy();
    copy.successor = true;
    return copy;
  }

  /** The same, but no incarnation is bound at the beginning. */
  Bounds withUnboundIncarnations() {
    Bounds copy = copy();
    copy.unbound = true;
    return copy;
  }

  /**
   * The same, but first leaders append founding ids, and no incarnation is bound at the beginning.
   * In term 1 a crash may also keep the entries of a write without its hard state.
   */
  Bounds withFoundingIds() {
    Bounds copy = withUnboundIncarnations();
    copy.foundingIds = true;
    return copy;
  }

  /**
   * The same with founding ids, and each of the first so many members may at any time be emptied
   * and restart as a founder. Its messages stay under way.
   */
  Bounds withEmptied(int count) {
    if (count < 0 || count > members) {
      throw new IllegalArgumentException("0 to " + members + " members can be emptied");
    }
    Bounds copy = withFoundingIds();
    copy.emptied = count;
    return copy;
  }

  /** The same, but an emptied member may get its old disk back. */
  Bounds withReturningDisks() {
    Bounds copy = copy();
    copy.disksReturn = true;
    return copy;
  }

  boolean hasFoundingIds() {
    return foundingIds;
  }

  /** Whether the group may be founded more than once. */
  boolean hasEmptied() {
    return emptied > 0;
  }

  /** How often this member's disk may be changed. */
  int swapsOf(long id) {
    return id > emptied ? 0 : disksReturn ? 2 : 1;
  }

  boolean hasSuccessor() {
    return successor;
  }

  boolean isUnbound() {
    return unbound;
  }

  /** How many processes there are. */
  int members() {
    return successor ? members + 1 : members;
  }

  int terms() {
    return terms;
  }

  int most(Event event) {
    return events.getOrDefault(event, 0);
  }

  int voters() {
    return voters;
  }

  MembershipChange change(int position) {
    return changes.get(position);
  }

  int bytesPerAppend() {
    return bytesPerAppend;
  }

  boolean lateApplies() {
    return lateApplies;
  }

  boolean forwards() {
    return forwards;
  }

  boolean isTimed() {
    return timed;
  }

  boolean checksPromises() {
    return promises;
  }

  @Override
  public String toString() {
    return members
        + " members, "
        + terms
        + " terms, "
        + events
        + (bytesPerAppend == 1 ? ", one entry per append" : "")
        + (lateApplies ? ", late applies" : "")
        + (forwards ? ", forwarding" : "")
        + (corrupts ? ", corrupt entries" : "")
        + (tears ? ", torn writes" : "")
        + (timed ? ", timed" : "")
        + (leases ? ", leases" : "")
        + (successor ? ", a successor" : "")
        + (unbound ? ", unbound" : "")
        + (foundingIds ? ", founding ids" : "")
        + (emptied > 0 ? ", " + emptied + " emptied" : "")
        + (disksReturn ? ", disks return" : "");
  }
}
