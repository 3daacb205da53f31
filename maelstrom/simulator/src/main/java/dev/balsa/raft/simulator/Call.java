// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * What a client of a {@link Service} asks: a command that is proposed, a linearizable read, or a
 * request through the service's own code.
 *
 * @param <M> the state machine
 * @param <R> the results of its commands
 * @param <I> what clients ask for, in the model's words
 * @param <O> what they are told, in the model's words
 */
public final class Call<M, R, I, O> {
  private final I input;

  /** What reports print for it: the typed command if there is one, otherwise the input. */
  private final Object subject;

  private final byte[] command;
  private final Function<? super R, ? extends O> result;
  private final Function<? super M, ? extends O> query;
  private final Request<M, R, O> request;
  private final boolean isRetried;

  /** One attempt through the service's own code. */
  interface Request<M, R, O> {
    CompletableFuture<? extends O> attempt(Replica<M, R> replica, ClientSession.Slot slot);
  }

  private Call(
      I input,
      Object subject,
      byte[] command,
      Function<? super R, ? extends O> result,
      Function<? super M, ? extends O> query,
      Request<M, R, O> request,
      boolean isRetried) {
    this.subject = subject;
    this.request = request;
    this.isRetried = isRetried;
    this.input = Objects.requireNonNull(input, "input");
    this.command = command;
    this.result = result;
    this.query = query;
  }

  /**
   * Proposes a command.
   *
   * @param input what is asked for, in the model's words
   * @param command the same as the state machine understands it
   * @param output what the client is told, by the state machine's result
   */
  public static <M, R, I, O> Call<M, R, I, O> command(
      I input, byte[] command, Function<? super R, ? extends O> output) {
    Objects.requireNonNull(command, "command");
    return new Call<>(
        input, input, command, Objects.requireNonNull(output, "output"), null, null, false);
  }

  /**
   * Reads, at whatever member the client talks to.
   *
   * @param input what is asked for, in the model's words
   * @param output what the client is told, by the state machine; must not change later
   */
  public static <M, R, I, O> Call<M, R, I, O> read(
      I input, Function<? super M, ? extends O> output) {
    return new Call<>(
        input, input, null, null, Objects.requireNonNull(output, "output"), null, false);
  }

  /**
   * Sends a request through the service's own code on one member.
   *
   * @param input what is asked for, as the model's input
   * @param attempt starts the request. Its future may fail with {@code RefusedException} or {@code
   *     OutcomeUnknownException}, or with {@code RejectedException}, which is its result if the
   *     state machine threw it; any other failure fails the seed
   */
  public static <M, R, I, O> Call<M, R, I, O> request(
      I input, Function<Replica<M, R>, CompletableFuture<? extends O>> attempt) {
    Objects.requireNonNull(attempt, "attempt");
    return new Call<>(
        input, input, null, null, null, (replica, slot) -> attempt.apply(replica), false);
  }

  /** Proposes to a typed state machine, as {@link TypedClient#propose} does: one attempt. */
  public static <M, C, V, I, O> Call<M, Applied<V>, I, O> typed(
      I input, Codec<C> codec, C command, Function<? super V, ? extends O> output) {
    return viaClient(
        input, codec, command, (client, slot) -> client.propose(command), output, false);
  }

  /**
   * Proposes with an idempotency key, as {@link TypedClient#proposeOnce} does, and is {@linkplain
   * #retried retried}.
   *
   * @param key unique in the run, for example built from the client and sequence numbers
   */
  public static <M, C, V, I, O> Call<M, Applied<V>, I, O> once(
      I input, Codec<C> codec, String key, C command, Function<? super V, ? extends O> output) {
    return viaClient(
        input, codec, command, (client, slot) -> client.proposeOnce(key, command), output, true);
  }

  /**
   * Proposes in the simulated client's session, and is {@linkplain #retried retried}. The client
   * opens a session when it has none, or its last one has expired.
   */
  public static <M, C, V, I, O> Call<M, Applied<V>, I, O> inSession(
      I input, Codec<C> codec, C command, Function<? super V, ? extends O> output) {
    return viaClient(
        input, codec, command, (client, slot) -> slot.propose(client, command), output, true);
  }

  @SuppressWarnings("unchecked") // a state machine has one type of commands and one of results
  private static <M, C, V, I, O> Call<M, Applied<V>, I, O> viaClient(
      I input,
      Codec<C> codec,
      C command,
      BiFunction<TypedClient<C, V>, ClientSession.Slot, CompletableFuture<Applied<V>>> propose,
      Function<? super V, ? extends O> output,
      boolean isRetried) {
    Objects.requireNonNull(codec, "codec");
    Objects.requireNonNull(output, "output");
    Request<M, Applied<V>, O> request =
        (replica, slot) -> {
          TypedClient<C, V> client =
              replica.local(TypedClient.class, () -> TypedClient.of(codec, replica.node()));
          return propose
              .apply(client.withRetryTime(Duration.ZERO), slot)
              .thenApply(applied -> output.apply(applied.value()));
        };
    return new Call<>(input, command, null, null, null, request, isRetried);
  }

  /**
   * This call, repeated at random members after a refusal, an unknown outcome or a lost reply, for
   * up to 15 simulated seconds. All attempts are one operation in the history, so the service must
   * apply it at most once and return the first result. An attempt may also arrive after the
   * client's later calls. A read is returned unchanged.
   */
  public Call<M, R, I, O> retried() {
    return isRead() ? this : new Call<>(input, subject, command, result, null, request, true);
  }

  Object subject() {
    return subject;
  }

  boolean isRetried() {
    return isRetried;
  }

  /** Null for a command or a read. */
  Request<M, R, O> asRequest() {
    return request;
  }

  public I input() {
    return input;
  }

  public boolean isRead() {
    return query != null;
  }

  public byte[] command() {
    return command;
  }

  public O output(R applied) {
    return result.apply(applied);
  }

  public O query(M machine) {
    return query.apply(machine);
  }
}
