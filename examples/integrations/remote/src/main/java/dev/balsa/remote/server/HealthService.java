// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.diagnosis.Readiness;
import dev.balsa.raft.node.RaftNode;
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
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;

/** gRPC's standard health service. It needs no permission. Safe for any thread. */
@NullMarked
final class HealthService extends HealthGrpc.HealthImplBase {
  private static final long POLL_MILLIS = 25;

  /** Half of the second that a Kubernetes probe allows by default. */
  private static final int MAX_POLLS = 20;

  private final RaftNode<?> main;
  private final Readiness readiness;
  private final InFlight inFlight;
  private final boolean hasData;

  HealthService(LocalGroups groups, InFlight inFlight, boolean hasData) {
    this.main = groups.main();
    this.readiness = groups.shards() == null ? Readiness.of(main) : Readiness.of(groups.shards());
    this.inFlight = inFlight;
    this.hasData = hasData;
  }

  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> out) {
    // Without a handler, a response to a cancelled call throws.
    ((ServerCallStreamObserver<HealthCheckResponse>) out).setOnCancelHandler(() -> {});
    afterCatchUp(MeteredCall.current().connection.loop(), MAX_POLLS, () -> answer(request, out));
  }

  private void answer(HealthCheckRequest request, StreamObserver<HealthCheckResponse> out) {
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
    var loop = MeteredCall.current().connection.loop();
    loop.execute(() -> afterCatchUp(loop, MAX_POLLS, poll));
    var timer = loop.scheduleWithFixedDelay(poll, 1, 1, TimeUnit.SECONDS);
    out.setOnCancelHandler(() -> timer.cancel(false));
    out.setOnCloseHandler(() -> timer.cancel(false));
  }

  private ServingStatus statusOf(String service) {
    boolean isServing;
    if (service.equals(AdminGrpc.SERVICE_NAME)) {
      isServing = true; // it is needed most when the groups are not well
    } else if (service.isEmpty() || (hasData && service.equals(DataGrpc.SERVICE_NAME))) {
      isServing = readiness.isReady();
    } else {
      return ServingStatus.SERVICE_UNKNOWN;
    }
    return isServing && !inFlight.isClosed() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  /**
   * A host that has just started with little to replay is about to be ready, so the first answer
   * waits briefly.
   */
  private void afterCatchUp(ScheduledExecutorService loop, int pollsLeft, Runnable answer) {
    if (pollsLeft == 0 || readiness.isCaughtUp() || !Readiness.serves(main)) {
      answer.run();
    } else {
      var _ =
          loop.schedule(
              () -> afterCatchUp(loop, pollsLeft - 1, answer), POLL_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
