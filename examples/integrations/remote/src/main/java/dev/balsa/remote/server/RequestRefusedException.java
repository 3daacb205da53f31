// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.common.Failures;
import org.jspecify.annotations.NullMarked;

/** The server refuses a request, which has had no effect. */
@NullMarked
final class RequestRefusedException extends RaftException {
  private static final long serialVersionUID = 1;

  private final String reason;

  RequestRefusedException(String reason, String detail) {
    super(reason + ": " + detail);
    this.reason = reason;
  }

  @Override
  public boolean mayHaveEffect() {
    return false;
  }

  @Override
  public boolean isRetryable() {
    return Failures.isTransient(reason);
  }

  @Override
  public String reasonName() {
    return reason;
  }
}
