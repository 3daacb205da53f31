// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An operator makes this mistake and undoes it; then the cluster must serve all its data again. */
@NullMarked
public enum Mistake implements Fault {
  EMPTY_MEMBERS(DirectoryMistakes::emptyAny),
  EMPTY_ALL_AND_CORRUPT_ONE(DirectoryMistakes::emptyAllAndCorruptOne),
  EMPTY_AND_JOIN(DirectoryMistakes::emptyAndJoin),
  EMPTY_QUORUM_BEHIND_PARTITION(DirectoryMistakes::emptyQuorumBehindPartition),
  EMPTY_QUORUM_BESIDE_OTHER_CLUSTER(DirectoryMistakes::emptyQuorumBesideOtherCluster),
  COPIES_BESIDE_ORIGINALS(DirectoryMistakes::copyBeside),
  COPIES_IN_PLACE(DirectoryMistakes::copyInPlace),
  RESTORED_EARLIER_STARTS(DirectoryMistakes::restoreEarlierStarts),
  RESTORED_BACKUPS(DirectoryMistakes::restoreBackups),
  SWAPPED_DIRECTORIES(DirectoryMistakes::swap),
  SHARD_FOUNDED_TWICE(DirectoryMistakes::foundShardTwice);

  /** The group that every member has. */
  static final long MAIN = 1;

  @SuppressWarnings("ImmutableEnumChecker") // Method references without state.
  private final Consumer<DirectoryMistakes> action;

  Mistake(Consumer<DirectoryMistakes> action) {
    this.action = action;
  }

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
    action.accept(new DirectoryMistakes(fleet, chance));
    fleet.recovery.requireServed("after " + name + ", with every real disk back");
    return BY_ITSELF;
  }
}
