// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.simulator.time.Payloads;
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

  /** By index: the commands that any member has applied. */
  private final TreeMap<Long, byte[]> commands = new TreeMap<>();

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
    return new TreeMap<>(commands);
  }

  /** Whether this command was applied at this index. */
  public boolean isCommand(long index, byte[] command) {
    return Arrays.equals(commands.get(index), command);
  }

  /** The index of the last command at or below {@code index} that any member applied, or 0. */
  public long lastCommandUpTo(long index) {
    return Objects.requireNonNullElse(commands.floorKey(index), 0L);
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
    Long skipped = previous == null ? null : commands.higherKey(previous);
    if (skipped != null && skipped < index) {
      verdict.violated(
          Property.STATE_MACHINE_SAFETY,
          member + " applied " + index + " after " + previous + ", without " + skipped);
    }
    byte[] other = commands.putIfAbsent(index, command);
    if (other != null && !Arrays.equals(other, command)) {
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
