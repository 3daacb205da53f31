// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.simulator.check.Configurations;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Whoever runs the cluster: changes who is a member, by the host's own API, starts newcomers, shuts
 * down those who have left, and puts a new member in the place of one that has stopped for good.
 *
 * <p>Asks for nothing that the cluster could not survive: with those who are sound by now there is
 * a quorum of each configuration that is in force, may come to be, or was asked for. So whatever
 * else goes wrong, it has to get on in the end.
 */
public final class Operator<R> {
  private static final long LOOK_NANOS = 250_000_000;

  /** How long a member that is none any more may run on. */
  private static final long LONGEST_STAY = 10_000_000_000L;

  private static final long LONGEST_DELAY = 2_000_000_000L;

  /** What was asked for, until it is certain what came of it. */
  private final class Request {
    private final MembershipPlan plan;
    private final IdSet voters;
    private final IdSet learners;
    private final TreeSet<Long> newcomers = new TreeSet<>(invited);

    /** What was appended for it is of this term or an earlier one; unknown while it is open. */
    private long lastTerm = Long.MAX_VALUE;

    /** The core of the member that was asked. It forwards a change for its own term only. */
    private final NodeView view;

    Request(MembershipPlan plan, NodeView view) {
      this.view = view;
      this.plan = plan;
      this.voters = plan.voters();
      this.learners = plan.learners();
    }

    boolean names(long id) {
      return voters.contains(id) || learners.contains(id);
    }

    /** Once a later term has committed, what is not in the log below will never be. */
    boolean isDecided() {
      Entry last = world.checkers().committed().last();
      return lastTerm == 0 || last != null && last.id().term() > lastTerm;
    }

    private void end(Membership result, Throwable failure) {
      Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
      world.trace().note("changed", 0, Trace.outcome(result, cause));
      if (cause == null) {
        requireKept(result);
        settle(0);
      } else if (cause instanceof RefusedException) {
        turnedAway.addAll(newcomers);
        settle(0);
      } else {
        settle(view.term());
      }
    }

    /** The first word counts: what a member says while it crashes, nobody hears. */
    private void settle(long term) {
      lastTerm = Math.min(lastTerm, term);
    }

    /** A repair may demote or promote other members between the steps of a change. */
    private List<Long> unrepaired(IdSet ids) {
      return Arrays.stream(ids.toArray())
          .filter(
              id ->
                  !world.repairs()
                      || plan.touched().contains(id)
                      || !world.member(id).observed().isLater())
          .boxed()
          .toList();
    }

    /** What is said to be certain is in the log that all share, and as it was asked for. */
    private void requireKept(Membership result) {
      Entry entry = world.checkers().committed().entry(result.id().index());
      boolean isHalfway = result.isJoint() && result.autoLeave();
      boolean isKept = entry == null ? isCommittedOnDisks(result) : entry.id().equals(result.id());
      if (!isKept || isHalfway || !unrepaired(result.voters()).equals(unrepaired(voters))) {
        world.violated(
            Property.OUTCOMES,
            "voters " + voters + " were asked for; " + result + " came, and " + entry);
      }
    }

    /**
     * The checkers learn an entry from a member that has both stored and committed it. A leader
     * that the change removes can commit it first, on the new voters' disks alone.
     */
    private boolean isCommittedOnDisks(Membership result) {
      EntryId id = result.id();
      long[] ids = result.voters().toArray();
      long holders =
          Arrays.stream(ids)
              .mapToObj(voter -> world.member(voter).observed().acknowledged().idAt(id.index()))
              .filter(id::equals)
              .count();
      return world.checkers().committed().highestCommit() >= id.index() && holders > ids.length / 2;
    }
  }

  private final World<R> world;
  private final SeededRandom chance;
  private final SeededRandom forcing;
  private final SeededRandom forwarding;
  private final List<Request> requests = new ArrayList<>();

  /** Those who are to join by the plan that is being made. */
  private final TreeSet<Long> invited = new TreeSet<>();

