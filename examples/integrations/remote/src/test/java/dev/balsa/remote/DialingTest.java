// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** When a client dials an address, and when it leaves one, if hosts are far away. */
@NullMarked
class DialingTest extends RemoteFixture {
  private String silentAddress() throws IOException {
    return "127.0.0.1:"
        + closing(new ServerSocket(0, 50, InetAddress.getLoopbackAddress())).getLocalPort();
  }

  @Test
  void anAddressThatKeepsFailingDoesNotHideALaterOne() throws Exception {
    String failing = silentAddress();
    String later = silentAddress();
    Hosts hosts = new Hosts(List.of(failing, later), null, false, true);
    Callable<String> dialed =
        () -> {
          try {
            hosts.connect(failing).close("refused after a long round trip");
            hosts.connect(failing);
            hosts.dialAny();
            return hosts.describe();
          } finally {
            hosts.close();
          }
        };
    try {
      assertThat(hosts.loop.submit(dialed).get()).isEqualTo(failing + ", " + later);
    } finally {
      var unused = hosts.loop.parent().shutdownGracefully();
    }
  }

  private static boolean isOverdueAfter(Liveness liveness, int ticks) {
    for (int i = 0; i < ticks; i++) {
      liveness.tick(true);
    }
    return liveness.isOverdue(Duration.ofSeconds(1), 0);
  }

  @Test
  void aHostThatAnsweredAPingSlowlyGetsMoreTimeUntilItIsFastAgain() throws Exception {
    Liveness liveness = new Liveness();
    List<RequestBatch> pings = new ArrayList<>();
    liveness.ping(pings::add);
    assertThat(isOverdueAfter(liveness, 20)).isTrue();
    liveness.tracer().newClientStreamTracer(null, null).inboundWireSize(1);
    liveness.onPingAnswered(
        Response.newBuilder().setId(pings.get(0).getRequests(0).getId()).build());

    liveness.ping(pings::add);
    assertThat(isOverdueAfter(liveness, 30)).isFalse();
    liveness.onResponse(Duration.ofMillis(5).toNanos());
    assertThat(isOverdueAfter(liveness, 0)).isTrue();
  }
}
