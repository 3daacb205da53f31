// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import com.google.protobuf.MessageLite;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.server.request.LeaderWatch;
import dev.balsa.examples.kv.server.request.Requests;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** What is refused before any service hears of it, in the words that stock clients know. */
public final class Door implements ServerInterceptor {
  /**
   * The largest message by default, in bytes: the largest request and half a megabyte around it.
   */
  public static final int MAX_MESSAGE_BYTES = KvService.MAX_REQUEST_BYTES + (1 << 19);

  /** Set by clients that want to be told rather than wait when there is no leader. */
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  /** What is answered without the store. */
  private static final Set<String> WITHOUT_STATE =
      Set.of(
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          HealthGrpc.getCheckMethod().getFullMethodName(),
          HealthGrpc.getWatchMethod().getFullMethodName());

  /**
   * What only an administrator may ask for, where users are asked who they are. What this member
   * knows of them may be old: services that change something look again.
   */
  private static final Set<String> FOR_ADMINISTRATORS =
      Set.of(
          ClusterGrpc.getMemberAddMethod().getFullMethodName(),
          ClusterGrpc.getMemberRemoveMethod().getFullMethodName(),
          ClusterGrpc.getMemberUpdateMethod().getFullMethodName(),
          ClusterGrpc.getMemberPromoteMethod().getFullMethodName(),
          MaintenanceGrpc.getMoveLeaderMethod().getFullMethodName(),
          MaintenanceGrpc.getDefragmentMethod().getFullMethodName(),
          MaintenanceGrpc.getHashMethod().getFullMethodName(),
          MaintenanceGrpc.getHashKVMethod().getFullMethodName(),
          MaintenanceGrpc.getSnapshotMethod().getFullMethodName());

  private final LeaderWatch leaderWatch;
  private final Callers callers;
  private final Requests requests;
  private final int maxMessageBytes;

  /** Checks the calls of one member. */
  public Door(LeaderWatch leaderWatch, Callers callers, Requests requests, int maxMessageBytes) {
    this.maxMessageBytes = maxMessageBytes;
    this.leaderWatch = leaderWatch;
    this.callers = callers;
    this.requests = requests;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Context context = callers.note(Context.current(), call, headers);
    if ("true".equals(headers.get(HAS_LEADER))) {
      if (leaderWatch.isLost()) {
        return refuse(call, KvError.NO_LEADER);
      }
      context = context.withValue(LeaderWatch.IS_WANTED, true);
    }
    boolean lacksState = lacksStateFor(call, context);
    // A repair may take long, so the client should go elsewhere. A new member's first election or
    // catching up is waited for.
    if (lacksState && requests.isRepairing()) {
      return refuse(call, KvError.REPAIRING);
    }
    boolean isHeld = lacksState || (callers.isAhead(context) && !requests.isStateIncomplete());
    ServerCall<Q, A> served = isHeld ? heldUntilFresh(call) : call;
    return new MessageCheck<>(
        call,
        context,
        context == Context.current()
            ? next.startCall(served, headers)
            : Contexts.interceptCall(context, served, headers, next));
  }

  /** A restart must not give a caller back what the member had already taken away. */
  private boolean lacksStateFor(ServerCall<?, ?> call, Context context) {
    return (requests.isStateIncomplete()
            || callers.mayLoseRights(context, requests.unappliedAccountChanges()))
        && !WITHOUT_STATE.contains(call.getMethodDescriptor().getFullMethodName());
  }

  /** The same call, of which no message is read until this member has caught up, or cannot. */
  private <Q, A> ServerCall<Q, A> heldUntilFresh(ServerCall<Q, A> call) {
    CompletableFuture<Void> waited = new CompletableFuture<>();
    requests.awaitFresh(
        new Requests.Outcome() {
          @Override
          public void onResult(Result none) {
            waited.complete(null);
          }

          @Override
          public void onError(KvError error) {
            waited.complete(null);
          }
        });
    return new SimpleForwardingServerCall<>(call) {
      @Override
      public void request(int messages) {
        waited.thenRun(() -> call.request(messages));
      }
    };
  }

  /** The error of gRPC in Go for a message above the limit. */
  public static Status tooLarge(long bytes, int limit) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (" + bytes + " vs. " + limit + ")");
  }

  private static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, KvError error) {
    call.close(error.status(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private final class MessageCheck<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final Context context;
    private boolean isRefused;

    MessageCheck(ServerCall<Q, ?> call, Context context, ServerCall.Listener<Q> next) {
      super(next);
      this.call = call;
      this.context = context;
    }

    @Override
    public void onMessage(Q message) {
      int bytes = ((MessageLite) message).getSerializedSize();
      // Only KV checks a command's size before proposing it, so only KV gets a raised limit.
      int limit =
          KVGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
              ? maxMessageBytes
              : Math.min(maxMessageBytes, MAX_MESSAGE_BYTES);
      if (bytes > limit) {
        refuse(tooLarge(bytes, limit));
      } else if (lacksStateFor(call, context)) {
        refuse((requests.isRepairing() ? KvError.REPAIRING : KvError.TIMED_OUT).status());
      } else {
        super.onMessage(message);
      }
    }

    private void refuse(Status status) {
      isRefused = true;
      call.close(status, new Metadata());
    }

    @Override
    public void onHalfClose() {
      // The service would complain that it got no message, to a call that is closed.
      if (isRefused) {
        return;
      }
      try {
        // Now the service acts, which is as long after the headers as the client likes.
        if (FOR_ADMINISTRATORS.contains(call.getMethodDescriptor().getFullMethodName())) {
          callers.access(context).checkFull();
        }
        super.onHalfClose();
      } catch (RequestException e) {
        refuse(e.error().status());
      }
    }
  }
}