  /** Newcomers whose admission was refused: they must not turn up in a configuration. */
  private final TreeSet<Long> turnedAway = new TreeSet<>();

  /** When to shut down those who are no members. */
  private final TreeMap<Long, Long> leaving = new TreeMap<>();

  /** Those who are not to be shut down, members or not. */
  private final TreeSet<Long> kept = new TreeSet<>();

  private final TreeSet<Long> changed = new TreeSet<>();

  private Runnable onNextElection;
  private int featureLevel;

  Operator(World<R> world) {
    this.world = world;
    this.chance = world.chance().fork("operator");
    this.forcing = world.chance().fork("forcing");
    this.forwarding = world.chance().fork("forwarding");
  }

  public void begin() {
    world.schedule(LOOK_NANOS, this::look);
  }

  private Configurations configurations() {
    return world.checkers().configurations();
  }

  // ---------------------------------------------------------------- what may be asked for

  /** Whether these members are a quorum of whatever may have to decide from now on. */
  public boolean canGoOn(LongPredicate members) {
    return keepsQuorums(members) && world.oracle().dataSurvives(members, this::staysVoter);
  }

  /** The same, whether or not they have all data. */
  public boolean keepsQuorums(LongPredicate members) {
    boolean canGoOn = keepsQuorum(configurations().committed(), members);
    for (Membership next : configurations().uncommitted()) {
      canGoOn &= keepsQuorum(next, members);
    }
    for (Request request : requests) {
      canGoOn &= hasMajority(request.plan, members);
    }
    return canGoOn;
  }

  /** Whether this member votes in whatever may have to decide from now on. */
  boolean staysVoter(long id) {
    return configurations().committed().voters().contains(id)
        && configurations().uncommitted().stream().allMatch(next -> next.voters().contains(id))
        && requests.stream().allMatch(request -> request.voters.contains(id));
  }

  /** Whether an open request concerns all members whose role differs between these two. */
  boolean hasAskedFor(Membership before, Membership next) {
    List<Long> ids =
        Stream.concat(before.members().stream(), next.members().stream())
            .map(Member::id)
            .filter(
                id ->
                    before.contains(id) != next.contains(id)
                        || before.voters().contains(id) != next.voters().contains(id))
            .toList();
    return requests.stream().anyMatch(request -> request.plan.touched().containsAll(ids));
  }

  /** Whether a change that concerns this member was ever asked for. */
  boolean hasChanged(long id) {
    return changed.contains(id);
  }

  private boolean keepsQuorum(Membership membership, LongPredicate members) {
    return Quorums.isQuorum(membership, members)
        && hasMajority(new MembershipPlan(membership), members);
  }

  private boolean hasMajority(MembershipPlan plan, LongPredicate members) {
    return plan.hasMajority(members)
        && (!world.has(Feature.REPLACE_AFTER) || plan.hasMajorityAfterSwaps(members));
  }

  /** Whether this one is a member, or may come to be. */
  private boolean isWanted(long id) {
    return configurations().committed().contains(id)
        || configurations().uncommitted().stream().anyMatch(next -> next.contains(id))
        || requests.stream().anyMatch(request -> request.names(id));
  }

  /**
   * Finds somebody who is to join: a newcomer, or one who was a member before and still runs.
   * Nobody if there have been too many.
   */
  public void admit(SeededRandom chance, Consumer<Member> add) {
    for (SimulatedMember<R> former : world.members()) {
      boolean mayReturn =
          former.isUp()
              && !isWanted(former.id())
              && !former.disk().isForeign()
              && former.repair().isIntact();
      if (mayReturn && chance.oneIn(3) && invited.add(former.id())) {
        add.accept(described(former, true));
        return;
      }
    }
    SimulatedMember<R> newcomer = world.hire();
    if (newcomer == null) {
      return;
    }
    invited.add(newcomer.id());
    if (chance.oneIn(40)) {
      newcomer.disk().crashAt(Operation.MAKE_DIRECTORY, CrashMode.LOSE_ALL);
    }
    if (chance.oneIn(4)) {
      world.schedule(chance.between(0, LONGEST_DELAY), newcomer::start);
    } else {
      newcomer.start();
    }
    add.accept(described(newcomer, chance.oneIn(2)));
  }

