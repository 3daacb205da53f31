// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import com.google.protobuf.ByteString;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs one attempt of a request on the local replica. A reply is encoded later, so that the apply
 * thread does not do it.
 */
@NullMarked
record TypedCalls<C, R, Q, A, M extends StateMachine<Applied<R>>>(
    Protocol<C, R, Q, A> protocol,
    LocalGroups groups,
    LongFunction<CompletableFuture<Shards.Replica<R, M>>> replicas,
    QueryHandler<M, Q, A> handler) {

  /** A response that is not encoded yet. */
  interface Reply {
    Response.Builder encode();
  }

  CompletableFuture<Reply> run(Request request) {
    return replicas.apply(request.getShard()).thenCompose(replica -> run(request, replica));
  }

  private CompletableFuture<Reply> run(Request request, Shards.Replica<R, M> replica) {
    RaftNode<Applied<R>> node = replica.node();
    // The remote client retries, because it can choose another host.
    TypedClient<C, R> client =
        TypedClient.of(protocol.commands(), node).withRetryTime(Duration.ZERO);
    return switch (request.getOperationCase()) {
      case COMMAND ->
          propose(client, request)
              .thenApply(
                  applied ->
                      () ->
                          withValue(node, request, protocol.results(), applied.value())
                              .setIndex(applied.index())
                              .setDuplicate(applied.isDuplicate()));
      case QUERY -> query(replica, request);
      case OPEN_SESSION -> {
        requireSameRecords(protocol.commands(), request.getCommandRecords());
        requireSameRecords(protocol.results(), request.getResultRecords());
        yield client.openSession().thenApply(session -> () -> from(node).setSession(session.id()));
      }
      case CLOSE_SESSION ->
          client.closeSession(request.getCloseSession()).thenApply(none -> () -> from(node));
      case OPERATION_NOT_SET ->
          throw new RemoteRefusedException(
              "INVALID", "set one of command, query, open_session and close_session");
    };
  }

  private CompletableFuture<Applied<R>> propose(TypedClient<C, R> client, Request request) {
    C command = decode(protocol.commands(), request.getCommand(), "INVALID_COMMAND");
    // A sequence number without its session must not run without deduplication.
    if (request.getSession() == 0 && request.getSequence() == 0) {
      return request.getKey().isEmpty()
          ? client.propose(command)
          : client.proposeOnce(request.getKey(), command);
    }
    if (!request.getKey().isEmpty()) {
      throw new RemoteRefusedException("INVALID", "set a session or a key, not both");
    }
    return client.proposeInSession(
        request.getSession(), request.getSequence(), request.getAcknowledged(), command);
  }

  private CompletableFuture<Reply> query(Shards.Replica<R, M> replica, Request request) {
    if (request.getMinIndex() < 0) {
      throw new RemoteRefusedException(
          "INVALID", "the index must be at least 0, but is " + request.getMinIndex());
    }
    Q query = decode(protocol.queries(), request.getQuery(), "QUERY_FAILED");
    Supplier<Reply> read =
        () -> {
          try {
            A answer = handler.answer(replica.machine(), query);
            return () -> withValue(replica.node(), request, protocol.answers(), answer);
          } catch (Exception e) {
            throw new RemoteRefusedException("QUERY_FAILED", e.toString());
          }
        };
    return request.hasMinIndex()
        ? replica.node().readAtLeast(request.getMinIndex(), read)
        : replica.node().read(read);
  }

  private Response.Builder from(RaftNode<?> node) {
    return Response.newBuilder().setLeader(groups.otherLeader(node));
  }

  private <T> Response.Builder withValue(
      RaftNode<?> node, Request request, Codec<T> codec, @Nullable T value) {
    // A client with older records could not decode the later components.
    int version = Math.max(1, request.getComponentVersion());
    return value == null
        ? from(node)
        : from(node).setValue(ByteString.copyFrom(codec.encodeForVersion(value, version)));
  }

  /** Swapped components decode without an error, and the command would do something else. */
  private static void requireSameRecords(Codec<?> codec, ByteString description) {
    Optional<String> misread;
    try {
      misread = codec.findMisreadRecord(description.toByteArray());
    } catch (IOException e) {
      throw new RemoteRefusedException("INVALID", "the client's records cannot be read: " + e);
    }
    if (misread.isPresent()) {
      throw new RemoteRefusedException(
          "INVALID_COMMAND",
          "the client's %s on the server; use the service's records".formatted(misread.get()));
    }
  }

  private static <T> T decode(Codec<T> codec, ByteString bytes, String reason) {
    try {
      return codec.decode(bytes.toByteArray());
    } catch (IOException e) {
      throw new RemoteRefusedException(
          reason,
          "the server cannot decode the request (" + e + "); use the service's codec and version");
    }
  }
}
