// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RequestId;
import org.jspecify.annotations.NullMarked;

/**
 * A member asks the leader for a membership change, and repeats the message until it has the
 * outcome. Handled by the host; the core ignores it.
 *
 * @param route sender and receiver
 * @param term the only term in which the receiver may start the change; the same in each repetition
 * @param request rises with each new change of the sender
 * @param change what is to be changed
 */
@NullMarked
public record ChangeMembership(Route route, long term, RequestId request, MembershipChange change)
    implements Message {
  @Override
  public MessageType type() {
    return MessageType.CHANGE_MEMBERSHIP;
  }
}