  /** Of one who was a member its directory must be named: there may be another under its id. */
  private Member described(SimulatedMember<R> member, boolean withDirectory) {
    Member described =
        Member.of(member.id(), World.addressOf(member.id()))
            .withPriority(world.leadership().drawPriority());
    return withDirectory && member.isUp()
        ? described.bound(member.node().self().incarnation())
        : described;
  }

  /** Finds somebody who is to join and whose directory is that of another cluster. */
  public void admitStranger(Consumer<Member> add) {
    SimulatedMember<R> stranger = world.hire();
    if (stranger != null) {
      stranger.disk().estrange();
      invited.add(stranger.id());
      stranger.start();
      add.accept(described(stranger, false));
    }
  }

  /** This one runs on though it is no member any more, until it is released. */
  public void keep(long id) {
    kept.add(id);
  }

  public void release(long id) {
    kept.remove(id);
  }

  /** Lets this happen as soon as somebody is elected, if that comes about before the end. */
  public void onNextElection(Runnable action) {
    onNextElection = action;
  }

  void onElected() {
    Runnable action = onNextElection;
    onNextElection = null;
    if (action != null) {
      world.scheduleIfOpen(0, action);
    }
  }

  /**
   * Asks the leader for this change, if the cluster can bear it. Half of all changes are forced, so
   * that the core also meets configurations whose quorum is unreachable for a while. Up to half of
   * the others are asked of a random member, which forwards them.
   */
  public boolean carryOut(MembershipPlan plan, SeededRandom chance) {
    return carryOut(plan, chance, forcing.oneIn(2));
  }

  /** The same, with or without the host's check that a quorum stays reachable. */
  public boolean carryOut(MembershipPlan plan, SeededRandom chance, boolean force) {
    SimulatedMember<R> leader = world.leader();
    SimulatedMember<R> other = world.anyMember(forwarding);
    boolean forward =
        !force
            && forwarding.oneIn(2)
            && other.isRunning()
            && !other.isPaused()
            && plan.from().contains(other.id());
    SimulatedMember<R> member = forward ? other : leader;
    Request request = new Request(plan, member.view());
    invited.clear();
    if (plan.isEmpty()
        || !world
            .marks()
            .allows(
                hasMajority(plan, world::isSound) && canGoOn(world::isSound),
                Withheld.MEMBERSHIP_CHANGE)
        || !world
            .marks()
            .allows(!world.repairs() || staysRepairable(plan), Withheld.UNREPAIRABLE_CHANGE)) {
      return false;
    }
    changed.addAll(plan.touched());
    turnedAway.removeAll(request.newcomers);
    MembershipChange change = plan.change().expecting(plan.from().id());
    ask(
        member,
        request,
        node -> {
          MembershipChange asked = chance.oneIn(4) ? change.leavingExplicitly() : change;
          if (forward) {
            return node.requestMembershipChange(asked);
          }
          return force ? node.forceMembershipChange(asked) : node.changeMembership(asked);
        });
    return true;
  }

  /** A sole voter cannot be repaired, and a member that leaves may have the last intact copy. */
  private boolean staysRepairable(MembershipPlan plan) {
    return plan.voters().size() > 2
        && world
            .oracle()
            .dataSurvives(world::isSound, id -> staysVoter(id) && plan.voters().contains(id));
  }

  /**
   * * Asks the leader to double the voters with members that never start. The host has to refuse: a
   * success is a violation, and so is the stall that such a configuration would cause.
   */
  public boolean addAbsentVoters() {
    SimulatedMember<R> leader = world.leader();
    if (leader == null) {
      return false;
    }
    Membership current = leader.view().membership();
    MembershipPlan plan = new MembershipPlan(current);
    for (int i = 0; i < current.voters().size(); i++) {
      SimulatedMember<R> absent = world.hire();
      if (absent == null) {
        return false;
      }
      world.dismiss(absent);
      plan.addVoter(Member.of(absent.id(), World.addressOf(absent.id())));
    }
    MembershipChange change = plan.change().expecting(current.id());
    Request unchanged = new Request(new MembershipPlan(current), leader.view());
    ask(leader, unchanged, node -> node.changeMembership(change));
    return true;
  }

