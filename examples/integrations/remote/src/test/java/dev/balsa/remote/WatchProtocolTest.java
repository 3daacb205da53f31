// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.WatchRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Watches as a client in another language makes them, and against an older server. */
@Tag("slow")
class WatchProtocolTest extends RemoteFixture {
  private static WatchRequest.Builder total() {
    return query("total");
  }

  private static WatchRequest.Builder query(String text) {
    return WatchRequest.newBuilder().setQuery(ByteString.copyFrom(Codec.STRING.encode(text)));
  }

  private static Request request(WatchRequest.Builder watch) {
    return Request.newBuilder().setWatch(watch).build();
  }

  @Test
  void aUnaryCallWaitsWithoutUsingThePortsMemory() throws Exception {
    RemoteServer server = single(builder -> builder.maxWatchBytes(32 << 10)).server;
    var channel = channel(server);
    var blocking = DataGrpc.newBlockingStub(channel);
    var futures = DataGrpc.newFutureStub(channel);
    Response first = blocking.call(request(total()));
    assertThat(Codec.LONG.decode(first.getValue().toByteArray())).isZero();
    Response same = blocking.call(request(total().setSeenTag(first.getTag()).setTimeoutMillis(20)));
    assertThat(same).isEqualTo(Response.newBuilder().setUnchanged(true).build());

    var changed = futures.call(request(total().setSeenTag(first.getTag())));
    var cancelled = futures.call(request(total().setSeenTag(first.getTag())));
    await(() -> metric(server, "watches") == 2 && metric(server, "memory_bytes") == 0);
    assertOnWire(
        () -> blocking.call(request(query("x".repeat(4000)))),
        "refused",
        "OVERLOADED: the server has 2 watches");
    assertOnWire(() -> blocking.call(request(query("x".repeat(20_000)))), "refused", "TOO_LARGE");
    assertOnWire(
        () -> blocking.call(request(total().setTimeoutMillis(-1))), "refused", "but is -1");
    assertOnWire(
        () -> blocking.call(request(total()).toBuilder().setMinIndex(1).build()),
        "refused",
        "min_index");
    cancelled.cancel(true);
    await(() -> metric(server, "watches") == 1);
    blocking.call(add(5).build());
    assertThat(Codec.LONG.decode(changed.get().getValue().toByteArray())).isEqualTo(5);

    var atClose = futures.call(request(total().setSeenTag(changed.get().getTag())));
    await(() -> metric(server, "watches") == 1 && metric(server, "memory_bytes") == 0);
    server.close();
    assertThatThrownBy(atClose::get).hasMessageContaining("STOPPED: the server is closing");
  }
}
