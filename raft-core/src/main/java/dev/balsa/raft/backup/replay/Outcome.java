// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup.replay;

import dev.balsa.raft.backup.LoggedCommand.Result;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * How a command or a version raise has ended in a replay.
 *
 * @param index its log index
 * @param answerIndex for a retry, the index of the attempt that ran; otherwise {@code index}
 * @param request its key or sequence number; empty if it has neither
 * @param result what an operator sees of it
 * @param encoded the result or rejection as a session stores it, since a text can omit or add parts
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // compared by endsLike
public record Outcome(long index, long answerIndex, String request, Result result, byte[] encoded) {
  /** Whether {@code apply} was called for it. */
  public boolean hasRun() {
    return is(Result.Kind.RETURNED) || is(Result.Kind.REJECTED);
  }

  public boolean is(Result.Kind kind) {
    return result.kind() == kind;
  }

  public boolean endsLike(Outcome other) {
    return is(other.result.kind()) && Arrays.equals(encoded, other.encoded);
  }
}
