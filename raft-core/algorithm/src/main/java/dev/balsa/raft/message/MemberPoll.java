// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.RequestId;
import org.jspecify.annotations.NullMarked;

/**
 * Asks a member for its wall clock and application version, or answers that. Sent only for
 * replicated time or to raise the application version. The core ignores it.
 *
 * @param route sender and receiver
 * @param request names the poll; the answer repeats it
 * @param isAnswer false for the question
 * @param epochMillis the sender's wall clock, in milliseconds since 1970
 * @param supportedVersion the highest application version that the sender runs
 */
@NullMarked
public record MemberPoll(
    Route route, RequestId request, boolean isAnswer, long epochMillis, int supportedVersion)
    implements Message {
  @Override
  public MessageType type() {
    return MessageType.MEMBER_POLL;
  }

  /** Always 0. */
  @Override
  public long term() {
    return 0;
  }
}
