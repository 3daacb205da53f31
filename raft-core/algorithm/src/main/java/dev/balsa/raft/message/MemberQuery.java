// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.RequestId;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks a member about its replica, or answers that. The core ignores it.
 *
 * @param route sender and receiver
 * @param request names the question; the answer repeats it
 * @param isAnswer false for the question
 * @param topic what the payload means; a member ignores a topic that it does not know
 * @param payload not copied, and never changed
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // equals and hashCode compare the content
public record MemberQuery(
    Route route, RequestId request, boolean isAnswer, int topic, byte[] payload)
    implements Message {
  @Override
  public MessageType type() {
    return MessageType.MEMBER_QUERY;
  }

  /** Always 0. */
  @Override
  public long term() {
    return 0;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MemberQuery that
        && route.equals(that.route)
        && request.equals(that.request)
        && isAnswer == that.isAnswer
        && topic == that.topic
        && Arrays.equals(payload, that.payload);
  }

  @Override
  public int hashCode() {
    return Objects.hash(route, request, isAnswer, topic, Arrays.hashCode(payload));
  }

  @Override
  public String toString() {
    return "MemberQuery[route=%s, request=%s, isAnswer=%s, topic=%s, bytes=%s]"
        .formatted(route, request, isAnswer, topic, payload.length);
  }
}
