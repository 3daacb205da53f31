// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static dev.balsa.examples.kv.server.ServiceFixture.rangeRequest;
import static dev.balsa.examples.kv.server.connection.Http2Client.prefixed;
import static io.netty.handler.codec.http2.Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE;
import static io.netty.handler.codec.http2.Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2Flags.PADDED;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.MessageLite;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.connection.Http2Client.Response;
import dev.balsa.examples.kv.server.grpc.Door;
import dev.balsa.examples.kv.server.grpc.KvService;
import dev.balsa.examples.kv.server.memory.MemoryBudget;
import dev.balsa.examples.kv.server.memory.MemoryPool;
import dev.balsa.examples.kv.server.request.Callers;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.util.AsciiString;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Calls that bypass gRPC's server, over a real socket. One test compares both paths on a member.
 * The others play the service themselves, from a thread that is not the event loop.
 */
@Timeout(60)
@Tag("slow")
class DirectCallTest {
  private static final byte[] PUT = prefixed(putRequest("k", "v").build());
  private static final MessageLite SMALL = message(1_000);
  private static final MessageLite LARGE = message(30_000);

  private final ClientConnections connections =
      new ClientConnections(new MemoryBudget(256 << 20, 256 << 20, 1024), false, 1 << 20);
  private final BlockingQueue<ServerCall<Object, Object>> started = new LinkedBlockingQueue<>();
  private final BlockingQueue<Status.Code> ended = new LinkedBlockingQueue<>();
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final AtomicInteger delivered = new AtomicInteger();
  private final Queue<ByteBuf> buffers = new ConcurrentLinkedQueue<>();
  private final AtomicReference<Runnable> onNextAllocation = new AtomicReference<>();
  private volatile Runnable onRequest = delivered::incrementAndGet;
  private volatile Channel channel;
  private Server server;
  private Http2Client client;

  private static MessageLite message(int bytes) {
    return BytesValue.of(ByteString.copyFromUtf8("x".repeat(bytes)));
  }

