// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.wire;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.netty.proto.Wire;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the heads of the messages that every command causes, with the same bytes as the generated
 * code. See {@link FastHeadReader} for the reason.
 *
 * <p>It writes from the end to the start, because a length precedes what it counts.
 */
@NullMarked
public final class FastHeadWriter {
  /** Has bit n set if the envelope's field n is a fixed64. */
  static final int ENVELOPE_FIXED =
      1 << Wire.Envelope.FROM_INCARNATION_FIELD_NUMBER
          | 1 << Wire.Envelope.TO_INCARNATION_FIELD_NUMBER
          | 1 << Wire.Envelope.FOUNDING_ID_FIELD_NUMBER;

  /** Enough for 14 numbers of 11 bytes, and for 5 tags with their lengths. */
  private static final int MAX_BASE_BYTES = 192;

  /** Enough for a term, a type, a length and a checksum. */
  private static final int MAX_PAYLOAD_BYTES = 20;

  private final byte[] bytes;

  /** The first byte that has been written. */
  private int start;

  private FastHeadWriter(int capacity) {
    bytes = new byte[capacity];
    start = capacity;
  }

  /**
   * {@code offset} zeros and then the head, or null if the generated code must write it.
   *
   * @param payloads how many the message has
   */
  public static byte @Nullable [] write(long group, Message message, int payloads, int offset) {
    FastHeadWriter out = new FastHeadWriter(offset + MAX_BASE_BYTES + payloads * MAX_PAYLOAD_BYTES);
    long[] body = out.columns(message);
    if (body == null) {
      return null;
    }
    out.numbers(body, 0);
    out.lengthAndTag((int) body[0], out.bytes.length);
    Route route = message.route();
    long[] envelope = {
      0,
      group,
      route.from().id(),
      route.from().incarnation(),
      route.to().id(),
      route.to().incarnation(),
      message.term(),
      route.founding().id(),
      route.founding().index(),
      bit(route.isFounded())
    };
    out.numbers(envelope, ENVELOPE_FIXED);
    return Arrays.copyOfRange(out.bytes, out.start - offset, out.bytes.length);
  }

  /**
   * Writes the body's columns, if it has any. Returns its field number in the envelope followed by
   * its single numbers, or null if the generated code must write it.
   */
  private long @Nullable [] columns(Message message) {
    if (message instanceof AppendEntries m && entryColumns(m.prev(), m.entries())) {
      return new long[] {
        Wire.Envelope.APPEND_ENTRIES_FIELD_NUMBER, m.prev().term(), m.prev().index(), m.commit()
      };
    } else if (message instanceof AppendEntriesResponse m) {
      return new long[] {
        Wire.Envelope.APPEND_ENTRIES_RESPONSE_FIELD_NUMBER,
        bit(m.rejected()),
        m.index(),
        m.hint().term(),
        m.hint().index()
      };
    } else if (message instanceof Heartbeat m) {
      return new long[] {
        Wire.Envelope.HEARTBEAT_FIELD_NUMBER,
        m.commit().term(),
        m.commit().index(),
        m.round(),
        bit(m.needsAck())
      };
    } else if (message instanceof HeartbeatResponse m) {
      return new long[] {
        Wire.Envelope.HEARTBEAT_RESPONSE_FIELD_NUMBER,
        m.round(),
        bit(m.storageFull()),
        m.snapshotFrom()
      };
    } else if (message instanceof Propose m) {
      payloadColumns(m.payloads());
      return new long[] {
        Wire.Envelope.PROPOSE_FIELD_NUMBER, m.first().bootEpoch(), m.first().sequence()
      };
    } else if (message instanceof ProposeResponse m && m.result().isAccepted()) {
      return new long[] {
        Wire.Envelope.PROPOSE_RESPONSE_FIELD_NUMBER,
        m.first().bootEpoch(),
        m.first().sequence(),
        Integer.toUnsignedLong(m.count()),
        m.result().first().term(),
        m.result().first().index()
      };
    }
    return null;
  }

  /** False if the entries are not consecutive: the receiver would give them wrong indexes. */
  private boolean entryColumns(EntryId prev, List<Entry> entries) {
    int count = entries.size();
    long[] terms = new long[count];
    long[] types = new long[count];
    long[] lengths = new long[count];
    long[] checksums = new long[count];
    for (int i = 0; i < count; i++) {
      Entry entry = entries.get(i);
      if (entry.index() != prev.index() + 1 + i) {
        return false;
      }
      terms[i] = entry.term();
      types[i] = entry.type().code();
      lengths[i] = entry.data().length;
      checksums[i] = entry.crc();
    }
    column(Wire.AppendEntries.PAYLOAD_CRC_FIELD_NUMBER, checksums, true);
    column(Wire.AppendEntries.PAYLOAD_LENGTH_FIELD_NUMBER, lengths, false);
    column(Wire.AppendEntries.ENTRY_TYPE_FIELD_NUMBER, types, false);
    column(Wire.AppendEntries.ENTRY_TERM_FIELD_NUMBER, terms, false);
    return true;
  }

  private void payloadColumns(List<byte[]> payloads) {
    long[] lengths = new long[payloads.size()];
    long[] checksums = new long[lengths.length];
    for (int i = 0; i < lengths.length; i++) {
      lengths[i] = payloads.get(i).length;
      checksums[i] = Entry.checksum(payloads.get(i));
    }
    column(Wire.Propose.PAYLOAD_CRC_FIELD_NUMBER, checksums, true);
    column(Wire.Propose.PAYLOAD_LENGTH_FIELD_NUMBER, lengths, false);
  }

  /** A packed field of fixed32 or varints. */
  private void column(int field, long[] values, boolean isFixed) {
    int end = start;
    for (int i = values.length - 1; i >= 0; i--) {
      if (isFixed) {
        fixed(values[i], Integer.BYTES);
      } else {
        varint(values[i]);
      }
    }
    if (values.length > 0) {
      lengthAndTag(field, end);
    }
  }

  /**
   * The fields from 1 on, indexed by field number, except those that are 0.
   *
   * @param fixed has bit n set if field n is a fixed64
   */
  private void numbers(long[] values, int fixed) {
    for (int field = values.length - 1; field > 0; field--) {
      if (values[field] != 0) {
        int wireType = (fixed >> field) & 1;
        if (wireType == WIRETYPE_VARINT) {
          varint(values[field]);
        } else {
          fixed(values[field], Long.BYTES);
        }
        bytes[--start] = (byte) ((field << 3) | wireType);
      }
    }
  }

  private void lengthAndTag(int field, int end) {
    varint(end - start);
    varint((field << 3) | WIRETYPE_LENGTH_DELIMITED);
  }

  private void varint(long value) {
    int shift = (Long.SIZE - 1 - Long.numberOfLeadingZeros(value | 1)) / 7 * 7;
    bytes[--start] = (byte) (value >>> shift);
    while (shift > 0) {
      shift -= 7;
      bytes[--start] = (byte) ((value >>> shift) | 0x80);
    }
  }

  private void fixed(long value, int length) {
    for (int i = length - 1; i >= 0; i--) {
      bytes[--start] = (byte) (value >>> (Byte.SIZE * i));
    }
  }

  private static long bit(boolean value) {
    return value ? 1 : 0;
  }
}
