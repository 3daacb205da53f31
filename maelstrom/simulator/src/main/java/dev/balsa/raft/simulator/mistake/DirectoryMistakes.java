// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Mistakes with data directories. Each lasts a while, and ends with the real disks in place. */
@NullMarked
public final class DirectoryMistakes {
  private final Fleet fleet;

  private final Turbulence turbulence;
  private final SeededRandom chance;

  /** The volumes that the operator has taken out, by machine. */
  private final Map<Site, TrackedVolume> originals = new LinkedHashMap<>();

  /** The originals that were not returned, because the other volume had taken over. */
  private final Map<Site, TrackedVolume> withheld = new LinkedHashMap<>();

  /** The groups that had no intact quorum once an outdated original was back. */
  private final List<Long> stranded = new ArrayList<>();

  private DirectoryMistakes(Fleet fleet, SeededRandom chance) {
    this.fleet = fleet;

    this.turbulence = new Turbulence(fleet, chance.fork("turbulence"));
    this.chance = chance;
  }

  /** The operator makes this mistake and undoes it; then the cluster must serve all its data. */
  public static Fault mistake(Consumer<DirectoryMistakes> mistake) {
    return (cluster, chance) -> {
      if (!(cluster instanceof Fleet fleet)) {
        return null;
      }
      if (fleet.copies.rolledBackMembers() > 0) {
        fleet.marks().on(Excuse.ENDS_AFTER_COPY);
        fleet.marks().withhold(Withheld.AFTER_OLDER_COPY);
        return null;
      }
      DirectoryMistakes operator = new DirectoryMistakes(fleet, chance);
      mistake.accept(operator);
      fleet.recovery.requireServed(
          "after a mistake, with every real disk back", operator::returnWithheldDisks);
      return Fault.BY_ITSELF;
    };
  }

  /** Between {@code least} and {@code most} of the members' machines, in random order. */
  private List<Site> choose(int least, int most) {
    List<Site> left = new ArrayList<>(fleet.members());
    List<Site> chosen = new ArrayList<>();
    for (long count = chance.between(least, most); count > 0; count--) {
      chosen.add(left.remove(chance.below(left.size())));
    }
    return chosen;
  }

  private List<Site> anySet() {
    return choose(1, fleet.members().size());
  }

  private List<Site> quorumButNotAll() {
    return choose(fleet.minority() + 1, fleet.members().size() - 1);
  }

  private List<Site> allBut(List<Site> some) {
    return fleet.members().stream().filter(machine -> !some.contains(machine)).toList();
  }

  private void replace(Site machine, TrackedVolume other) {
    originals.putIfAbsent(machine, machine.volume());
    machine.mount(other);
  }

  private void empty(List<Site> machines, String cluster) {
    machines.forEach(machine -> replace(machine, fleet.emptyVolume(machine.id(), cluster)));
  }

  /** Any set of members starts with empty volumes, at times while the others restart. */
  public void emptyAny() {
    List<Site> emptied = anySet();
    if (chance.oneIn(2)) {
      fleet.members().forEach(machine -> machine.crash(CrashMode.KEEP_ALL));
    }
    empty(emptied, Volume.CLUSTER);
    turbulence.last();
    fleet.recovery.requireAccidentStops(allBut(emptied));
    returnDisks();
  }

  /**
   * All are emptied. The first real disk to return has a corrupt state file, so it needs a proof.
   */
  public void emptyAllAndCorruptOne() {
    List<Site> all = choose(fleet.members().size(), fleet.members().size());
    TrackedVolume first = all.get(0).volume();
    empty(all, Volume.CLUSTER);
    turbulence.last();
    if (fleet.options().repair()) {
      first.corruptStateFile();
    }
    returnDisks();
  }

  /** One member is emptied and told to join, while all restart. It must not stay unnoticed. */
  public void emptyAndJoin() {
    Site emptied = choose(1, 1).get(0);
    Map<Long, Site.Placement> before = new TreeMap<>(emptied.groups);
    emptied.groups.replaceAll((group, was) -> new Site.Placement(was.members(), true));
    fleet.members().forEach(machine -> machine.crash(CrashMode.KEEP_ALL));
    empty(List.of(emptied), Volume.CLUSTER);
    if (fleet.options().repair()) {
      fleet.recovery.requireServed("after one member was emptied");
    } else {
      turbulence.last();
    }
    emptied.groups.putAll(before);
    returnDisks();
  }

  /** A quorum is emptied, and cannot reach the rest; in half of the cases only after a moment. */
  public void emptyQuorumBehindPartition() {
    List<Site> emptied = quorumButNotAll();
    empty(emptied, Volume.CLUSTER);
    fleet.pass(chance.oneIn(2) ? 0 : chance.between(0, fleet.timeouts(3)));
    Runnable mend = fleet.partition(emptied);
    turbulence.last();
    mend.run();
    if (!chance.oneIn(4)) {
      fleet.recovery.requireAccidentStops(allBut(emptied));
    }
    returnDisks();
  }

