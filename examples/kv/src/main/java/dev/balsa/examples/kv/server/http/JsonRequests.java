// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import static dev.balsa.examples.kv.server.http.JsonParsing.invalid;

import com.google.protobuf.Descriptors.Descriptor;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.server.memory.MemoryPool;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Splits a body into JSON objects and converts each to Protobuf. Length, depth and the number of
 * values are measured as the bytes arrive, and charged before anything is parsed.
 *
 * <p><b>Threads.</b> The connection's event loop.
 */
@NullMarked
final class JsonRequests {
  /** Above the three levels that each of 49 nested transactions takes. */
  static final int MAX_DEPTH = 160;

  /** A parsed value, and its field in the message. */
  private static final int BYTES_PER_VALUE = 256;

  /** Parsing copies the text into strings, and those into the message. */
  private static final int COPIES = 2;

  private static final byte[] NOTHING = {};

  private final Descriptor type;
  private final MemoryPool.Account account;
  private final int maxBytes;

  /** The current object. All of the array is charged. */
  private byte[] text = NOTHING;

  private int length;
  private int depth;
  private int values;
  private boolean isInString;
  private boolean isEscaped;
  private boolean isComplete;

  JsonRequests(Descriptor type, MemoryPool.Account account, int maxMessageBytes) {
    this.type = type;
    this.account = account;
    // Base64 adds a third; the rest is for names and white space.
    maxBytes = (int) Math.min(2L * maxMessageBytes, 1 << 30);
  }

  void checkLength(long bytes) throws StatusException {
    if (bytes > maxBytes) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription(
              "etcdserver: request is too large (" + bytes + " vs. " + maxBytes + " bytes of JSON)")
          .asException();
    }
  }

  /** Whether an object waits for {@link #take}. */
  boolean isComplete() {
    return isComplete;
  }

  boolean isPartial() {
    return depth > 0;
  }

  /** Consumes bytes up to the end of the current object. */
  void read(ByteBuf in) throws StatusException {
    int at = in.readerIndex();
    for (; at < in.writerIndex() && !isComplete; at++) {
      byte b = in.getByte(at);
      if (depth > 0 || b == '{') {
        scan(b);
      } else if (b == ' ' || b == '\n' || b == '\r' || b == '\t') {
        in.skipBytes(1);
      } else {
        throw invalid("a request must be a JSON object");
      }
    }
    int count = at - in.readerIndex();
    reserve((long) length + count);
    in.readBytes(text, length, count);
    length += count;
  }

  private void scan(byte b) throws StatusException {
    if (isInString) {
      if (b >= 0 && b < ' ') {
        throw invalid("malformed JSON: escape line breaks and other control characters in strings");
      }
      isInString = isEscaped || b != '"';
      isEscaped = !isEscaped && b == '\\';
    } else if (b == '"') {
      isInString = true;
    } else if (b == ',') {
      values++;
    } else if (b == '}' || b == ']') {
      isComplete = --depth == 0;
    } else if (b == '{' || b == '[') {
      values++;
      if (++depth > MAX_DEPTH) {
        throw invalid(
            "etcdserver: request is nested too deeply; the limit is "
                + MAX_DEPTH
                + " levels of JSON");
      }
    }
  }

  private void reserve(long bytes) throws StatusException {
    checkLength(bytes);
    if (bytes > text.length) {
      int capacity = (int) Math.min(maxBytes, Math.max(bytes, text.length * 3L / 2));
      charge(capacity - text.length);
      text = Arrays.copyOf(text, capacity);
    }
  }

  private void charge(long bytes) throws StatusException {
    if (!account.tryCharge(bytes)) {
      throw KvError.TOO_MANY_REQUESTS.exception();
    }
  }

  /**
   * The body is over.
   *
   * @param needsOne whether an empty body stands for an empty request
   */
  void end(boolean needsOne) throws StatusException {
    if (isPartial()) {
      throw invalid("unexpected EOF");
    }
    isComplete |= needsOne;
  }

  /** Removes the complete object and returns it as Protobuf. */
  byte[] take() throws StatusException {
    long parsing = (long) COPIES * length + (long) BYTES_PER_VALUE * values;
    charge(parsing);
    try {
      return length == 0 ? NOTHING : JsonParsing.toProtobuf(type, text, length);
    } finally {
      account.release(parsing);
      discard();
    }
  }

  /** Releases the current object. */
  void discard() {
    account.release(text.length);
    text = NOTHING;
    length = 0;
    depth = 0;
    values = 0;
    isComplete = false;
  }
}
