// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.control.MemberQueries;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** One topic of unanswered messages between voters. For the loop's thread. */
@NullMarked
record VoterNotices(GroupCore core, MemberQueries queries, int topic) {

  /** Sets the receiver. Notices of another length are ignored. */
  void receive(int length, BiConsumer<Long, ByteBuffer> receiver) {
    queries.answer(
        topic,
        (from, notice, reply) -> {
          if (notice.length == length) {
            receiver.accept(from, ByteBuffer.wrap(notice));
          }
        });
  }

  /** Does nothing unless {@code to} is another member. */
  void send(long to, byte[] notice) {
    Status status = core.status();
    if (to != status.self().id() && status.membership().contains(to)) {
      queries.notify(status.membership().member(to).memberId(), topic, notice);
    }
  }

  /** To the other voters, except the leader. */
  void sendToAll(byte[] notice) {
    Status status = core.status();
    for (long voter : status.membership().voters().toArray()) {
      if (voter != status.leader()) {
        send(voter, notice);
      }
    }
  }
}
