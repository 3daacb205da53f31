// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/**
 * Why a request did not succeed, whether it went to a node, a session, a shard or a remote server.
 * Ask it instead of testing for subclasses:
 *
 * <pre>{@code
 * RaftException failure = RaftException.from(e);
 * boolean sendAgain = failure.isRetryable() && (isIdempotent || !failure.mayHaveEffect());
 * }</pre>
 */
public abstract class RaftException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** For the outcomes that Balsa defines. */
  protected RaftException(String message) {
    this(message, null);
  }

  RaftException(String message, Throwable cause) {
    // Expected outcomes under load: a stack trace would cost more than the request and tell
    // nothing.
    super(message, cause, false, false);
  }

  /**
   * The outcome of a request whose future, or the wait for it, ended with this exception. It
   * unwraps {@link ExecutionException} and {@link CompletionException}. Any exception that is not a
   * {@code RaftException}, such as the caller's own timeout, promises nothing: it becomes the cause
   * of an unknown outcome that is not retryable, with the reason {@code INTERNAL}.
   */
  public static RaftException from(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause instanceof RaftException known ? known : new OutcomeUnknownException(cause);
  }

  /**
   * Whether the request may have been applied, or may be later. If false, it never was and never
   * will be. It covers all attempts of one call, but no earlier call with the same key.
   */
  public boolean mayHaveEffect() {
    return true;
  }

  /**
   * Whether the same request may succeed after a pause, or on another member. If it {@linkplain
   * #mayHaveEffect may have had an effect}, repeat it only if it is idempotent, as one with a key
   * or a sequence number is.
   */
  public boolean isRetryable() {
    return false;
  }

  /**
   * The cause as a stable name, such as {@code OVERLOADED}; the same for a local and a remote call.
   * Later releases may add names.
   */
  public String reasonName() {
    return "INTERNAL";
  }

  /**
   * Narrows the reason: the state machine's code for {@code DECLINED}, the constraint for {@code
   * CONSTRAINT_VIOLATED}, and the limit's name for {@code LIMIT_REACHED}. Otherwise it may be
   * empty.
   */
  public String code() {
    return "";
  }
}
