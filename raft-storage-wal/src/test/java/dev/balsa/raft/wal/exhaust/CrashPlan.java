// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.exhaust;

import dev.balsa.raft.wal.sim.Survivors;
import dev.balsa.raft.wal.sim.UnsyncedChange;

/** What a power cut leaves. */
final class CrashPlan implements Survivors {
  private final Survivors survivors;
  private final StringBuilder kept = new StringBuilder();

  CrashPlan(Survivors survivors) {
    this.survivors = survivors;
  }

  @Override
  public int kept(UnsyncedChange change) {
    int bytes = survivors.kept(change);
    kept.append(bytes == change.bytes() ? "+" : bytes == 0 ? "-" : "(" + bytes + ")");
    return bytes;
  }

  /** A sign for each piece: there, gone, or torn after so many bytes. */
  @Override
  public String toString() {
    return kept.toString();
  }
}
