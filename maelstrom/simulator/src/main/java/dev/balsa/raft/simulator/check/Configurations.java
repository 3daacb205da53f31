// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Who decides. Two configurations that follow each other have no quorums without a common member,
 * and a leader begins none while the one before it is not committed, or before it has committed in
 * its own term: else two leaders could each have a quorum (paper, section 6; dissertation, chapter
 * 4). And what a leader takes for committed is an entry of its own term, on the disks of a quorum
 * of the configuration that it goes by.
 */
public final class Configurations {
  private final Verdict verdict;
  private final CommittedLog log;

  /** Everybody who ever ran, each data directory by itself. */
  private final Set<Observed> members = new LinkedHashSet<>();

  /** What was in force somewhere and may yet be committed, by its entry. */
  private final TreeMap<EntryId, Membership> uncommitted = new TreeMap<>();

  private Membership committed;

  /** All committed ones but the first, by index. */
  private final TreeMap<Long, Membership> history = new TreeMap<>();

  /** By member: the last one that was in force there and found equal to the committed one. */
  private final PerMember<Membership> compared = new PerMember<>();

  /** Up to where the committed log was looked through for configurations. */
  private long readTo;

  /** Where the founding entry belongs. */
  private long firstIndex = 1;

  Configurations(Verdict verdict, CommittedLog log) {
    this.verdict = verdict;
    this.log = log;
  }

  /** The cluster begins with this one. */
  public void begin(Membership first) {
    committed = first;
  }

  /** A recovery has made this one, and the log begins after its founding's index. */
  public void beginRecovered(Membership first) {
    committed = first;
    readTo = first.founding().index();
    log.beginAfter(readTo);
  }

  /** A backup has founded the group with this one, and the log begins after this index. */
  public void beginRestored(Membership first, long index) {
    committed = first;
    readTo = index;
    firstIndex = index + 1;
    log.beginAfter(index);
  }

  /** The latest configuration that anybody has known to be committed. */
  public Membership committed() {
    return committed;
  }

  /** Those after it that somebody had in force, and that may yet be committed. */
  public Collection<Membership> uncommitted() {
    return uncommitted.values();
  }

  public void onRecovered(Observed member, MemberLog found) {
    members.add(member);
  }

  public void onConfigured(Observed member, NodeView before, Membership next) {
    Membership previous = before.membership();
    if (next.id().index() > committed.id().index()) {
      uncommitted.put(next.id(), next);
    }
    if (before.isLeader() && !before.hasCommittedInTerm() && !isFounding(previous, next)) {
      // An earlier leader may have left a change that this one never saw, on a quorum of its own.
      verdict.violated(
          Property.CONFIGURATIONS,
          member + " began " + next.id() + " before it had committed anything in its term");
    }
    if (before.isLeader() && previous.id().index() > before.commit()) {
      verdict.violated(
          Property.CONFIGURATIONS,
          member + " began " + next.id() + " while " + previous.id() + " was not committed");
    }
  }

  /** A new group's first entry only adds the founding id and a level, so no quorum changes. */
  private boolean isFounding(Membership previous, Membership next) {
    return next.id().index() == firstIndex
        && !next.founding().isNone()
        && next.equals(
            previous
                .withFounding(next.founding())
                .withFeatureLevel(next.featureLevel())
                .at(next.id()));
  }

  public void onTurn(Observed member, NodeView view) {
    members.add(member);
    while (readTo < log.lastIndex()) {
      Entry entry = log.entry(++readTo);
      if (entry.type() == EntryType.CONFIGURATION) {
        follow(MembershipCodec.decode(entry.id(), entry.data()));
      }
    }
    requireCurrent(member, view);
  }

  /** However a member came by its log, by a snapshot too, it goes by that log's configuration. */
  @SuppressWarnings("ReferenceEquality") // It only saves the comparison in most turns.
  private void requireCurrent(Observed member, NodeView view) {
    Map.Entry<Long, Membership> known = history.floorEntry(view.commit());
    Membership inForce = view.membership();
    if (known == null || inForce.id().index() > known.getKey()) {
      return;
    }
    if (inForce.id().index() < known.getKey()
        || (compared.get(member) != inForce && !inForce.equals(known.getValue()))) {
      verdict.violated(
          Property.CONFIGURATIONS,
          member + " goes by " + inForce + "; its log says " + known.getValue());
    }
    compared.put(member, inForce);
  }

  private void follow(Membership next) {
    if (!Quorums.overlap(committed, next)) {
      verdict.violated(
          Property.CONFIGURATIONS, next + " follows " + committed + ": both can decide alone");
    }
    for (Member member : next.members()) {
      // To Raft another directory is another server, so this would remove one voter and add one.
      Member before = committed.member(member.id());
      if (committed.isVoter(member.id()) && !before.memberId().matches(member.memberId())) {
        verdict.violated(
            Property.CONFIGURATIONS,
            next.id() + " swaps voter " + before.memberId() + " for " + member.memberId());
      }
    }
    committed = next;
    history.put(next.id().index(), next);
    // What an earlier leader put elsewhere has lost its place.
    uncommitted
        .keySet()
        .removeIf(id -> id.index() <= next.id().index() || id.term() < next.id().term());
  }

  public void onCommitted(Observed member, NodeView before, long index) {
    if (!before.isLeader()) {
      return;
    }
    EntryId entry = new EntryId(before.term(), index);
    if (!Quorums.isQuorum(before.membership(), id -> holds(id, entry))) {
      verdict.violated(
          Property.COMMITMENT,
          member + " takes " + entry + " for committed, which a quorum has not stored");
    }
  }

  private boolean holds(long id, EntryId entry) {
    for (Observed member : members) {
      if (member.id() == id && entry.equals(stored(member.acknowledged(), entry.index()))) {
        return true;
      }
    }
    return false;
  }

  /** What a member has there; what its log begins behind is as everybody committed it. */
  private EntryId stored(MemberLog disk, long index) {
    Entry known = index < disk.firstIndex() ? log.entry(index) : null;
    return known == null ? disk.idAt(index) : known.id();
  }

  /**
   * A client was told that its command is committed.
   *
   * @param disks on whose disks it would be found if everybody crashed now
   */
  public void onAcknowledged(EntryId entry, IdSet disks) {
    if (Quorums.isQuorum(committed, id -> !disks.contains(id))) {
      verdict.violated(
          Property.DURABILITY,
          "the command at "
              + entry
              + " was acknowledged and is on the disks of "
              + disks
              + " only: the others could go on without it");
    }
  }
}
