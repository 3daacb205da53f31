// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import dev.balsa.raft.lease.LeaseReads;
import org.jspecify.annotations.NullMarked;

/**
 * What an operator can choose.
 *
 * @param snapshotEvery the number of entries between two snapshots
 * @param leases equal on all members
 */
@NullMarked
record Options(int snapshotEvery, LeaseReads leases) {
  static Options fromProperties(int defaultSnapshotEvery) {
    long leaseMillis = Long.getLong("leaseMillis", 0);
    return new Options(
        Math.max(1, Integer.getInteger("snapshotEvery", defaultSnapshotEvery)),
        leaseMillis == 0 ? LeaseReads.OFF : LeaseReads.ofMillis(leaseMillis));
  }
}
