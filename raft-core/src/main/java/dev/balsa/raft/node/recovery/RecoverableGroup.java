// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.request.Delays;
import org.jspecify.annotations.NullMarked;

/**
 * One running group as the {@link RecoveryService} sees it.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface RecoverableGroup extends PeerGroup {
  /** This replica's part in a recovery. Use it only on the group's loop. */
  GroupRecovery recovery();

  /** The timers of the group's loop. */
  Delays delays();
}
