// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.launcher.ClusterCommand;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.Compare;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.LeaseGrpc;
import dev.balsa.examples.kv.proto.LeaseKeepAliveRequest;
import dev.balsa.examples.kv.proto.LeaseRevokeRequest;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.RequestOp;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.proto.WatchCreateRequest;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.StartException;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;

/**
 * Goes through the first seconds of a cluster, its clients' side included, and ends. The scripts
 * have the JVM note which classes that takes, and keep them in an archive that members start from.
 *
 * <p>Only builds run this. It opens no port: the members use Unix sockets in the working directory,
 * which must be private because they authenticate no one.
 */
final class Rehearsal {
  private static final int PATIENCE_SECONDS = 60;
  private static final int MEMBERS = 3;
  private static final int SNAPSHOT_ENTRIES = 10;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private final Path directory;

  private Rehearsal(Path directory) {
    this.directory = directory;
  }

  /** The one argument is a directory to play in. Exits with 0 if all steps have worked. */
  public static void main(String[] arguments) {
    // A build waits for this, and can do without it.
    CompletableFuture.delayedExecutor(PATIENCE_SECONDS, TimeUnit.SECONDS)
        .execute(() -> Runtime.getRuntime().halt(1));
    try {
      Rehearsal rehearsal = new Rehearsal(Path.of(arguments[0]));
      rehearsal.runCluster();
      rehearsal.runLauncherAndExit();
    } catch (Exception e) {
      e.printStackTrace();
    } finally {
      Runtime.getRuntime().halt(1);
    }
  }

  private void runCluster()
      throws IOException, InterruptedException, StartException, StatusException {
    // With no environment: ETCD_CONFIG_FILE would start it on a real member's data.
    new Thread(() -> Main.run(flags(0), Map.of())).start();
    // Main must be the first to use a logger. By the time this exists, it has.
    while (!Files.exists(directory.resolve("m0"))) {
      Thread.sleep(20);
    }
    EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    ManagedChannel first = connect(0, loops);
    KvMember second = start(1);
    KvMember third = start(2);
    // At least one of them forwards to the leader.
    call(first);
    call(connect(2, loops));
    third.close();
    // The third member recovers its log, and then needs a snapshot.
    call(connect(1, loops));
    call(first);
    third = start(2);
    call(connect(2, loops));
    get("/readyz");
    get("/metrics");
    third.close();
    second.close();
    // Loads the classes for TCP, without binding or connecting.
    loops.register(new NioServerSocketChannel()).sync();
    loops.register(new NioSocketChannel()).sync();
  }

  /** Main's shutdown hook sets the exit status, 0. */
  private void runLauncherAndExit() throws InterruptedException {
    System.setProperty("balsa.kv", "true");
    ClusterCommand.main(new String[] {"status", "--data-dir=" + directory.resolve("launcher")});
  }

  /** The members' client sockets come first, then their peer sockets. */
  private static String socket(int number) {
    return "localhost:" + (number + 1);
  }

  private static String url(int number) {
    return "unix://" + socket(number);
  }

  private static void get(String path) throws IOException {
    try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket(0)))) {
      channel.write(StandardCharsets.UTF_8.encode("GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n"));
      channel.read(ByteBuffer.allocate(1));
    }
  }

  private String[] flags(int member) {
    return new String[] {
      "--name=m" + member,
      "--data-dir=" + directory.resolve("m" + member),
      "--wal-segment-mib=1",
      "--snapshot-count=" + SNAPSHOT_ENTRIES,
      "--snapshot-catchup-entries=0",
      "--corrupt-check-time=100ms",
      "--listen-client-urls=" + url(member),
      "--advertise-client-urls=" + url(member),
      "--listen-peer-urls=" + url(MEMBERS + member),
      "--initial-advertise-peer-urls=" + url(MEMBERS + member),
      "--initial-cluster=m0=%s,m1=%s,m2=%s"
          .formatted(url(MEMBERS), url(MEMBERS + 1), url(MEMBERS + 2))
    };
  }

  private KvMember start(int member) throws StartException {
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs(flags(member));
    return KvMember.start(parser.<ServerCommand>getCommand().call());
  }

  private static ManagedChannel connect(int member, EventLoopGroup loops)
      throws InterruptedException {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socket(member)))
            .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
            .eventLoopGroup(loops)
            .overrideAuthority("localhost")
            .usePlaintext()
            .build();
    while (channel.getState(true) != ConnectivityState.READY) {
      Thread.sleep(20);
      channel.resetConnectBackoff();
    }
    return channel;
  }

  private static void call(ManagedChannel channel) throws InterruptedException, StatusException {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    kv.range(RangeRequest.newBuilder().setKey(KEY).build());
    MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
    ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());

    var watch = WatchGrpc.newBlockingV2Stub(channel).watch();
    WatchCreateRequest create = WatchCreateRequest.newBuilder().setKey(KEY).build();
    watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
    watch.read();

    var leases = LeaseGrpc.newBlockingV2Stub(channel);
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()).getID();
    var keepAlive = leases.leaseKeepAlive();
    keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    keepAlive.read();
    keepAlive.cancel("done", null);

    PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(KEY).setLease(lease).build();
    long revision = kv.put(put).getHeader().getRevision();
    kv.txn(
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(KEY).setVersion(1))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .build());
    watch.read();
    watch.cancel("done", null);

    kv.range(RangeRequest.newBuilder().setKey(KEY).build());
    kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build());
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }
}
