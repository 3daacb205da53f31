// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import java.util.TreeMap;

/** Election Safety: at most one leader in a term (paper, figure 3 and section 5.2). */
public final class ElectionSafety {
  private final Verdict verdict;
  private final TreeMap<Long, Observed> leaderOf = new TreeMap<>();

  public ElectionSafety(Verdict verdict) {
    this.verdict = verdict;
  }

  public void onTurn(Observed member, NodeView view) {
    long term = view.term();
    if (!view.isLeader()) {
      return;
    }

    Observed other = leaderOf.putIfAbsent(term, member);
    if (other != null && other != member) {
      verdict.violated(
          Property.ELECTION_SAFETY, member + " leads term " + term + ", as " + other + " did");
    }
  }

  /** Who has led this term; null if nobody. */
  Observed leaderOf(long term) {
    return leaderOf.get(term);
  }

  /** In how many terms somebody led. */
  public int leaders() {
    return leaderOf.size();
  }
}
