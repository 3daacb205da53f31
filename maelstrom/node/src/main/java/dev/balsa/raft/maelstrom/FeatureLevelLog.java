// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftHost;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each configuration at the newest feature level. {@code .ci/workloads} requires the line. */
@NullMarked
final class FeatureLevelLog implements NodeListener {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelLog.class);

  @Override
  public void onMembership(long group, Membership membership) {
    if (membership.featureLevel() == RaftHost.supportedFeatureLevel()) {
      LOG.info("running at the newest feature level, {}", membership.featureLevel());
    }
  }
}
