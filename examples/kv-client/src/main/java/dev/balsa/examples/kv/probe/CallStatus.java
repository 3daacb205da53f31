// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.probe;

import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.NullMarked;

/** The status of a failed call to a member. Any thread may use this class. */
@NullMarked
public final class CallStatus {
  private CallStatus() {}

  /**
   * As {@link Status#fromThrowable}, but a lost connection is always {@code UNAVAILABLE}. gRPC
   * reports it as {@code UNKNOWN} if a write is the first to find the socket closed.
   */
  public static Status of(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    if (status.getCode() == Status.Code.UNKNOWN
        && status.getCause() instanceof ClosedChannelException closed) {
      return Status.UNAVAILABLE.withDescription(status.getDescription()).withCause(closed);
    }
    return status;
  }
}
