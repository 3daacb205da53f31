// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The faults that wait for a call of any state machine of one host. A crash cancels them. */
@NullMarked
public final class PlannedFaults {
  /** The process dies in the next such call of a database. */
  public DatabaseFiles.@Nullable Step fatalStep;

  /** The next batch fails before the user's state machine sees it. */
  public boolean failsNextBatch;

  public void onCrashed() {
    fatalStep = null;
    failsNextBatch = false;
  }
}
