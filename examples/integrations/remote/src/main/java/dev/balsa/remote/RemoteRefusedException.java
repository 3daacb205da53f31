// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.remote.common.Failures;
import org.jspecify.annotations.NullMarked;

/** No attempt of a remote call was or will be applied, so it is safe to make the call again. */
@NullMarked
public final class RemoteRefusedException extends RaftException {
  private static final long serialVersionUID = 1;

  private final String reason;
  private final String code;
  private final boolean isRetryable;
  final String detail;

  RemoteRefusedException(String reason, String detail) {
    this(reason, detail, "", Failures.isTransient(reason));
  }

  RemoteRefusedException(String reason, String detail, String code, boolean isRetryable) {
    super(reason + ": " + detail);
    this.code = code;
    this.reason = reason;
    this.detail = detail;
    this.isRetryable = isRetryable;
  }

  /**
   * The name of a reason of {@link Refusal}, {@link RejectedException} or {@link ShardException};
   * or {@code UNREACHABLE}, {@code PERMISSION_DENIED}, {@code UNSUPPORTED} or {@code QUERY_FAILED}.
   * A newer server may send others.
   */
  public String reason() {
    return reason;
  }

  @Override
  public boolean mayHaveEffect() {
    return false;
  }

  @Override
  public boolean isRetryable() {
    return isRetryable;
  }

  @Override
  public String reasonName() {
    return reason;
  }

  @Override
  public String code() {
    return code;
  }
}
