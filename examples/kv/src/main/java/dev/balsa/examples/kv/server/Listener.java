// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.raft.util.DataFiles;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One socket to listen on. A socket that both an http and an https URL name serves both.
 *
 * @param flag where its URLs were given
 * @param url the first of them
 */
@NullMarked
record Listener(String flag, Url url, SocketAddress address, boolean hasPlaintext, boolean hasTls) {
  private static final int FILE_TYPE_MASK = 0xf000;
  private static final int SOCKET_TYPE = 0xc000;

  /**
   * Resolves the URLs of a flag, and removes socket files that a killed process has left there.
   *
   * @throws StartException if a host is unknown or a socket's path is taken
   */
  static List<Listener> allOf(String flag, List<String> urls) throws StartException {
    Map<SocketAddress, Listener> listeners = new LinkedHashMap<>();
    for (String text : urls) {
      Url url = Url.parse(text);
      SocketAddress address = url.socket() == null ? resolve(flag, url) : freeSocket(flag, url);
      listeners.merge(
          address,
          new Listener(flag, url, address, !url.isSecure(), url.isSecure()),
          (first, next) ->
              new Listener(
                  flag,
                  first.url,
                  address,
                  first.hasPlaintext || next.hasPlaintext,
                  first.hasTls || next.hasTls));
    }
    return List.copyOf(listeners.values());
  }

  private static SocketAddress resolve(String flag, Url url) throws StartException {
    InetSocketAddress address = new InetSocketAddress(url.host(), url.port());
    if (address.isUnresolved()) {
      throw new StartException(
          "cannot listen on %s: the name %s is unknown; give an address of this machine with %s"
              .formatted(url, url.host(), flag));
    }
    return address;
  }

  private static SocketAddress freeSocket(String flag, Url url) throws StartException {
    if (DataFiles.isWindows()) {
      throw new StartException(
          "cannot listen on %s (%s): unix sockets are not supported on Windows; use http or https"
              .formatted(url, flag));
    }
    UnixDomainSocketAddress address = UnixDomainSocketAddress.of(url.socket());
    Path path = address.getPath();
    try {
      // Anything but a socket that nobody listens on stays, and makes the bind fail.
      if (Files.exists(path, LinkOption.NOFOLLOW_LINKS) && isSocket(path) && isStale(address)) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new StartException("cannot listen on " + url + " (" + flag + "): " + e, e);
    }
    return address;
  }

  private static boolean isSocket(Path path) throws IOException {
    int mode = (Integer) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    return (mode & FILE_TYPE_MASK) == SOCKET_TYPE;
  }

  private static boolean isStale(UnixDomainSocketAddress address) throws IOException {
    try {
      SocketChannel.open(address).close();
      return false;
    } catch (ConnectException e) {
      return true;
    }
  }

  Class<? extends ServerChannel> channelType() {
    return url.socket() == null ? NioServerSocketChannel.class : NioServerDomainSocketChannel.class;
  }

  /** Makes the TLS handler of a connection; null if this socket has no TLS. */
  @Nullable Function<ByteBufAllocator, ChannelHandler> tls(SslContext context) {
    if (!hasTls) {
      return null;
    }
    // Only a socket that an http URL names as well may serve a client that skips TLS.
    return hasPlaintext ? allocator -> new OptionalSslHandler(context) : context::newHandler;
  }

  StartException cannotBind(String what, Throwable cause) {
    return new StartException(
        "%s %s: %s; stop what uses the address, or give another with %s"
            .formatted(what, url, cause.getMessage(), flag),
        cause);
  }
}
