// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.network.Frame;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks one rule on one group: if a fault has lasted 30 election timeouts, and {@code status} says
 * that N failures are tolerated, then the group commits without N of its voters. The drill stops
 * those voters to find out. Before the fault, it checks that a slow voter raises no alarm.
 */
@NullMarked
public final class ToleranceDrill {
  /** The election timeouts within which {@code status} must notice a fault. */
  private static final int NOTICE_TIMEOUTS = 30;

  /** Allows for several elections, each of which restarts those 30 timeouts. */
  private static final int PATIENCE_TIMEOUTS = 150;

  /** What differs between one group and shards. */
  public interface Service {
    /** The committed voters of the group under test. */
    IdSet voters();

    /** The failures that the smallest configuration of any group tolerates. */
    int configuredTolerance();

    List<HostReport> reports();

    /** Makes one attempt to append an entry to the group under test, through this host. */
    void write(long host);

    /** Ends the fault by running {@code cure} once. */
    default void end(VoterFault.Kind kind, Runnable cure) {
      cure.run();
    }
  }

  /** When the fault first blocked a message between the leader of this term and this voter. */
  private record Onset(long term, long voter, long nanos) {}

  private final Cluster<?> world;
  private final Service service;
  private final long group;
  private final SeededRandom random;
  private final boolean isIdle;

  /** In random order. Faults hit the first ones, so stopping the last ones is the worst case. */
  private List<Long> voters;

  private @Nullable Onset onset;
  private String condition = "no fault";
  private Diagnosis diagnosis = new Diagnosis(List.of());
  private int tolerated;
  private boolean isWriting;
  private boolean hasEnded;

  public ToleranceDrill(Cluster<?> world, Service service, long group, SeededRandom random) {
    this.world = world;
    this.service = service;
    this.group = group;
    this.random = random;
    this.isIdle = random.oneIn(2);
    this.voters = shuffledVoters();
  }

  private List<Long> shuffledVoters() {
    return Victims.<Machine>shuffled(world, random).stream()
        .map(Machine::id)
        .filter(service.voters()::contains)
        .toList();
  }

  /** Runs the drill on the main group; no fault if the group or its settings do not allow it. */
  public static @Nullable Runnable run(World<?> world, SeededRandom random, VoterFault.Kind kind) {
    world.await(
        world.timeouts(PATIENCE_TIMEOUTS),
        () -> world.figures().succeeded() >= Figures.MIN_OPERATIONS);
    // Without both, a member that hears no leader, or that no member hears, may stop any group.
    boolean survivesCuts = world.options().preVote() && world.options().checkQuorum();
    if (world.leader() == null
        || world.configuration().voters().size() < 3
        || (kind == VoterFault.Kind.ONE_WAY_CUT
            && !world.marks().allows(survivesCuts, Withheld.ONE_WAY_CUT))) {
      return null;
    }
    world.clients().setQuiet(true);
    new ToleranceDrill(world, new MainGroup(world), world.leader().node().group(), random)
        .run(kind);
    world.clients().setQuiet(false);
    return Fault.BY_ITSELF;
  }

  private record MainGroup(World<?> world) implements Service {
    @Override
    public IdSet voters() {
      return world.configuration().voters();
    }

    @Override
    public int configuredTolerance() {
      return (voters().size() - 1) / 2;
    }

    @Override
    public List<HostReport> reports() {
      return world.members().stream()
          .filter(Machine::isUp)
          .map(member -> HostReport.of(member.node()))
          .toList();
    }

    @Override
    public void write(long host) {
      world.clients().write(host, succeeded -> {});
    }
  }

  /** Lets time pass until the drill has ended. */
  public void run(VoterFault.Kind kind) {
    keepWriting();
    awaitAllClear();
    checkSlowVoter();
    awaitAllClear();
    // The last voters have just been restarted, so the leader would always be among the first.
    voters = shuffledVoters();
    VoterFault fault = VoterFault.draw(kind, voters, random);
    begin(fault.toString());
    fault.set(world, true);
    checkFault(fault);
    begin("the end of " + fault);
    service.end(kind, () -> fault.set(world, false));
    awaitAllClear();
    hasEnded = true;
  }

  private void begin(String next) {
    condition = next + (isIdle ? ", idle" : ", under load");
    world.trace().note("tolerance", 0, "group " + group + ": " + condition);
    isWriting = !isIdle;
  }

  private void keepWriting() {
    long host = voters.get(random.below(voters.size()));
    if (isWriting && world.member(host).isUp()) {
      service.write(host);
    }
    if (!hasEnded) {
      world.schedule(world.timeouts(1) / 8, this::keepWriting);
    }
  }

  private boolean writeUntil(long timeouts, BooleanSupplier goal) {
    isWriting = true;
    boolean isReached = world.await(world.timeouts(timeouts), goal);
    isWriting = !isIdle;
    return isReached;
  }

  /** The converse: a false alarm would block a rollout. */
  private void checkSlowVoter() {
    int choice = random.below(3);
    long bytesPerSecond = choice == 1 ? random.between(24 << 10, 64 << 10) : 0;
    // A round trip spans two writes, so the voter always lags, but is short enough for elections.
    long latency = choice == 2 ? world.timeouts(1) / random.between(5, 8) : 0;
    begin("m%s at %s B/s with %s ns of latency".formatted(voters.get(0), bytesPerSecond, latency));
    Runnable restore =
        choice == 0
            ? () -> {}
            : NetworkFaults.throttle(world, world.member(voters.get(0)), bytesPerSecond, latency);
    writeUntil(2, () -> false);
    boolean isAlarmed = world.await(world.timeouts(45), world.timeouts(1), () -> !isAllClear());
    require(!isAlarmed, "a false alarm");
    require(commitsWithout(service.configuredTolerance()), "the group does not commit");
    restore.run();
  }

