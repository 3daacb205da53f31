// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;

/**
 * What leaves a member as a promise is durable there before, and what is durable is found again
 * after a crash.
 *
 * <p>A promise is compared with what the log engine has vouched for. When it vouches, nothing that
 * it wrote may be in a cache; and what it has vouched for is compared with what is read from the
 * disk itself, at each restart and now and then in between.
 */
public final class Durability {
  private final Verdict verdict;

  public Durability(Verdict verdict) {
    this.verdict = verdict;
  }

  /** Strongest where it is cheapest: with each write, before anything that was promised leaves. */
  public void onVouched(Observed member, boolean isSynced) {
    if (!isSynced) {
      verdict.violated(
          Property.DURABILITY, member + " takes for durable what a power cut would take from it");
    }
  }

  public void onSend(Observed member, Message message) {
    HardState durable = member.acknowledged().hardState();
    long candidate = OneVotePerTerm.votedFor(message);
    if (candidate != 0) {
      requireVote(member, durable, message.term(), candidate);
    } else if (message instanceof AppendEntriesResponse response && !response.rejected()) {
      // A later leader may have cut the log since; its term is then durable as well.
      boolean isDurable =
          durable.term() > response.term()
              || (durable.term() == response.term()
                  && response.index() <= member.acknowledged().lastIndex());
      if (!isDurable) {
        verdict.violated(
            Property.DURABILITY,
            member
                + " acknowledges "
                + response.index()
                + " in term "
                + response.term()
                + "; durable are "
                + durable
                + " and the log to "
                + member.acknowledged().lastIndex());
      }
    }
  }

  /** After a crash it could win the term again, and write other entries under the same ids. */
  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    if (now.role() == RoleType.LEADER) {
      requireVote(member, member.acknowledged().hardState(), now.term(), member.id());
    }
  }

  /**
   * A state machine that keeps its state would be ahead of its log after a crash, and be refused.
   */
  public void onToldApplied(Observed member, long index) {
    long durable = member.acknowledged().lastIndex();
    if (index > durable) {
      verdict.violated(
          Property.DURABILITY,
          member + " has applied " + index + "; its log is durable to " + durable);
    }
  }

  /** A crash now would leave a log that begins with a snapshot that is gone. */
  public void onRemovingSnapshots(Observed member, EntryId kept) {
    EntryId needed = member.acknowledged().snapshot().id();
    if (needed.index() < kept.index()) {
      verdict.violated(
          Property.DURABILITY,
          member + " removes the snapshots before " + kept + "; its durable log needs " + needed);
    }
  }

  private void requireVote(Observed member, HardState durable, long term, long candidate) {
    boolean isDurable =
        durable.term() > term || (durable.term() == term && durable.votedFor() == candidate);
    if (!isDurable) {
      verdict.violated(
          Property.DURABILITY,
          member + " votes for " + candidate + " in term " + term + "; durable is " + durable);
    }
  }

  /**
   * Compares what is on the disk with what was vouched for. Also for a picture of the disk taken
   * while the member runs.
   */
  public void onRecovered(Observed member, MemberLog found) {
    String lost = lost(member, found);
    if (lost != null) {
      verdict.violated(Property.DURABILITY, member + " lost " + lost);
    }
  }

  /** What was vouched for and is not among what was found; null if nothing is missing. */
  public static String lost(Observed member, MemberLog found) {
    MemberLog promised = member.acknowledged();
    if (promised == null) {
      return null;
    }
    if (!isKept(member, promised.hardState(), found.hardState())) {
      return promised.hardState() + "; the disk has " + found.hardState();
    }
    // A write that was under way may have replaced the end of the log, or part of it.
    long last = promised.lastIndex();
    for (Persist write : member.inFlight()) {
      if (write.reset() != null && found.snapshot().index() >= write.reset().index()) {
        return null;
      }
      if (!write.entries().isEmpty()) {
        last = Math.min(last, write.entries().get(0).index() - 1);
      }
    }
    if (found.snapshot().index() < promised.snapshot().index()) {
      return "the snapshot " + promised.snapshot().id() + " for " + found.snapshot().id();
    }
    if (found.firstIndex() > Math.max(promised.firstIndex(), found.snapshot().index() + 1)) {
      return "the log between " + promised.firstIndex() + " and " + found.firstIndex();
    }
    return lostEntry(promised, found, last);
  }

  private static String lostEntry(MemberLog promised, MemberLog found, long last) {
    long first = Math.max(promised.firstIndex(), found.firstIndex());
    for (long index = first; index <= last; index++) {
      EntryId expected = promised.idAt(index);
      if (!expected.equals(found.idAt(index))) {
        return "the entry " + expected + "; the disk has " + found.idAt(index);
      }
    }
    return null;
  }

  private static boolean isKept(Observed member, HardState promised, HardState found) {
    boolean kept = found.promisesSameAs(promised);
    for (Persist write : member.inFlight()) {
      kept |= write.hardState() != null && found.promisesSameAs(write.hardState());
    }
    return kept;
  }
}
