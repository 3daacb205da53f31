// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.overload;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.balsa.examples.bench.measure.DataCall;
import dev.balsa.examples.bench.overload.SlowService.Command;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.service.Codec;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Calls as a program in another language may: unary gRPC with a key and a deadline of 10 s. After a
 * failure it tries the next member at once, until each has had an attempt. It builds its messages
 * from field numbers, because the library's generated classes are shaded.
 */
@NullMarked
final class UnaryCaller implements Caller, AutoCloseable {
  private static final long DEADLINE_SECONDS = 10;
  private static final int COMMAND_FIELD = 3;
  private static final int QUERY_FIELD = 4;
  private static final int KEY_FIELD = 10;
  private static final Metadata.Key<String> REASON =
      Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> OUTCOME =
      Metadata.Key.of("balsa-outcome", Metadata.ASCII_STRING_MARSHALLER);

  private final List<ManagedChannel> channels = new ArrayList<>();
  private int next;

  UnaryCaller(List<String> addresses, @Nullable Certificates tls) {
    ChannelCredentials credentials =
        tls == null
            ? InsecureChannelCredentials.create()
            : TlsChannelCredentials.newBuilder()
                .keyManager(tls.keyManager())
                .trustManager(tls.trustManager())
                .build();
    for (String address : addresses) {
      var channel = NettyChannelBuilder.forTarget(address, credentials);
      channels.add(channel.proxyDetector(target -> null).directExecutor().disableRetry().build());
    }
  }

  @Override
  public CompletableFuture<Outcome> command(Command command) {
    return call(
        UnknownFieldSet.newBuilder()
            .mergeLengthDelimitedField(
                COMMAND_FIELD, ByteString.copyFrom(SlowService.COMMANDS.encode(command)))
            .mergeLengthDelimitedField(
                KEY_FIELD, ByteString.copyFromUtf8(UUID.randomUUID().toString())));
  }

  @Override
  public CompletableFuture<Outcome> query(long nanos) {
    return call(
        UnknownFieldSet.newBuilder()
            .mergeLengthDelimitedField(QUERY_FIELD, ByteString.copyFrom(Codec.LONG.encode(nanos))));
  }

  private CompletableFuture<Outcome> call(UnknownFieldSet.Builder request) {
    next = (next + 1) % channels.size();
    Call call = new Call(request.build().toByteArray(), next);
    call.attempt();
    return call.outcome;
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private final class Call implements StreamObserver<byte[]> {
    final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private final CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    private final byte[] request;
    private final int first;
    private int attempts;
    private boolean isOverloaded;
    private boolean mayHaveEffect;

    Call(byte[] request, int first) {
      this.request = request;
      this.first = first;
    }

    void attempt() {
      ManagedChannel channel = channels.get((first + attempts++) % channels.size());
      ClientCalls.asyncUnaryCall(channel.newCall(DataCall.METHOD, options), request, this);
    }

    @Override
    public void onNext(byte[] response) {}

    @Override
    public void onCompleted() {
      outcome.complete(Outcome.SERVED);
    }

    @Override
    public void onError(Throwable failure) {
      Metadata trailers = Status.trailersFromThrowable(failure);
      boolean isRefused = trailers != null && "refused".equals(trailers.get(OUTCOME));
      // An attempt at a member that is down was never sent.
      mayHaveEffect |= !isRefused && !(failure.getCause() instanceof ConnectException);
      isOverloaded |= trailers != null && "OVERLOADED".equals(trailers.get(REASON));
      if (attempts < channels.size()) {
        attempt();
      } else {
        outcome.complete(isOverloaded && !mayHaveEffect ? Outcome.REFUSED : Outcome.UNKNOWN);
      }
    }
  }
}
