// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.testkit.TestNode;

/** Member 1 of three, before, during and after the founding of its group. */
final class Founders {
  static final Founding OURS = new Founding(0xa, 1);
  static final Founding THEIRS = new Founding(0xb, 1);
  static final Membership UNBOUND = TestNode.voters(1, 2, 3);

  private Founders() {}

  static TestNode.Builder founder() {
    return TestNode.member(1, 3).membership(UNBOUND);
  }

  /** Has an empty log, and would found the group with {@link #OURS}. */
  static TestNode empty() {
    return drawing(founder().start());
  }

  static TestNode drawing(TestNode node) {
    node.raw().setFoundingId(OURS.id());
    return node;
  }

  /** Holds {@link #OURS} as entry 1/1, and does not know it to be committed. */
  static TestNode pending() {
    return founder().hardState(1, 0, 0).entries(configuration(1, 1, OURS)).start();
  }

  /** Knows {@link #OURS} to be committed, and holds the command 1/2. */
  static TestNode founded() {
    return founder()
        .hardState(1, 0, 1)
        .entries(configuration(1, 1, OURS), TestNode.entry(1, 2))
        .start();
  }

  static Entry configuration(long term, long index, Founding founding) {
    byte[] data = MembershipCodec.encode(UNBOUND.withFounding(founding));
    return Entry.of(new EntryId(term, index), EntryType.CONFIGURATION, data);
  }

  static Founding foundingOf(TestNode node) {
    return node.status().membership().founding();
  }
}
