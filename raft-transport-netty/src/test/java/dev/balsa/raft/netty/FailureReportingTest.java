// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.address.NameResolver;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.util.HostNames;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Failed handshakes are logged, and a failed start or an odd close leaves nothing behind. */
@Timeout(300)
@Tag("slow")
class FailureReportingTest {
  private static final long ONE = 7701;
  private static final long TWO = 7702;

  @RegisterExtension final CapturedLog log = new CapturedLog();
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final RecordingListener listener = new RecordingListener();
  private Path hosts;
  private TestAuthority authority;

  @BeforeEach
  void prepare(@TempDir Path directory) throws IOException {
    hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 node_1.test other.test\n");
    authority = new TestAuthority(directory);
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  /** With a certificate for this host, or without TLS if it is null. */
  private NettyTransport build(String host, Consumer<TransportOptions> options) {
    HostNames.Lookup none =
        name -> {
          throw new UnknownHostException(name);
        };
    NettyTransport.Builder builder =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .options(o -> o.resolver = new NameResolver(hosts, none, System::nanoTime))
            .options(o -> o.reconnect(Duration.ofMillis(5), Duration.ofMillis(20)))
            .options(options);
    NettyTransport transport =
        (host == null ? builder : builder.tls(authority.certificates(host))).build();
    open.push(transport);
    return transport;
  }

  private NettyTransport start(long id, String host, Consumer<TransportOptions> options)
      throws IOException {
    NettyTransport transport = build(host, options);
    transport.start(identity(id), listener);
    return transport;
  }

  private static LogIdentity identity(long id) {
    return new LogIdentity(77, new MemberId(id, 1), 1);
  }

  private static String at(String host, NettyTransport transport) {
    return host + ":" + transport.boundAddress().getPort();
  }

  private EventLoopGroup closedLater(EventLoopGroup loops) {
    open.push(() -> loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).await());
    return loops;
  }

  private static List<String> threadsOfOne() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("balsa-transport-" + ONE) && !name.contains("names"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void handshakeTimeoutIsLoggedOnBothSides(boolean hasTls) throws Exception {
    NettyTransport one =
        start(ONE, hasTls ? "127.0.0.1" : null, o -> o.handshakeTimeout(Duration.ofMillis(50)));
    ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    open.push(silent);
    open.push(RawPeer.dial(one.boundAddress()));
    one.addPeer(TWO, "127.0.0.1:" + silent.getLocalPort());
    awaitLogged("closed the connection of an unknown peer", "no handshake within PT0.05S");
    await(() -> one.metrics().peers().get(0).failedConnects() >= 3);
    assertThat(log.lines("no connection to member " + TWO, "option handshakeTimeout")).hasSize(1);
  }

  private void awaitLogged(String... parts) {
    await(() -> !log.lines(parts).isEmpty());
  }

  @Test
  void certificateForAnotherHostIsLoggedWithBothNames() throws Exception {
    NettyTransport one = start(ONE, "other.test", o -> {});
    NettyTransport two = start(TWO, "node_1.test", o -> {});
    two.addPeer(ONE, at("node_1.test", one));
    awaitLogged("no connection to member " + ONE, "is for [other.test], not for node_1.test");
    assertThatThrownBy(() -> two.ask(at("node_1.test", one))).hasMessageContaining("not for");
    awaitLogged("cannot ask node_1.test", "is for [other.test], not for node_1.test");
    assertThat(listener.handshakes).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "node_1.test, node_1.test",
    "node_1.test, NODE_1.Test.",
    "Other.Test, other.test.",
    "*.test, node_1.test",
    "127.0.0.1, 127.000.000.001",
    "127.0.0.1, [::ffff:127.0.0.1]"
  })
  void dialledAndAcceptedCertificatesMatchTheSameSpellings(String certified, String written)
      throws Exception {
    listener.addresses = Map.of(TWO, written + ":1");
    NettyTransport one = start(ONE, certified, o -> {});
    NettyTransport two = start(TWO, certified, o -> {});
    two.addPeer(ONE, at(written, one));
    assertThat(await(listener.handshakes).from().id()).isEqualTo(TWO);
    assertThat(two.ask(at(written, one)).clusterId()).isEqualTo(77);
  }

  @Test
  void errorWhileAcceptingIsLogged() throws Exception {
    listener.judge =
        handshake -> {
          throw new NoClassDefFoundError("missing/Class");
        };
    NettyTransport one = start(ONE, null, o -> {});
    start(TWO, null, o -> {}).addPeer(ONE, at("127.0.0.1", one));
    awaitLogged("ERROR", "an unknown peer", "NoClassDefFoundError: missing/Class");
  }

  @Test
  void errorWhileResolvingIsLoggedAndTheDialRepeated() throws Exception {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    HostNames.Lookup lookup =
        name -> {
          if (isBroken.getAndSet(false)) {
            throw new NoSuchMethodError("missing()");
          }
          return new InetAddress[] {InetAddress.getLoopbackAddress()};
        };
    NettyTransport one = start(ONE, null, o -> {});
    NettyTransport two =
        start(TWO, null, o -> o.resolver = new NameResolver(hosts, lookup, System::nanoTime));
    two.addPeer(ONE, at("mock.test", one));
    await(() -> two.isReachable(ONE));
    assertThat(log.lines("ERROR", "member " + ONE, "NoSuchMethodError: missing()")).hasSize(1);
  }

  @Test
  void errorInStartReleasesThreads() {
    EventLoopGroup broken =
        new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()) {
          private int calls;

          @Override
          public IoEventLoop next() {
            if (++calls == 1) {
              throw new NoClassDefFoundError("missing/Class");
            }
            return super.next();
          }
        };
    EventLoopGroup loops = closedLater(broken);
    assertThatThrownBy(() -> start(ONE, null, o -> o.eventLoops(loops)))
        .isInstanceOf(NoClassDefFoundError.class);
    assertThat(threadsOfOne()).isEmpty();
  }

  @Test
  void unusableEventLoopsAreRefusedWithTheRemedy() {
    EventLoopGroup local =
        closedLater(new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory()));
    assertThatThrownBy(() -> start(ONE, null, o -> o.eventLoops(local)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("pass an NIO, epoll, kqueue or io_uring group");
    Callable<NettyTransport> startOnLoop = () -> start(ONE, null, o -> o.eventLoops(local));
    assertThatThrownBy(() -> local.submit(startOnLoop).get())
        .hasMessageContaining("call it from another thread");
    // On an event loop, the clean-up stops the threads but does not wait for them.
    await(() -> threadsOfOne().isEmpty());
  }

  @Test
  void closeAfterTheOwnerHasShutDownItsEventLoops() throws Exception {
    EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    NettyTransport one = start(ONE, null, o -> o.eventLoops(loops));
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
    one.close();
    assertThat(threadsOfOne()).isEmpty();
    assertThatThrownBy(() -> start(ONE, null, o -> o.eventLoops(loops)))
        .hasMessageContaining("are shut down");
  }

  @Test
  @Tag("slow")
  void closeReturnsWhileAnEventLoopIsBlocked() throws Exception {
    EventLoopGroup loops =
        closedLater(new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()));
    NettyTransport one = start(ONE, null, o -> o.eventLoops(loops));
    CountDownLatch closed = new CountDownLatch(1);
    var blocked = loops.submit(() -> closed.await(DEADLINE_SECONDS, TimeUnit.SECONDS));
    one.close();
    closed.countDown();
    assertThat(blocked.get()).as("close returned before the loop went on").isTrue();
    await(() -> threadsOfOne().isEmpty());
  }
}
