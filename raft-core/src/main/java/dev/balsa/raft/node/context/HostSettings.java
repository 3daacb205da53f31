// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.node.NodeOptions;
import org.jspecify.annotations.NullMarked;

/** The values that the host derives from its {@link NodeOptions}. */
@NullMarked
public final class HostSettings {
  /** The highest feature level that this release supports. */
  public static final int FEATURE_LEVEL = 10;

  /**
   * The lowest level that this release runs at. A group below it is lifted to it, and a peer that
   * supports less is refused.
   */
  public static final int LOWEST_FEATURE_LEVEL = 8;

  /** With less, entries that were just written would have to be read back to be applied. */
  private static final long MIN_CACHE_SHARE = 16 << 10;

  private HostSettings() {}

  /** The request timeout in ticks, rounded up. */
  public static long requestTicks(NodeOptions options) {
    long tick = options.tick().toNanos();
    return (options.requestTimeout().toNanos() + tick - 1) / tick;
  }

  /** How many bytes of entries each of so many groups may keep in memory. */
  public static long entryCacheShare(NodeOptions options, int groups) {
    long bytes = options.entryCacheBytes();
    return Math.min(bytes, Math.max(MIN_CACHE_SHARE, bytes / groups));
  }

  /** The configuration of one group's core. */
  public static RaftConfig coreConfig(
      NodeOptions options, MemberId self, long group, long bootEpoch) {
    // Not checked by NodeOptions: a program may set the two in successive calls of options(...).
    if (options.electionTicks() < 2L * options.heartbeatTicks()) {
      throw new IllegalArgumentException(
          "electionTicks must be at least 2 * heartbeatTicks (electionTicks="
              + options.electionTicks()
              + ", heartbeatTicks="
              + options.heartbeatTicks()
              + ")");
    }
    return RaftConfig.builder(self)
        .group(group)
        .bootEpoch(bootEpoch)
        .seed(options.seed())
        .electionTicks(options.electionTicks())
        .heartbeatTicks(options.heartbeatTicks())
        .preVote(options.preVote())
        .checkQuorum(options.checkQuorum())
        .maxCommandBytes(options.maxCommandBytes())
        .maxBytesPerAppend(options.maxBytesPerAppend())
        .maxUncommittedBytes(options.maxUncommittedBytes())
        .entryCacheBytes(options.entryCacheBytes())
        .diskStallTicks(options.diskStallTicks())
        .maxInflightAppends(options.maxInflightAppends())
        .maxInflightBytes(options.maxInflightBytes())
        .build();
  }
}
