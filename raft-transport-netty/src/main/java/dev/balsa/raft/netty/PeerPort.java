// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.address.NameResolver;
import dev.balsa.raft.netty.support.ChannelTypes;
import dev.balsa.raft.netty.support.LimitedLog;
import dev.balsa.raft.util.DataFiles;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;

/** The port at which a member hears others. */
final class PeerPort {
  private PeerPort() {}

  /**
   * Listens there, and hands what connects to an {@link Acceptor}.
   *
   * @throws IOException saying what keeps it from that, and what helps
   */
  static Channel open(
      Address bind, EventLoop acceptor, ChannelTypes types, Wiring parts, Incoming accepted)
      throws IOException {
    boolean isUnix = parts.options().hasUnixSockets;
    if (isUnix && DataFiles.isWindows()) {
      throw new IOException(
          "cannot listen on the unix socket " + bind + ": Windows forbids that file name; use TCP");
    }
    // Null leaves out an option, which a unix socket would not know.
    Boolean withTcp = isUnix ? null : true;
    SocketAddress address;
    try {
      address =
          isUnix
              ? UnixDomainSocketAddress.of(bind.toString())
              : resolve(bind, parts.options().resolver);
    } catch (UnknownHostException e) {
      throw new IOException(
          "cannot listen on " + bind + ": no such host; name an address of this machine", e);
    }
    ChannelFuture bound =
        new ServerBootstrap()
            .group(acceptor, parts.loops())
            .channelFactory(types.server())
            .option(ChannelOption.SO_REUSEADDR, withTcp)
            .childOption(ChannelOption.TCP_NODELAY, withTcp)
            .childOption(ChannelOption.SO_KEEPALIVE, withTcp)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(parts, accepted, channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (bound.cause() instanceof Error error) {
      throw error;
    }
    if (!bound.isSuccess()) {
      throw new IOException(
          "cannot listen on "
              + bind
              + ": "
              + bound.cause().getMessage()
              + "; stop whoever holds the port, or choose another address of this machine",
          bound.cause());
    }
    return bound.channel();
  }

  /** The JVM's choice among the addresses of a name; failing that, the name as peers resolve it. */
  private static InetSocketAddress resolve(Address bind, NameResolver resolver)
      throws UnknownHostException {
    try {
      return new InetSocketAddress(InetAddress.getByName(bind.host()), bind.port());
    } catch (UnknownHostException e) {
      return resolver.resolve(bind).get(0);
    }
  }

  private static void accept(Wiring parts, Incoming accepted, Channel channel) {
    if (accepted.admit(channel)) {
      parts.channels().add(channel);
      channel.pipeline().addLast(new Acceptor(parts, accepted));
      return;
    }
    parts.counters().refusedConnections.increment();
    parts
        .warnings()
        .log(
            LimitedLog.Kind.TOO_MANY_CONNECTIONS,
            LimitedLog.peer(channel.remoteAddress()),
            "refused a connection from " + channel.remoteAddress(),
            "there are " + parts.options().maxConnections + " already (option maxConnections)");
    channel.close();
  }
}
