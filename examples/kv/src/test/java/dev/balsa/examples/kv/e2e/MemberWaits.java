// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.raft.node.RaftHost;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The part of {@code GroupWaits.awaitSettled} that shows on the members' client ports. */
public final class MemberWaits {
  private MemberWaits() {}

  /**
   * Waits until each founder of a new cluster has the newest feature level, which the leader sets
   * when it binds the last of them, has published its name, and has then served a linearizable
   * read.
   *
   * @param endpoints the client ports, without TLS, as {@code host:port}
   */
  public static void awaitSettled(List<String> endpoints) {
    for (String endpoint : endpoints) {
      await(
          "the feature level on " + endpoint,
          () ->
              MonitoringTest.value(awaitPage(endpoint, "/metrics"), "balsa_feature_level")
                  == RaftHost.supportedFeatureLevel());
    }
    awaitNames(endpoints.get(0));
    endpoints.forEach(endpoint -> awaitPage(endpoint, "/readyz/linearizable_read"));
  }

  /** A membership change counts only the members that have published their names. */
  private static void awaitNames(String endpoint) {
    ManagedChannel channel = NettyChannelBuilder.forTarget(endpoint).usePlaintext().build();
    try {
      var cluster =
          ClusterGrpc.newBlockingStub(channel)
              .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
      awaitValue(
          () -> cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList(),
          members -> members.stream().noneMatch(member -> member.getName().isEmpty()));
    } finally {
      channel.shutdownNow();
    }
  }

  private static String awaitPage(String endpoint, String path) {
    return awaitSuccess(
        () -> get(URI.create("http://" + endpoint + path)), IOException.class::isInstance);
  }

  private static String get(URI page) throws IOException {
    URLConnection connection = page.toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestProperty("Connection", "close");
    connection.setReadTimeout((int) DEADLINE.toMillis());
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }
}
