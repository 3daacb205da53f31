// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.cluster.MembershipPlan;
import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** A fault of several steps, each some time after the one before; none once it has ended. */
public abstract class Story {
  /** Within how many election timeouts something happens of which a story says no more. */
  static final int SOMEDAY = 40;

  /** How long it is until a story looks again at how things are. */
  static final long LOOK_AGAIN = 500_000_000;

  /** A few messages, the writes that they wait for, and the turns of the members. */
  private static final long SLACK = 5 * Settings.TICK_NANOS;

  // Set when it begins.
  World<?> world;
  SeededRandom chance;

  private final List<Runnable> repairs = new ArrayList<>();
  private boolean ended;

  /**
   * The fault that runs a scenario on a new instance of its class.
   *
   * @param firstStep returns false if the scenario cannot run now
   */
  public static <S extends Story> Fault story(Supplier<S> instances, Predicate<S> firstStep) {
    return (cluster, chance) -> {
      if (!(cluster instanceof World<?> world)) {
        return null;
      }
      S story = instances.get();
      story.world = world;
      story.chance = chance;
      return firstStep.test(story) ? story::end : null;
    };
  }

  /** The same for a scenario that begins only when all members follow one leader, which it gets. */
  public static <S extends Story> Fault settled(
      Supplier<S> instances, BiConsumer<S, SimulatedMember<?>> firstStep) {
    return story(
        instances,
        story -> {
          SimulatedMember<?> leader = story.settledLeader();
          if (leader != null) {
            firstStep.accept(story, leader);
          }
          return leader != null;
        });
  }

  final void end() {
    ended = true;
    repairs.forEach(Runnable::run);
  }

  /** What makes good again, at the latest when the story ends, what this step does. */
  final void repairLater(Runnable repair) {
    repairs.add(repair);
  }

  final void after(long nanos, Runnable step) {
    world.schedule(
        nanos,
        () -> {
          if (!ended) {
            step.run();
          }
        });
  }

  /** Loses these messages until the scenario ends, in place of those named before. */
  final void drop(Predicate<Message> isLost) {
    world.network().filter((message, frame) -> !isLost.test(message));
    repairLater(() -> world.network().filter(null));
  }

  /** Proposes one command at this member. */
  final void write(SimulatedMember<?> member) {
    world.clients().write(member.id(), succeeded -> {});
  }

  /** The leader, if everybody else follows it; null otherwise. */
  final SimulatedMember<?> settledLeader() {
    SimulatedMember<?> leader = world.leader();
    if (leader == null || !leader.view().hasCommittedInTerm()) {
      return null;
    }
    for (SimulatedMember<?> member : world.members()) {
      boolean follows = member.isUp() && member.view().leader() == leader.id();
      if (!follows || member.view().term() != leader.view().term()) {
        return null;
      }
    }
    return leader;
  }

  final SimulatedMember<?> anyFollower(SimulatedMember<?> leader) {
    return world.member(any(leader.view().membership().voters(), id -> id != leader.id()));
  }

  /** The configuration that the leader goes by; null if nobody leads. */
  final MembershipPlan plan() {
    SimulatedMember<?> leader = world.leader();
    return leader == null ? null : new MembershipPlan(leader.view().membership());
  }

  final boolean carryOut(MembershipPlan plan) {
    return world.operator().carryOut(plan, chance, true);
  }

  /** One of these members of whom this holds, 0 if there is none. */
  final long any(IdSet ids, LongPredicate which) {
    long[] all = Arrays.stream(ids.toArray()).filter(which).toArray();
    return all.length == 0 ? 0 : all[chance.below(all.length)];
  }

  /** Something that a cluster owes only if nothing else is wrong with it. */
  final void require(boolean holds, String problem) {
    if (!holds && world.hasOneKindOfFault()) {
      world.violated(Property.LIVENESS, problem);
    }
  }

  /** As long as the story lasts this one leads on; {@code event} is no reason for an election. */
  final void requireSteady(SimulatedMember<?> leader, String event) {
    // Without these two anybody may call an election at any time.
    if (world.options().preVote() && world.options().checkQuorum()) {
      watch(leader, leader.view().term(), event);
    }
  }

  private void watch(SimulatedMember<?> leader, long term, String event) {
    require(
        leader.isLeader() && leader.view().term() == term,
        event + ", and m" + leader.id() + " does not lead on in term " + term);
    after(LOOK_AGAIN, () -> watch(leader, term, event));
  }

  /**
   * Waits until this holds, which it has to within so many election timeouts; {@code then} follows.
   *
   * <p>Two may stand in the same election and take the votes from each other. Each election that
   * fails so gives them as long more as the longest timeout takes (paper, section 5.2).
   */
  final void requireWithin(int timeouts, BooleanSupplier holds, String problem, Runnable then) {
    await(world.scheduler().now(), highest(NodeView::term), timeouts, holds, problem, then);
  }

  private void await(
      long since, long term, int timeouts, BooleanSupplier holds, String problem, Runnable then) {
    if (holds.getAsBoolean()) {
      then.run();
      return;
    }
    long failed = Math.min(SOMEDAY, Math.max(0, highest(NodeView::term) - term - 1));
    int allowed = Math.max(timeouts, Math.min(SOMEDAY, timeouts + 2 * (int) failed));
    require(
        world.scheduler().now() - since <= world.timeouts(allowed) + SLACK,
        problem + " after " + allowed + " election timeouts");
    after(Settings.TICK_NANOS, () -> await(since, term, timeouts, holds, problem, then));
  }

  private long highest(ToLongFunction<NodeView> what) {
    return world.members().stream()
        .filter(SimulatedMember::isUp)
        .mapToLong(member -> what.applyAsLong(member.view()))
        .max()
        .orElse(0);
  }

  /** Somebody else leads in a later term within so many timeouts; {@code then} is told who. */
  final void requireSuccessor(
      SimulatedMember<?> last, int timeouts, Consumer<SimulatedMember<?>> then) {
    requireSuccessor(last, last.view().term(), timeouts, then);
  }

  /** The same, for one who has led in that term. */
  final void requireSuccessor(
      SimulatedMember<?> last, long term, int timeouts, Consumer<SimulatedMember<?>> then) {
    requireWithin(
        timeouts,
        () -> {
          SimulatedMember<?> leader = world.leader();
          return leader != null && leader != last && leader.view().term() > term;
        },
        "nobody follows m" + last.id() + ", which was the leader of term " + term + ",",
        () -> then.accept(world.leader()));
  }

  /** As long as the story lasts something is committed in each time of so many timeouts. */
  final void requireProgress(int timeouts) {
    long committed = highest(NodeView::commit);
    requireWithin(
        timeouts,
        () -> highest(NodeView::commit) > committed || hasNothingToDo(),
        "nothing is committed after " + committed,
        () -> after(Settings.TICK_NANOS, () -> requireProgress(timeouts)));
  }

  /** Whether somebody leads, and all that was proposed is committed. */
  private boolean hasNothingToDo() {
    SimulatedMember<?> leader = world.leader();
    return leader != null
        && leader.view().hasCommittedInTerm()
        && leader.view().commit() == leader.view().lastIndex();
  }
}
