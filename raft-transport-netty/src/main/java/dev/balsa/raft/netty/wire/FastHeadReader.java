// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.wire;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec.Envelope;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.netty.proto.Wire;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages that every command causes, in the form that {@link FastHeadWriter} gives them.
 * It declines anything else, such as other types, unknown fields and corruption, and the generated
 * parser then reads or refuses that.
 *
 * <p>The generated parser has branches for each field and for each length of a number. The JIT
 * compiler compiles it again whenever one of them is first taken. Here all fields share one loop.
 */
@NullMarked
public final class FastHeadReader {
  private final byte[] bytes;
  private final int end;

  /** Beyond {@link #end} for good once the input has ended too early. */
  private int position;

  private FastHeadReader(byte[] bytes, int position, int end) {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
  }

  /**
   * The message whose head fills {@code bytes} from {@code offset} on, or null if it is declined.
   *
   * @param payloads all bytes after the head; its position is undefined afterwards
   */
  public static @Nullable Envelope read(byte[] bytes, int offset, ByteBuffer payloads) {
    try {
      return new FastHeadReader(bytes, offset, bytes.length).envelope(payloads);
    } catch (IllegalArgumentException refusedByModel) {
      return null;
    }
  }

  private @Nullable Envelope envelope(ByteBuffer payloads) {
    long[] field = numbers(Wire.Envelope.FOUNDED_FIELD_NUMBER, FastHeadWriter.ENVELOPE_FIXED);
    long tag = varint();
    if (tag != ((tag & 0xF8) | WIRETYPE_LENGTH_DELIMITED) || !hasExactly(varint())) {
      return null;
    }
    Route route =
        new Route(
            new MemberId(field[2], field[3]),
            new MemberId(field[4], field[5]),
            new Founding(field[7], field[8]),
            field[9] != 0);
    Message message = body((int) tag >>> 3, route, field[6], payloads);
    return message != null && hasExactly(0) && !payloads.hasRemaining()
        ? new Envelope(field[1], message)
        : null;
  }

  private @Nullable Message body(int type, Route route, long term, ByteBuffer payloads) {
    long[] field = numbers(numbersOf(type), 0);
    return switch (type) {
      case Wire.Envelope.APPEND_ENTRIES_FIELD_NUMBER ->
          append(route, term, new EntryId(field[1], field[2]), field[3], payloads);
      case Wire.Envelope.APPEND_ENTRIES_RESPONSE_FIELD_NUMBER ->
          new AppendEntriesResponse(
              route, term, field[1] != 0, field[2], new EntryId(field[3], field[4]));
      case Wire.Envelope.HEARTBEAT_FIELD_NUMBER ->
          new Heartbeat(route, term, new EntryId(field[1], field[2]), field[3], field[4] != 0);
      case Wire.Envelope.HEARTBEAT_RESPONSE_FIELD_NUMBER ->
          new HeartbeatResponse(route, term, field[1], field[2] != 0, field[3]);
      case Wire.Envelope.PROPOSE_FIELD_NUMBER ->
          propose(route, term, new RequestId(field[1], field[2]), payloads);
      case Wire.Envelope.PROPOSE_RESPONSE_FIELD_NUMBER ->
          new ProposeResponse(
              route,
              term,
              new RequestId(field[1], field[2]),
              (int) field[3],
              ProposeResult.accepted(new EntryId(field[4], field[5])));
      default -> null;
    };
  }

  /** How many of this body's first fields are single numbers. */
  private static int numbersOf(int type) {
    return switch (type) {
      case Wire.Envelope.PROPOSE_FIELD_NUMBER -> 2;
      case Wire.Envelope.APPEND_ENTRIES_FIELD_NUMBER,
          Wire.Envelope.HEARTBEAT_RESPONSE_FIELD_NUMBER ->
          3;
      case Wire.Envelope.PROPOSE_RESPONSE_FIELD_NUMBER -> 5;
      default -> 4;
    };
  }