  private void checkFault(VoterFault fault) {
    world.network().filter((message, frame) -> observe(fault, message, frame));
    // An idle group sends nothing that a fault could block, so it gets a few writes first.
    writeUntil(NOTICE_TIMEOUTS, () -> onset != null || fault.isHiddenFrom(leaderId()));
    // With more of them, the leader may compact its log, and the voter then needs a snapshot.
    writeUntil(random.oneIn(2) ? 0 : random.between(1, 15), () -> false);
    long visibleAt = world.scheduler().now() + world.timeouts(NOTICE_TIMEOUTS);
    BooleanSupplier isHidden =
        () -> world.scheduler().now() >= visibleAt && fault.isHiddenFrom(leaderId());
    if (!world.await(world.timeouts(PATIENCE_TIMEOUTS), () -> isDue() || isHidden.getAsBoolean())) {
      world.violated(Property.FAULT_EFFECT, condition + " has not kept blocking any leader");
    } else if (isDue()) {
      checkRule(fault);
    } else {
      callStatus();
      if (!commitsWithout(tolerated)) {
        world.marks().on(Excuse.BETWEEN_FOLLOWERS);
      }
    }
    world.network().filter(null);
  }

  /** Takes the best verdict of 20 calls, because a script may repeat the call until it passes. */
  private void checkRule(VoterFault fault) {
    int claimed = 0;
    for (int call = 0; call < 20 && isDue(); call++) {
      callStatus();
      claimed = Math.max(claimed, tolerated);
      if (claimed == service.configuredTolerance() || !namesVoter(fault)) {
        break;
      }
      world.pass(world.timeouts(1));
    }
    require(commitsWithout(claimed), "it does not commit without " + claimed + " of its voters");
    require(namesVoter(fault), "status does not name the voter of " + onset);
    world.marks().on(isIdle ? Situation.USELESS_WHILE_IDLE : Situation.USELESS_UNDER_LOAD);
    if (group == Shards.CATALOG_GROUP) {
      world.marks().on(Situation.USELESS_IN_CATALOG);
    }
  }

  /** If only one link is faulty, either of its ends may be the cause. */
  private boolean namesVoter(VoterFault fault) {
    long voter = Objects.requireNonNull(onset).voter();
    return diagnosis.problems().stream()
        .filter(problem -> problem.kind().severity() != ProblemKind.Severity.NOTICE)
        .flatMap(problem -> problem.hosts().stream())
        .anyMatch(host -> host == voter || fault.isEndOfLink(host));
  }

  /** Notes the onset, and lets every frame pass. */
  private boolean observe(VoterFault fault, Message message, Frame frame) {
    if (fault.blocks(frame.from(), frame.to(), message) && frame.group() == group) {
      leader()
          .filter(leader -> onset == null || onset.term() < leader.hardState().term())
          .ifPresent(
              leader -> {
                long id = leader.self().id();
                long other = id == frame.from() ? frame.to() : frame.from();
                if ((id == frame.from() || id == frame.to()) && voters.contains(other)) {
                  onset = new Onset(leader.hardState().term(), other, world.scheduler().now());
                }
              });
    }
    return true;
  }

  /** Whether the fault has blocked the latest leader for long enough. */
  private boolean isDue() {
    Onset first = onset;
    return first != null
        && world.scheduler().now() >= first.nanos() + world.timeouts(NOTICE_TIMEOUTS)
        && leader().stream().allMatch(leader -> leader.hardState().term() == first.term());
  }

  /** Stops this many voters, and starts them again. Returns whether a new entry has committed. */
  private boolean commitsWithout(int count) {
    if (count == 0) {
      return true; // status also says 0 of a group that has stopped.
    }
    List<Runnable> restarts =
        voters.stream().skip(voters.size() - count).map(id -> world.member(id).keepDown()).toList();
    long last = replicas().mapToLong(status -> status.last().index()).max().orElse(0);
    boolean hasCommitted =
        writeUntil(
            Story.SOMEDAY, () -> replicas().anyMatch(each -> each.hardState().commit() > last));
    restarts.forEach(Runnable::run);
    return hasCommitted;
  }

  private Stream<Status> replicas() {
    return voters.stream()
        .flatMap(id -> world.member(id).node(group).stream())
        .map(node -> node.status());
  }

  /** A blocked leader never learns that it is deposed, so the latest term counts. */
  private Optional<Status> leader() {
    return replicas()
        .filter(status -> status.role() == RoleType.LEADER)
        .max(Comparator.comparingLong(status -> status.hardState().term()));
  }

  private long leaderId() {
    return leader().map(status -> status.self().id()).orElse(0L);
  }

  private void callStatus() {
    List<HostReport> reports = service.reports();
    diagnosis = Diagnosis.of(reports, List.of());
    tolerated = Diagnosis.toleratedFailures(reports);
  }

  private boolean isAllClear() {
    callStatus();
    return diagnosis.isHealthy() && tolerated == service.configuredTolerance();
  }

  private void awaitAllClear() {
    // Restarted hosts need some timeouts to find their leaders, although status is healthy.
    world.pass(world.timeouts(5));
    require(
        world.await(world.timeouts(PATIENCE_TIMEOUTS), world.timeouts(1), this::isAllClear),
        "status does not become healthy with its full count");
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      world.violated(
          Property.TOLERANCE,
          "group %s with voters %s and %s: %s; the last status tolerated %s, and found %s"
              .formatted(group, voters, condition, otherwise, tolerated, diagnosis.problems()));
    }
  }
}
