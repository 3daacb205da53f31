// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import java.util.ArrayList;

/**
 * The one log on which all members agree, as far as anybody has said that it is committed. What one
 * member takes for committed, no other may see otherwise.
 */
public final class CommittedLog {
  private final Verdict verdict;

  /** Entry {@code base + i + 1} at position {@code i}. */
  private final ArrayList<Entry> entries = new ArrayList<>();

  /** The term in which somebody first knew entry {@code base + i + 1} committed. */
  private final ArrayList<Long> terms = new ArrayList<>();

  /** By member: how far its commits were compared, within its present run. */
  private final PerMember<Long> compared = new PerMember<>();

  /** The index after which the founding's log begins; 0 unless it is a recovery. */
  private long base;

  public CommittedLog(Verdict verdict) {
    this.verdict = verdict;
  }

  void beginAfter(long index) {
    base = index;
  }

  /** How far the log is known. */
  public long lastIndex() {
    return base + entries.size();
  }

  /** The highest commit index that anybody has had; its entry may not be known yet. */
  public long highestCommit() {
    return base + terms.size();
  }

  /** The term in which the first entry was first known to be committed; 0 before that. */
  public long firstCommitTerm() {
    return terms.isEmpty() ? 0 : terms.get(0);
  }

  /** The committed entry at {@code index}, null if it is not known. */
  public Entry entry(long index) {
    return index <= base || index > lastIndex() ? null : entries.get((int) (index - base - 1));
  }

  /** The first known command after {@code index}; null if there is none. */
  public Entry firstCommandAfter(long index) {
    for (long next = Math.max(base, index) + 1; next <= lastIndex(); next++) {
      if (entry(next).type() == EntryType.NORMAL) {
        return entry(next);
      }
    }
    return null;
  }

  /** The last entry that is known; null if none is. */
  public Entry last() {
    return entry(lastIndex());
  }

  /** The last entry that was known committed in a term before this one; zero if there is none. */
  EntryId lastCommittedBefore(long term) {
    // Commit terms never fall with the index: somebody who knows an entry committed knows all
    // before it.
    int low = 0;
    int high = entries.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (terms.get(middle) < term) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low == 0 ? EntryId.ZERO : entries.get(low - 1).id();
  }

  public void onTurn(Observed member, NodeView view) {
    long commit = view.commit();
    while (highestCommit() < commit) {
      terms.add(view.term());
    }
    // The log in memory is known as far as it is durable: there the model has the same entries.
    long known = Math.min(commit, view.durableIndex());
    Long before = compared.get(member);
    if (before != null && known <= before) {
      return;
    }
    long first = Math.max(member.acknowledged().firstIndex(), before == null ? 1 : before + 1);
    for (long index = first; index <= known; index++) {
      compare(member, index);
    }
    compared.put(member, known);
  }

  public void onRecovered(Observed member, MemberLog found) {
    compared.put(member, 0L);
  }

  private void compare(Observed member, long index) {
    Entry entry = member.acknowledged().entry(index);
    if (entry == null) {
      return;
    }
    if (index == lastIndex() + 1) {
      entries.add(entry);
    } else if (entry(index) != null && !entry(index).equals(entry)) {
      verdict.violated(
          Property.STATE_MACHINE_SAFETY,
          member + " committed " + entry + " where " + entry(index) + " was");
    }
  }
}
