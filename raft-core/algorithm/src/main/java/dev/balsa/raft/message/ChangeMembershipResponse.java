// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@link ChangeMembership}. At most one of the last three components is set; none
 * while the change is in progress.
 *
 * @param route sender and receiver
 * @param term the request's term
 * @param request the request's id
 * @param membership the committed configuration
 * @param refusal why the change was not and never will be made
 * @param unknown why the outcome is unknown
 */
@NullMarked
public record ChangeMembershipResponse(
    Route route,
    long term,
    RequestId request,
    @Nullable Membership membership,
    @Nullable Refusal refusal,
    @Nullable String unknown)
    implements Message {
  @Override
  public MessageType type() {
    return MessageType.CHANGE_MEMBERSHIP_RESPONSE;
  }
}