  private @Nullable Message append(
      Route route, long term, EntryId prev, long commit, ByteBuffer payloads) {
    FastHeadReader terms = column(Wire.AppendEntries.ENTRY_TERM_FIELD_NUMBER);
    FastHeadReader types = column(Wire.AppendEntries.ENTRY_TYPE_FIELD_NUMBER);
    FastHeadReader lengths = column(Wire.AppendEntries.PAYLOAD_LENGTH_FIELD_NUMBER);
    FastHeadReader checksums = column(Wire.AppendEntries.PAYLOAD_CRC_FIELD_NUMBER);
    Entry[] entries = new Entry[checksums.checksumCount()];
    for (int i = 0; i < entries.length; i++) {
      int checksum = (int) checksums.fixed(Integer.BYTES);
      byte[] data = payload(payloads, lengths.varint(), checksum);
      if (data == null) {
        return null;
      }
      EntryId id = new EntryId(terms.varint(), prev.index() + 1 + i);
      entries[i] = new Entry(id, EntryType.ofCode((int) types.varint()), data, checksum);
    }
    return terms.hasExactly(0)
            && types.hasExactly(0)
            && lengths.hasExactly(0)
            && checksums.hasExactly(0)
        ? new AppendEntries(route, term, prev, EnvelopeReader.listOf(entries), commit)
        : null;
  }

  private @Nullable Message propose(Route route, long term, RequestId first, ByteBuffer payloads) {
    FastHeadReader lengths = column(Wire.Propose.PAYLOAD_LENGTH_FIELD_NUMBER);
    FastHeadReader checksums = column(Wire.Propose.PAYLOAD_CRC_FIELD_NUMBER);
    byte[][] all = new byte[checksums.checksumCount()][];
    for (int i = 0; i < all.length; i++) {
      byte[] data = payload(payloads, lengths.varint(), (int) checksums.fixed(Integer.BYTES));
      if (data == null) {
        return null;
      }
      all[i] = data;
    }
    return lengths.hasExactly(0) && checksums.hasExactly(0)
        ? new Propose(route, term, first, EnvelopeReader.listOf(all))
        : null;
  }

  /** A column with more than the limit is not read to its end, and so is declined. */
  private int checksumCount() {
    return Math.min((end - position) / Integer.BYTES, EnvelopeReader.MAX_PAYLOADS);
  }

  private static byte @Nullable [] payload(ByteBuffer payloads, long length, int checksum) {
    // Nothing is allocated for more than the frame holds.
    if (length < 0 || length > payloads.remaining()) {
      return null;
    }
    byte[] data = EnvelopeReader.payload(payloads, (int) length);
    // Otherwise a member would acknowledge and apply bytes that were corrupted on the way.
    return Entry.checksum(data) == checksum ? data : null;
  }

  /**
   * The fields 1 to {@code count}, indexed by field number.
   *
   * @param fixed has bit n set if field n is a fixed64
   */
  private long[] numbers(int count, int fixed) {
    long[] values = new long[count + 1];
    for (int field = 1; field <= count; field++) {
      int wireType = (fixed >> field) & 1;
      if (takeTag(field, wireType)) {
        values[field] = wireType == WIRETYPE_VARINT ? varint() : fixed(Long.BYTES);
      }
    }
    return values;
  }

  /** The content of a packed field; empty if it is absent. */
  private FastHeadReader column(int field) {
    long length = takeTag(field, WIRETYPE_LENGTH_DELIMITED) ? varint() : 0;
    if (length < 0 || length > end - position) {
      position = end + 1;
      return new FastHeadReader(bytes, end, end);
    }
    int start = position;
    position += (int) length;
    return new FastHeadReader(bytes, start, position);
  }

  private boolean takeTag(int field, int wireType) {
    boolean isNext = position < end && bytes[position] == ((field << 3) | wireType);
    position += isNext ? 1 : 0;
    return isNext;
  }

  private long varint() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && position < end; shift += 7) {
      byte next = bytes[position++];
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    position = end + 1;
    return 0;
  }

  private long fixed(int length) {
    if (length > end - position) {
      position = end + 1;
      return 0;
    }
    long value = 0;
    for (int i = 0; i < length; i++) {
      value |= (bytes[position++] & 0xFFL) << (Byte.SIZE * i);
    }
    return value;
  }

  private boolean hasExactly(long length) {
    return position <= end && length == end - position;
  }
}
