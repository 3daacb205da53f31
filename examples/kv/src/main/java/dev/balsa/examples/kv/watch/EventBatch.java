// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import com.google.protobuf.CodedOutputStream;
import dev.balsa.examples.kv.machine.KeyValues;
import dev.balsa.examples.kv.proto.Event;
import dev.balsa.examples.kv.proto.WatchResponse;
import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.State;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Writes of whole revisions, as told to any number of watchers: encoded once, when the first of
 * them needs it.
 *
 * <p><b>Threads.</b> The hub's alone; the bytes may be read by any.
 */
public final class EventBatch {
  /** A larger batch, which is one large revision, is encoded for each watcher as it is sent. */
  private static final int MAX_SHARED_BYTES = 4 << 20;

  private static final int MAX_SHARED_EVENTS = 1 << 14;

  private final List<KeyVersion> writes;
  private final State state;
  private final boolean withPrevious;
  private byte[] encoded;
  private int[] ends;
  private long size;

  /**
   * A batch.
   *
   * @param writes in order, at least one
   * @param state knows what was there before them
   * @param withPrevious whether to tell that
   */
  EventBatch(List<KeyVersion> writes, State state, boolean withPrevious) {
    this.writes = writes;
    this.state = state;
    this.withPrevious = withPrevious;
  }

  public List<KeyVersion> writes() {
    return writes;
  }

  /** The state in which the writes were found; not older than they. */
  public State state() {
    return state;
  }

  /**
   * The events as they stand in a {@link WatchResponse}, one after the other. Not to be changed.
   */
  public byte[] encoded() {
    measure();
    if (encoded != null) {
      return encoded;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(Math.toIntExact(size));
    try {
      writeTo(bytes, 0, writes.size());
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory cannot fail", e);
    }
    return bytes.toByteArray();
  }

  /** The length of {@link #encoded}. */
  public long size() {
    measure();
    return size;
  }

  /** Where in {@link #encoded} the event at this position ends; 0 for position -1. */
  public int end(int position) {
    measure();
    return position < 0 ? 0 : ends[position];
  }

  /** Writes the encoded events from position {@code from} up to, but without, {@code to}. */
  public void writeTo(OutputStream target, int from, int to) throws IOException {
    measure();
    if (encoded != null) {
      target.write(encoded, end(from - 1), end(to - 1) - end(from - 1));
      return;
    }
    CodedOutputStream out = CodedOutputStream.newInstance(target);
    for (KeyVersion write : writes.subList(from, to)) {
      out.writeMessage(WatchResponse.EVENTS_FIELD_NUMBER, event(write));
    }
    out.flush();
  }

  private void measure() {
    if (ends != null) {
      return;
    }
    ends = new int[writes.size()];
    Event[] events = ends.length <= MAX_SHARED_EVENTS ? new Event[ends.length] : null;
    for (int i = 0; i < ends.length; i++) {
      Event event = event(writes.get(i));
      size += CodedOutputStream.computeMessageSize(WatchResponse.EVENTS_FIELD_NUMBER, event);
      ends[i] = (int) Math.min(size, Integer.MAX_VALUE);
      if (events != null) {
        events[i] = event;
      }
    }
    if (events != null && size <= MAX_SHARED_BYTES) {
      encoded = encode(events);
    }
  }

  private byte[] encode(Event[] events) {
    byte[] bytes = new byte[(int) size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (Event event : events) {
        out.writeMessage(WatchResponse.EVENTS_FIELD_NUMBER, event);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the size was computed by the same code", e);
    }
    return bytes;
  }

  private Event event(KeyVersion write) {
    Event.Builder event = Event.newBuilder().setKv(KeyValues.of(write, true));
    if (write.isTombstone()) {
      event.setType(Event.EventType.DELETE);
    }
    // What has just come into being was nothing before.
    if (withPrevious && write.createRevision() != write.modRevision()) {
      KeyVersion previous = state.get(write.key(), write.modRevision() - 1);
      if (previous != null) {
        event.setPrevKv(KeyValues.of(previous, true));
      }
    }
    return event.build();
  }
}
