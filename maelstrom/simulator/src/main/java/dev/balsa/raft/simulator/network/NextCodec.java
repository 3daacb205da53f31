// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The codec of the next version: the head of each of its messages says one thing more, of which
 * today's code knows nothing. It reads both.
 */
final class NextCodec implements MessageCodec {
  /** Protobuf for "field 1000 is the number 1". */
  private static final byte[] NEW_FIELD = {(byte) 0xc0, 0x3e, 1};

  /** The length of the head and its checksum, as {@code raft.proto} draws them. */
  private static final int PREFIX_BYTES = 2 * Integer.BYTES;

  private final MessageCodec today;

  NextCodec(MessageCodec today) {
    this.today = today;
  }

  @Override
  public List<ByteBuffer> encode(long group, Message message) {
    List<ByteBuffer> buffers = new ArrayList<>(today.encode(group, message));
    ByteBuffer known = buffers.get(0).duplicate();
    int length = known.remaining() - PREFIX_BYTES + NEW_FIELD.length;
    ByteBuffer longer = ByteBuffer.allocate(PREFIX_BYTES + length);
    longer.putInt(length).putInt(0).put(known.position(known.position() + PREFIX_BYTES));
    longer.put(NEW_FIELD).flip();
    CRC32C checksum = new CRC32C();
    checksum.update(longer.duplicate().limit(Integer.BYTES));
    checksum.update(longer.duplicate().position(PREFIX_BYTES));
    buffers.set(0, longer.putInt(Integer.BYTES, (int) checksum.getValue()));
    return buffers;
  }

  @Override
  public Envelope decode(ByteBuffer frame) throws MalformedMessageException {
    return today.decode(frame);
  }
}
