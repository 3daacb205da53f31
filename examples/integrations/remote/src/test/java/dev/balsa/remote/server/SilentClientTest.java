// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.RemoteFixture;
import dev.balsa.remote.proto.DataGrpc;
import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SilentClientTest extends RemoteFixture {
  @Test
  void aFailedKeepAliveClosesAConnectionWithAnOpenCall() throws Exception {
    var negotiator =
        GrpcConnection.negotiator(
            InternalProtocolNegotiators.serverPlaintext(),
            new MemoryBudget(1 << 20, 1024),
            new PortMeters(null));
    InetAddress loopback = InetAddress.getLoopbackAddress();
    CountDownLatch closed = new CountDownLatch(1);
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(loopback, 0),
                InternalNettyServerCredentials.create(negotiator))
            .keepAliveTime(500, TimeUnit.MILLISECONDS)
            .keepAliveTimeout(100, TimeUnit.MILLISECONDS)
            .addService(new DataGrpc.DataImplBase() {})
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public void transportTerminated(Attributes attributes) {
                    closed.countDown();
                  }
                })
            .build()
            .start();
    closing(server::shutdownNow);
    byte[] call = MemoryBudgetTest.unfinishedCalls(1, 1);
    closing(new Socket(loopback, server.getPort())).getOutputStream().write(call);
    assertThat(closed.await(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
  }
}
