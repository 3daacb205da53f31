// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.DatabaseFiles.Step;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Faults of a durable state machine's database. They skip a state machine in memory. */
@NullMarked
public final class DatabaseFaults {
  private DatabaseFaults() {}

  /** Kills a member in the middle of its next batch. */
  public static @Nullable Runnable crashInApply(Cluster<?> world, SeededRandom chance) {
    return crashIn(world, Step.APPLY, List.of(world.anyMember(chance)));
  }

  /** Kills members in the middle of their next flush, checkpoint or installation. */
  public static @Nullable Runnable crashInMaintenance(Cluster<?> world, SeededRandom chance) {
    Step step = List.of(Step.FLUSH, Step.CHECKPOINT, Step.INSTALL).get(chance.below(3));
    // With one group these calls are rare, and it is not known which member makes the next one.
    return crashIn(
        world,
        step,
        world.has(Feature.SHARDS)
            ? List.of(world.anyMember(chance))
            : List.copyOf(world.members()));
  }

  private static @Nullable Runnable crashIn(Cluster<?> world, Step step, List<Machine> members) {
    if (world.databases().isEmpty()) {
      return null;
    }
    members.forEach(member -> member.hosted().fatalStep = step);
    return () -> members.forEach(member -> member.hosted().fatalStep = null);
  }

  /** For a while a member's databases fail for a cause that passes, such as a full disk. */
  public static @Nullable Runnable passingFault(Cluster<?> world, SeededRandom chance) {
    Machine member = Victims.often(world, chance);
    if (!member.isUp() || world.databases().isEmpty()) {
      return null;
    }
    member.hosted().isStorageFailing = true;
    return () -> member.hosted().isStorageFailing = false;
  }

  /** Each member loses one open transaction with answered commands, and must replay them. */
  public static @Nullable Runnable lostTransaction(Cluster<?> world, SeededRandom chance) {
    if (world.databases().isEmpty()) {
      return null;
    }
    List<Machine> members = List.copyOf(world.members());
    members.forEach(member -> member.hosted().losesTransactionAfter = chance.logUniform(1, 4));
    return () -> members.forEach(member -> member.hosted().losesTransactionAfter = 0);
  }

  /** A member's database is deleted, and its log stays. */
  public static @Nullable Runnable lost(World<?> world, SeededRandom chance) {
    return replace(world, world.anyMember(chance), FileImage.EMPTY) ? Fault.BY_ITSELF : null;
  }

  /** A member's database is backed up now, and restored when the fault ends. */
  public static @Nullable Runnable older(World<?> world, SeededRandom chance) {
    SimulatedMember<?> member = world.anyMember(chance);
    FileImage backup = member.database().backup();
    return member.database().exists() ? () -> replace(world, member, backup) : null;
  }

  /** A member's database is overwritten. An operator deletes it when it does not open. */
  public static @Nullable Runnable corrupt(World<?> world, SeededRandom chance) {
    return change(world, world.anyMember(chance), DatabaseFiles::corrupt) ? Fault.BY_ITSELF : null;
  }

  private static boolean replace(World<?> world, SimulatedMember<?> member, FileImage content) {
    return change(world, member, files -> files.replace(content));
  }

  /** Only if a quorum keeps its state, which the member may have to fetch. */
  private static boolean change(
      World<?> world, SimulatedMember<?> member, Consumer<DatabaseFiles> fault) {
    boolean isAllowed =
        world.isOpen()
            && member.isUp()
            && member.database().exists()
            && world
                .marks()
                .allows(
                    world.isSound(member.id())
                        && world.operator().canGoOn(id -> id != member.id() && world.isSound(id)),
                    Withheld.DATABASE);
    if (isAllowed) {
      member.crash(CrashMode.KEEP_ALL);
      fault.accept(member.database());
      world.trace().note("other db", member.id(), 0, "");
    }
    return isAllowed;
  }
}