  @BeforeEach
  @SuppressWarnings("unchecked") // The service answers with any message.
  void start() throws Exception {
    var put = (MethodDescriptor<Object, Object>) (MethodDescriptor<?, ?>) KVGrpc.getPutMethod();
    ServerServiceDefinition service =
        AdmissionHandler.guard(
            ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(put, this::startCall)
                .build());
    var tracers =
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new ServerStreamTracer() {
              @Override
              public void streamClosed(Status status) {
                ended.add(status.getCode());
              }
            };
          }
        };
    DirectMethods direct = new DirectMethods(service, tracers);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .channelType(NioServerSocketChannel.class)
            .bossEventLoopGroup(loop)
            .workerEventLoopGroup(loop)
            .directExecutor()
            .maxInboundMetadataSize(ClientConnection.MAX_HEADER_BYTES)
            .withChildOption(ChannelOption.ALLOCATOR, new Allocator())
            .protocolNegotiator(new ProtocolSwitch(null, connections.clientPort, null, direct))
            .addStreamTracerFactory(tracers)
            .addService(service)
            .build()
            .start();
    client = new Http2Client(server.getPort());
    // The first response of a connection always goes through Netty's encoder.
    roundTrip();
    delivered.set(0);
  }

  private ServerCall.Listener<Object> startCall(ServerCall<Object, Object> call, Metadata headers) {
    channel = call.getAttributes().get(CallTransport.KEY).connection().channel();
    started.add(call);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(Object request) {
        onRequest.run();
      }
    };
  }

  private final class Allocator extends AbstractByteBufAllocator {
    @Override
    protected ByteBuf newHeapBuffer(int capacity, int max) {
      return Unpooled.buffer(capacity, max);
    }

    @Override
    protected ByteBuf newDirectBuffer(int capacity, int max) {
      Runnable fault = onNextAllocation.getAndSet(null);
      if (fault != null) {
        fault.run();
      }
      ByteBuf buffer = Unpooled.directBuffer(capacity, max);
      buffers.add(buffer);
      return buffer;
    }

    @Override
    public boolean isDirectBufferPooled() {
      return true;
    }
  }

  @AfterEach
  void nothingIsLeaked() throws Exception {
    client.close();
    channel.closeFuture().await();
    drainLoop();
    server.shutdownNow().awaitTermination();
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).await();
    assertThat(buffers).filteredOn(buffer -> buffer.refCnt() > 0).isEmpty();
    assertThat(connections.responses.usedBytes()).isZero();
  }

  /** Waits for the loop's tasks, and for those that they add. */
  private void drainLoop() throws Exception {
    for (int i = 0; i < 3; i++) {
      channel.eventLoop().submit(() -> {}).sync();
    }
  }

  private ServerCall<Object, Object> nextCall() throws Exception {
    client.flush();
    ServerCall<Object, Object> call = started.take();
    drainLoop();
    return call;
  }

  private static boolean isDirect(ServerCall<?, ?> call) {
    return call.getAuthority() == null;
  }

  private void answer(ServerCall<Object, Object> call, MessageLite response) throws Exception {
    call.request(1);
    drainLoop();
    call.sendHeaders(new Metadata());
    call.sendMessage(response);
    call.close(Status.OK, new Metadata());
    drainLoop();
  }

  private void assertAnswered(int stream, MessageLite expected) throws Exception {
    assertThat(client.await(stream).status()).isEqualTo("0");
    assertThat(client.soFar(stream).body.toByteArray()).isEqualTo(prefixed(expected));
    assertThat(ended.take()).isEqualTo(Status.Code.OK);
  }

  private void roundTrip() throws Exception {
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    assertThat(isDirect(call)).isTrue();
    answer(call, SMALL);
    assertAnswered(stream, SMALL);
  }

  /** Makes the socket seem full until the handler is removed. */
  private ChannelHandler blockWrites() {
    ChannelHandler block =
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void flush(ChannelHandlerContext context) {}

          @Override
          public void handlerRemoved(ChannelHandlerContext context) {
            context.flush();
          }
        };
    channel.pipeline().addFirst(block);
    return block;
  }

  private static void runOutOfMemory() {
    throw new OutOfMemoryError("injected");
  }

  @Test
  void smallResponseWaitsForTheStreamWindow() throws Exception {
    client.setting(SETTINGS_INITIAL_WINDOW_SIZE, prefixed(SMALL).length);
    roundTrip();
    int stream = client.whole("Put", PUT);
    answer(nextCall(), message(1_001));
    client.ping();
    assertThat(client.soFar(stream).body.size()).isEqualTo(prefixed(SMALL).length);
    client.grant(stream, 1);
    assertAnswered(stream, message(1_001));
  }

  @Test
  void smallResponsesUseUpTheConnectionWindow() throws Exception {
    int size = prefixed(SMALL).length;
    for (int i = 1; i < 65_535 / size; i++) {
      roundTrip();
    }
    int stream = client.whole("Put", PUT);
    answer(nextCall(), SMALL);
    client.ping();
    assertThat(client.soFar(stream).body.size()).isEqualTo(65_535 % size);
    client.grant(0, size);
    assertAnswered(stream, SMALL);
  }

  @Test
  void requestsAndTheirPaddingAreReturnedToTheWindow() throws Exception {
    byte[] padded = ByteBuffer.allocate(256 + PUT.length).put((byte) 255).put(PUT).array();
    var http2 = channel.pipeline().get(GrpcHttp2ConnectionHandler.class);
    int stream = client.open("Put");
    client.frame(DATA, END_STREAM | PADDED, stream, padded);
    ServerCall<Object, Object> call = nextCall();
    assertThat(isDirect(call)).isTrue();
    var connection = http2.connection();
    assertThat(connection.local().flowController().unconsumedBytes(connection.stream(stream)))
        .isZero();
    answer(call, SMALL);
    assertAnswered(stream, SMALL);
    assertThat(delivered).hasValue(1);
  }

  @Test
  void nextResponseAnnouncesASmallerHeaderTable() throws Exception {
    client.setting(SETTINGS_HEADER_TABLE_SIZE, 0);
    // From now on the decoder rejects a block that does not announce the change.
    client.decoder.maxHeaderTableSize(0);
    roundTrip();
    roundTrip();
  }

  @Test
  void clientMayPingAfterEveryResponse() throws Exception {
    for (int i = 0; i < 6; i++) {
      client.ping();
      roundTrip();
    }
    assertThat(client.hasGoAway).isFalse();
  }

  @Test
  void streamStaysOpenUntilItsResponseIsWrittenAndEndsOnceIfReset() throws Exception {
    ChannelHandler block = blockWrites();
    int stream = client.whole("Put", PUT);
    answer(nextCall(), SMALL);
    assertThat(ended).isEmpty();
    client.cancel(stream);
    client.flush();
    ended.take();
    channel.pipeline().remove(block);
    roundTrip();
    assertThat(ended).isEmpty();
    assertThat(connections.requests.usedBytes()).isZero();
  }

  @Test
  void heldRequestIsDroppedWhenItsClientGivesUp() throws Exception {
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    client.cancel(stream);
    client.flush();
    assertThat(ended.take()).isEqualTo(Status.Code.CANCELLED);
    assertThat(call.isCancelled()).isTrue();
    answer(call, SMALL);
    client.ping();
    assertThat(delivered).hasValue(0);
    assertThat(client.soFar(stream).headers).isEmpty();
    assertThat(connections.requests.usedBytes()).isZero();
  }

  @Test
  void waitingRequestIsDroppedAtItsDeadlineWhateverItsFraming() throws Exception {
    for (int stream :
        List.of(
            client.whole("Put", PUT, "grpc-timeout", "50m"),
            client.split("Put", PUT, "grpc-timeout", "50m"))) {
      assertThat(client.await(stream).headers).containsEntry("reset", "8");
    }
    started.forEach(call -> call.request(1));
    drainLoop();
    assertThat(delivered).hasValue(0);
  }

  @Test
  void requestIsDroppedAtItsDeadlineButItsStreamIsResetLater() throws Exception {
    // Repeated, because cold code alone takes longer than the delay.
    for (int i = 0; i < 10; i++) {
      long before = System.nanoTime();
      int stream =
          i % 2 == 0
              ? client.whole("Put", PUT, "grpc-timeout", "1m")
              : client.split("Put", PUT, "grpc-timeout", "1m");
      ServerCall<Object, Object> call = nextCall();
      Thread.sleep(2);
      call.request(1);
      assertThat(client.await(stream).headers).containsEntry("reset", "8");
      assertThat(System.nanoTime() - before).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(21));
    }
    drainLoop();
    assertThat(delivered).hasValue(0);
  }

  @Test
  void expiredCallsCannotBeKeptOpen() throws Exception {
    int last = 0;
    for (int i = 0; i < 1_100; i++) {
      last = client.open("Put", "grpc-timeout", "1n");
    }
    assertThat(client.await(last).status()).isEqualTo("4");
    roundTrip();
    var http2 = channel.pipeline().get(GrpcHttp2ConnectionHandler.class).connection();
    assertThat(loop.submit(http2::numActiveStreams).get()).isLessThan(100);
  }

  @Test
  void framesOfUnopenedStreamsAreIgnoredWhereverReadsEnd() throws Exception {
    int granted = client.soFar(0).grantedBytes;
    for (int size = 1; size <= 20; size++) {
      client.cancel(1_001);
      client.grant(1_001, 1);
      client.frame(DATA, END_STREAM, 1_001, new byte[3]);
      int stream = client.whole("Put", PUT);
      byte[] bytes = client.takeUnsent();
      for (int at = 0; at < bytes.length; at += size) {
        int length = Math.min(size, bytes.length - at);
        channel
            .pipeline()
            .fireChannelRead(channel.alloc().directBuffer().writeBytes(bytes, at, length));
      }
      answer(nextCall(), SMALL);
      assertAnswered(stream, SMALL);
    }
    assertThat(client.hasGoAway).isFalse();
    assertThat(client.soFar(0).grantedBytes - granted).isEqualTo(20 * 3);
  }

  @Test
  void trailersAreRefusedBeforeTheyAreExpanded() throws Exception {
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = loop.submit(threads::getCurrentThreadAllocatedBytes).get();
    int stream = client.open("Put");
    client.headers(
        stream,
        new DefaultHttp2Headers().add("x".repeat(30_000) + "-bin", ",".repeat(5_000)),
        END_STREAM);
    assertThat(client.await(stream).headers).containsEntry("reset", "1");
    assertThat(loop.submit(threads::getCurrentThreadAllocatedBytes).get() - before)
        .isLessThan(30 << 20);
  }

  @Test
  void largeResponseIsReleasedIfItsStreamIsResetBeforeItIsSent() throws Exception {
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    call.sendMessage(LARGE);
    client.cancel(stream);
    client.flush();
    assertThat(ended.take()).isEqualTo(Status.Code.CANCELLED);
    call.close(Status.OK, new Metadata());
    roundTrip();
  }

  @Test
  void responseThatIsResetWhileItWaitsForAWindowCountsAsCancelled() throws Exception {
    client.setting(SETTINGS_INITIAL_WINDOW_SIZE, 10);
    int stream = client.whole("Put", PUT);
    answer(nextCall(), LARGE);
    assertThat(connections.responses.usedBytes())
        .isGreaterThan(LARGE.getSerializedSize() - MemoryPool.ALLOWANCE_BYTES);
    client.cancel(stream);
    client.flush();
    assertThat(ended.take()).isEqualTo(Status.Code.CANCELLED);
  }

  @Test
  void callFailsIfThereIsNoMemoryForItsResponse() throws Exception {
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    onNextAllocation.set(DirectCallTest::runOutOfMemory);
    answer(call, LARGE);
    assertThat(client.await(stream).headers.get("grpc-message")).contains("request was executed");
    assertThat(ended.take()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    roundTrip();
  }

  @Test
  void connectionIsClosedIfThereIsNoMemoryForSmallResponses() throws Exception {
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    onNextAllocation.set(DirectCallTest::runOutOfMemory);
    answer(call, SMALL);
    assertThatThrownBy(() -> client.await(stream)).isInstanceOf(EOFException.class);
  }

  @Test
  void serviceThatThrowsWhileItsResponseIsEncodedFailsTheCall() throws Exception {
    onRequest = DirectCallTest::runOutOfMemory;
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    onNextAllocation.set(
        () -> {
          call.request(1);
          try {
            assertThat(client.await(stream).status()).isEqualTo("2");
          } catch (Exception e) {
            throw new AssertionError(e);
          }
        });
    call.sendMessage(LARGE);
    assertThat(ended.take()).isEqualTo(Status.Code.UNKNOWN);
  }

  @Test
  void errorMessagesAreEscaped() throws Exception {
    int stream = client.whole("Put", PUT);
    nextCall().close(Status.NOT_FOUND.withDescription("\u00e9\r\n100%"), new Metadata());
    assertThat(client.await(stream).headers).containsEntry("grpc-message", "%C3%A9%0D%0A100%25");
  }

  @Test
  void headersAreNotHeldBeyondTheirRead() throws Exception {
    int stream = client.open("Put");
    ServerCall<Object, Object> call = nextCall();
    assertThat(isDirect(call)).isFalse();
    client.frame(DATA, END_STREAM, stream, PUT);
    client.ping();
    answer(call, SMALL);
    assertAnswered(stream, SMALL);
    assertThat(delivered).hasValue(1);
  }

  @Test
  void atMost128HeadersAreHeld() throws Exception {
    List<Integer> streams = new ArrayList<>();
    for (int i = 0; i < 130; i++) {
      streams.add(client.open("Put"));
    }
    streams.forEach(stream -> client.frame(DATA, END_STREAM, stream, PUT));
    client.ping();
    assertThat(started).hasSize(130).filteredOn(DirectCallTest::isDirect).hasSizeLessThan(129);
  }

  @Test
  void trailersResetAHeldStreamWithoutStartingItsCall() throws Exception {
    ChannelHandler block = blockWrites();
    int stream = client.open("Put");
    client.frame(HEADERS, END_HEADERS | END_STREAM, stream, new byte[0]);
    int next = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    assertThat(started).isEmpty();
    channel.pipeline().remove(block);
    assertThat(client.await(stream).headers).containsEntry("reset", "1");
    answer(call, SMALL);
    assertAnswered(next, SMALL);
  }

  @Test
  void gracefulShutdownWaitsForACallInFlight() throws Exception {
    int stream = client.whole("Put", PUT);
    ServerCall<Object, Object> call = nextCall();
    server.shutdown();
    client.readUntil(() -> client.hasGoAway);
    answer(call, SMALL);
    assertAnswered(stream, SMALL);
    server.awaitTermination();
  }

  @Test
  void directCallsCarryEveryHeaderThatTheServerReads() throws Exception {
    List<String> names = new ArrayList<>();
    for (Class<?> reader : List.of(Door.class, Callers.class, KvService.class)) {
      for (Field field : reader.getDeclaredFields()) {
        if (field.getType() == Metadata.Key.class) {
          field.setAccessible(true);
          names.add(((Metadata.Key<?>) field.get(null)).name());
        }
      }
    }
    var headers = new DefaultHttp2Headers();
    names.forEach(name -> headers.add(AsciiString.of(name), "value"));
    assertThat(DirectMethods.metadataOf(headers).keys()).isNotEmpty().hasSameElementsAs(names);
  }

  @Test
  void wholeAndSplitRequestsGetEqualAnswers(@TempDir Path directory) throws Exception {
    CommandLine parser = ServerCommand.parser(name -> null);
    parser.parseArgs(
        "--data-dir=" + directory.resolve("data"),
        "--listen-client-urls=http://127.0.0.1:0",
        "--listen-peer-urls=http://127.0.0.1:0",
        "--bcrypt-cost=4",
        "--wal-segment-mib=1");
    try (KvMember member = KvMember.start(parser.<ServerCommand>getCommand().call());
        Http2Client raw = new Http2Client(member.clientPort())) {
      byte[] large = prefixed(putRequest("l", "x".repeat(5_000)).build());
      assertThat(raw.await(raw.whole("Put", PUT)).status()).isEqualTo("0");
      assertThat(raw.await(raw.whole("Put", large)).status()).isEqualTo("0");

      byte[] get = prefixed(rangeRequest("k", "").build());
      assertSame(raw, "0", get);
      assertSame(raw, "0", get, "hasleader", "true", "grpc-timeout", "1M");
      assertSame(raw, "0", prefixed(rangeRequest("k", "m").build()));
      assertSame(raw, "0", gzipped(get), "grpc-encoding", "gzip");
      assertSame(raw, "0", get, "baggage", "x".repeat(60_000));
      assertSame(raw, null, get, "baggage", "x".repeat(66_000));
      for (String timeout : List.of("1n", "1u", "0S", "-1S")) {
        assertSame(raw, "4", get, "grpc-timeout", timeout);
      }
      for (String timeout : List.of("", "5", "5s", "123456789S")) {
        assertSame(raw, "13", get, "grpc-timeout", timeout);
      }
      for (String timeout : List.of("99999999u", "99999999m", "99999999S", "99999999M")) {
        assertSame(raw, "0", get, "grpc-timeout", timeout);
      }
      assertSame(raw, "0", get, "grpc-timeout", "1n", "grpc-timeout", "99999999H");
      assertSame(raw, "4", get, "grpc-timeout", "1M", "grpc-timeout", "1n");
      assertSame(raw, "3", prefixed(rangeRequest("", "").build()));
      assertSame(raw, "11", prefixed(rangeRequest("k", "").setRevision(99).build()));
      assertSame(raw, "12", get, "grpc-encoding", "unknown");
      assertSame(raw, "13", new byte[] {0, 0, 0, 0, 1, -1});
      assertSame(raw, "13", get, "content-type", "text/plain");

      String token = enableAuthentication(member);
      assertSame(raw, "3", get);
      assertSame(raw, "0", get, "token", token);
      assertSame(raw, "0", get, "authorization", token);
      assertSame(raw, "0", get, "authorization", "Bearer " + token);
      assertSame(raw, "16", get, "authorization", "Bearer wrong");
      assertSame(raw, "0", get, "token", "wrong", "token", token);
      assertSame(raw, "16", get, "token", token, "token", "wrong");
    }
  }

  private static void assertSame(Http2Client raw, String status, byte[] range, String... headers)
      throws Exception {
    Response whole = raw.await(raw.whole("Range", range, headers));
    Response split = raw.await(raw.split("Range", range, headers));
    for (Response response : List.of(whole, split)) {
      // Optional, and a direct response leaves them out.
      response.headers.remove("grpc-encoding", "identity");
      response.headers.remove("grpc-accept-encoding");
    }
    assertThat(whole.headers).isEqualTo(split.headers);
    assertThat(whole.body.toByteArray()).isEqualTo(split.body.toByteArray());
    assertThat(whole.status()).as("%s", whole.headers).isEqualTo(status);
  }

  private static byte[] gzipped(byte[] request) throws Exception {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(body)) {
      gzip.write(Arrays.copyOfRange(request, 5, request.length));
    }
    ByteBuffer message = ByteBuffer.allocate(5 + body.size());
    return message.put((byte) 1).putInt(body.size()).put(body.toByteArray()).array();
  }

  /** Returns a token of the root user. */
  private static String enableAuthentication(KvMember member) {
    ManagedChannel stubs =
        NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort()).usePlaintext().build();
    try {
      var auth = AuthGrpc.newBlockingStub(stubs);
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
      var login = AuthenticateRequest.newBuilder().setName("root").setPassword("pw").build();
      return auth.authenticate(login).getToken();
    } finally {
      stubs.shutdownNow();
    }
  }
}
