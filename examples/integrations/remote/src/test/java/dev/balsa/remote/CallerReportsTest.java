// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.remote.proto.DataGrpc;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the port tells its host about a caller. */
@Tag("slow")
class CallerReportsTest extends RemoteFixture {
  @Test
  void aTraceContextComesFromTheRequestOrElseFromTheMetadata() throws Exception {
    List<String> parents = new CopyOnWriteArrayList<>();
    cluster.options =
        options ->
            options.tracer(
                (side, name, traceparent) -> {
                  parents.add(name + ": " + traceparent);
                  throw new UnsupportedOperationException("this tracer records no span");
                });
    var plain = DataGrpc.newBlockingStub(channel(single(UnaryOperator.identity()).server));
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), "header");
    var stub = plain.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));

    var unused = plain.call(add(1).build());
    unused = stub.call(add(1).build());
    unused = stub.call(add(1).setTraceparent("field").build());
    assertThat(parents)
        .containsExactly("command Long: ", "command Long: header", "command Long: field");
  }

  @Test
  void aCallerWithoutTlsThatKeepsTheMachineBusyIsNamedByItsAddress() throws Exception {
    var host = single(UnaryOperator.identity());
    host.machine.onApply = () -> LockSupport.parkNanos(20_000_000);
    var client = client(RemoteClient.builder(host.address).timeout(Duration.ofMinutes(5)));
    for (int i = 0; i < 3_000; i++) {
      var _ = client.execute(1L);
    }
    List<String> notices =
        awaitValue(() -> RunningNode.of(host.node).calls().notices(), lines -> !lines.isEmpty());
    host.machine.onApply = () -> {};
    assertThat(notices)
        .singleElement()
        .asString()
        .contains("\"127.0.0.1\" with ", "of apply, mostly Long")
        .containsPattern("mostly Long \\(\\d+ % from 127.0.0.1:\\d+\\)");
  }
}
