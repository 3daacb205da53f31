// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.RemoteFixture;
import dev.balsa.remote.proto.HealthCheckRequest;
import dev.balsa.remote.proto.HealthCheckResponse.ServingStatus;
import dev.balsa.remote.proto.HealthGrpc;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class HealthServiceTest extends RemoteFixture {
  @Test
  void servesOnlyOnceTheCommittedLogIsApplied() throws Exception {
    var host = single(server -> server);
    CompletableFuture<Boolean> isApplying = new CompletableFuture<>();
    CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
    closing(() -> mayApply.complete(true));
    host.machine.onApply =
        () -> {
          isApplying.complete(true);
          mayApply.join();
        };
    var _ = client(host.address).propose(1L);
    isApplying.get();

    var health =
        HealthGrpc.newBlockingStub(channel(closing(host.builder().bind("127.0.0.1:0").start())));
    var request = HealthCheckRequest.getDefaultInstance();
    var watch = health.watch(request);
    assertThat(health.check(request).getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    mayApply.complete(true);
    assertThat(watch.next().getStatus()).isEqualTo(ServingStatus.SERVING);
  }
}
