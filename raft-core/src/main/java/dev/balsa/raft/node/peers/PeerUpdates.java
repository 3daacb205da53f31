// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupPart;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the host's {@link PeerDirectory} up to date with one group's leader and status.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class PeerUpdates implements GroupPart {
  private final PeerDirectory peers;
  private long leader;

  public PeerUpdates(PeerDirectory peers) {
    this.peers = peers;
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    leader = now.leader();
    peers.onLeader(before.leader(), leader);
  }

  @Override
  public void onStatus(Status status) {
    peers.onStatus(status);
  }

  @Override
  public void stop() {
    peers.onLeader(leader, 0);
  }
}
