// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.simulator.cluster.MembershipPlan;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.coverage.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The votes move from A, B and C to A and two learners. The last write of A and B holds a command
 * and the joint configuration, and that of C only the command. Both entries are committed. Then the
 * power fails, the command becomes corrupt on all three, and the new voters return late. The old
 * voters must not drop the command meanwhile.
 */
@NullMarked
public final class CorruptLastWrites extends Story {
  private static final int VOTERS = 3;

  /** Longer than the 30 election timeouts for which a drop awaits a learner. */
  private static final int OUTAGE_TIMEOUTS = 38;

  private static final int PAUSE_TIMEOUTS = 4;

  /** Short enough to act between two writes of a member. */
  private static final long LOOK_NANOS = 200_000;

  /** A shorter command may also match other bytes on the disk, and is then not corrupted. */
  private static final int MIN_COMMAND_BYTES = 16;

  /** Lifts what the current attempt has imposed. */
  private final List<Runnable> undo = new ArrayList<>();

  private record Cast(SimulatedMember<?> a, SimulatedMember<?> b, SimulatedMember<?> c) {}

  /** Needs five members. It repeats the scenario until it ends. */
  public boolean begin() {
    repairLater(this::lift);
    retry();
    return true;
  }

  private void lift() {
    undo.forEach(Runnable::run);
    undo.clear();
  }

  private void retry() {
    lift();
    // The clients fill the logs meanwhile: only a log of several segments runs short of space.
    after(world.timeouts(PAUSE_TIMEOUTS), this::prepare);
  }

  private void prepare() {
    SimulatedMember<?> a = settledLeader();
    if (a == null || a.view().membership().isJoint()) {
      retry();
      return;
    }
    Membership members = a.view().membership();
    if (members.voters().size() > VOTERS) {
      MembershipPlan plan = new MembershipPlan(members);
      while (plan.voters().size() > VOTERS) {
        plan.demote(any(plan.voters(), id -> id != a.id()));
      }
      carryOut(plan);
      retry();
    } else if (members.voters().size() == VOTERS) {
      SimulatedMember<?> b = anyFollower(a);
      long c = any(members.voters(), id -> id != a.id() && id != b.id());
      world.clients().setQuiet(true);
      undo.add(() -> world.clients().setQuiet(false));
      after(world.timeouts(1), () -> writeCommand(new Cast(a, b, world.member(c))));
    }
  }

  /** The stalled disks of A and B hold one write, so that all later entries share the next. */
  private void writeCommand(Cast cast) {
    if (settledLeader() != cast.a) {
      retry();
      return;
    }
    for (SimulatedMember<?> member : List.of(cast.a, cast.b)) {
      // With free space, a copy of the configuration would follow it, and be the last write.
      member.disk().limitRoom(0);
      member.disk().stall(true);
      undo.add(() -> member.disk().stall(false));
      undo.add(member.disk()::freeRoom);
    }
    replicate(cast, () -> replicate(cast, () -> change(cast)));
  }

  private void replicate(Cast cast, Runnable next) {
    long before = cast.a.view().lastIndex();
    write(cast.a);
    once(
        () ->
            cast.a.view().lastIndex() > before
                && cast.b.view().lastIndex() == cast.a.view().lastIndex()
                && cast.c.view().durableIndex() == cast.a.view().lastIndex(),
        next);
  }

  private void change(Cast cast) {
    Entry command = cast.c.observed().acknowledged().entry(cast.c.view().durableIndex());
    MembershipPlan plan = new MembershipPlan(cast.a.view().membership());
    IdSet newVoters = plan.learners();
    for (long id : newVoters.toArray()) {
      plan.promote(id);
    }
    plan.demote(cast.b.id());
    plan.demote(cast.c.id());
    undo.add(cast.c.keepDown());
    if (command == null
        || command.type() != EntryType.NORMAL
        || command.data().length < MIN_COMMAND_BYTES
        || !carryOut(plan)) {
      retry();
      return;
    }
    once(() -> cast.b.view().membership().isJoint(), () -> commit(cast, command, newVoters));
  }

  /** A writes first. Its disk then stalls again, so that it stores nothing after the commit. */
  private void commit(Cast cast, Entry command, IdSet newVoters) {
    long joint = cast.b.view().membership().id().index();
    drop(message -> message instanceof AppendEntries && message.to() == cast.b.id());
    undo.add(() -> world.network().filter(null));
    cast.a.disk().stall(false);
    once(
        () -> cast.a.view().durableIndex() >= joint,
        () -> {
          cast.a.disk().stall(true);
          cast.b.disk().stall(false);
          once(() -> cast.a.view().commit() >= joint, () -> cutPower(cast, command, newVoters));
        });
  }

  private void cutPower(Cast cast, Entry command, IdSet newVoters) {
    undo.add(cast.a.keepDown());
    undo.add(cast.b.keepDown());
    List<Runnable> restarts = new ArrayList<>();
    for (long id : newVoters.toArray()) {
      restarts.add(world.member(id).keepDown());
    }
    int corrupted = 0;
    for (SimulatedMember<?> member : List.of(cast.a, cast.b, cast.c)) {
      if (member
          .disk()
          .data()
          .corruptEntry(command, chance, left -> world.oracle().allows(member.id(), left))) {
        world.trace().note("damage", member.id(), "data of " + command.id());
        corrupted++;
      }
    }
    if (corrupted == VOTERS) {
      world.marks().on(Situation.LAST_WRITES_CORRUPT);
    }
    lift();
    undo.addAll(restarts);
    after(world.timeouts(OUTAGE_TIMEOUTS), this::retry);
  }

  /** Gives the attempt up unless this holds within an election timeout. */
  private void once(BooleanSupplier holds, Runnable next) {
    look(holds, next, world.scheduler().now() + world.timeouts(1));
  }

  private void look(BooleanSupplier holds, Runnable next, long deadline) {
    if (holds.getAsBoolean()) {
      next.run();
    } else if (world.scheduler().now() < deadline) {
      after(LOOK_NANOS, () -> look(holds, next, deadline));
    } else {
      retry();
    }
  }
}
