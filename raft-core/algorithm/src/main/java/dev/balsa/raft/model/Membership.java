// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import dev.balsa.raft.lease.LeaseReads;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A configuration of the cluster: who votes, who learns, and who is on the way in or out (paper,
 * section 6; dissertation, chapter 4).
 *
 * <p>While {@link #isJoint() joint}, elections and commits need a majority of {@code voters} and a
 * majority of {@code outgoingVoters}.
 *
 * @param id the entry that carries this configuration; {@link EntryId#ZERO} for the first one
 * @param members every member of any kind, ascending by id
 * @param voters the incoming half: those who vote
 * @param outgoingVoters the outgoing half; empty unless joint
 * @param learners those who receive the log and do not vote
 * @param learnersNext voters of the outgoing half that become learners when the joint phase ends
 * @param autoLeave whether the leader ends the joint phase by itself
 * @param featureLevel the newest message, entry and record types that may be used, from 0
 * @param founding which founding of the group this is; {@link Founding#NONE} until a leader has
 *     drawn an id
 * @param isLevelPending whether this is a new group that is at feature level 0 only until the level
 *     of every founder is known. It is stored with the founding id, and false without one
 * @param leaseReads whether leaders serve reads from a lease, and for how long
 * @param origin the {@link #originId} that a restore or a forced recovery has carried over from
 *     feature level 4 on; 0 if there was none
 * @param branch where the latest recovery has left the old founding, from feature level 5 on
 */
public record Membership(
    EntryId id,
    List<Member> members,
    IdSet voters,
    IdSet outgoingVoters,
    IdSet learners,
    IdSet learnersNext,
    boolean autoLeave,
    int featureLevel,
    Founding founding,
    boolean isLevelPending,
    LeaseReads leaseReads,
    long origin,
    Branch branch) {

  /**
   * What a recovery from a lost quorum has left behind. The algorithm only carries it.
   *
   * @param last the end of the source's log; later entries of the old founding were not taken over
   * @param absentVoters the old voters that did not take part
   * @param bootEpochs for each of them, in order, its last start known at the time; 0 if none was
   */
  public record Branch(EntryId last, IdSet absentVoters, List<Long> bootEpochs) {
    /** The value of a group that has recorded no recovery. */
    public static final Branch NONE = new Branch(EntryId.ZERO, IdSet.EMPTY, List.of());

    /** Copies the list. */
    public Branch {
      bootEpochs = List.copyOf(bootEpochs);
    }
  }

  /** The feature level from which an {@link #originId} is carried over. */
  private static final int ORIGIN_LEVEL = 4;

  /** The configuration of a node that has not been admitted anywhere. */
  public static final Membership NONE =
      new Membership(
          EntryId.ZERO, List.of(), IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false, 0);

  public Membership {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(founding, "founding");
    Objects.requireNonNull(leaseReads, "leaseReads");
    Objects.requireNonNull(branch, "branch");
    members = List.copyOf(members);
    isLevelPending &= featureLevel == 0 && !founding.isNone();
    IdSet named = voters.plus(outgoingVoters).plus(learners).plus(learnersNext);
    IdSet listed = idsOf(members);
    if (!listed.equals(named)) {
      throw new IllegalArgumentException(
          "members " + listed + " are not exactly those with a role " + named);
    }
    for (int i = 1; i < members.size(); i++) {
      if (members.get(i - 1).id() >= members.get(i).id()) {
        throw new IllegalArgumentException("members are not in ascending order of id");
      }
    }
    for (int i = 0; i < learners.size(); i++) {
      long learner = learners.at(i);
      if (voters.contains(learner) || outgoingVoters.contains(learner)) {
        throw new IllegalArgumentException(
            "member " + MemberId.text(learner) + " is both voter and learner");
      }
    }
    for (int i = 0; i < learnersNext.size(); i++) {
      if (!outgoingVoters.contains(learnersNext.at(i)) || voters.contains(learnersNext.at(i))) {
        throw new IllegalArgumentException(
            "member " + MemberId.text(learnersNext.at(i)) + " is not an outgoing voter only");
      }
    }
  }

  /** A configuration whose feature level is not pending, without lease reads. */
  public Membership(
      EntryId id,
      List<Member> members,
      IdSet voters,
      IdSet outgoingVoters,
      IdSet learners,
      IdSet learnersNext,
      boolean autoLeave,
      int featureLevel,
      Founding founding) {
    this(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        false,
        LeaseReads.OFF,
        0,
        Branch.NONE);
  }

  /** A configuration without a founding id. */
  public Membership(
      EntryId id,
      List<Member> members,
      IdSet voters,
      IdSet outgoingVoters,
      IdSet learners,
      IdSet learnersNext,
      boolean autoLeave,
      int featureLevel) {
    this(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        Founding.NONE);
  }

  private static IdSet idsOf(List<Member> members) {
    long[] ids = new long[members.size()];
    for (int i = 0; i < ids.length; i++) {
      ids[i] = members.get(i).id();
    }
    return IdSet.of(ids);
  }

  /** The first configuration of a cluster: these members, all voters. */
  public static Membership bootstrap(List<Member> members) {
    if (members.isEmpty()) {
      throw new IllegalArgumentException("a cluster has at least one member");
    }
    if (members.stream().anyMatch(Member::witness)) {
      throw new IllegalArgumentException(
          "a member cannot be a witness; use an ordinary member that leads only as a last resort (see \"Two sites and a small third\" in docs/4-operate/zones-and-regions.md)");
    }
    List<Member> sorted = members.stream().sorted(Comparator.comparingLong(Member::id)).toList();
    return new Membership(
        EntryId.ZERO, sorted, idsOf(sorted), IdSet.EMPTY, IdSet.EMPTY, IdSet.EMPTY, false, 0);
  }

  /** The same configuration, carried by the entry {@code id}. */
  public Membership at(EntryId id) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** The same configuration with these descriptions of its members. */
  public Membership withMembers(List<Member> members) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** The same configuration at this feature level. */
  public Membership withFeatureLevel(int featureLevel) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** The same configuration with this founding. */
  public Membership withFounding(Founding founding) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** The same configuration with this value of {@link #isLevelPending}. */
  public Membership withLevelPending(boolean isLevelPending) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** The same configuration with these lease settings. */
  public Membership withLeaseReads(LeaseReads leaseReads) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  public boolean isJoint() {
    return !outgoingVoters.isEmpty();
  }

  /** Whether every member's incarnation is known. */
  public boolean isBound() {
    for (int i = 0; i < members.size(); i++) {
      if (members.get(i).memberId().incarnation() == 0) {
        return false;
      }
    }
    return true;
  }

  /** Whether this member's id is bound to exactly this incarnation. */
  public boolean binds(MemberId member) {
    Member named = member(member.id());
    return named != null && named.memberId().equals(member);
  }

  /** Whether {@code id} is the only voter, and the configuration is not joint. */
  public boolean isSoleVoter(long id) {
    return voters.equals(IdSet.of(id)) && !isJoint();
  }

  /** Whether {@code id} votes in either half. */
  public boolean isVoter(long id) {
    return voters.contains(id) || outgoingVoters.contains(id);
  }

  /** Whether {@code id} is a member of any kind. */
  public boolean contains(long id) {
    return member(id) != null;
  }

  /** The member with this id, or null. */
  public Member member(long id) {
    // By position: asked for every message, and an iterator would be garbage each time.
    for (int i = 0; i < members.size(); i++) {
      Member member = members.get(i);
      if (member.id() == id) {
        return member;
      }
    }
    return null;
  }

  /**
   * This member's {@linkplain Member#clientAddress client address}; empty also for a non-member.
   */
  public Optional<String> clientAddress(long id) {
    return Optional.ofNullable(member(id)).flatMap(Member::clientAddress);
  }

  /** The same with this {@link #origin}. */
  public Membership withOrigin(long origin) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** The same with this {@link #branch}. */
  public Membership withBranch(Branch branch) {
    return new Membership(
        id,
        members,
        voters,
        outgoingVoters,
        learners,
        learnersNext,
        autoLeave,
        featureLevel,
        founding,
        isLevelPending,
        leaseReads,
        origin,
        branch);
  }

  /** Identifies the group's data across foundings: the id of its first founding, or 0 if none. */
  public long originId() {
    return origin != 0 ? origin : founding.id();
  }

  /**
   * Whether the next founding inherits the {@link #originId}. Not below feature level 4, because
   * earlier releases could not read its configuration.
   */
  public boolean keepsOrigin() {
    return origin != 0 || featureLevel >= ORIGIN_LEVEL;
  }
}
