// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.HealthCheckRequest;
import dev.balsa.remote.proto.HealthCheckResponse;
import dev.balsa.remote.proto.HealthCheckResponse.ServingStatus;
import dev.balsa.remote.proto.HealthGrpc;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;

/** gRPC's standard health service. It needs no permission. Safe for any thread. */
@NullMarked
final class HealthService extends HealthGrpc.HealthImplBase {
  private final LocalGroups groups;
  private final InFlight inFlight;
  private final boolean hasData;

  HealthService(LocalGroups groups, InFlight inFlight, boolean hasData) {
    this.groups = groups;
    this.inFlight = inFlight;
    this.hasData = hasData;
  }

  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> out) {
    ServingStatus status = statusOf(request.getService());
    if (status == ServingStatus.SERVICE_UNKNOWN) {
      out.onError(
          Status.NOT_FOUND
              .withDescription("no service '" + Failures.oneLine(request.getService()) + "'")
              .asRuntimeException());
    } else {
      out.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
      out.onCompleted();
    }
  }

  @Override
  public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
    var out = (ServerCallStreamObserver<HealthCheckResponse>) observer;
    var sent = new AtomicReference<>(ServingStatus.UNKNOWN);
    Runnable poll =
        () -> {
          ServingStatus status = statusOf(request.getService());
          if (out.isReady() && sent.getAndSet(status) != status) {
            out.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
          }
        };
    var timer =
        MeteredCall.current()
            .connection
            .loop()
            .scheduleWithFixedDelay(poll, 0, 1, TimeUnit.SECONDS);
    out.setOnCancelHandler(() -> timer.cancel(false));
    out.setOnCloseHandler(() -> timer.cancel(false));
  }

  private ServingStatus statusOf(String service) {
    boolean isServing;
    if (service.equals(AdminGrpc.SERVICE_NAME)) {
      isServing = true; // it is needed most when the groups are not well
    } else if (service.isEmpty() || (hasData && service.equals(DataGrpc.SERVICE_NAME))) {
      // Shards work without a quorum of the catalog.
      isServing = isLed(groups.main()) || groups.all().stream().anyMatch(HealthService::isLed);
    } else {
      return ServingStatus.SERVICE_UNKNOWN;
    }
    return isServing && !inFlight.isClosed() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  private static boolean isLed(RaftNode<?> node) {
    return node.condition().permits(Use.READY) && node.status().leader() != 0;
  }
}
