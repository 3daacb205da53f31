// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.halting.SuspensionWatch;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The features that a typed state machine adds to its group: replicated time, recorded settings,
 * state checks and skipped entries. The defaults describe a machine that has none of them.
 *
 * <p><b>Threads.</b> Any, unless a method says otherwise.
 */
@NullMarked
public interface TypedParts {
  TypedParts NONE = new TypedParts() {};

  /** The control of a typed machine implements this. */
  interface Source {
    /** Called once, while the group is built. */
    TypedParts attach(Wiring group);
  }

  /**
   * The parts of the host that the typed ones use.
   *
   * @param status the last published one, for any thread
   * @param wake keeps the group from sleeping, or wakes it
   * @param releaseProposals lets the commands go on that a part has held back
   * @param deliver passes a peer's message to the group once more
   */
  record Wiring(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      Supplier<Status> status,
      MemberQueries queries,
      RequestInbox requests,
      GroupApplier<?> applier,
      GroupSnapshots snapshots,
      SuspensionWatch suspension,
      Runnable wake,
      Runnable releaseProposals,
      Consumer<Message> deliver) {}

  /** The places among the host's parts at which the loop calls typed ones. */
  enum Slot {
    /** Answers to polls of the time and the version. */
    POLLS,
    /** Skipping an entry, right after the part that watches a halt. */
    SKIPS,
    /** State checks, before the group may fall asleep. */
    CHECKS,
    /** What the leader appends by itself, before the clients' commands. */
    RECORDERS
  }

  /** The parts of this slot, in their order. */
  default List<GroupPart> at(Slot slot) {
    return List.of();
  }

  /** The time that a read sees, in milliseconds since 1970; 0 for the replicated time. */
  default long readMillis() {
    return 0;
  }

  /** How far this member's clock is from the group's time, in milliseconds. */
  default long clockLeadMillis() {
    return 0;
  }

  /** What state checks have found about the current members. */
  default Findings findings() {
    return Findings.NONE;
  }

  /** Whether this member's state differs from a majority's, and no operator has chosen it. */
  default boolean isOdd(long member) {
    return false;
  }

  /** Whether this member is odd, and leaves the calls to the others. */
  default boolean refusesCalls() {
    return false;
  }

  /** Whether this member is known not to be odd, also by the entries ahead. For the loop. */
  default boolean maySupply() {
    return true;
  }

  /** Throws, with the remedy, if this member is odd. */
  default void requireNotOdd() throws IOException {}

  /** Whether its peers are halted at the same entry as this member. For the loop. */
  default boolean isHaltedWithPeers() {
    return false;
  }

  /** Fails the open futures of a host that is given up, each in a task of this executor. */
  default void abort(Executor callbacks) {}
}
