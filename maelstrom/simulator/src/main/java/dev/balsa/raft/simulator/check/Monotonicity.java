// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;

/**
 * Terms never fall, on disk not even over a restart; commit and applied index never fall while the
 * member runs; and applied never exceeds commit.
 */
public final class Monotonicity {
  /** How a member stood after its last turn. */
  private record Seen(int boot, long term, long commit, long applied) {}

  private final Verdict verdict;
  private final PerMember<Seen> seen = new PerMember<>();

  public Monotonicity(Verdict verdict) {
    this.verdict = verdict;
  }

  public void onTurn(Observed member, NodeView view) {
    Seen before = seen.get(member);
    seen.put(member, new Seen(member.boot(), view.term(), view.commit(), view.applied()));
    boolean falls =
        before != null
            && before.boot == member.boot()
            && (view.term() < before.term
                || view.commit() < before.commit
                || view.applied() < before.applied);
    if (falls || view.applied() > view.commit()) {
      verdict.violated(
          Property.MONOTONICITY, member + " went from " + before + " to " + view.picture());
    }
  }

  public void onWrite(Observed member, Persist persist) {
    HardState before = member.submitted().hardState();
    if (persist.hardState() != null && persist.hardState().term() < before.term()) {
      verdict.violated(
          Property.MONOTONICITY, member + " writes " + persist.hardState() + " after " + before);
    }
  }
}
