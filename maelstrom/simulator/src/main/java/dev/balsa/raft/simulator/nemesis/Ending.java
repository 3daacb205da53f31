// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.Focus;
import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.host.TornWrites;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The end of a run. First a quorum is healed, and must serve again within a bounded time without
 * the others. Then they are, too: everybody must serve, come to hold the same, and every operation
 * must have ended as it was said to.
 */
public final class Ending<R> {
  /** In how many election timeouts every member must have served a write and a read. */
  private static final int LIVENESS_TIMEOUTS = 20;

  /** A silent learner is awaited for 30 more before a torn entry is dropped. */
  private static final int LEARNER_TIMEOUTS = 30;

  /** How many elections that may take. */
  private static final int LIVENESS_TERMS = 20;

  /** In how many election timeouts after that all must hold the same. */
  private static final int CONVERGENCE_TIMEOUTS = 20;

  /** How often, and how far apart, the disks are read to see whether all repairs have ended. */
  private static final int REPAIR_LOOKS = 60;

  private static final long REPAIR_LOOK_NANOS = 1_000_000_000;

  /** For the last retries of session clients, and a few tests of expiry. */
  private static final long SESSION_TEST_NANOS = 50_000_000_000L;

  private static final long RETRY_NANOS = 20_000_000;

  private final World<R> world;
  private final Nemesis nemesis;

  public Ending(World<R> world, Nemesis nemesis) {
    this.world = world;
    this.nemesis = nemesis;
  }

  public void check() {
    if (world.verdict().violation() != null) {
      return;
    }
    if (!world.mustRecover()) {
      nemesis.healAllBut(List.of());
      if (world.repairs() && !recoversOrExplains()) {
        return;
      }
    } else if (!recovers()) {
      return;
    }
    if (!await(
        world.timeouts(CONVERGENCE_TIMEOUTS), () -> world.checkers().operations().open() == 0)) {
      world.violated(
          Property.OUTCOMES, world.checkers().operations().open() + " operations never ended");
      return;
    }
    compareDisks();
    world.shards().checkHistories();
    world.checkers().operations().checkAgainst(world.checkers().machines().commands().values());
  }

  /** After any corruption: the cluster recovers if it can, and otherwise says what is missing. */
  private boolean recoversOrExplains() {
    RepairOutcome outcome = new RepairOutcome(world);
    outcome.restartAll();
    if (outcome.isRepairable()) {
      return recovers();
    }
    boolean isQuorumLost = outcome.isQuorumLost();
    List<Probe> probes = world.members().stream().map(Probe::new).toList();
    probes.forEach(Probe::write);
    boolean serves =
        await(
            world.timeouts(LIVENESS_TIMEOUTS), () -> probes.stream().anyMatch(probe -> probe.done));
    probes.forEach(probe -> probe.done = true);
    if (serves && isQuorumLost) {
      world.violated(
          Property.IDENTITY, "the cluster serves, and no quorum has kept its state. " + picture());
    } else if (!serves) {
      world.marks().on(isQuorumLost ? Situation.QUORUM_LOST : Situation.DATA_LOST);
      if (!await(world.timeouts(LIVENESS_TIMEOUTS), outcome::isExplained)) {
        world.violated(Property.LIVENESS, "no member reports what is missing. " + picture());
      }
    }
    return world.verdict().violation() == null;
  }

  /** Waits for the scrub to find what no start or read has, and for all repairs to end. */
  private boolean endsRepaired() {
    RepairOutcome outcome = new RepairOutcome(world);
    String unfinished = outcome.unfinished();
    for (int i = 0;
        i < REPAIR_LOOKS && unfinished != null && world.verdict().violation() == null;
        i++) {
      await(REPAIR_LOOK_NANOS, () -> false);
      unfinished = outcome.unfinished();
    }
    if (unfinished != null) {
      world.violated(Property.CONVERGENCE, unfinished + picture());
    }
    return world.verdict().violation() == null;
  }

  /** Whether everybody serves again, and comes to hold the same. */
  private boolean recovers() {
    Minority<R> minority = new Minority<>(world, nemesis);
    minority.leaveBehind();
    if (world.repairs()) {
      new RepairOutcome(world).maybeWithdrawRestores(id -> !minority.contains(world.member(id)));
    }
    // A quorum that is right to wait has to serve once the others are back.
    if (!serves("the healed quorum", member -> !minority.contains(member))
        && world.verdict().violation() != null) {
      return false;
    }
    minority.heal();
    if (!serves("the healed cluster", member -> true)) {
      return false;
    }
    // A readmission takes an election and two changes of membership, one after the other.
    long sessionNanos = world.focus() == Focus.SESSIONS ? SESSION_TEST_NANOS : 0;
    if (!await(
        world.timeouts(3 * LIVENESS_TIMEOUTS) + sessionNanos, world.shards()::haveRecovered)) {
      world.violated(
          Property.LIVENESS,
          "a group neither serves nor is deleted." + world.shards().describeStuck());
      return false;
    }
    if (world.repairs() && !endsRepaired()) {
      return false;
    }
    if (!await(world.timeouts(CONVERGENCE_TIMEOUTS), this::isQuiet)) {
      world.violated(
          Property.CONVERGENCE, "the members do not come to hold the same. " + picture());
      return false;
    }
    compareLogs();
    compareStates();
    if (!await(world.timeouts(CONVERGENCE_TIMEOUTS), this::areCheckpointsReleased)) {
      world.violated(Property.BOUNDED_RESOURCES, "a checkpoint is never released. " + picture());
    }
    return world.verdict().violation() == null;
  }