  /**
   * Asks this member for a change of that configuration, whoever leads and whatever is in force.
   */
  public void ask(long id, MembershipPlan plan, EntryId expected) {
    SimulatedMember<R> member = world.member(id);
    MembershipChange change = plan.change().expecting(expected);
    ask(member, new Request(plan, member.view()), node -> node.changeMembership(change));
  }

  private void ask(
      SimulatedMember<R> leader,
      Request request,
      Function<RaftNode<R>, CompletableFuture<Membership>> question) {
    requests.add(request);
    world.trace().note("change", leader.id(), "to " + request.voters + " and " + request.learners);
    leader.onCrash(() -> request.settle(request.view.term()));
    leader.run(
        () ->
            question
                .apply(leader.node())
                .whenComplete(
                    (result, failure) -> {
                      if (leader.isRunning()) {
                        leader.afterwards(() -> request.end(result, failure));
                      }
                    }));
  }

  // ---------------------------------------------------------------- what is done unasked

  private void look() {
    world.schedule(LOOK_NANOS, this::look);
    requests.removeIf(Request::isDecided);
    int level = configurations().committed().featureLevel();
    if (level < featureLevel) {
      world.violated(Property.OUTCOMES, "the feature level fell to " + level);
    }
    featureLevel = level;
    for (long id : turnedAway) {
      if (configurations().committed().contains(id)) {
        world.violated(Property.OUTCOMES, "member " + id + " was refused, and is a member now");
      }
    }
    List.copyOf(world.members()).forEach(this::maybeRetire);
    List.copyOf(world.members()).forEach(this::maybeIntroduce);
    SimulatedMember<R> leader = world.leader();
    if (leader != null && !leader.isPaused()) {
      maybeLeaveJoint(leader);
      maybeRepair(leader);
    }
    if (world.repairs()) {
      world.members().forEach(member -> member.disk().noticeRepair());
    }
  }

  private void maybeRetire(SimulatedMember<R> member) {
    long now = world.scheduler().now();
    if (isWanted(member.id()) || kept.contains(member.id())) {
      leaving.remove(member.id());
    } else if (leaving.computeIfAbsent(
            member.id(), id -> now + chance.logUniform(LOOK_NANOS, LONGEST_STAY))
        < now) {
      world.dismiss(member);
    }
  }

  /** One who waits to be admitted and does not know the leader's address cannot answer it. */
  private void maybeIntroduce(SimulatedMember<R> member) {
    SimulatedMember<R> leader = world.leader();
    if (leader != null && member.isUp() && member.current().isStrangerTo(leader.id())) {
      member.crash(CrashMode.KEEP_ALL);
      member.start();
    }
  }

  private void maybeLeaveJoint(SimulatedMember<R> leader) {
    Membership current = leader.view().membership();
    boolean isTime = !world.isOpen() || chance.oneIn(8);
    if (current.isJoint() && !current.autoLeave() && isTime) {
      Request request = new Request(new MembershipPlan(current), leader.view());
      ask(leader, request, node -> node.leaveJoint(current.id()));
    }
  }

  /** Whoever does not trust its disk any more is replaced, as it says itself. */
  private void maybeRepair(SimulatedMember<R> leader) {
    if (!world.isOpen() || !chance.oneIn(8)) {
      return;
    }
    Membership current = leader.view().membership();
    for (SimulatedMember<R> member : world.members()) {
      if (member.hasStopped() && current.contains(member.id())) {
        MembershipPlan plan = new MembershipPlan(current);
        plan.remove(member.id());
        if (chance.oneIn(2)) {
          admit(chance, plan::addVoter);
        }
        carryOut(plan, chance);
        return;
      }
    }
  }
}
