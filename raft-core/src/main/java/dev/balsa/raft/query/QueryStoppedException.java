// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.query;

import dev.balsa.raft.node.RaftException;
import org.jspecify.annotations.NullMarked;

/** A {@link QueryGuard} has stopped a query. Repeating it would only occupy another member. */
@NullMarked
public final class QueryStoppedException extends RaftException {
  private static final long serialVersionUID = 1;

  static final String REASON = "QUERY_FAILED";

  QueryStoppedException(String message) {
    super(message);
  }

  @Override
  public boolean mayHaveEffect() {
    return false;
  }

  @Override
  public String reasonName() {
    return REASON;
  }
}
