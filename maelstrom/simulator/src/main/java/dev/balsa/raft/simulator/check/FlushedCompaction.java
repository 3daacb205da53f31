// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Persist;
import org.jspecify.annotations.NullMarked;

/** A durable state machine's log is compacted only as far as its database has flushed. */
@NullMarked
final class FlushedCompaction {
  private final Verdict verdict;
  private final StateMachineSafety machines;

  /** The highest index that each member's database has reported; none for a machine in memory. */
  private final PerMember<Long> flushed = new PerMember<>();

  FlushedCompaction(Verdict verdict, StateMachineSafety machines) {
    this.verdict = verdict;
    this.machines = machines;
  }

  public void onFlushed(Observed member, long index) {
    Long before = flushed.get(member);
    flushed.put(member, before == null ? index : Math.max(before, index));
  }

  public void onWrite(Observed member, Persist persist) {
    Long durable = flushed.get(member);
    if (durable != null && persist.compaction() != null) {
      long needed = machines.lastCommandUpTo(persist.compaction().snapshot().index());
      if (needed > durable) {
        verdict.violated(
            Property.DURABILITY,
            member
                + " compacts the command at index "
                + needed
                + ", but its database has flushed only up to "
                + durable);
      }
    }
  }
}
