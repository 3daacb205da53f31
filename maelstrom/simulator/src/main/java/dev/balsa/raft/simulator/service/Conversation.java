// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.simulator.coverage.Check;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * What the clients of one run ask, and what they are told.
 *
 * @param <R> the results of the state machine
 */
public interface Conversation<R> {
  /** A client's next question. */
  Question<R> next(SeededRandom chance, long client, long sequence);

  /**
   * Whether what the clients were told is right, when all is over.
   *
   * @param commands what was applied, by index
   */
  default Judgement judge(SortedMap<Long, byte[]> commands) {
    return Judgement.NONE;
  }

  /** The user's digest of a state; null if there is none. */
  default byte[] stateDigest(StateMachine<R> machine) {
    return null;
  }

  /** The user's description of a state; null if there is none. */
  default String describeState(StateMachine<R> machine) {
    return null;
  }

  /** Only states of the same format are compared. */
  default String stateFormat(StateMachine<R> machine) {
    return "";
  }

  /** Further lines for the message that two states differ. */
  default String stateAdvice() {
    return "";
  }

  /** A member has stated the result of this entry. A typed machine does so right after each. */
  default void onResult(ObservedStateMachine<R> member, byte[] entry, R result) {}

  /** A member has thrown at this entry, by its own fault or an injected one. */
  default void onFailed(long index, byte[] entry) {}

  /** A member's database has imported the snapshot that a machine on the heap wrote. */
  default void onImported(ObservedStateMachine<R> member, long lastCommand) {}

  /** Whether no command can succeed until every member has answered a raise of the version. */
  default boolean needsAllMembers() {
    return false;
  }

  /** Whether members are restarted besides the faults, so that no fault's own bounds hold. */
  default boolean restartsMembers() {
    return false;
  }

  /** The marks that say what has been checked of the service, and what has not. */
  default List<String> checks() {
    return List.of(Check.MODEL.missed(), Check.STATES.made());
  }

  /** A command as reports print it. */
  default String describeCommand(byte[] command) {
    return Payloads.describe(command);
  }

  /** Throws if the state breaks an invariant of the service. */
  default void checkInvariants(StateMachine<R> machine) {}

  /** A member starts; returns the listener for its leadership callbacks. */
  default NodeListener onStart(Instance<R> instance) {
    return NodeListener.NONE;
  }

  /**
   * One thing that a client asks. Ends once.
   *
   * @param <R> the results of the state machine
   */
  interface Question<R> {
    /** The command to be proposed; null for a read or a request. */
    byte[] command();

    /** Whether it goes through the service's own code, by {@link #request}. */
    default boolean isRequest() {
      return false;
    }

    default boolean isRead() {
      return command() == null && !isRequest();
    }

    /** Whether the client repeats it until it learns the outcome. */
    default boolean isRetried() {
      return false;
    }

    /** Makes one attempt of a request. */
    default CompletableFuture<Object> request(Instance<R> instance) {
      throw new IllegalStateException("not a request");
    }

    /** The answer to a read, from a state. */
    default Object query(StateMachine<R> machine) {
      return null;
    }

    /** The model's output for the result of the command. */
    default Object output(R result) {
      return null;
    }

    /** A read or request, as reports print it. */
    default String describe() {
      return "read";
    }

    /** An attempt reaches a member. The first one begins the operation in the history. */
    default void called(long nanos) {}

    /** The client has this answer, or else has given up. */
    default void ended(long nanos, Answer answer, boolean mayHaveEffect) {}
  }

  /**
   * What a client is told.
   *
   * @param index where in the log it took effect; 0 if that is not known
   */
  record Answer(long index, Object output) {
    @Override
    public String toString() {
      return Payloads.describe(output) + " at index " + index;
    }
  }
}
