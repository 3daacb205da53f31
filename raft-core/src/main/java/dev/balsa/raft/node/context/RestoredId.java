// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import org.jspecify.annotations.NullMarked;

/** The id of a cluster that was founded from a backup: a tag of 24 bits, then a hash. */
@NullMarked
public final class RestoredId {
  private static final long TAG = 0x0bac09;
  private static final int HASH_BITS = 40;

  private RestoredId() {}

  public static long of(long hash) {
    return (TAG << HASH_BITS) | (hash & ((1L << HASH_BITS) - 1));
  }

  public static boolean matches(long clusterId) {
    return clusterId >>> HASH_BITS == TAG;
  }
}
