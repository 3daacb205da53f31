// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.query.QueryStoppedException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.remote.common.Failures;
import org.jspecify.annotations.NullMarked;

/** The server refuses a request, which has had no effect. */
@NullMarked
final class RequestRefusedException extends RaftException {
  private static final long serialVersionUID = 1;

  private final String reason;
  private final String code;

  /** For how long a watch's query had run when it failed. */
  long queryNanos;

  RequestRefusedException(String reason, String detail) {
    this(reason, detail, "");
  }

  private RequestRefusedException(String reason, String detail, String code) {
    super(reason + ": " + detail);
    this.reason = reason;
    this.code = code;
  }

  static RequestRefusedException closing() {
    return new RequestRefusedException("STOPPED", "the server is closing; use another host");
  }

  /** For what a query has thrown, after a hint that may be empty. A rejection keeps its code. */
  static RequestRefusedException ofQuery(String hint, Throwable thrown) {
    if (RaftException.from(thrown) instanceof RejectedException rejection) {
      // Its message begins with its own reason, which would contradict QUERY_FAILED.
      String text = String.valueOf(rejection.getMessage()).replaceFirst("^[A-Z_]+: ", "");
      return new RequestRefusedException("QUERY_FAILED", hint + text, rejection.code());
    }
    String detail =
        thrown instanceof QueryStoppedException
            ? String.valueOf(thrown.getMessage())
            : thrown.toString();
    return new RequestRefusedException("QUERY_FAILED", hint + detail);
  }

  @Override
  public String code() {
    return code;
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
