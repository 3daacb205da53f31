// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import static dev.balsa.raft.model.GatedFeature.VOTER_NOTICES;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.spi.Transport;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** One topic of unanswered messages between voters, from feature level 4. For the loop's thread. */
@NullMarked
record VoterNotices(Transport transport, GroupCore core, MemberQueries queries, int topic) {

  boolean isAvailable() {
    Status status = core.status();
    return VOTER_NOTICES.isOn(status.membership().featureLevel())
        && MemberQueries.isAvailable(status)
        && transport.carriesMemberQueries();
  }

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
    if (isAvailable() && to != status.self().id() && status.membership().contains(to)) {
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
