// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.simulator.cluster.Callers;
import dev.balsa.raft.simulator.cluster.Callers.Connection;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.MemberFaults;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Clients offer more commands than the state machines apply, while members fail. If the service
 * allows {@link Callers}, two loud ones share that load, and quiet ones must be served beside them.
 */
@NullMarked
public final class ApplyStories extends Story {
  private static final long SECOND = 1_000_000_000;
  private static final long COMMAND_NANOS = 200_000_000;

  private static final long LAST_FAULT_SECONDS = 25;

  private static final long LOAD_SECONDS = 50;

  /** The commands wait in front of the log, which holds only a few of each member. */
  private static final long MAX_BACKLOG_SECONDS = 8;

  private static final long RECOVERY_SECONDS = 5;

  private static final int QUIET_CALLERS = 3;

  /** The log holds a costly command or two of each member, and nothing overtakes those. */
  private static final long QUIET_MILLIS = 2_500;

  /** After a fault, the time for an election and for the commands that it has held up. */
  private static final long FAILOVER_NANOS = 4 * SECOND;

  /** A line leaves a sixteenth of its length to others, which in a smaller inbox may be nothing. */
  private static final int MIN_SHARED_INBOX = 128;

  private final Connection loud = new Connection();
  private @Nullable Callers<?> callers;
  private long disturbedUntil;
  private long served;
  private boolean isServedAfterLoad;

  /** Each member's {@code apply} takes 200 ms for a command, and gets 2 to 6 times too many. */
  public boolean overload() {
    // A single apply worker runs all its tasks in one step, in which no simulated time passes.
    SimulatedMember<?> leader = settledLeader();
    if (!world.marks().allows(world.options().applyThreads() != 1, Withheld.SLOW_APPLY)
        || leader == null) {
      return false;
    }
    for (SimulatedMember<?> member : world.members()) {
      member.hosted().commandNanos = COMMAND_NANOS;
      member.hosted().isCheap = Callers::isCheap;
      repairLater(() -> member.hosted().commandNanos = 0);
    }
    world.clients().setQuiet(true);
    repairLater(() -> world.clients().setQuiet(false));
    long end = world.scheduler().now() + LOAD_SECONDS * SECOND;
    callers = Callers.start(world, leader.id());
    if (callers != null) {
      startCallers(callers, leader, end);
    }
    load(COMMAND_NANOS / chance.between(2, 6), end);
    for (int i = 0; i < 2; i++) {
      after(chance.between(0, LAST_FAULT_SECONDS * SECOND), this::strike);
    }
    return true;
  }

  private void startCallers(Callers<?> all, SimulatedMember<?> leader, long end) {
    if (chance.oneIn(2)) {
      // So that commands queue for the session's window, until the next leader raises the limit.
      SessionLimits limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(8));
      all.changeLimits(leader.id(), limits.withMaxUnacknowledged(8));
    }
    for (int i = 0; i < QUIET_CALLERS; i++) {
      Connection quiet = new Connection();
      after(chance.between(0, SECOND), () -> callQuietly(all, quiet, end));
    }
  }

  /** At the member that has applied the most. One that has fallen behind stays so under load. */
  private void callQuietly(Callers<?> all, Connection quiet, long end) {
    long start = world.scheduler().now();
    if (start >= end) {
      return;
    }
    // As a step, so that a reply after the scenario's end is not judged.
    Consumer<@Nullable Throwable> check = failure -> after(0, () -> checkQuiet(start, failure));
    world.members().stream()
        .filter(SimulatedMember::isRunning)
        .max(
            Comparator.<SimulatedMember<?>>comparingLong(member -> member.view().applied())
                .thenComparing(ApplyStories::takesClients))
        .ifPresent(at -> all.proposeCheap(at.id(), quiet, check));
    after(SECOND, () -> callQuietly(all, quiet, end));
  }

  /** The lag is measured in rounds, so a member that has just caught up refuses for one more. */
  private static boolean takesClients(SimulatedMember<?> member) {
    return member.nodes().stream().noneMatch(node -> node.condition().has(Limit.APPLY_BEHIND));
  }

  private void checkQuiet(long start, @Nullable Throwable failure) {
    if (start < disturbedUntil) {
      return;
    }
    if (world.options().inboxCapacity() < MIN_SHARED_INBOX
        && String.valueOf(failure).contains("inboxCapacity")) {
      world.marks().on(Excuse.SMALL_INBOX);
      return;
    }
    long millis = Duration.ofNanos(world.scheduler().now() - start).toMillis();
    require(failure == null, "beside loud callers, a quiet one gets " + failure);
    require(millis <= QUIET_MILLIS, "beside loud callers, a quiet one waits " + millis + " ms");
  }

  private void strike() {
    Fault isolation = (cluster, own) -> NetworkFaults.isolate(cluster, cluster.anyMember(own));
    List<Fault> faults =
        List.of(MemberFaults::crash, MemberFaults::leaderCrash, MemberFaults::pause, isolation);
    Runnable repair = faults.get(chance.below(faults.size())).begin(world, chance);
    if (repair != null) {
      long nanos = chance.between(0, 2 * SECOND);
      disturbedUntil = Math.max(disturbedUntil, world.scheduler().now() + nanos + FAILOVER_NANOS);
      repairLater(repair);
      after(nanos, repair);
    }
  }

  private void load(long pauseNanos, long end) {
    if (world.scheduler().now() >= end) {
      checkGoodput();
      probe(end + RECOVERY_SECONDS * SECOND);
      return;
    }
    long member = world.anyMember(chance).id();
    Consumer<@Nullable Throwable> count = failure -> served += failure == null ? 1 : 0;
    if (callers == null) {
      world.clients().write(member, isServed -> served += isServed ? 1 : 0);
    } else if (chance.oneIn(2)) {
      callers.execute(member, count);
    } else {
      callers.proposeCostly(member, loud, count);
    }
    checkBacklog();
    after(pauseNanos, () -> load(pauseNanos, end));
  }

  private void checkBacklog() {
    long backlog =
        world.members().stream()
            .filter(SimulatedMember::isUp)
            .mapToLong(member -> member.view().commit() - member.view().applied())
            .min()
            .orElse(0);
    require(
        backlog * COMMAND_NANOS <= MAX_BACKLOG_SECONDS * SECOND,
        "under overload every member has " + backlog + " or more entries to apply");
  }

  private void checkGoodput() {
    long capacity = LOAD_SECONDS * SECOND / COMMAND_NANOS;
    require(
        2 * served >= capacity,
        "under overload " + served + " commands succeed, and the capacity is " + capacity);
  }

  private void probe(long deadline) {
    if (!isServedAfterLoad) {
      require(
          world.scheduler().now() <= deadline,
          "no new command is served within " + RECOVERY_SECONDS + " s after an overload");
      world
          .clients()
          .write(world.anyMember(chance).id(), isServed -> isServedAfterLoad |= isServed);
      after(LOOK_AGAIN, () -> probe(deadline));
    }
  }
}
