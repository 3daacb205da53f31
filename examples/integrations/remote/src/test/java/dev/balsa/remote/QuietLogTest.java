// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Routine events leave no stack trace in the server's log. */
@Isolated
@Tag("slow")
class QuietLogTest extends RemoteFixture {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void httpProbesAreLoggedInOneLine(boolean hasTls) throws Exception {
    RemoteServer.Builder builder = single(server -> server).builder();
    if (hasTls) {
      TestCa ca = new TestCa(directory);
      builder.tls(ca.issue("CN=host").toKeyManagerFactory(), ca.root.toTrustManagerFactory());
    }
    CapturedLog log = closing(new CapturedLog());
    try (RemoteServer server = builder.start()) {
      for (int i = 0; i < 3; i++) {
        try (var probe = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
          probe.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
          probe.getInputStream().readAllBytes();
        }
      }
    }
    assertThat(log.text()).containsOnlyOnce("does not use").doesNotContain("Exception");
  }

  @Test
  void aClientThatLeavesBeforeItHasReadAnAnswerLogsNothing() throws Exception {
    var host = single(builder -> builder);
    var protocol = new Protocol<>(Codec.LONG, Codec.LONG, Codec.STRING, Codec.BYTES);
    byte[] overTheWindow = new byte[1 << 20];
    CapturedLog log = closing(new CapturedLog());
    try (var server =
        RemoteServer.of(protocol, host.node, host.machine, (machine, query) -> overTheWindow)
            .start()) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port())
              .usePlaintext()
              .proxyDetector(any -> null)
              .flowControlWindow(64 << 10)
              .build();
      closing(channel::shutdownNow);
      var call = channel.newCall(DataGrpc.getCallMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(Request.newBuilder().setQuery(encoded("any")).build());
      call.halfClose();
      await(() -> metric(server, "request_nanos") == 1);
      channel.shutdownNow();
      await(() -> metric(server, "memory_bytes") == 0);
    }
    assertThat(log.text()).doesNotContain("Exception");
  }

  @Test
  void aWatchThatIsCancelledOrReachesItsDeadlineLogsNothing() throws Exception {
    RemoteServer server = single(builder -> builder).server;
    var stub = DataGrpc.newFutureStub(channel(server));
    var watch = WatchRequest.newBuilder().setQuery(encoded("total"));
    watch.setSeenTag(stub.call(Request.newBuilder().setWatch(watch).build()).get().getTag());
    Request unchanged = Request.newBuilder().setWatch(watch).build();
    CapturedLog log = closing(new CapturedLog());

    var cancelled = stub.call(unchanged);
    await(() -> metric(server, "watches") == 1);
    cancelled.cancel(true);
    assertThatThrownBy(stub.withDeadlineAfter(100, TimeUnit.MILLISECONDS).call(unchanged)::get)
        .hasMessageContaining("DEADLINE_EXCEEDED");
    await(() -> metric(server, "watches") == 0);
    server.close();

    assertThat(log.text()).doesNotContain("Exception");
  }
}
