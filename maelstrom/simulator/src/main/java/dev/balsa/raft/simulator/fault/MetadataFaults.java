// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.disk.Damage;
import dev.balsa.raft.simulator.disk.MetadataCorruption;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Corrupts the end file, the state file or a configuration entry of one member, or of all. */
@NullMarked
public final class MetadataFaults {
  private MetadataFaults() {}

  public static @Nullable Runnable corruptEndFile(World<?> world, SeededRandom random) {
    Damage damage = RepairFaults.DAMAGES.get(random.below(RepairFaults.DAMAGES.size()));
    return inject(world, random, (member, files) -> files.corruptEndFile(damage));
  }

  /** Mostly hits one of its two copies, which is always the same one on a member. */
  public static @Nullable Runnable corruptStateFile(World<?> world, SeededRandom random) {
    boolean hitsBoth = random.oneIn(4);
    return inject(
        world,
        random,
        (member, files) ->
            hitsBoth
                ? files.loseStateFile()
                : files.corruptStateCopy(member.chance().fork("state copy").below(2)));
  }

  public static @Nullable Runnable corruptConfiguration(World<?> world, SeededRandom random) {
    return inject(
        world,
        random,
        (member, files) -> {
          MemberLog log = member.observed().acknowledged();
          List<Entry> entries =
              LongStream.rangeClosed(log.firstIndex(), log.lastIndex())
                  .mapToObj(log::entry)
                  .filter(entry -> entry.type() == EntryType.CONFIGURATION)
                  .toList();
          return !entries.isEmpty()
              && files.corruptConfiguration(entries.get(random.below(entries.size())));
        });
  }

  /** A running member overwrites both files without reading them, so each victim restarts. */
  private static @Nullable Runnable inject(
      World<?> world,
      SeededRandom random,
      BiPredicate<SimulatedMember<?>, MetadataCorruption> fault) {
    List<SimulatedMember<?>> victims =
        random.oneIn(2) ? Victims.shuffled(world, random) : List.of(Victims.often(world, random));
    boolean hasHit = false;
    for (SimulatedMember<?> member : victims) {
      if (!member.hasStopped()
          && !member.repair().isOlderCopy()
          && member.observed().acknowledged() != null
          && fault.test(member, new MetadataCorruption(member.disk(), random))) {
        hasHit = true;
        member.crash(CrashMode.KEEP_ALL);
      }
    }
    return hasHit ? Fault.BY_ITSELF : null;
  }
}
