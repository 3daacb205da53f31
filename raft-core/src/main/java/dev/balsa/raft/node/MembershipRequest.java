// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * A wish to change who is a member. Ended by the apply worker only: with the configuration that
 * came of it, refused, or unknown.
 */
final class MembershipRequest extends Request<GroupLoop<?>, Membership> {
  private final BiConsumer<MembershipChanges, MembershipRequest> action;

  /** The entry that carries the configuration it waits for. Set by the loop. */
  EntryId entry;

  /** The tick at which its time is over. Set by the loop. */
  long deadline;

  /** What an earlier step of it has changed, for its error; null if nothing. Set by the loop. */
  String leftBehind;

  MembershipRequest(
      GroupLoop<?> group,
      RequestGate gate,
      BiConsumer<MembershipChanges, MembershipRequest> action,
      CompletableFuture<Membership> future) {
    super(group, gate, future);
    this.action = action;
  }

  @Override
  void run() {
    group().clients().onChange(this);
  }

  void submitTo(MembershipChanges changes) {
    action.accept(changes, this);
  }
}
