// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.RaftException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A call of {@link Shards} had no effect, because of the shard or host that it names. */
@NullMarked
public final class ShardException extends RaftException {
  private static final long serialVersionUID = 1;

  private final Reason reason;
  private final transient List<HostInfo> replicas;

  ShardException(Reason reason, String detail) {
    this(reason, detail, List.of());
  }

  ShardException(Reason reason, String detail, List<HostInfo> replicas) {
    super(detail);
    this.reason = reason;
    this.replicas = replicas;
  }

  /** Why the call failed. */
  public Reason reason() {
    return reason;
  }

  /**
   * For {@link Reason#NOT_HERE}, the other hosts that serve the shard, reachable ones first;
   * otherwise empty.
   */
  public List<HostInfo> replicas() {
    return replicas;
  }

  @Override
  public boolean mayHaveEffect() {
    return false;
  }

  @Override
  public boolean isRetryable() {
    return reason == Reason.NOT_HERE || reason == Reason.BUSY || reason == Reason.NO_QUORUM;
  }

  @Override
  public String reasonName() {
    return reason.name();
  }

  /** The causes. More may be added. */
  public enum Reason {
    /** No shard has this id. */
    UNKNOWN_SHARD,
    /** The shard was deleted. */
    DELETED,
    /** The host was never added, or was removed. */
    UNKNOWN_HOST,
    /** This host does not serve the shard; see {@link #replicas}. */
    NOT_HERE,
    /** Another operation on the shard is in progress. */
    BUSY,
    /** Too few of the hosts are reachable. */
    NO_QUORUM,
    /** The arguments do not fit the current placement. */
    INVALID,
    /** The move, resize or drain was cancelled before it had changed a placement. */
    CANCELLED,
    /** No host of the shard has its data. */
    LOST,
    /** Every reachable replica of the shard has stopped at an entry that it cannot apply. */
    HALTED
  }
}
