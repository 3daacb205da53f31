// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import io.grpc.InternalMetadata;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Parses the requests of one method within bounded memory. Two bytes on the wire can become a
 * hundred on the heap, so a limit on the size is not enough. Immutable.
 */
@NullMarked
final class RequestReader<I> {
  /** Leaves the parsing to this class. */
  static final MethodDescriptor.Marshaller<InputStream> UNPARSED =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
          return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
          return stream;
        }
      };

  /** The limit for a request that carries no command or query. */
  static final int MAX_OTHER_BYTES = 64 << 10;

  /** Other requests have repeated fields, which take up to this much heap per byte. */
  private static final int OTHER_EXPANSION = 48;

  private static final int HEADER_BYTES = 48;

  final int maxBytes;
  final boolean isStream;
  private final int maxMessageBytes;
  private final boolean isData;
  private final boolean isBatch;
  private final Parser<? extends Message> parser;

  RequestReader(MethodDescriptor<I, ?> method, int maxMessageBytes) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<I>) method.getRequestMarshaller();
    Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
    this.parser = DiscardUnknownFieldsParser.wrap(prototype.getParserForType());
    this.maxMessageBytes = maxMessageBytes;
    this.isStream = !method.getType().clientSendsOneMessage();
    this.isBatch = prototype instanceof RequestBatch;
    this.isData = isBatch || prototype instanceof Request;
    this.maxBytes = isData ? maxMessageBytes + Wire.ENVELOPE_BYTES : MAX_OTHER_BYTES;
  }

  static long heapBytes(Metadata headers) {
    long bytes = 0;
    for (byte[] nameOrValue : InternalMetadata.serialize(headers)) {
      bytes += HEADER_BYTES + nameOrValue.length;
    }
    return bytes;
  }

  /** An upper estimate for the parsed message. */
  long heapBytes(byte[] message) {
    return (long) message.length * (isData ? 1 : OTHER_EXPANSION);
  }

  Failure tooLarge(String size) {
    return Failures.refused(
        "TOO_LARGE",
        isData
            ? "the request has %s, over the server's maxMessageBytes=%s; shrink it or raise the limit"
                .formatted(size, maxMessageBytes)
            : "the request has %s, over this method's limit of %s; shrink it"
                .formatted(size, maxBytes));
  }

  /** Decompresses no more than the limit. Each event loop does so for one message at a time. */
  byte[] read(InputStream message) {
    byte[] bytes;
    try {
      if (message instanceof KnownLength) {
        bytes = new byte[message.available()];
        message.readNBytes(bytes, 0, bytes.length);
      } else {
        bytes = message.readNBytes(maxBytes + 1);
      }
    } catch (IOException e) {
      throw new RequestRefusedException("INVALID", "the request does not decompress: " + e);
    }
    if (bytes.length > maxBytes) {
      throw new RequestRefusedException(
          "TOO_LARGE", tooLarge("more than " + maxBytes + " bytes once decompressed").getDetail());
    }
    return bytes;
  }

  @SuppressWarnings("unchecked") // the parser is that of the method's requests
  I parse(byte[] message) {
    try {
      if (isBatch) {
        requireShortBatch(message);
      }
      return (I) parser.parseFrom(message);
    } catch (IOException e) {
      throw new RequestRefusedException(
          "INVALID",
          "the request is not a message of balsa_remote.proto, or is nested more than 100 deep: "
              + e.getMessage());
    }
  }

  private static void requireShortBatch(byte[] batch) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(batch);
    int count = 0;
    for (int tag = in.readTag(); tag != 0 && in.skipField(tag); tag = in.readTag()) {
      count += tag >>> 3 == RequestBatch.REQUESTS_FIELD_NUMBER ? 1 : 0;
    }
    if (count > Wire.MAX_BATCH) {
      throw new RequestRefusedException(
          "TOO_LARGE",
          "a batch has %s requests, over the limit of %s; split it"
              .formatted(count, Wire.MAX_BATCH));
    }
  }
}
