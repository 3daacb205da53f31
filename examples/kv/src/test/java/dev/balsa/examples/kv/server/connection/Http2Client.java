// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** An HTTP/2 client that leaves framing and flow control to the test. It writes only on flush. */
public final class Http2Client implements AutoCloseable {
  /** What has arrived on one stream. A reset appears as the header "reset". */
  static final class Response {
    final Map<String, String> headers = new TreeMap<>();
    final ByteArrayOutputStream body = new ByteArrayOutputStream();
    boolean isEnded;
    int grantedBytes;

    String status() {
      return headers.get("grpc-status");
    }
  }

  final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
  boolean hasGoAway;

  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final Map<Integer, Response> responses = new HashMap<>();
  private final Socket socket;
  private final DataInputStream in;
  private int lastStream = -1;
  private int unansweredPings;

  public Http2Client(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) DEADLINE.toMillis());
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    frame(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
  }

  /** A message with gRPC's length prefix. */
  static byte[] prefixed(MessageLite message) {
    byte[] bytes = message.toByteArray();
    return ByteBuffer.allocate(5 + bytes.length)
        .put((byte) 0)
        .putInt(bytes.length)
        .put(bytes)
        .array();
  }

  void frame(byte type, int flags, int stream, byte[] payload) {
    ByteBuffer header = ByteBuffer.allocate(9).putInt(payload.length << 8 | type);
    out.writeBytes(header.put((byte) flags).putInt(stream).array());
    out.writeBytes(payload);
  }

  /** Opens a stream to a KV method, with more headers as names and values. */
  public int open(String method, String... more) throws Http2Exception {
    Http2Headers headers =
        new DefaultHttp2Headers(false)
            .method("POST")
            .scheme("http")
            .authority("localhost")
            .path("/etcdserverpb.KV/" + method)
            .add("te", "trailers");
    for (int i = 0; i < more.length; i += 2) {
      headers.add(more[i], more[i + 1]);
    }
    if (!headers.contains("content-type")) {
      headers.add("content-type", "application/grpc");
    }
    return open(headers, 0);
  }

  private int open(Http2Headers headers, int flags) throws Http2Exception {
    lastStream += 2;
    headers(lastStream, headers, flags);
    return lastStream;
  }

  void headers(int stream, Http2Headers headers, int flags) throws Http2Exception {
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(stream, headers, block);
    for (boolean isFirst = true; block.isReadable(); isFirst = false) {
      byte[] piece = ByteBufUtil.getBytes(block.readSlice(Math.min(block.readableBytes(), 16_384)));
      int end = block.isReadable() ? 0 : Http2Flags.END_HEADERS;
      frame(
          isFirst ? Http2FrameTypes.HEADERS : Http2FrameTypes.CONTINUATION,
          isFirst ? flags | end : end,
          stream,
          piece);
    }
  }

  /** Opens a stream that is not gRPC. Only a POST leaves it open for a body. */
  int http(String method, String path, String... more) throws Http2Exception {
    Http2Headers headers =
        new DefaultHttp2Headers(false)
            .method(method)
            .scheme("http")
            .authority("localhost")
            .path(path);
    for (int i = 0; i < more.length; i += 2) {
      headers.set(more[i], more[i + 1]);
    }
    return open(headers, method.equals("POST") ? 0 : Http2Flags.END_STREAM);
  }

  /** Sends a request in one DATA frame. */
  int whole(String method, byte[] body, String... more) throws Http2Exception {
    int stream = open(method, more);
    frame(Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, body);
    return stream;
  }

  /** Sends a request in two DATA frames, so that gRPC's server handles it. */
  int split(String method, byte[] body, String... more) throws Http2Exception {
    int stream = open(method, more);
    frame(Http2FrameTypes.DATA, 0, stream, body);
    frame(Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, new byte[0]);
    return stream;
  }

  void setting(char id, int value) {
    frame(Http2FrameTypes.SETTINGS, 0, 0, ByteBuffer.allocate(6).putChar(id).putInt(value).array());
  }

  void grant(int stream, int bytes) {
    frame(Http2FrameTypes.WINDOW_UPDATE, 0, stream, ByteBuffer.allocate(4).putInt(bytes).array());
  }

  void cancel(int stream) {
    frame(Http2FrameTypes.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
  }

  /** Takes what would be written next. */
  byte[] takeUnsent() {
    byte[] bytes = out.toByteArray();
    out.reset();
    return bytes;
  }

  void flush() throws IOException {
    out.writeTo(socket.getOutputStream());
    out.reset();
  }

  /** Pauses after each piece, so that the server usually reads it alone. */
  void flushInPieces(int size) throws IOException, InterruptedException {
    byte[] bytes = takeUnsent();
    for (int at = 0; at < bytes.length; at += size) {
      socket.getOutputStream().write(bytes, at, Math.min(size, bytes.length - at));
      Thread.sleep(2);
    }
  }

  /** Returns once the server has read all that was sent, and this client all that it wrote then. */
  void ping() throws IOException, Http2Exception {
    frame(Http2FrameTypes.PING, 0, 0, new byte[8]);
    unansweredPings++;
    readUntil(() -> unansweredPings == 0);
  }

  /** Answers nothing, and returns the types of the frames that arrive until the server closes. */
  public List<Byte> staySilent() throws IOException {
    flush();
    List<Byte> types = new ArrayList<>();
    for (byte[] header = in.readNBytes(9); header.length > 0; header = in.readNBytes(9)) {
      types.add(header[3]);
      in.skipNBytes(ByteBuffer.wrap(header).getInt() >>> 8);
    }
    return types;
  }

  Response soFar(int stream) {
    return responses.computeIfAbsent(stream, any -> new Response());
  }

  Response await(int stream) throws IOException, Http2Exception {
    readUntil(() -> soFar(stream).isEnded);
    return soFar(stream);
  }

  void readUntil(BooleanSupplier condition) throws IOException, Http2Exception {
    flush();
    while (!condition.getAsBoolean()) {
      int lengthAndType = in.readInt();
      Http2Flags flags = new Http2Flags((short) in.readUnsignedByte());
      int stream = in.readInt();
      byte[] payload = in.readNBytes(lengthAndType >>> 8);
      Response response = soFar(stream);
      switch ((byte) lengthAndType) {
        case Http2FrameTypes.DATA -> {
          assertThat(response.isEnded).isFalse();
          response.body.writeBytes(payload);
          response.isEnded = flags.endOfStream();
        }
        case Http2FrameTypes.HEADERS -> {
          decoder
              .decodeHeaders(stream, Unpooled.wrappedBuffer(payload))
              .forEach(h -> response.headers.put(h.getKey().toString(), h.getValue().toString()));
          response.isEnded = flags.endOfStream();
        }
        case Http2FrameTypes.RST_STREAM -> {
          if (!response.isEnded) {
            response.headers.put("reset", Integer.toString(ByteBuffer.wrap(payload).getInt()));
            response.isEnded = true;
          }
        }
        case Http2FrameTypes.PING -> {
          if (flags.ack()) {
            unansweredPings--;
          } else {
            frame(Http2FrameTypes.PING, Http2Flags.ACK, 0, payload);
            flush();
          }
        }
        case Http2FrameTypes.WINDOW_UPDATE ->
            response.grantedBytes += ByteBuffer.wrap(payload).getInt();
        case Http2FrameTypes.GO_AWAY -> hasGoAway = true;
        default -> {}
      }
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
