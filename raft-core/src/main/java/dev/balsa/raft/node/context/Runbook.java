// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The problems of the diagnosis that a host's messages name. One host cannot know the best remedy,
 * so such a message gives the one that loses nothing first, and ends with {@link #reference}. The
 * finding carries the same value to the diagnosis, so the two cannot disagree.
 */
@NullMarked
public enum Runbook {
  TWO_FOUNDINGS,
  SUPERSEDED_REPLICA,
  TWO_HISTORIES,
  NOT_FOUNDED,
  NO_QUORUM,
  EMPTIED_HOSTS,
  STALE_DIRECTORY,
  GROUP_HALTED,
  REPAIR_BLOCKED,
  TORN_WRITE,
  REPLICAS_DIFFER;

  /** The end of a message, with a leading space. */
  public String reference() {
    return " (%s: run 'balsa-admin status', or see that section of docs/4-operate/runbook.md)"
        .formatted(this);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
