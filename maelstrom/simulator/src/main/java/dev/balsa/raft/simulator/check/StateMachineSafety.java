// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.simulator.time.Payloads;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * State Machine Safety: no two members apply different commands at one index (paper, figure 3 and
 * section 5.4.3).
 */
public final class StateMachineSafety {
  private final Verdict verdict;
  private final CommittedLog committed;

  /** By index; null where there is none, or none that anybody has applied. */
  private final ArrayList<byte[]> commands = new ArrayList<>();

  /** By member: the last index applied in its present run. */
  private final PerMember<Long> lastApplied = new PerMember<>();

  /** By member: the highest index that it had applied in its present run before an undo. */
  private final PerMember<Long> undone = new PerMember<>();

  public StateMachineSafety(Verdict verdict, CommittedLog committed) {
    this.verdict = verdict;
    this.committed = committed;
  }

  /** The commands that were applied, by index. */
  public SortedMap<Long, byte[]> commands() {
    SortedMap<Long, byte[]> all = new TreeMap<>();
    for (int index = 0; index < commands.size(); index++) {
      if (commands.get(index) != null) {
        all.put((long) index, commands.get(index));
      }
    }
    return all;
  }

  /** Whether this command was applied at this index. */
  public boolean isCommand(long index, byte[] command) {
    return index < commands.size() && Arrays.equals(commands.get((int) index), command);
  }

  /** The index of the last command at or below {@code index} that any member applied, or 0. */
  public long lastCommandUpTo(long index) {
    int found = (int) Math.min(index, commands.size() - 1);
    while (found > 0 && commands.get(found) == null) {
      found--;
    }
    return Math.max(found, 0);
  }

  public void onRecovered(Observed member, MemberLog found) {
    lastApplied.put(member, null);
    undone.put(member, null);
  }

  /** The member goes back to an earlier state after a failure, and will replay its log. */
  public void onUndo(Observed member) {
    undone.put(member, highestApplied(member));
    lastApplied.put(member, null);
  }

  private long highestApplied(Observed member) {
    return Math.max(
        Objects.requireNonNullElse(lastApplied.get(member), 0L),
        Objects.requireNonNullElse(undone.get(member), 0L));
  }

  public void onRestored(Observed member, long index) {
    // The last command may be the same: what the snapshot adds can be entries that only Raft needs.
    moveTo(member, index, index);
  }

  public void onApplied(Observed member, long index, byte[] command) {
    Long previous = lastApplied.get(member);
    moveTo(member, index, index - 1);
    while (commands.size() <= index) {
      commands.add(null);
    }
    for (long skipped = previous == null ? index : previous + 1; skipped < index; skipped++) {
      if (commands.get((int) skipped) != null) {
        verdict.violated(
            Property.STATE_MACHINE_SAFETY,
            member + " applied " + index + " after " + previous + ", without " + skipped);
      }
    }
    byte[] other = commands.get((int) index);
    if (other == null) {
      commands.set((int) index, command);
    } else if (!Arrays.equals(other, command)) {
      verdict.violated(
          Property.STATE_MACHINE_SAFETY,
          member
              + " applied another command at "
              + index
              + ": "
              + Payloads.describe(command)
              + " instead of "
              + Payloads.describe(other));
    }
    var entry = committed.entry(index);
    if (entry != null
        && (entry.type() != EntryType.NORMAL || !Arrays.equals(entry.data(), command))) {
      verdict.violated(
          Property.STATE_MACHINE_SAFETY, member + " applied what was not committed at " + index);
    }
  }

  /** The core would let go of entries, and the host serve reads, that the state is not up to. */
  public void onToldApplied(Observed member, long index) {
    Entry entry = committed.entry(index);
    if (entry != null && entry.type() == EntryType.NORMAL && highestApplied(member) < index) {
      verdict.violated(
          Property.STATE_MACHINE_SAFETY,
          member + " takes " + entry.id() + " for applied before it is");
    }
  }

  private void moveTo(Observed member, long index, long atMostBefore) {
    Long previous = lastApplied.get(member);
    lastApplied.put(member, index);
    if (previous != null && previous > atMostBefore) {
      verdict.violated(
          Property.STATE_MACHINE_SAFETY, member + " applied " + index + " after " + previous);
    }
  }
}