  /** A quorum is emptied beside members of another cluster, which then become unreachable. */
  public void emptyQuorumBesideOtherCluster() {
    List<Site> emptied = quorumButNotAll();
    empty(allBut(emptied), "another cluster");
    empty(emptied, Volume.CLUSTER);
    fleet.pass(chance.between(0, fleet.timeouts(10)));
    Runnable mend = fleet.partition(emptied);
    turbulence.last();
    mend.run();
    returnDisks();
  }

  /** Copies run at other addresses beside their originals, as in a test of backups. */
  public void copyBeside() {
    List<Site> copied = anySet();
    for (Site home : copied) {
      fleet.spareOf(home).groups.putAll(home.groups);
      fleet.spareOf(home).mount(fleet.copyOf(home.volume()));
    }
    turbulence.last();
    fleet.recovery.requireServed("while copies run beside their originals");
    for (Site home : copied) {
      fleet.spareOf(home).mount(null);
      fleet.spareOf(home).groups.clear();
    }
  }

  /** Members are stopped, and start again from fresh copies of their directories. */
  public void copyInPlace() {
    for (Site machine : anySet()) {
      machine.crash(CrashMode.KEEP_ALL);
      replace(machine, fleet.copyOf(machine.volume()));
    }
    turbulence.last();
    returnDisks();
  }

  /** Members restart and take part, and are then restored from backups of before the restart. */
  public void restoreEarlierStarts() {
    Map<Site, TrackedVolume> backups = new LinkedHashMap<>();
    fleet.marks().withhold(Withheld.MAJORITY_ROLLBACK);
    for (Site machine : choose(1, fleet.minority())) {
      backups.put(machine, fleet.copyOf(machine.volume()));
      machine.crash(CrashMode.KEEP_ALL);
    }
    fleet.recovery.requireServed("after a restart");
    backups.forEach(this::replace);
    turbulence.last();
    returnDisks();
  }

  /** Any members are restored from backups, often of the current run, which peers cannot detect. */
  public void restoreBackups() {
    Map<Site, TrackedVolume> backups = new LinkedHashMap<>();
    anySet().forEach(machine -> backups.put(machine, fleet.copyOf(machine.volume())));
    turbulence.last();
    backups.forEach(this::replace);
    turbulence.last();
    returnDisks();
  }

  public void foundShardTwice() {
    new ShardMistake(fleet, turbulence, ++fleet.lastGroup).make(chance);
  }

  /** Two or more members get each other's volumes. */
  public void swap() {
    List<Site> swapped = choose(2, fleet.members().size());
    List<TrackedVolume> volumes = swapped.stream().map(Site::volume).toList();
    for (int i = 0; i < swapped.size(); i++) {
      swapped.get(i).mount(volumes.get((i + 1) % volumes.size()));
    }
    turbulence.last();
    for (int i = 0; i < swapped.size(); i++) {
      swapped.get(i).mount(volumes.get(i));
    }
  }

  /**
   * Returns the originals one by one. Where the other volume has rightly taken over, that one is
   * the real disk now; the operator then returns the old one only to a minority that can repair it.
   */
  private void returnDisks() {
    long mayBeOld =
        fleet.options().repair() ? fleet.minority() - fleet.copies.rolledBackMembers() : 0;
    mayBeOld -= originals.values().stream().filter(volume -> volume.isCorrupt).count();
    long maxPause = chance.oneIn(4) ? 0 : fleet.timeouts(15);
    for (Map.Entry<Site, TrackedVolume> each : originals.entrySet()) {
      Site machine = each.getKey();
      boolean hasTakenOver =
          fleet.copies.isOutdated(each.getValue()) && !machine.volume().hasPromisedWhileOutdated;
      if (!hasTakenOver) {
        machine.mount(each.getValue());
        if (fleet.copies.isOutdated(each.getValue())) {
          machine.groups.keySet().stream().filter(this::lacksQuorum).forEach(stranded::add);
        }
      } else if (fleet.marks().allows(mayBeOld > 0, Withheld.MAJORITY_ROLLBACK)
          && chance.oneIn(2)) {
        mayBeOld--;
        fleet.marks().on(Situation.OLD_DISK_RETURNS);
        machine.mount(each.getValue());
      } else {
        withheld.put(machine, each.getValue());
      }
      fleet.pass(chance.between(0, maxPause));
    }
    originals.clear();
  }

  /** Whether more than a minority of the mounted volumes are outdated, or lack this group. */
  private boolean lacksQuorum(long group) {
    return fleet.members().stream()
            .map(Site::volume)
            .filter(each -> fleet.copies.isOutdated(each) || !each.foundings.containsKey(group))
            .count()
        > fleet.minority();
  }

  /**
   * An original that its copy has outdated may return while another member is still being repaired.
   * The group must then wait for that member's own directory, so the operator returns it too.
   */
  private boolean returnWithheldDisks() {
    if (withheld.isEmpty() || stranded.stream().noneMatch(this::lacksQuorum)) {
      return false;
    }
    fleet.marks().on(Excuse.COPY_INTERRUPTS_REPAIR);
    withheld.forEach(Site::mount);
    return true;
  }
}
