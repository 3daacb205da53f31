// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.replay;

import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.control.CheckControl.Effects;
import org.jspecify.annotations.NullMarked;

/**
 * Compares a replay with the results that another build has given before a clean stop.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
public final class ExpectedEffects {
  private final Effects earlier;
  private final String refusal;
  private long hash;

  /** The replay must begin at or before the first of these entries. */
  public ExpectedEffects(Effects earlier, String refusal) {
    this.earlier = earlier;
    this.refusal = refusal;
  }

  /** Returns whether the comparison has ended, and throws if it has found a difference. */
  public boolean onEntry(long index, long effect) throws WrongBuildException {
    hash += index >= earlier.first() && index <= earlier.last() ? effect : 0;
    // Clients have seen the earlier results, which this build's state would contradict.
    if (index == earlier.last() && hash != earlier.hash()) {
      throw new WrongBuildException(refusal);
    }
    return index >= earlier.last();
  }
}
