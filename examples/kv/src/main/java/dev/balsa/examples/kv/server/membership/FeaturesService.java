// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.membership;

import static dev.balsa.examples.kv.server.request.ServiceContext.answer;
import static dev.balsa.examples.kv.server.request.ServiceContext.fail;

import dev.balsa.examples.kv.proto.FeatureLevelRequest;
import dev.balsa.examples.kv.proto.FeatureLevelResponse;
import dev.balsa.examples.kv.proto.FeaturesGrpc;
import dev.balsa.examples.kv.server.request.Requests;
import dev.balsa.examples.kv.server.request.ServiceContext;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RefusedException;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Shows and raises the cluster's feature level. */
@NullMarked
public final class FeaturesService extends FeaturesGrpc.FeaturesImplBase {
  private final ServiceContext context;
  private final Supplier<CompletableFuture<Membership>> raise;

  public FeaturesService(ServiceContext context, Supplier<CompletableFuture<Membership>> raise) {
    this.context = context;
    this.raise = raise;
  }

  @Override
  public void getLevel(FeatureLevelRequest request, StreamObserver<FeatureLevelResponse> client) {
    context.whenFresh(client, () -> answer(client, reply(context.replica().status().membership())));
  }

  @Override
  public void raiseLevel(FeatureLevelRequest request, StreamObserver<FeatureLevelResponse> client) {
    context.withFreshAccess(
        client,
        access -> {
          // It cannot be undone, and rules out a rollback.
          access.checkFull();
          var _ =
              raise
                  .get()
                  .whenComplete(
                      (membership, failure) -> {
                        if (failure == null) {
                          answer(client, reply(membership));
                        } else {
                          refuse(client, failure);
                        }
                      });
        });
  }

  private static void refuse(StreamObserver<?> client, Throwable failure) {
    if (failure instanceof RefusedException) {
      client.onError(
          Status.FAILED_PRECONDITION.withDescription(failure.getMessage()).asException());
    } else {
      fail(client, Requests.errorOf(failure));
    }
  }

  private static FeatureLevelResponse reply(Membership membership) {
    return FeatureLevelResponse.newBuilder()
        .setLevel(membership.featureLevel())
        .setSupported(RaftHost.supportedFeatureLevel())
        .build();
  }
}
