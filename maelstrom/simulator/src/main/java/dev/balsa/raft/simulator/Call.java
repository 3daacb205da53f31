// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import java.util.Objects;
import java.util.function.Function;

/**
 * What a client of a {@link Service} asks: a command that is proposed, or a linearizable read.
 *
 * @param <M> the state machine
 * @param <R> the results of its commands
 * @param <I> what clients ask for, in the model's words
 * @param <O> what they are told, in the model's words
 */
public final class Call<M, R, I, O> {
  private final I input;
  private final byte[] command;
  private final Function<? super R, ? extends O> result;
  private final Function<? super M, ? extends O> query;

  private Call(
      I input,
      byte[] command,
      Function<? super R, ? extends O> result,
      Function<? super M, ? extends O> query) {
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
    return new Call<>(input, command, Objects.requireNonNull(output, "output"), null);
  }

  /**
   * Reads, at whatever member the client talks to.
   *
   * @param input what is asked for, in the model's words
   * @param output what the client is told, by the state machine; must not change later
   */
  public static <M, R, I, O> Call<M, R, I, O> read(
      I input, Function<? super M, ? extends O> output) {
    return new Call<>(input, null, null, Objects.requireNonNull(output, "output"));
  }

  public I input() {
    return input;
  }

  public boolean isRead() {
    return command == null;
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
