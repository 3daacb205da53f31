// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.ErrorCode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.RequestException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The member of a {@link MaelstromNode}: runs mapped requests, and turns outcomes into replies. */
@NullMarked
final class TypedMember<C, R, M extends TypedMachine<C, R>> extends Member {
  /** Starts one type of request, and returns the body of its reply. */
  interface Handler<C, R, M extends TypedMachine<C, R>> {
    CompletableFuture<ObjectNode> handle(TypedMember<C, R, M> member, Envelope message);
  }

  private static final Logger LOG = LoggerFactory.getLogger(TypedMember.class);
  private static final Executor NEXT_RAISE =
      CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Runnable::run);

  private final TypedGroup<C, R, M> group;
  private final Map<String, Handler<C, R, M>> handlers;
  private final Map<String, Integer> errors;

  /** Shared by this node's clients. Null before the first command, and after it has expired. */
  private volatile @Nullable CompletableFuture<Session<C, R>> session;

  TypedMember(
      MemberSetup setup,
      TypedGroup<C, R, M> group,
      Map<String, Handler<C, R, M>> handlers,
      Map<String, Integer> errors) {
    super(setup, group.node());
    this.group = group.withRetryTime(PATIENCE);
    this.handlers = Map.copyOf(handlers);
    this.errors = Map.copyOf(errors);
  }

  /** A test has no operator. A raise needs an answer from every member, so it is repeated. */
  void raiseVersion(int version) {
    var node = group.node();
    if (node.applicationVersion() < version && !terminated().isDone()) {
      var _ =
          node.raiseApplicationVersion(version)
              .whenCompleteAsync((done, failure) -> raiseVersion(version), NEXT_RAISE);
    }
  }

  @Override
  boolean maybeServe(Envelope message) {
    Handler<C, R, M> handler = handlers.get(message.type());
    if (handler == null) {
      return false;
    }
    var _ = handler.handle(this, message).thenAccept(body -> lines.send(message.answer(body)));
    return true;
  }

  CompletableFuture<ObjectNode> propose(
      Envelope message, Function<JsonNode, C> toCommand, BiFunction<R, JsonNode, Object> toReply) {
    C command;
    try {
      command = toCommand.apply(message.body());
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(
          mappingError(message, ErrorCode.MALFORMED_REQUEST, e));
    }
    return session()
        .thenCompose(open -> proposeIn(open, command, message, toReply))
        // No session could be opened, so the command was never sent.
        .exceptionally(failure -> errorOf(RaftException.from(failure), true));
  }

  private CompletableFuture<ObjectNode> proposeIn(
      Session<C, R> open, C command, Envelope message, BiFunction<R, JsonNode, Object> toReply) {
    return open.propose(command)
        .handle(
            (applied, failure) ->
                failure == null
                    ? reply(message, toReply.apply(applied.value(), message.body()))
                    : onFailure(failure, false))
        // The command was applied, so even a rejection from toReply must not be a definite error.
        .exceptionally(failure -> mappingError(message, ErrorCode.CRASH, failure));
  }

  private CompletableFuture<Session<C, R>> session() {
    CompletableFuture<Session<C, R>> current = session;
    if (current == null || current.isCompletedExceptionally()) {
      current = group.openSession();
      session = current;
    }
    return current;
  }

  CompletableFuture<ObjectNode> read(Envelope message, BiFunction<M, JsonNode, Object> toReply) {
    return group
        .<ObjectNode>read(machine -> reply(message, toReply.apply(machine, message.body())))
        .exceptionally(
            failure ->
                failure instanceof RaftException
                    ? onFailure(failure, true)
                    : mappingError(message, ErrorCode.CRASH, failure));
  }

  private static ObjectNode reply(Envelope message, Object fields) {
    JsonNode json = Json.MAPPER.valueToTree(fields);
    if (!(json instanceof ObjectNode object)) {
      throw new IllegalArgumentException("a reply must be a map or a record, but is " + json);
    }
    return Json.body(message.type() + "_ok").setAll(object);
  }

  private ObjectNode onFailure(Throwable failure, boolean isReadOnly) {
    RaftException outcome = RaftException.from(failure);
    ObjectNode error = errorOf(outcome, isReadOnly);
    if (outcome instanceof RejectedException rejected) {
      switch (rejected.reason()) {
        case DECLINED, CONSTRAINT_VIOLATED ->
            error.put("code", errors.getOrDefault(rejected.code(), ErrorCode.ABORT.code()));
        case INVALID_COMMAND -> error.put("code", ErrorCode.MALFORMED_REQUEST.code());
        case SESSION_EXPIRED -> session = null;
        default -> {}
      }
    }
    return error;
  }

  private static ObjectNode mappingError(Envelope message, ErrorCode code, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    LOG.error("the mapping failed for {}", message.body(), cause);
    return new RequestException(code, "the mapping of " + message.type() + " threw " + cause)
        .toBody();
  }
}
