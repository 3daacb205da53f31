// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.flow;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.spi.Transport;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one connection sends next. Messages with entries wait for the {@link SendWindow}, in
 * one queue per group. The groups take turns, and long messages are sent in parts. All other
 * messages are sent at once, so a heartbeat waits only for what the window holds.
 *
 * <p><b>Threads.</b> The connection's event loop, unless a method says otherwise. Times are in
 * nanoseconds.
 */
@NullMarked
public final class Pacer {
  /** The connection. */
  public interface Output {
    /** Writes the message as one frame, and returns its length. */
    int write(Queued message);

    /** The content of the message's frame, for the caller to release; null if it cannot be sent. */
    @Nullable ByteBuf encode(Queued message);

    /** Begins a frame; the caller writes {@code length} bytes to the result. */
    ByteBuf frame(int length);

    void onDropped();
  }

  /** The size of a part, and of a group's turn. */
  private static final int PART_BYTES = SendWindow.MARK_BYTES;

  /** For how long the other groups' backlog can keep a group from resending what was dropped. */
  private static final long MAX_GAP_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final class GroupQueue {
    final long group;
    final ArrayDeque<Queued> messages = new ArrayDeque<>();
    long bytes;

    /** The unsent parts of the message before those, and the receiver's slot for them. */
    @Nullable ByteBuf rest;

    int slot;

    GroupQueue(long group) {
      this.group = group;
    }
  }

  private final Output out;
  private final long maxBytes;
  private final SendWindow window = new SendWindow();
  private final Map<Long, GroupQueue> queues = new HashMap<>();
  private final ArrayDeque<GroupQueue> turns = new ArrayDeque<>();
  private final BitSet usedSlots = new BitSet();

  /** The groups that have lost an append here, and when. */
  private final Map<Long, Long> gaps = new HashMap<>();

  private final AtomicLong forwardedBytes = new AtomicLong();
  private long bytes;
  private long splitBytes;
  private long sentInTurn;

  /** Above {@code maxBytes} of waiting messages, the group with the most loses its latest. */
  public Pacer(Output out, long maxBytes) {
    this.out = out;
    this.maxBytes = maxBytes;
  }

  /** The bytes of forwarded commands that wait. For any thread. */
  public long forwardedBytes() {
    return forwardedBytes.get();
  }

  /** Whether no message waits for the window. */
  public boolean isEmpty() {
    return turns.isEmpty();
  }

  /** The latest round trip; 0 before the first. For any thread. */
  public long lastRoundTripNanos() {
    return window.lastRoundTrip();
  }

  /** Sends the message now, or keeps it for {@link #sendNext}. */
  public void add(Queued message, long now) {
    if (Transport.mayOvertake(message.message())) {
      out.write(message);
    } else if (!gaps.isEmpty() && followsGap(message, now)) {
      out.onDropped();
    } else if (turns.isEmpty() && fitsWhole(message, now)) {
      sendWhole(message, now);
    } else if (!isNeedlessProbe(message)) {
      enqueue(message);
      while (bytes > Math.max(maxBytes, message.bytes())) {
        dropFromLongest(now);
      }
    }
  }

  /** A leader probes for lost appends after each heartbeat, and so after each round of reads. */
  private boolean isNeedlessProbe(Queued message) {
    return isProbe(message) && queues.containsKey(message.group());
  }

  private static boolean isProbe(Queued message) {
    return message.message() instanceof AppendEntries append && append.entries().isEmpty();
  }

  private void enqueue(Queued message) {
    GroupQueue queue = queues.get(message.group());
    if (queue == null) {
      queue = new GroupQueue(message.group());
      queues.put(queue.group, queue);
      turns.add(queue);
    }
    queue.messages.add(message);
    count(queue, message, message.bytes());
  }

  private void count(GroupQueue queue, Queued message, int change) {
    queue.bytes += change;
    bytes += change;
    if (message.message() instanceof Propose) {
      forwardedBytes.addAndGet(change);
    }
  }

  private void dropFromLongest(long now) {
    // Appends first: they are sent again, while a forwarded command would end unknown.
    GroupQueue longest =
        Collections.max(
            turns,
            Comparator.comparing(Pacer::endsWithAppend).thenComparingLong(queue -> queue.bytes));
    if (endsWithAppend(longest)) {
      gaps.put(longest.group, now);
    }
    Queued dropped = longest.messages.removeLast();
    count(longest, dropped, -dropped.bytes());
    out.onDropped();
  }

