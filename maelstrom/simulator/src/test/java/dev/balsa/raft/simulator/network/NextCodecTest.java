// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.ProtobufMessageCodec;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class NextCodecTest {
  /** Or an upgrade in the simulator would be none. */
  @Test
  void theNextVersionsMessagesAreOthersAndAreUnderstood() throws Exception {
    Route route = new Route(new MemberId(1, 5), new MemberId(2, 6));
    Message message = new RequestVote(route, 3, true, new EntryId(2, 7), new EntryId(1, 4), false);
    MessageCodec today = new ProtobufMessageCodec();
    ByteBuffer frame = new NextCodec(today).encode(9, message).get(0);
    assertThat(frame).isNotEqualTo(today.encode(9, message).get(0));
    assertThat(today.decode(frame)).isEqualTo(new MessageCodec.Envelope(9, message));
  }
}
