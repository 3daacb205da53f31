// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.io.EOFException;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A connection between two {@link FloorHost}s. Only their loops use it. */
@NullMarked
final class FloorLink {
  static final byte FORWARD = 0;
  static final byte APPEND = 1;
  static final byte ACKNOWLEDGE = 2;

  /** The index is the commit index of an append, and the durable one of an acknowledgement. */
  record Message(byte kind, int group, long index, List<byte[]> commands) {}

  private static final int HEADER_BYTES = 21;

  private final SocketChannel channel;
  private final SelectionKey key;
  private ByteBuffer received = ByteBuffer.allocateDirect(1 << 20);
  private ByteBuffer unsent = ByteBuffer.allocateDirect(1 << 20);

  /** Registers the channel, with the peer's number as the key's attachment. */
  FloorLink(SocketChannel channel, Selector selector, int peer) throws IOException {
    this.channel = channel;
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
    key = channel.register(selector, SelectionKey.OP_READ, peer);
  }

  /** The buffer, or a larger one with its contents if fewer than {@code bytes} remain. */
  static ByteBuffer withSpace(ByteBuffer buffer, int bytes) {
    return buffer.remaining() >= bytes
        ? buffer
        : ByteBuffer.allocateDirect(Math.multiplyExact(2, buffer.position() + bytes))
            .put(buffer.flip());
  }

  void send(Message message) {
    int bytes = HEADER_BYTES;
    for (byte[] command : message.commands) {
      bytes += Integer.BYTES + command.length;
    }
    unsent = withSpace(unsent, bytes);
    unsent.putInt(bytes).put(message.kind);
    unsent.putInt(message.group).putLong(message.index).putInt(message.commands.size());
    for (byte[] command : message.commands) {
      unsent.putInt(command.length).put(command);
    }
  }

  void flush() throws IOException {
    if (unsent.position() > 0) {
      channel.write(unsent.flip());
      key.interestOps(SelectionKey.OP_READ | (unsent.hasRemaining() ? SelectionKey.OP_WRITE : 0));
      unsent.compact();
    }
  }

  void receive(Consumer<Message> receiver) throws IOException {
    received = withSpace(received, 1);
    if (channel.read(received) < 0) {
      throw new EOFException("a peer has ended");
    }
    received.flip();
    while (received.remaining() >= HEADER_BYTES
        && received.remaining() >= received.getInt(received.position())) {
      received.getInt();
      byte kind = received.get();
      int group = received.getInt();
      long index = received.getLong();
      byte[][] commands = new byte[received.getInt()][];
      for (int i = 0; i < commands.length; i++) {
        commands[i] = new byte[received.getInt()];
        received.get(commands[i]);
      }
      receiver.accept(new Message(kind, group, index, Arrays.asList(commands)));
    }
    received.compact();
  }
}
