// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.raft.service.Codec;
import dev.balsa.remote.Protocol;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** What clients and servers exchange. */
@NullMarked
public final class Jobs {
  /** A query is a state, and its answer is the number of jobs in that state. */
  public static final Protocol<Command, Result, State, Long> PROTOCOL =
      new Protocol<>(
          Codec.of(Command.class), Codec.of(Result.class), Codec.of(State.class), Codec.LONG);

  private Jobs() {}

  public sealed interface Command {}

  public record Submit(String payload) implements Command {}

  /** Leases the oldest waiting job. */
  public record Take(Duration lease) implements Command {
    public Take {
      if (lease.toSeconds() < 1 || lease.toDays() >= 1) {
        throw new IllegalArgumentException("a lease must be from 1 s to under a day: " + lease);
      }
    }
  }

  /** Succeeds only while this attempt holds the lease. */
  public record Complete(long id, int attempt) implements Command {}

  public sealed interface Result {}

  public record Job(long id, int attempt, String payload) implements Result {}

  /** No job is waiting, or the lease is lost. */
  public record None() implements Result {}

  public enum State {
    WAITING,
    LEASED,
    DONE
  }
}
