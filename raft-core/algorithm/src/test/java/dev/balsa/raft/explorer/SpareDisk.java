// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.testkit.TestNode;
import java.util.Map;

/**
 * The disk that the operator has taken out of a member. A member is emptied once at most, and may
 * then get its old disk back.
 *
 * @param swaps how often the member's disk was changed: 0, 1 or 2
 * @param log what is on the disk; null if it never returns
 * @param files its snapshots, whose transfer may have been nearly complete
 */
record SpareDisk(int swaps, FullLog log, Map<EntryId, long[]> files) {
  static final SpareDisk NONE = new SpareDisk(0, null, Map.of());

  /** The incarnation of a member that was emptied. */
  static MemberId emptied(long id) {
    return new MemberId(id, TestNode.memberId(id).incarnation() + 1000);
  }

  static boolean isEmptied(MemberId member) {
    return member.equals(emptied(member.id()));
  }
}
