// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import org.jspecify.annotations.NullMarked;

/** Names the one logger of the host's classes, so that users configure it in one place. */
@NullMarked
public final class HostLogger {
  public static final String NAME = "dev.balsa.raft.node.RaftHost";

  private HostLogger() {}
}
