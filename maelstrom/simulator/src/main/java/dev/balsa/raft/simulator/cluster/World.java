// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.simulator.check.Checkers;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.network.Surroundings;
import dev.balsa.raft.simulator.service.Conversation;
import dev.balsa.raft.simulator.service.Machines;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Everything that exists in one run of one seed, and what its parts share.
 *
 * @param <R> the results of the user's state machine
 */
public final class World<R> {
  /** What stays the same for every seed. */
  public record Setup<R>(
      Supplier<? extends StateMachine<R>> machines,
      Supplier<? extends Conversation<R>> conversations,
      int members,
      int clients,
      int digestEvery,
      boolean mustRecover,
      boolean repair,
      boolean withoutPreVote,
      Focus focus,
      Wiring wiring) {}

  /** The pace at which operations are to succeed: a run of a minute has enough, and few more. */
  private static final long NANOS_PER_OPERATION = 165_000_000;

  /** How long it is at most until another promise is compared with the disk that is to keep it. */
  private static final long INSPECT_PROMISE_NANOS = 40_000_000_000L;

  /** How long it is at most until another acknowledged command is looked for on all disks. */
  private static final long INSPECT_COMMAND_NANOS = 120_000_000_000L;

  private final Setup<R> setup;
  private final boolean hasOneKindOfFault;
  private final SeededRandom chance;
  private final Scheduler scheduler;
  private final Trace trace;
  private final Checkers checkers;
  private final Marks marks = new Marks();
  private final SimulatedNetwork network;
  private final Surroundings transports;
  private final LeadershipSettings leadership;
  private final Members bootstrap;
  private final NodeOptions options;
  private final SeededRandom turnDelays;
  private final Inspections promises;
  private final Inspections commands;

  /** Everybody who ever was, by id from 1 on. */
  private final List<SimulatedMember<R>> everybody = new ArrayList<>();

  /** Those who are there: members, who want to be, and who were until a moment ago. */
  private final List<SimulatedMember<R>> members = new ArrayList<>();

  private final List<Client<R>> clients = new ArrayList<>();
  private final Operator<R> operator;
  private final Shards shards;
  private final RepairOracle oracle = new RepairOracle(this);
  private final Conversation<R> conversation;
  private final Machines<R> machines;
  private Consumer<SimulatedMember<R>> onCrash = member -> {};

  /** Null unless the run focuses on lease reads. */
  private LeaseScenario leases;

  private long crashes;
  private long extraClients;
  private boolean open = true;

  public World(Setup<R> setup, SeededRandom chance, boolean hasOneKindOfFault) {
    this.setup = setup;
    this.hasOneKindOfFault = hasOneKindOfFault;
    this.conversation = setup.conversations.get();
    this.chance = chance;
    this.scheduler = new Scheduler(chance);
    this.trace = new Trace(scheduler);
    this.turnDelays = chance.fork("turn delays");
    this.promises = new Inspections("promises", INSPECT_PROMISE_NANOS);
    this.commands = new Inspections("commands", INSPECT_COMMAND_NANOS);
    this.network = new SimulatedNetwork(scheduler, chance, trace);
    this.transports =
        new Surroundings(
            network,
            chance.fork("transports"),
            trace,
            new ProtobufMessageCodec(),
            id -> member(id).transport());
    TreeMap<Long, String> addresses = new TreeMap<>();
    for (long id = 1; id <= setup.members; id++) {
      addresses.put(id, addressOf(id));
    }
    this.leadership = new LeadershipSettings(chance, hasOneKindOfFault);
    this.bootstrap = leadership.withPriorities(Members.of(addresses));
    this.options = Settings.draw(chance, setup.repair, setup.withoutPreVote, setup.focus);
    this.checkers = new Checkers(options);
    this.machines =
        new Machines<>(setup.machines, conversation, setup.digestEvery, checkers, scheduler, trace);
    trace.describeCommandsBy(conversation::describeCommand);
    checkers.configurations().begin(bootstrap.membership());
    trace.note("settings", 0, options.toString());
    for (int i = 0; i < setup.members; i++) {
      add(true);
    }
    for (int id = 1; id <= setup.clients; id++) {
      clients.add(new Client<>(id, this));
    }
    this.operator = new Operator<>(this);
    this.shards = new Shards(this);
  }

