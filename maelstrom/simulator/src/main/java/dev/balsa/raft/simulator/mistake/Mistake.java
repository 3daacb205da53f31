// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An operator makes this mistake and undoes it; then the cluster must serve all its data again. */
@NullMarked
public enum Mistake implements Fault {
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

  /** The group that every member has. */
  static final long MAIN = 1;

  /** Lets time pass until the cluster serves again. */
  @Override
  public @Nullable Runnable begin(Cluster<?> cluster, SeededRandom chance) {
    if (!(cluster instanceof Fleet fleet)) {
      return null;
    }
    if (fleet.copies.rolledBackMembers() > 0) {
      fleet.marks().on(Excuse.ENDS_AFTER_COPY);
      return null;
    }
    String name = name().toLowerCase(Locale.ROOT).replace('_', '-');
    fleet.trace().note("mistake", 0, name);
    actionOf(fleet, chance).run();
    fleet.recovery.requireServed("after " + name + ", with every real disk back");
    return BY_ITSELF;
  }

  private Runnable actionOf(Fleet fleet, SeededRandom chance) {
    Turbulence turbulence = new Turbulence(fleet, chance.fork("turbulence"));
    DirectoryMistakes directories = new DirectoryMistakes(fleet, turbulence, chance);
    return switch (this) {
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
          () -> new ShardMistake(fleet, fleet.recovery, turbulence, ++fleet.lastGroup).make(chance);
    };
  }
}
