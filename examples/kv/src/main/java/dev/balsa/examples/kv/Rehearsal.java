// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.StartException;
import dev.balsa.examples.kv.trial.Ports;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;

/**
 * Goes through the first seconds of a cluster, its clients' side included, and ends. The scripts
 * have the JVM note which classes that takes, and keep them in an archive that members start from.
 */
final class Rehearsal {
  private static final int PATIENCE_SECONDS = 30;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private Rehearsal() {}

  /** The one argument is a directory to play in. */
  public static void main(String[] arguments) throws IOException, StartException {
    // A build waits for this, and can do without it.
    CompletableFuture.delayedExecutor(PATIENCE_SECONDS, TimeUnit.SECONDS)
        .execute(() -> System.exit(1));
    Main.setUpLogging("info");
    Path directory = Path.of(arguments[0]);
    String firstUrl = freeUrl();
    String secondUrl = freeUrl();
    String cluster = "first=" + firstUrl + ",second=" + secondUrl;
    try (KvMember first = start(directory, "first", firstUrl, cluster);
        KvMember second = start(directory, "second", secondUrl, cluster)) {
      call(first);
      call(second);
    }
  }

  private static String freeUrl() {
    return "http://127.0.0.1:" + Ports.reserve();
  }

  private static KvMember start(Path directory, String name, String peerUrl, String cluster)
      throws IOException, StartException {
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs(
        "--name=" + name,
        "--data-dir=" + directory.resolve(name),
        "--wal-segment-mib=1",
        "--listen-client-urls=" + freeUrl(),
        "--listen-peer-urls=" + peerUrl,
        "--initial-cluster=" + cluster);
    return KvMember.start(parser.<ServerCommand>getCommand().call());
  }

  private static void call(KvMember member) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort()).usePlaintext().build();

    try {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      kv.range(RangeRequest.newBuilder().setKey(KEY).build());
      kv.put(PutRequest.newBuilder().setKey(KEY).build());
      MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
      ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
    } finally {
      channel.shutdownNow();
    }
  }
}