  private static boolean endsWithAppend(GroupQueue queue) {
    return !queue.messages.isEmpty() && queue.messages.getLast().message() instanceof AppendEntries;
  }

  /**
   * Whether this is an append that the follower would reject. A leader sends empty appends while it
   * lacks acknowledgements. One is let through when there is capacity again, and its rejection
   * makes the leader resend from the gap.
   */
  private boolean followsGap(Queued message, long now) {
    Long since = gaps.get(message.group());
    if (since == null || !(message.message() instanceof AppendEntries)) {
      return false;
    }
    boolean mayResend = bytes <= maxBytes / 2 || now - since >= MAX_GAP_NANOS;
    if (mayResend && isProbe(message) && !queues.containsKey(message.group())) {
      gaps.remove(message.group());
      return false;
    }
    return true;
  }

  /** Takes one step in sending what waits; false if nothing waits or the window is full. */
  public boolean sendNext(long now) {
    GroupQueue queue = turns.peek();
    if (queue == null || window.available(now) <= 0) {
      return false;
    }
    boolean keepsTurn = false;
    if (queue.rest != null) {
      sendPart(queue, queue.rest, now);
    } else {
      keepsTurn = beginMessage(queue, now);
    }
    boolean isEmpty = queue.rest == null && queue.messages.isEmpty();
    if (isEmpty || !keepsTurn) {
      sentInTurn = 0;
      turns.remove();
      if (isEmpty) {
        queues.remove(queue.group);
      } else {
        turns.add(queue);
      }
    }
    return true;
  }

  /** Returns whether the group's turn goes on. */
  private boolean beginMessage(GroupQueue queue, long now) {
    Queued message = queue.messages.peek();
    int slot = usedSlots.nextClearBit(0);
    boolean maySplit = slot < PacedFrames.SLOTS && splitBytes <= PacedFrames.MAX_SPLIT_BYTES;
    if (message == null || (!maySplit && !fitsWhole(message, now))) {
      return false;
    }
    count(queue, queue.messages.remove(), -message.bytes());
    if (fitsWhole(message, now)) {
      sentInTurn += sendWhole(message, now);
      return sentInTurn < PART_BYTES;
    }
    queue.rest = out.encode(message);
    if (queue.rest != null) {
      splitBytes += queue.rest.writerIndex();
      queue.slot = slot;
      usedSlots.set(slot);
    }
    return true;
  }

  private boolean fitsWhole(Queued message, long now) {
    long available = window.available(now);
    return available > 0 && message.bytes() <= Math.max(PART_BYTES, available / 2);
  }

  private int sendWhole(Queued message, long now) {
    if (message.bytes() > PART_BYTES && window.isIdle()) {
      // Measures the round trip alone.
      mark(now);
    }
    int length = out.write(message);
    onSent(length, now);
    return length;
  }

  private void sendPart(GroupQueue queue, ByteBuf rest, long now) {
    // With its header, a part must be no longer than the message, which may be at the frame limit.
    int longest = Math.min(PART_BYTES, rest.writerIndex() - PacedFrames.HEADER_BYTES);
    int length = Math.min(longest, rest.readableBytes());
    boolean isLast = length == rest.readableBytes();
    out.frame(PacedFrames.HEADER_BYTES + length)
        .writeByte(isLast ? PacedFrames.LAST_PART : PacedFrames.PART)
        .writeByte(queue.slot)
        .writeBytes(rest, length);
    if (isLast) {
      splitBytes -= rest.writerIndex();
      rest.release();
      queue.rest = null;
      usedSlots.clear(queue.slot);
    }
    onSent(length, now);
  }

  private void onSent(int length, long now) {
    if (window.onSent(length)) {
      mark(now);
    }
  }

  /** Measures the round trip of an idle link, so that it is known when a burst comes. */
  public void probe(long now) {
    if (window.mayProbe(now)) {
      mark(now);
    }
  }

  private void mark(long now) {
    out.frame(1).writeByte(PacedFrames.MARK);
    window.onMark(now);
  }

  /** Reads the receiver's keepalives and echoes. Only an echo contains a mark's byte. */
  public void onReceived(ByteBuf received, long now) {
    while (received.isReadable()) {
      if (received.readByte() == PacedFrames.MARK) {
        window.onEcho(now);
      }
    }
  }

  /** Drops what waits, after the connection has ended. */
  public void close() {
    for (GroupQueue queue : turns) {
      queue.messages.forEach(message -> out.onDropped());
      if (queue.rest != null) {
        queue.rest.release();
      }
    }
    turns.clear();
    queues.clear();
  }
}
