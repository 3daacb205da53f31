// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.state;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.Message;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Keeps the numbers, so that a difference can be seen and not only known. */
public final class NumberSink extends StateSink {
  private long[] numbers = new long[256];
  private int count;

  private NumberSink(boolean timed) {
    super(timed);
  }

  @Override
  public void put(long value) {
    if (count == numbers.length) {
      numbers = Arrays.copyOf(numbers, count * 2);
    }
    numbers[count++] = value;
  }

  /** What is told, time included. */
  public static long[] encodingOf(Consumer<StateSink> teller) {
    NumberSink sink = new NumberSink(true);
    teller.accept(sink);
    return Arrays.copyOf(sink.numbers, sink.count);
  }

  /** The node's whole state, time included. */
  public static long[] encodingOf(HostedNode node) {
    return encodingOf(node, true);
  }

  /** What these messages say. */
  public static long[] encodingOf(List<Message> messages) {
    return encodingOf((StateSink sink) -> messages.forEach(sink::put));
  }

  /** The node's state. */
  public static long[] encodingOf(HostedNode node, boolean timed) {
    NumberSink sink = new NumberSink(timed);
    node.encodeState(sink);
    return Arrays.copyOf(sink.numbers, sink.count);
  }
}
