// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.host.Machine;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** What the exemptions need to know about one seed's processes of the old release. */
@NullMarked
public final class OldProcesses {
  private record Leader(long group, Machine machine, int boot) {}

  private final Map<Long, Machine> machines = new HashMap<>();
  private final Set<Long> afterReordering = new HashSet<>();
  private final Set<Leader> leaders = new HashSet<>();

  /** Called before each action of an old process. */
  public void observe(Machine machine) {
    machines.put(machine.id(), machine);
    if (machine.disk().volume().wasReordered()) {
      afterReordering.add(machine.id());
    }
    machine.nodes().stream()
        .filter(node -> node.status().role() == RoleType.LEADER)
        .forEach(node -> leaders.add(new Leader(node.group(), machine, machine.boot())));
  }

  /** Whether one has run on this machine after a power cut had reordered a write there. */
  boolean hasOpenedReorderedDisk(long machine) {
    return afterReordering.contains(machine);
  }

  /** Counts a machine's previous process too, because the drill restarts voters as its test. */
  boolean hasLed(long group) {
    return leaders.stream()
        .anyMatch(
            leader -> leader.group() == group && leader.machine().boot() <= leader.boot() + 1);
  }

  /** Whether this machine runs the old release, and its replica has none of these members. */
  boolean knowsNoneOf(long id, long group, List<Long> members) {
    Machine machine = machines.get(id);
    return machine != null
        && Releases.oldMachines().contains(id)
        && machine.node(group).stream()
            .anyMatch(node -> members.stream().noneMatch(node.status().membership()::contains));
  }
}
