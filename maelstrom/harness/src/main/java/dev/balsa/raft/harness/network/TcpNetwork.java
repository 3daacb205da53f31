// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.network.Interference.Cause;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Stands between nodes that talk over TCP: each is known to the others by an address of this
 * network, which passes on what arrives there.
 *
 * <p>Nothing is left out of a connection and nothing repeated; what is lost, or comes to a closed
 * way, arrives later, as TCP sends it again, and with it all that was sent after it. A connection
 * that loses one piece again and again breaks.
 *
 * <p><b>Threads.</b> Any; all connections are served by one of its own.
 */
public final class TcpNetwork implements Network, AutoCloseable {
  /** What TCP waits before it sends a piece again; twice as long the next time. */
  private static final long RESEND_NANOS = 200_000_000;

  private static final int MOST_RESENDS = 4;

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Latency latency;
  private final RandomGenerator random;
  private final Supplier<Map<String, Long>> processes;
  private final Set<Flow> flows = new HashSet<>(); // of the loop
  private final Map<String, Channel> listeners = new ConcurrentHashMap<>();
  private final AtomicLong connections = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private final Journal journal = new Journal();
  private final Interference interference = new Interference();
  private final Traffic traffic = new Traffic();
  private final Bandwidth bandwidth = new Bandwidth();
  private volatile Consumer<String> onSend = message -> {};
  private volatile Consumer<String> onReceive = message -> {};
  private volatile double loss;
  private volatile Set<String> isolated = Set.of();

  /**
   * A whole network.
   *
   * @param latency how long each piece of a connection takes
   * @param random what decides
   * @param processes the ids of the nodes' processes, which tell who has made a connection
   */
  public TcpNetwork(
      Latency latency, RandomGenerator random, Supplier<Map<String, Long>> processes) {
    this.latency = latency;
    this.random = random;
    this.processes = processes;
  }

  /**
   * Opens an address for a node.
   *
   * @param node its name
   * @param port where it listens on this machine
   * @return the port by which the others shall know it
   */
  public int represent(String node, int port) throws IOException {
    return represent(node, port, 0);
  }

  /** The same on a given port of this network, or on any for 0. */
  public int represent(String node, int port, int proxyPort) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.AUTO_READ, false)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    accept(channel, node, port);
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), proxyPort)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("no address for " + node, bound.cause());
    }
    listeners.put(node, bound.channel());
    return ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  /** Closes a node's address, so that new connections are refused as after the end of a process. */
  public void refuse(String node) {
    listeners.remove(node).close().syncUninterruptibly();
  }

  private void accept(SocketChannel from, String node, int port) {
    String caller =
        Sockets.holder(
            processes.get(), from.remoteAddress().getPort(), from.localAddress().getPort());
    if (caller == null) {
      from.close(); // killed since
      return;
    }
    new Bootstrap()
        .group(loop)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.AUTO_READ, false)
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {}
            })
        .connect(InetAddress.getLoopbackAddress(), port)
        .addListener(
            (ChannelFuture connected) -> {
              if (connected.isSuccess()) {
                join(new Link(caller, node), from, connected.channel());
              } else {
                from.close();
              }
            });
  }

  private void join(Link link, Channel from, Channel to) {
    connections.incrementAndGet();
    Flow forth = new Flow(this, link, from, to);
    Flow back = new Flow(this, new Link(link.to(), link.from()), to, from);
    forth.begin(back);
    back.begin(forth);
  }

  /** What passes on one direction of a connection has begun, or is over. On the loop. */
  void register(Flow flow, boolean isUnderWay) {
    if (isUnderWay) {
      flows.add(flow);
    } else {
      flows.remove(flow);
    }
  }

  /** Limits each direction between two nodes to this rate; 0, the default, means no limit. */
  public void limit(long bytesPerSecond) {
    bandwidth.limit(bytesPerSecond);
  }

  Bandwidth bandwidth() {
    return bandwidth;
  }

  boolean isOpen(Link link) {
    return !interference.isCut(link) && !isIsolated(link);
  }

  private boolean isIsolated(Link link) {
    return isolated.contains(link.from()) || isolated.contains(link.to());
  }

  /** Lets nothing pass to or from this node, whatever is {@linkplain #cut cut} besides. */
  public void isolate(String node) {
    isolated = Set.of(node);
  }

  /** Ends the isolation and closes the node's connections, so that what was held back is lost. */
  public void reconnect() {
    loop.submit(
            () -> {
              Set.copyOf(flows).stream()
                  .filter(flow -> isIsolated(flow.link()))
                  .forEach(Flow::close);
              isolated = Set.of();
            })
        .syncUninterruptibly();
  }

  /** Notes that somebody sends a piece. */
  Journal.Entry sent(Link link, int size) {
    bytes.addAndGet(size);
    interference.countIfCut(link);
    if (isIsolated(link)) {
      interference.count(Cause.ISOLATION);
    }
    onSend.accept(line(link, size));
    return journal.add(link.from(), link.to(), size + " bytes");
  }

  /** Notes that it arrives. */
  void received(Link link, int size, Journal.Entry entry) {
    entry.arrived();
    traffic.onDelivered(link);
    onReceive.accept(line(link, size));
  }

  private static String line(Link link, int size) {
    return size + " bytes from " + link.from() + " to " + link.to() + "\n";
  }

  /** How long the next piece takes, in nanoseconds; -1 if its connection breaks. On the loop. */
  long delay() {
    long delay = latency.draw(random);
    for (int resends = 0; random.nextDouble() < loss; resends++) {
      if (resends == 0) {
        interference.count(Cause.LOSS);
      }
      if (resends == MOST_RESENDS) {
        return -1;
      }
      delay += RESEND_NANOS << resends;
    }
    return delay;
  }

  @Override
  public Interference interference() {
    return interference;
  }

  @Override
  public Traffic traffic() {
    return traffic;
  }

  @Override
  public void cut(Cause cause, Set<Link> links) {
    interference.cut(cause, links);
    loop.execute(() -> Set.copyOf(flows).forEach(Flow::pass));
  }

  @Override
  public void lose(double share) {
    loss = share;
  }

  @Override
  public boolean canRepeat() {
    return false;
  }

  @Override
  public void repeat(double share) {
    throw new UnsupportedOperationException("on TCP nothing arrives twice");
  }

  @Override
  public void onSend(Consumer<String> told) {
    onSend = told;
  }

  @Override
  public void onReceive(Consumer<String> told) {
    onReceive = told;
  }

  @Override
  public Journal journal() {
    return journal;
  }

  @Override
  public void report(ObjectNode report, int operations) {
    ObjectNode servers = report.putObject("servers").put("connection-count", connections.get());
    servers.put("bytes", bytes.get()).put("bytes-per-op", bytes.get() / Math.max(1, operations));
  }

  /** Breaks all connections. */
  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
