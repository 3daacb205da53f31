// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.model.Membership;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Lease reads: a leader answers without asking the others, for as long as none of them would vote.
 *
 * <p><b>Threads.</b> Only the event loop calls it.
 */
@NullMarked
record Leases(RawNode raft, LeaseReads settings, LongSupplier nanoClock) {
  /** Call it before each tick and each {@code hasReady}. */
  void observeClock() {
    raft.observeClock(nanoClock.getAsLong());
  }

  /** Puts the settings into the configuration. Only a leader accepts that, one step at a time. */
  void configure() {
    Membership membership = raft.status().membership();
    if (membership.leaseReads().equals(settings)) {
      return;
    }
    if (membership.featureLevel() < LeaseReads.FEATURE_LEVEL) {
      raft.raiseFeatureLevel(LeaseReads.FEATURE_LEVEL);
    } else {
      raft.proposeLeaseReads(settings);
    }
  }

  /** The index that a read which begins now must wait for; empty without a valid lease. */
  OptionalLong readIndex() {
    ReadLease lease = raft.readLease();
    return lease != null && lease.isValidAt(nanoClock.getAsLong())
        ? OptionalLong.of(lease.index())
        : OptionalLong.empty();
  }
}
