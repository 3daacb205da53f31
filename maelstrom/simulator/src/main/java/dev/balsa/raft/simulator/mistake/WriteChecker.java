// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Follows each command. It stays in the founding whose leader appended it, later reads there see it
 * once it is acknowledged, and repair never sets its last copy aside.
 */
@NullMarked
final class WriteChecker {
  private record Position(Founding founding, long index) {}

  private final Fleet fleet;
  private final Map<Integer, Founding> origins = new LinkedHashMap<>();
  private final Map<Founding, BitSet> appended = new LinkedHashMap<>();
  private final Map<Position, Integer> applied = new LinkedHashMap<>();
  private final BitSet acknowledged = new BitSet();

  WriteChecker(Fleet fleet) {
    this.fleet = fleet;
  }

  BitSet acknowledged() {
    return (BitSet) acknowledged.clone();
  }

  private BitSet appendedBy(Founding founding) {
    return appended.computeIfAbsent(founding, any -> new BitSet());
  }

  void onTrace(Replica replica, TraceEvent event) {
    if (event instanceof TraceEvent.Appended now && now.entry().type() == EntryType.NORMAL) {
      int command = Journal.decode(now.entry().data());
      if (origins.putIfAbsent(command, replica.founding()) == null) {
        appendedBy(replica.founding()).set(command);
      }
      requireOwn(replica, command, "appends");
    }
  }

  private void requireOwn(Replica replica, int command, String what) {
    Founding origin = origins.get(command);
    if (!replica.founding().equals(origin)) {
      fleet.violated(
          Property.FOUNDING,
          "%s of founding %s %s command %s of founding %s"
              .formatted(replica, replica.founding(), what, command, origin));
    }
  }

  void onApplied(Replica replica, long index, int command) {
    fleet.foundings.onApplied(replica);
    requireOwn(replica, command, "applies");
    Integer other = applied.putIfAbsent(new Position(replica.founding(), index), command);
    if (other != null && other != command) {
      fleet.copies.violatedUnlessForked(
          List.of(replica.founding()),
          Property.STATE_MACHINE_SAFETY,
          replica + " applies " + command + " at index " + index + ", another member " + other);
    }
  }

  void onAcknowledged(Replica replica, int command, int result) {
    requireOwn(replica, command, "acknowledges");
    acknowledged.set(command);
    if (result != command) {
      fleet.copies.violatedUnlessForked(
          List.of(replica.founding()),
          Property.OUTCOMES,
          replica + " answers command " + command + " with the result of " + result);
    }
    if (!fleet.foundings.isReal(replica.founding())) {
      fleet.marks().on(Excuse.SECOND_FOUNDING);
    }
  }

  /** A linearizable read has returned {@code seen}; it was called when {@code before} were done. */
  void onRead(Replica replica, BitSet before, BitSet seen) {
    BitSet own = appendedBy(replica.founding());
    BitSet foreign = (BitSet) seen.clone();
    foreign.andNot(own);
    if (!foreign.isEmpty()) {
      requireOwn(replica, foreign.nextSetBit(0), "reads");
    }
    before.and(own);
    before.andNot(seen);
    if (!before.isEmpty()) {
      fleet.copies.violatedUnlessForked(
          List.of(replica.founding()),
          Property.LINEARIZABILITY,
          "a read of " + replica + " lacks the acknowledged commands " + before);
    }
  }

  /**
   * Repair has set aside the log that was on this disk. Only volumes that ran during or after its
   * last run count as other copies: the member cannot have known of any other.
   */
  void onSetAside(TrackedVolume volume, SimulatedFileSystem disk) {
    fleet.marks().on(Situation.LOG_REPLACED);
    List<Map<Long, StoredGroup>> others = new ArrayList<>();
    for (TrackedVolume other : fleet.volumes) {
      Journals run = fleet.member(other.member()).program();
      boolean isRunning = run != null && run.volume.equals(other);
      if (!other.equals(volume) && (isRunning || other.stoppedAtNanos >= volume.startedAtNanos)) {
        others.add(StoredGroup.readAll(other.files().copy()));
      }
    }
    StoredGroup.readAll(disk)
        .forEach(
            (group, log) ->
                requireKept(
                    volume,
                    log,
                    others.stream()
                        .filter(each -> each.containsKey(group))
                        .map(each -> Objects.requireNonNull(each.get(group)))
                        .toList()));
  }

  private void requireKept(TrackedVolume volume, StoredGroup log, List<StoredGroup> others) {
    BitSet lost = acknowledged();
    lost.and(log.commands());
    others.forEach(other -> lost.andNot(other.commands()));
    if (lost.isEmpty()) {
      return;
    }
    String detail = volume + " is set aside with the last copy of the acknowledged writes " + lost;
    // After a rollback the proof still covers what this log knows to be committed, as long as both
    // sides have the entry to compare.
    boolean isComparable =
        log.firstIndex() <= log.commit()
            && others.stream().allMatch(other -> other.firstIndex() <= log.commit());
    if (isComparable && lost.intersects(log.committed())) {
      fleet.violated(Property.LAST_COPY, detail);
    } else if (fleet.copies.isRolledBack(Objects.requireNonNull(origins.get(lost.nextSetBit(0))))) {
      fleet.marks().on(Excuse.COPY_DISPLACES_ORIGINAL);
    } else {
      fleet.violated(Property.LAST_COPY, detail);
    }
  }
}
