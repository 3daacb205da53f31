// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import java.util.Arrays;
import java.util.function.LongPredicate;

/**
 * Majorities, counted one by one: as simple as the definition, and apart from the code that is
 * judged by them.
 */
public final class Quorums {
  private Quorums() {}

  /** Whether these members are a majority of the voters, and of the outgoing ones if joint. */
  public static boolean isQuorum(Membership membership, LongPredicate members) {
    return isMajority(membership.voters(), members)
        && (!membership.isJoint() || isMajority(membership.outgoingVoters(), members));
  }

  /** Whether more than half of these voters are among the members. */
  public static boolean isMajority(IdSet voters, LongPredicate members) {
    int found = 0;
    for (int i = 0; i < voters.size(); i++) {
      found += members.test(voters.at(i)) ? 1 : 0;
    }
    return found > voters.size() / 2;
  }

  /**
   * Whether each quorum of one shares a member with each quorum of the other. Tries every set of
   * voters: whoever is not in it must not be a quorum of the other.
   */
  static boolean overlap(Membership one, Membership other) {
    IdSet voters =
        one.voters().plus(one.outgoingVoters()).plus(other.voters()).plus(other.outgoingVoters());
    long[] ids = voters.toArray();
    for (long set = 0; set < 1L << voters.size(); set++) {
      long chosen = set;
      LongPredicate isIn = id -> (chosen >> Arrays.binarySearch(ids, id) & 1) != 0;
      if (isQuorum(one, isIn) && isQuorum(other, isIn.negate())) {
        return false;
      }
    }
    return true;
  }
}
