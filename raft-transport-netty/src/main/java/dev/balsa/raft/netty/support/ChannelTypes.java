// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.support;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The socket channels that fit an event loop group: NIO or one of Netty's native transports.
 *
 * @param client makes channels that dial
 * @param server makes the channel that listens
 */
@NullMarked
public record ChannelTypes(ChannelFactory<Channel> client, ChannelFactory<ServerChannel> server) {
  public static final ChannelTypes NIO =
      new ChannelTypes(NioSocketChannel::new, NioServerSocketChannel::new);

  /** Unix domain sockets, on NIO event loops. */
  public static final ChannelTypes UNIX =
      new ChannelTypes(NioDomainSocketChannel::new, NioServerDomainSocketChannel::new);

  /** Class names without "SocketChannel". The native transports are the user's dependencies. */
  private static final List<String> PREFIXES =
      List.of(
          "io.netty.channel.socket.nio.Nio",
          "io.netty.channel.epoll.Epoll",
          "io.netty.channel.kqueue.KQueue",
          "io.netty.channel.uring.IoUring",
          "io.netty.incubator.channel.uring.IOUring");

  /**
   * Finds the type by registering a channel of each: Netty 4.1 and 4.2 have no common way to ask a
   * group for its type. Blocks until the group has answered.
   *
   * @throws IOException if the group takes none
   */
  public static ChannelTypes of(EventLoopGroup group) throws IOException {
    if (group.isShuttingDown()) {
      throw new IOException(
          "the event loops of option eventLoops are shut down; pass a group that is running");
    }
    IOException failure =
        new IOException(
            "cannot register a TCP channel with "
                + group.getClass().getName()
                + " (option eventLoops); pass an NIO, epoll, kqueue or io_uring group");
    for (String prefix : PREFIXES) {
      try {
        ChannelTypes types =
            new ChannelTypes(
                factory(prefix + "SocketChannel", Channel.class),
                factory(prefix + "ServerSocketChannel", ServerChannel.class));
        Channel probe = types.server.newChannel();
        ChannelFuture registered = group.register(probe).awaitUninterruptibly();
        if (registered.isSuccess()) {
          var _ = probe.close();
          return types;
        }
        failure.addSuppressed(registered.cause());
        probe.unsafe().closeForcibly();
      } catch (ClassNotFoundException | RuntimeException | LinkageError e) {
        // This transport is not on the class path, or not for this operating system.
        failure.addSuppressed(e);
      }
    }
    throw failure;
  }

  private static <T extends Channel> ChannelFactory<T> factory(String name, Class<T> type)
      throws ClassNotFoundException {
    return new ReflectiveChannelFactory<>(Class.forName(name).asSubclass(type));
  }
}
