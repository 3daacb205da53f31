// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftHost;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a failed group, and logs the lines that {@code .ci/workloads} requires of a run. */
@NullMarked
final class MemberEvents implements NodeListener {
  private static final Logger LOG = LoggerFactory.getLogger(MemberEvents.class);

  private final Consumer<Throwable> onBroken;

  MemberEvents(Consumer<Throwable> onBroken) {
    this.onBroken = onBroken;
  }

  /** A machine that throws only halts. The history would then still be valid. */
  @Override
  public void onGroupFailed(long group, Throwable cause) {
    onBroken.accept(cause);
  }

  @Override
  public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
    LOG.info("took a snapshot at index {}", snapshot.id().index());
  }

  @Override
  public void onSnapshotInstalled(long group, SnapshotMetadata snapshot) {
    LOG.info("installed a snapshot at index {}", snapshot.id().index());
  }

  @Override
  public void onMembership(long group, Membership membership) {
    if (membership.featureLevel() == RaftHost.supportedFeatureLevel()) {
      LOG.info("running at the newest feature level, {}", membership.featureLevel());
    }
  }
}
