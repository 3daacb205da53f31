// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * One seed of an {@code operator} profile. The operator makes one mistake after another, and undoes
 * each; then the cluster must serve all its data again before the next.
 */
@NullMarked
public final class OperatorRun {
  /** The group that every member has. */
  static final long MAIN = 1;

  private enum Mistake {
    EMPTY_MEMBERS,
    EMPTY_ALL_AND_CORRUPT_ONE,
    EMPTY_AND_JOIN,
    EMPTY_QUORUM_BEHIND_PARTITION,
    EMPTY_QUORUM_BESIDE_OTHER_CLUSTER,
    COPIES_BESIDE_ORIGINALS,
    COPIES_IN_PLACE,
    RESTORED_EARLIER_STARTS,
    RESTORED_BACKUPS,
    SWAPPED_DIRECTORIES,
    SHARD_FOUNDED_TWICE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** The clients' operations, the elections and the crashes, in figures. */
  public record Figures(
      long acknowledged, long reads, long refused, long unknown, long leaders, long crashes) {}

  private final Fleet fleet;
  private final SeededRandom chance;
  private final Clients clients;
  private final Recovery recovery;
  private final Turbulence turbulence;
  private final DirectoryMistakes directories;
  private final List<String> mistakes = new ArrayList<>();
  private long lastGroup;

  /**
   * A cluster that has not started.
   *
   * @throws IllegalArgumentException if there are fewer than three members
   */
  public OperatorRun(SeededRandom seed, int members) {
    if (members < 3) {
      throw new IllegalArgumentException(
          "the operator profiles need at least 3 members (members=" + members + ")");
    }
    this.fleet = new Fleet(seed, members);
    this.chance = seed.fork("mistakes");
    this.clients = new Clients(fleet);
    this.recovery = new Recovery(fleet, clients);
    this.turbulence = new Turbulence(fleet);
    this.directories = new DirectoryMistakes(fleet, recovery, turbulence);
  }

  /** Makes mistakes until this time, a violation, or the vote of an undetected older copy. */
  public void run(long durationNanos) {
    found();
    while (fleet.scheduler.now() < durationNanos
        && fleet.verdict.violation() == null
        && fleet.copies.rolledBackMembers() == 0) {
      Mistake mistake = Mistake.values()[chance.below(Mistake.values().length)];
      mistakes.add(mistake.toString());
      fleet.trace.note("mistake", 0, mistake.toString());
      actionOf(mistake).run();
      recovery.requireServed("after " + mistake + ", with every real disk back");
    }
  }

  private void found() {
    lastGroup = chance.between(MAIN, MAIN + 1);
    fleet.trace.note(
        "settings",
        0,
        "groups %s, requireAllFounders %s, groups added late %s, %s"
            .formatted(lastGroup, fleet.requiresAllFounders, fleet.addsGroupsLate, fleet.options));
    for (Machine machine : fleet.homes()) {
      for (long group = MAIN; group <= lastGroup; group++) {
        machine.groups.put(group, new Machine.Placement(fleet.founders, false));
      }
      machine.mount(fleet.emptyVolume(machine.address, Fleet.CLUSTER));
    }
    clients.begin();
    recovery.requireServed("in a new cluster");
  }

  private Runnable actionOf(Mistake mistake) {
    return switch (mistake) {
      case EMPTY_MEMBERS -> directories::emptyAny;
      case EMPTY_ALL_AND_CORRUPT_ONE -> directories::emptyAllAndCorruptOne;
      case EMPTY_AND_JOIN -> directories::emptyAndJoin;
      case EMPTY_QUORUM_BEHIND_PARTITION -> directories::emptyQuorumBehindPartition;
      case EMPTY_QUORUM_BESIDE_OTHER_CLUSTER -> directories::emptyQuorumBesideOtherCluster;
      case COPIES_BESIDE_ORIGINALS -> directories::copyBeside;
      case COPIES_IN_PLACE -> directories::copyInPlace;
      case RESTORED_EARLIER_STARTS -> directories::restoreEarlierStarts;
      case RESTORED_BACKUPS -> directories::restoreBackups;
      case SWAPPED_DIRECTORIES -> directories::swap;
      case SHARD_FOUNDED_TWICE ->
          () -> new ShardMistake(fleet, recovery, turbulence, ++lastGroup).make(chance);
    };
  }

  public Trace trace() {
    return fleet.trace;
  }

  public Verdict verdict() {
    return fleet.verdict;
  }

  public Marks marks() {
    return fleet.marks;
  }

  public long nowNanos() {
    return fleet.scheduler.now();
  }

  /** The names of the mistakes that were made, in order. */
  public List<String> mistakes() {
    return mistakes;
  }

  public Figures figures() {
    long unknown = clients.calls - clients.acknowledged - clients.reads - clients.refused;
    return new Figures(
        clients.acknowledged,
        clients.reads,
        clients.refused,
        unknown,
        fleet.foundings.leaders(),
        fleet.crashes);
  }
}
