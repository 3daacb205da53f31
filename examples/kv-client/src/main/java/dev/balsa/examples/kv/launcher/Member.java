// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import dev.balsa.examples.kv.probe.Probe;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The name, ports, files and flags of a member on loopback. They stay the same across restarts.
 *
 * <p><b>Threads.</b> One thread at a time controls a member; any thread may use its channel.
 */
@NullMarked
public abstract sealed class Member permits MemberProcess, DetachedMember {
  /** How often all members are asked, and checked for having ended, while some do not serve. */
  private static final Duration FULL_ROUND_INTERVAL = Duration.ofMillis(500);

  private final int number;
  private final String name;
  private final int clientPort;
  private final int peerPort;
  private final Path dataDirectory;
  private final Path logFile;
  private int advertisedPeerPort;
  private @Nullable ManagedChannel channel;

  Member(int number, String name, int clientPort, int peerPort, Path dataRoot, Path logRoot) {
    this.number = number;
    this.name = name;
    this.clientPort = clientPort;
    this.peerPort = peerPort;
    this.advertisedPeerPort = peerPort;
    this.dataDirectory = dataRoot.resolve(name);
    this.logFile = logRoot.resolve(name + ".log");
  }

  /** Whether its process exists, paused or not. */
  public abstract boolean isAlive();

  /** Its position in the cluster, from 1. */
  public int number() {
    return number;
  }

  public String name() {
    return name;
  }

  public int clientPort() {
    return clientPort;
  }

  public int peerPort() {
    return peerPort;
  }

  /** The client address as {@code host:port}. */
  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  public String clientUrl() {
    return url(clientPort);
  }

  /** The URL that other members connect to. */
  public String peerUrl() {
    return url(advertisedPeerPort);
  }

  /** Makes other members connect through a proxy on this port. Call it before any member starts. */
  public void advertisePeerPort(int port) {
    advertisedPeerPort = port;
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  public Path dataDirectory() {
    return dataDirectory;
  }

  /** The file that the output of all its runs is appended to. */
  public Path logFile() {
    return logFile;
  }

  /** A plaintext channel to its client port. */
  public synchronized ManagedChannel channel() {
    if (channel == null) {
      channel =
          NettyChannelBuilder.forAddress("127.0.0.1", clientPort)
              .usePlaintext()
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .build();
    }
    return channel;
  }

  synchronized void closeChannel() {
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  /** Tries a linearizable read. Returns null if it works, and else the reason. */
  @Nullable String tryRead(Duration waited) {
    return Probe.tryRead(channel());
  }

  /** The flags that identify it, each as {@code --name=value}. */
  List<String> flags(String initialCluster, boolean joins) {
    return List.of(
        "--name=" + name,
        "--data-dir=" + dataDirectory,
        "--listen-client-urls=" + clientUrl(),
        "--advertise-client-urls=" + clientUrl(),
        "--listen-peer-urls=" + url(peerPort),
        "--initial-advertise-peer-urls=" + peerUrl(),
        "--initial-cluster=" + initialCluster,
        "--initial-cluster-state=" + (joins ? "existing" : "new"));
  }

  static String initialCluster(List<? extends Member> members) {
    return members.stream().map(m -> m.name() + "=" + m.peerUrl()).collect(Collectors.joining(","));
  }

  /** The client addresses, as {@code etcdctl --endpoints} takes them. */
  public static String endpoints(List<? extends Member> members) {
    return members.stream().map(Member::endpoint).collect(Collectors.joining(","));
  }

  /**
   * Waits until a linearizable read works on each member, or one of them has ended.
   *
   * @return the members that failed, each with the reason; empty if all serve
   */
  public static <M extends Member> Map<M, String> awaitServing(List<M> members, Duration timeout) {
    Map<M, String> waiting = new LinkedHashMap<>();
    Map<M, String> ended = new LinkedHashMap<>();
    members.forEach(member -> waiting.put(member, ""));
    long startNanos = System.nanoTime();
    Duration nextFullRound = Duration.ZERO;
    while (true) {
      Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
      boolean isLast = waited.compareTo(timeout) >= 0;
      // Polling takes CPU time from the members, so most rounds end at the first that fails.
      boolean isFull = isLast || waited.compareTo(nextFullRound) >= 0;
      if (isFull) {
        nextFullRound = waited.plus(FULL_ROUND_INTERVAL);
      }
      for (M member : List.copyOf(waiting.keySet())) {
        String failure = member.tryRead(waited);
        if (failure == null) {
          waiting.remove(member);
          continue;
        }
        waiting.put(member, "does not serve after " + timeout.toSeconds() + " s: " + failure);
        if (!isFull) {
          break;
        }
      }
      if (isFull || waiting.isEmpty()) {
        members.stream()
            .filter(member -> !member.isAlive())
            .forEach(member -> ended.put(member, "ended instead of serving"));
      }
      if (isLast || waiting.isEmpty() || !ended.isEmpty()) {
        return ended.isEmpty() ? waiting : ended;
      }
      Processes.sleep(Processes.POLL_MILLIS);
    }
  }
}