  public static String addressOf(long id) {
    return "member" + id + ":7000";
  }

  private SimulatedMember<R> add(boolean isFounder) {
    long id = everybody.size() + 1;
    SimulatedMember<R> member = new SimulatedMember<>(id, isFounder, this);
    everybody.add(member);
    members.add(member);
    network.attach(id, member);
    return member;
  }

  /** A new member with an empty disk, not started; null if there have been too many. */
  SimulatedMember<R> hire() {
    return everybody.size() + 1 < Observed.MAX_MEMBERS ? add(false) : null;
  }

  /** Shuts a member down for good. */
  void dismiss(SimulatedMember<R> member) {
    members.remove(member);
    member.retire();
  }

  /** Of whom a member knows when it wants to join. */
  Members contacts(long joiner) {
    TreeMap<Long, String> addresses = new TreeMap<>();
    for (SimulatedMember<R> member : members) {
      if (member.id() != joiner && !member.disk().isForeign()) {
        addresses.put(member.id(), addressOf(member.id()));
      }
    }
    // Beyond recovery nobody may be left.
    return addresses.isEmpty() ? bootstrap : Members.of(addresses);
  }

  /** Starts members and clients; who crashes from now on is told to {@code newOnCrash}. */
  public void begin(Consumer<SimulatedMember<R>> newOnCrash) {
    onCrash = newOnCrash;
    members.forEach(SimulatedMember::start);
    clients.forEach(Client::thinkAndCall);
    shards.begin();
    if (setup.focus.hasLeases()) {
      leases = new LeaseScenario(this);
      leases.begin();
    }
  }

  /** Lets time pass until then, or until something is wrong. */
  public void runUntil(long nanos) {
    while (verdict().violation() == null && scheduler.runNext(nanos)) {
      // Checkers are called from within.
    }
  }

  /** No more calls of the clients, and no new faults. */
  public void close() {
    open = false;
    if (leases != null) {
      leases.heal();
    }
  }

  // ---------------------------------------------------------------- what the parts share

