// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.proto.Request;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Closes what a test has opened. Tests run concurrently, since many wait for a real timeout. One
 * that reads the log or sets a system property needs {@code @Isolated}.
 */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(300)
public abstract class RemoteFixture {
  @TempDir protected Path directory;
  protected final TestCluster cluster = new TestCluster();
  private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();

  protected TestCluster.Host single(UnaryOperator<RemoteServer.Builder> settings) throws Exception {
    // Founding takes a few ticks. The election timeout stays at 1 s.
    cluster.options =
        cluster.options.andThen(it -> it.tick(Duration.ofMillis(20)).electionTicks(50));
    return cluster.start(directory, 1, false, settings).host(1);
  }

  protected <T extends AutoCloseable> T closing(T resource) {
    opened.push(resource);
    return resource;
  }

  protected RemoteClient<Long, Long, String, Long> client(RemoteClient.Builder builder) {
    return closing(builder.build(TestCluster.PROTOCOL));
  }

  protected RemoteClient<Long, Long, String, Long> client(String address) {
    return client(RemoteClient.builder(address));
  }

  protected ManagedChannel channel(RemoteServer server, ChannelCredentials credentials) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(server.address(), credentials).proxyDetector(any -> null).build();
    opened.push(channel::shutdownNow);
    return channel;
  }

  protected ManagedChannel channel(RemoteServer server) {
    return channel(server, InsecureChannelCredentials.create());
  }

  protected static Request.Builder add(long amount) {
    return Request.newBuilder().setCommand(ByteString.copyFrom(Codec.LONG.encode(amount)));
  }

  protected static ByteString encoded(String query) {
    return ByteString.copyFrom(Codec.STRING.encode(query));
  }

  protected static void assertRefused(Future<?> call, String... text) {
    assertThatThrownBy(call::get)
        .cause()
        .isInstanceOf(RemoteRefusedException.class)
        .hasMessageContainingAll(text);
  }

  protected static void assertUnknown(Future<?> call, String text) {
    assertThatThrownBy(call::get)
        .cause()
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining(text);
  }

  protected static void assertOnWire(Runnable call, String outcome, String text) {
    assertThatThrownBy(call::run)
        .hasMessageContaining(text)
        .extracting(
            e ->
                Status.trailersFromThrowable(e)
                    .get(Metadata.Key.of("balsa-outcome", Metadata.ASCII_STRING_MARSHALLER)))
        .isEqualTo(outcome);
  }

  protected static long metric(RemoteServer server, String name) {
    return TestMetrics.metric(server, name);
  }

  @AfterEach
  protected void closeAll() throws Exception {
    for (AutoCloseable resource : opened) {
      resource.close();
    }
    cluster.close();
  }
}
