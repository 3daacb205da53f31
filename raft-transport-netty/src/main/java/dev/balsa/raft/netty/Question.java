// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.proto.Wire;
import dev.balsa.raft.netty.support.UnixSocket;
import dev.balsa.raft.netty.wire.Handshakes;
import dev.balsa.raft.spi.Introduction;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.net.ssl.SSLSocket;

/**
 * Asks a member which cluster it belongs to, and where the others are: what one that wants to join
 * has to know before it can be anybody. A blocking socket, for it is asked once and before anything
 * runs.
 */
final class Question {
  private static final int BUFFER_BYTES = 8 << 10;

  private record Answer(Introduction introduction, Duration roundTrip) {}

  private Question() {}

  /**
   * Asks at each address that the host has, until one answers.
   *
   * @throws IOException the last failure, if none does
   */
  static Introduction ask(Address address, PeerTls tls, TransportOptions options)
      throws IOException {
    try {
      return ask(address, resolve(address, options), tls, options);
    } catch (UnknownHostException e) {
      UnknownHostException named = new UnknownHostException("no such host: " + address.host());
      named.initCause(e);
      throw named;
    }
  }

  static Introduction ask(
      Address address,
      List<? extends SocketAddress> resolved,
      PeerTls tls,
      TransportOptions options)
      throws IOException {
    return firstAnswer(address, resolved, tls, options).introduction();
  }

  private static Answer firstAnswer(
      Address address,
      List<? extends SocketAddress> resolved,
      PeerTls tls,
      TransportOptions options)
      throws IOException {
    IOException failure = null;
    for (SocketAddress each : resolved) {
      try {
        return ask(address, each, tls, options);
      } catch (IOException e) {
        if (failure != null) {
          e.addSuppressed(failure);
        }
        failure = e;
      }
    }
    throw failure;
  }

  /** The time from question to answer, at the first of the host's addresses that answers. */
  static Duration time(Address address, PeerTls tls, TransportOptions options) throws IOException {
    return firstAnswer(address, resolve(address, options), tls, options).roundTrip();
  }

  private static List<? extends SocketAddress> resolve(Address address, TransportOptions options)
      throws UnknownHostException {
    return options.hasUnixSockets
        ? List.of(UnixDomainSocketAddress.of(address.toString()))
        : options.resolver.resolve(address);
  }

  private static Answer ask(
      Address address, SocketAddress resolved, PeerTls tls, TransportOptions options)
      throws IOException {
    try (Socket plain = options.hasUnixSockets ? new UnixSocket() : new Socket()) {
      plain.setTcpNoDelay(true);
      plain.connect(resolved, millis(options.connectTimeout.toMillis()));
      plain.setSoTimeout(millis(options.handshakeTimeout.toMillis()));
      Socket socket = tls == null ? plain : tls.dialling(plain, address);
      ByteBuf question = Handshakes.question(UnpooledByteBufAllocator.DEFAULT);
      byte[] bytes = new byte[question.readableBytes()];
      question.readBytes(bytes).release();
      if (socket instanceof SSLSocket secured) {
        secured.startHandshake();
      }
      long start = System.nanoTime();
      socket.getOutputStream().write(bytes);
      byte[] reply = frame(socket.getInputStream());
      Duration roundTrip = Duration.ofNanos(System.nanoTime() - start);
      return new Answer(introduction(Wire.HelloReply.parseFrom(reply)), roundTrip);
    } catch (MalformedMessageException | InvalidProtocolBufferException e) {
      throw new IOException(address + " does not answer as a peer: " + e.getMessage(), e);
    } catch (IOException e) {
      throw new IOException("no answer from " + address + ": " + Failures.describe(e), e);
    }
  }

  private static int millis(long millis) {
    // 0 would be for ever.
    return (int) Math.max(1, Math.min(Integer.MAX_VALUE, millis));
  }

  private static byte[] frame(InputStream in) throws IOException, MalformedMessageException {
    ByteBuf received = Unpooled.buffer();
    byte[] buffer = new byte[BUFFER_BYTES];
    byte[] frame = null;
    while (frame == null) {
      int read = in.read(buffer);
      if (read < 0) {
        throw new EOFException("it " + Handshakes.HUNG_UP);
      }
      received.writeBytes(buffer, 0, read);
      frame = Handshakes.firstFrame(received, Handshakes.MAX_ANSWER_BYTES);
    }
    return frame;
  }

  private static Introduction introduction(Wire.HelloReply reply) throws IOException {
    if (reply.getClusterId() == 0) {
      throw new IOException("it belongs to no cluster itself");
    }
    TreeMap<Long, String> addresses = new TreeMap<>();
    TreeSet<Long> bound = new TreeSet<>();
    for (Wire.PeerAddress peer : reply.getPeersList()) {
      addresses.put(peer.getId(), peer.getAddress());
      if (peer.getBound()) {
        bound.add(peer.getId());
      }
    }
    return new Introduction(reply.getClusterId(), addresses, bound);
  }
}
