// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.MessageCodec;
import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.simulator.time.Digests;
import java.nio.ByteBuffer;
import java.util.List;

/** The bytes of one message on their way. They never change, and may arrive any number of times. */
public final class Frame {
  private final long from;
  private final long to;
  private final byte[] bytes;
  private final long digest;

  /** Who has read the bytes last, null if nobody; and as what. */
  private MessageCodec reader;

  private MessageCodec.Envelope content;

  Frame(long from, long to, byte[] bytes) {
    this.from = from;
    this.to = to;
    this.bytes = bytes;
    this.digest = Digests.of(bytes);
  }

  /** What a codec has made of a message, in one piece. */
  static Frame of(long from, long to, List<ByteBuffer> buffers) {
    int length = 0;
    for (int i = 0; i < buffers.size(); i++) {
      length += buffers.get(i).remaining();
    }
    ByteBuffer first = buffers.get(0);
    if (buffers.size() == 1 && first.hasArray() && first.array().length == length) {
      return new Frame(from, to, first.array());
    }
    byte[] bytes = new byte[length];
    int at = 0;
    for (int i = 0; i < buffers.size(); i++) {
      int count = buffers.get(i).remaining();
      buffers.get(i).get(bytes, at, count);
      at += count;
    }
    return new Frame(from, to, bytes);
  }

  public long from() {
    return from;
  }

  public long to() {
    return to;
  }

  /** The group of its message. The frame must be intact. */
  public long group() {
    try {
      return new ProtobufMessageCodec().decode(ByteBuffer.wrap(bytes)).group();
    } catch (MalformedMessageException e) {
      throw new IllegalStateException(e);
    }
  }

  byte[] bytes() {
    return bytes;
  }

  /** Of the bytes: the trace asks for it at either end. */
  long digest() {
    return digest;
  }

  /** What this codec reads here. It has no state, so it is asked once for the same bytes. */
  MessageCodec.Envelope decode(MessageCodec codec) throws MalformedMessageException {
    if (reader != codec) {
      content = codec.decode(ByteBuffer.wrap(bytes));
      reader = codec;
    }
    return content;
  }
}
