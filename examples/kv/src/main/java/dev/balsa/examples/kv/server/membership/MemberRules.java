// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.membership;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Which changes of the members are allowed, and in which words others are refused: etcd's rules as
 * it has them by default, in the order in which it looks at them. The strict ones keep an operator
 * from a change after which the cluster could not take another one.
 *
 * <p>Functions of their arguments alone.
 */
final class MemberRules {
  /** How much of the leader's log a learner must have to be promoted. */
  private static final double READY = 0.9;

  private MemberRules() {}

  /** A change, given what the leader knows now. */
  interface Wish {
    /**
     * The steps to be taken; none if nothing is left to do.
     *
     * @throws RequestException if it is not allowed
     */
    MembershipChange steps(ClusterView view) throws RequestException;
  }

  static Wish add(long id, List<String> peerUrls, boolean isLearner, Limits limits) {
    return view -> {
      requireDialableMembers(view);
      if (limits.isStrictReconfig() && !isLearner) {
        requireStarted(view, view.votersToBe().count() + 1, started(view, view.votersToBe()));
      }
      if (limits.isStrictReconfig()) {
        requireQuorumOfOneMore(view);
      }
      requireUnusedUrls(view, peerUrls, 0);
      Member member = PeerUrls.member(id, peerUrls);
      if (!isLearner) {
        return addVoter(view, member);
      }
      if (view.membership().members().size() - view.votersToBe().count() >= limits.maxLearners()) {
        throw new RequestException(KvError.TOO_MANY_LEARNERS);
      }
      return MembershipChange.none().addLearner(member);
    };
  }

  /**
   * A voter counts from the moment it is added, and has never run then. Of two it would be half:
   * nothing could be written until it has started, not even that it was added. So to a single one
   * it comes as a learner, and the leader promotes it when it has caught up. The same goes while a
   * voter is down.
   */
  private static MembershipChange addVoter(ClusterView view, Member member) {
    if (view.voters().count() > 1 && view.votersToBe().allMatch(view::isActive)) {
      return MembershipChange.none().addVoter(member);
    }
    return MembershipChange.none().addLearner(member.withAutoPromote());
  }

  static Wish remove(long id, Limits limits) {
    return view -> {
      requireMember(view, id);
      if (limits.isStrictReconfig() && !view.membership().learners().contains(id)) {
        requireQuorumWithout(view, id);
      }
      return MembershipChange.none().remove(id);
    };
  }

  static Wish update(long id, List<String> peerUrls) {
    return view -> {
      requireMember(view, id);
      requireUnusedUrls(view, peerUrls, id);
      Member changed = PeerUrls.member(id, peerUrls);
      boolean isSame = changed.context().equals(view.membership().member(id).context());
      return isSame
          ? MembershipChange.none()
          : MembershipChange.none().updateContext(id, changed.context());
    };
  }

  static Wish promote(long id, Limits limits) {
    return view -> {
      requireMember(view, id);
      if (!ClusterView.isLearner(view.membership(), id)) {
        throw new RequestException(KvError.NOT_A_LEARNER);
      }
      if (view.match(id) < view.leader().last().index() * READY) {
        throw new RequestException(KvError.LEARNER_NOT_IN_SYNC);
      }
      if (limits.isStrictReconfig()) {
        // It has run, or it would not be ready.
        requireStarted(view, view.votersToBe().count() + 1, started(view, view.votersToBe()) + 1);
      }
      return MembershipChange.none().promote(id);
    };
  }

  // ---------------------------------------------------------------- the rules

  private static void requireMember(ClusterView view, long id) throws RequestException {
    if (!view.membership().contains(id)) {
      throw new RequestException(KvError.MEMBER_NOT_FOUND);
    }
  }

  /** A new member could never reply to a member that has only a wildcard for its address. */
  private static void requireDialableMembers(ClusterView view) throws RequestException {
    for (Member member : view.membership().members()) {
      if (Members.addressOf(member).equals(PeerUrls.WILDCARD_PLACEHOLDER)) {
        throw new RequestException(KvError.WILDCARD_PEER_URL);
      }
    }
  }

  private static void requireUnusedUrls(ClusterView view, List<String> peerUrls, long butOf)
      throws RequestException {
    for (Member member : view.membership().members()) {
      if (member.id() != butOf && PeerUrls.firstShared(peerUrls, PeerUrls.of(member)) != null) {
        throw new RequestException(KvError.PEER_URLS_EXIST);
      }
    }
  }

  private static long started(ClusterView view, LongStream members) {
    return members.filter(view::isStarted).count();
  }

  /**
   * Members that have never run do not count: with too many of them a single slip in the flags of a
   * new one would leave nobody who could commit its removal.
   */
  private static void requireStarted(ClusterView view, long voters, long started)
      throws RequestException {
    boolean isSecondOfTwo = voters == 2 && started == 1;
    if (!isSecondOfTwo && started < voters / 2 + 1) {
      throw new RequestException(KvError.NOT_ENOUGH_STARTED);
    }
  }

  /**
   * The running voters must be a quorum of the larger cluster, because the new member may never
   * start. As in etcd, a learner counts too, and a single member may always grow.
   */
  private static void requireQuorumOfOneMore(ClusterView view) throws RequestException {
    long voters = view.votersToBe().count();
    long active = view.votersToBe().filter(view::isActive).count();
    if (voters > 1 && active < (voters + 1) / 2 + 1) {
      throw new RequestException(KvError.UNHEALTHY);
    }
  }

  private static void requireQuorumWithout(ClusterView view, long id) throws RequestException {
    Membership membership = view.membership();
    int left = membership.voters().size() - 1;
    if (started(view, view.voters().filter(voter -> voter != id)) < left / 2 + 1) {
      throw new RequestException(KvError.NOT_ENOUGH_STARTED);
    }
    if (!view.isActive(id)) {
      // Whoever is down is missing from no quorum.
      return;
    }
    if (view.voters().filter(view::isActive).count() - 1 < left / 2 + 1) {
      throw new RequestException(KvError.UNHEALTHY);
    }
  }
}