  /**
   * Whether each of these serves a write and a read soon, and after few elections. If not, that is
   * a violation, unless they wait for an absent voter.
   */
  private boolean serves(String who, Predicate<SimulatedMember<R>> isHealed) {
    long term = world.checkers().terms().highest();
    // Those who are no members need not serve; which they are may change yet.
    List<Probe> probes = world.members().stream().filter(isHealed).map(Probe::new).toList();
    probes.forEach(Probe::write);
    BooleanSupplier haveServed =
        () -> probes.stream().allMatch(probe -> probe.done || !probe.mustServe());
    boolean awaitsLearner = mayAwaitLearner(isHealed);
    if (!await(
        world.timeouts(LIVENESS_TIMEOUTS + (awaitsLearner ? LEARNER_TIMEOUTS : 0)), haveServed)) {
      if (new TornWrites(world).excusesWait(each -> isHealed.test(world.member(each.id())))) {
        probes.forEach(probe -> probe.done = true);
        return false;
      }
      world.violated(
          Property.LIVENESS,
          "not every member of " + who + " served a write and a read. " + picture());
    }
    probes.forEach(probe -> probe.done = true);
    long elections = world.checkers().terms().highest() - term;
    // Without PreVote, each election timeout of the wait for a learner can use up a term.
    boolean campaignsMeanwhile = awaitsLearner && !world.options().preVote();
    if (elections > LIVENESS_TERMS + (campaignsMeanwhile ? LEARNER_TIMEOUTS : 0)) {
      world.violated(
          Property.BOUNDED_TERMS, who + " used up " + elections + " terms before it served");
    }
    return world.verdict().violation() == null;
  }

  private boolean mayAwaitLearner(Predicate<SimulatedMember<R>> isHealed) {
    return world.members().stream().anyMatch(member -> member.disk().volume().wasReordered())
        && world.members().stream()
            .filter(SimulatedMember::isUp)
            .flatMapToLong(member -> Arrays.stream(member.view().membership().learners().toArray()))
            .mapToObj(world::member)
            .anyMatch(learner -> !isHealed.test(learner) || !world.isSound(learner.id()));
  }

  /** Lets time pass until this holds; false if it does not in time, or something else is wrong. */
  private boolean await(long nanos, BooleanSupplier condition) {
    return world.await(nanos, Settings.TICK_NANOS, condition)
        && world.verdict().violation() == null;
  }

  /** Writes, then reads, at one member, again and again until both succeeded. */
  private final class Probe {
    private final SimulatedMember<R> member;
    private boolean wrote;
    private boolean done;

    Probe(SimulatedMember<R> member) {
      this.member = member;
    }

    boolean mustServe() {
      return world.survivors().contains(member);
    }

    void write() {
      if (wrote) {
        world.clients().read(member.id(), this::onEnded);
      } else {
        world.clients().write(member.id(), this::onEnded);
      }
    }

    private void onEnded(boolean succeeded) {
      done |= succeeded && wrote;
      wrote |= succeeded;
      if (!done) {
        world.schedule(RETRY_NANOS, this::write);
      }
    }
  }

  private boolean areCheckpointsReleased() {
    return world.survivors().stream()
        .allMatch(member -> !member.isUp() || member.machine().unreleasedCheckpoints() == 0);
  }

  private boolean isQuiet() {
    if (world.configuration().isJoint()) {
      return false;
    }
    Status first = world.survivors().get(0).status();
    for (SimulatedMember<R> member : world.survivors()) {
      Status status = member.status();
      boolean isSame =
          status.last().equals(first.last())
              && status.appliedIndex() == status.last().index()
              && status.durableIndex() == status.last().index()
              && status.hardState().term() == first.hardState().term();
      if (!isSame) {
        return false;
      }
    }
    return true;
  }

  private void compareLogs() {
    Observed first = world.survivors().get(0).observed();
    for (SimulatedMember<R> member : world.survivors()) {
      MemberLog one = first.acknowledged();
      MemberLog other = member.observed().acknowledged();
      long from = Math.max(one.firstIndex(), other.firstIndex());
      if (one.lastIndex() != other.lastIndex()) {
        world.violated(
            Property.CONVERGENCE, first + " and " + member.observed() + " end differently");
      }
      for (long index = from; index <= one.lastIndex(); index++) {
        if (!one.entry(index).equals(other.entry(index))) {
          world.violated(
              Property.CONVERGENCE, first + " and " + member.observed() + " differ at " + index);
          return;
        }
      }
    }
  }

  private void compareStates() {
    ObservedStateMachine<R> first = world.survivors().get(0).machine();
    for (SimulatedMember<R> member : world.survivors()) {
      if (member.machine().lastApplied() != first.lastApplied()) {
        world.violated(
            Property.STATE_MACHINE_SAFETY,
            member.observed()
                + " ends at index "
                + member.machine().lastApplied()
                + ", "
                + world.survivors().get(0).observed()
                + " at "
                + first.lastApplied());
      }
      try {
        member.machine().compare();
      } catch (RuntimeException e) {
        world.violated(Property.NO_FAILURE, member.observed() + " threw " + Verdict.describe(e));
      }
    }
  }

  private void compareDisks() {
    for (SimulatedMember<R> member : world.survivors()) {
      if (!member.disk().isDoubtful() && member.isRunning() && member.repair().isIntact()) {
        world.inspect(member);
      }
    }
  }

  private String picture() {
    StringBuilder text = new StringBuilder();
    for (SimulatedMember<R> member : world.survivors()) {
      text.append("\n  m").append(member.id()).append(' ');
      text.append(member.isRunning() ? member.view().picture() : "is down");
      if (world.repairs() && member.isUp()) {
        text.append(" as ").append(member.status().self()).append(member.host().repairs());
      }
    }
    return world.repairs() ? text + "\n  " + world.configuration() : text.toString();
  }
}