  public SeededRandom chance() {
    return chance;
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  public Trace trace() {
    return trace;
  }

  public Checkers checkers() {
    return checkers;
  }

  public Marks marks() {
    return marks;
  }

  public Verdict verdict() {
    return checkers.verdict();
  }

  public SimulatedNetwork network() {
    return network;
  }

  Surroundings transports() {
    return transports;
  }

  public Machines<R> machines() {
    return machines;
  }

  /** A client number that has not been used. */
  long newClientId() {
    return setup.clients + ++extraClients;
  }

  public Conversation<R> conversation() {
    return conversation;
  }

  Wiring wiring() {
    return setup.wiring;
  }

  public LeadershipSettings leadership() {
    return leadership;
  }

  public Members bootstrap() {
    return bootstrap;
  }

  public NodeOptions options() {
    return options;
  }

  public List<SimulatedMember<R>> members() {
    return members;
  }

  public List<Client<R>> clients() {
    return clients;
  }

  public Operator<R> operator() {
    return operator;
  }

  public Shards shards() {
    return shards;
  }

  public RepairOracle oracle() {
    return oracle;
  }

  /** Whether the members run with repair on. */
  public boolean repairs() {
    return setup.repair;
  }

  public Focus focus() {
    return setup.focus;
  }

  /** Whether no member ever runs with pre-vote. */
  boolean isWithoutPreVote() {
    return setup.withoutPreVote;
  }

  public long crashes() {
    return crashes;
  }

  /** Whether clients may call. */
  public boolean isOpen() {
    return open;
  }

  /** Whether the cluster has to serve again once all is healed. */
  public boolean mustRecover() {
    return setup.mustRecover;
  }

  /** Whether all harm of this run is of one kind: only then a story's own bounds hold. */
  public boolean hasOneKindOfFault() {
    return hasOneKindOfFault;
  }

  /**
   * How long it is until fewer operations have succeeded than there should be, if none does
   * meanwhile; 0 if it is so already.
   */
  long nanosUntilOperationsAreWanted() {
    return Math.max(0, checkers.operations().succeeded() * NANOS_PER_OPERATION - scheduler.now());
  }

  public SimulatedMember<R> member(long id) {
    return everybody.get((int) id - 1);
  }

  public SimulatedMember<R> anyMember(SeededRandom own) {
    return members.get(own.below(members.size()));
  }

  /** How long it takes until an agent is turned that has something to do, apart from its disk. */
  long drawTurnDelay() {
    return turnDelays.between(500, 20_000);
  }

  /** The same for one that takes its time. */
  long drawLongTurnDelay() {
    return turnDelays.between(10_000, 5_000_000);
  }

  void onCrash(SimulatedMember<R> member) {
    crashes++;
    onCrash.accept(member);
  }

  /**
   * Whether the cluster could go on without this member as well, if it has to: faults from which a
   * member may rightly not recover befall a minority only.
   */
  boolean canSpare(long member) {
    if (setup.repair && !oracle.isReplaceable(member(member))) {
      return false;
    }
    return !setup.mustRecover || operator.canGoOn(id -> id != member && isSound(id));
  }

  /** Whether this member is there, and would be if it were started again. */
  public boolean isSound(long id) {
    SimulatedMember<R> member = member(id);
    return !member.hasStopped()
        && !member.disk().isDoubtful()
        && !member.database().isBehind()
        && member.repair().isIntact();
  }

  /** The members of the cluster, as it is known to be, that have not stopped for good. */
  public List<SimulatedMember<R>> survivors() {
    Membership membership = checkers.configurations().committed();
    return members.stream()
        .filter(member -> membership.contains(member.id()) && !member.hasStopped())
        .filter(member -> !member.disk().isForeign())
        .toList();
  }

  /** When to read a disk anew: it costs as much as starting a member. */
  private final class Inspections {
    private final SeededRandom own;
    private final long maxNanos;
    private long next;

    Inspections(String name, long maxNanos) {
      this.own = chance.fork(name);
      this.maxNanos = maxNanos;
      this.next = own.between(0, maxNanos);
    }

    boolean isDue() {
      if (scheduler.now() < next) {
        return false;
      }
      next = scheduler.now() + own.between(0, maxNanos);
      return true;
    }
  }

  /** Now and then compares a promise that leaves a member with its disk. */
  void maybeInspect(SimulatedMember<R> member, Message message) {
    boolean isPromise =
        message instanceof RequestVoteResponse || message instanceof AppendEntriesResponse;
    if (isPromise && !member.disk().isDoubtful() && promises.isDue()) {
      MemberLog image = member.disk().image();
      if (image == null) {
        verdict()
            .violated(
                Property.DURABILITY, member.observed() + " promises with nothing on its disk");
      } else {
        checkers.durability().onRecovered(member.observed(), image);
      }
    }
  }

  /** Now and then looks for an acknowledged command on the disks of a majority. */
  void maybeInspect(EntryId acknowledged) {
    if (!commands.isDue()) {
      return;
    }
    List<Long> found = new ArrayList<>();
    for (SimulatedMember<R> member : members) {
      // Whoever finds its disk damaged does not go on without the command, nor with it.
      if (member.disk().isDoubtful() || !member.repair().isIntact()) {
        found.add(member.id());
        continue;
      }
      MemberLog image = member.disk().image();
      boolean isThere =
          image != null
              && (image.snapshot().index() >= acknowledged.index()
                  || acknowledged.equals(image.idAt(acknowledged.index())));
      if (isThere) {
        found.add(member.id());
      }
    }
    IdSet disks = IdSet.of(found.stream().mapToLong(Long::longValue).toArray());
    checkers.configurations().onAcknowledged(acknowledged, disks);
  }

  /**
   * The member that leads; null if nobody does. Of several the latest: the others led before it.
   */
  public SimulatedMember<R> leader() {
    SimulatedMember<R> latest = null;
    for (SimulatedMember<R> member : members) {
      boolean isLater =
          member.isLeader() && (latest == null || member.view().term() > latest.view().term());
      latest = isLater ? member : latest;
    }
    return latest;
  }
}
