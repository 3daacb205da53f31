// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.Flawed;
import dev.balsa.raft.simulator.service.TemporaryDirectory;
import dev.balsa.raft.simulator.time.MemberClock;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** The cluster of a sharded service: five hosts, and the checkers of its shards. */
@NullMarked
public final class Deployment<R> extends Cluster<Server<R>> {
  static final int HOSTS = 5;
  static final int REPLICAS = 3;
  static final long MILLI = 1_000_000;

  private static final long TOLERANCE_MILLIS = 2_000;

  final TemporaryDirectory directory = new TemporaryDirectory();
  final List<ClientCall> calls = new ArrayList<>();
  final PlacementChecker placements = new PlacementChecker(verdict(), marks());
  final SortedMap<String, Long> events = new TreeMap<>();
  final List<String> timeline = new ArrayList<>();
  final AdminClient admin = new AdminClient(this);
  final PlacementWorkload operator = new PlacementWorkload(this, admin);
  final ResizeWorkload resizes = new ResizeWorkload(this);
  final ZoneWorkload zones = new ZoneWorkload(this);
  final AutomaticSteps steps = new AutomaticSteps(this);
  final ShardCallers<R> clients = new ShardCallers<>(this);
  final VersionWorkload<R> versions;

  /** Whether its machine is a built-in one, to which migrations and mistakes can be added. */
  final boolean isBuiltIn;

  final int firstVersion;
  int lastVersion;

  /** The shard that the workload is recovering or restoring, or 0. */
  long rewinding;

  /** A slow clock and an unreachable voter together leave no quorum that knows the time. */
  boolean mayTimeLag;

  /**
   * The first release's version if it has no replicated time, which its leaders then do not
   * advance; else 0.
   */
  final int untimedVersion;

  /** Whether one of the {@link Drills} has taken over. It ends the run with checks of its own. */
  boolean isDrill;

  /** Whether hosts run on volumes that lack what they have promised. */
  boolean isRewritten;

  /** The faults that go on while a drill's operator works. */
  Fault turbulence = (cluster, random) -> null;

  Members founders = membersOf(LongStream.rangeClosed(1, REPLICAS));
  private final Specification<?, ?> specification;
  private final Map<Long, ShardChecker<?, ?, R>> checkers = new TreeMap<>();
  private final Map<Long, DeletionChecker> deletions = new TreeMap<>();
  private final List<DatabaseFiles> databases = new ArrayList<>();
  private int databaseVolumes;

  Deployment(
      SeededRandom random,
      Set<Feature> features,
      Release<?, R, ?> first,
      Release<?, R, ?> last,
      Specification<?, ?> specification) {
    super(random, drawOptions(random.fork("settings"), features), features);
    var probe = first.machines().apply(1);
    this.untimedVersion = probe instanceof Timed ? 0 : first.version();
    use(Feature.SHARDS);
    useFeaturesOf(probe);
    Release.close(probe);
    this.isBuiltIn = probe instanceof Flawed;
    this.versions = new VersionWorkload<>(this, first);
    this.firstVersion = first.version();
    this.lastVersion = last.version();
    this.specification = specification;
    for (long id = 1; id <= HOSTS; id++) {
      attach(new Server<>(this, id, first));
    }
  }

  private static NodeOptions drawOptions(SeededRandom settings, Set<Feature> features) {
    return with(features, NodeOptions.builder())
        .checkRelease(false)
        .tick(Duration.ofMillis(20))
        .electionTicks(10)
        .heartbeatTicks(3)
        .requestTimeout(Duration.ofSeconds(1))
        .maxCommandBytes(8 << 10)
        .snapshotEvery(settings.logUniform(16, 255))
        .trailingEntries(settings.logUniform(1, 100))
        .sleepAfterTicks(settings.oneIn(2) ? 0 : 30)
        .balanceLeaders(settings.oneIn(2))
        .scrubBytesPerSecond(1 << 17)
        .seed(settings.nextLong())
        .build();
  }

  /** The hosts that have not been removed. */
  @Override
  public List<Server<R>> members() {
    return allMachines().stream().filter(server -> !server.hasStopped()).toList();
  }

  @Override
  public Figures figures() {
    return clients.figures();
  }

  @Override
  public Members bootstrap() {
    return founders;
  }

  @Override
  public List<DatabaseFiles> databases() {
    return databases;
  }

  /** One host at a time, and only while every other has all that its groups rely on it for. */
  @Override
  public boolean canSpare(long member) {
    return repairs()
        && !resizes.isShrinking
        && rewinding == 0
        && placements.of(Shards.CATALOG_GROUP).isBound()
        && members().stream().allMatch(server -> server.id() == member || isWhole(server))
        && placements.all().stream().allMatch(members -> survives(members, member));
  }

  /**
   * Whether a recovery or a restore of this shard may begin. One at a time, and none on top of
   * another loss. Failing commands are tracked by index, so in one history only.
   */
  boolean mayRewind(long shard) {
    return rewinding == 0
        && failingCommands(shard).isEmpty()
        && !resizes.isResizing
        && allMachines().stream().noneMatch(this::hasLosses)
        && placements.all().stream().allMatch(this::isOnPresentDisks);
  }

  void beginRewind(long shard) {
    rewinding = shard;
    failingCommands(shard).suspend();
  }

  void endRewind() {
    failingCommands(rewinding).resume();
    rewinding = 0;
  }

  /** Whether no host has lost anything that it has yet to get back. */
  boolean isWhole() {
    return members().stream().allMatch(this::isWhole)
        && placements.all().stream().allMatch(this::isOnPresentDisks);
  }

  private boolean isOnPresentDisks(Membership members) {
    return members.members().stream()
        .allMatch(each -> each.memberId().incarnation() == member(each.id()).disk().incarnation());
  }

  private boolean hasLosses(Server<R> server) {
    server.disk().noticeRepair();
    return server.disk().isDoubtful()
        || server.isOutdated
        || !server.databases.behind.isEmpty()
        || server.hosted().isReplacing;
  }

  private boolean isWhole(Server<R> server) {
    return !hasLosses(server)
        && server.isUp()
        && server.host().repairs().isEmpty()
        && server.host().storedGroups().stream()
            .allMatch(group -> !placements.of(group).members().isEmpty());
  }

  /** Whether a group has a quorum without this host, of directories that it has bound. */
  private boolean survives(Membership members, long lost) {
    return members.isBound()
        && members.members().stream()
            .noneMatch(each -> each.autoPromote() && !members.isVoter(each.id()))
        && Quorums.isQuorum(
            members,
            id ->
                id != lost
                    && !member(id).hasStopped()
                    && members.member(id).memberId().incarnation()
                        == member(id).disk().incarnation());
  }

  @Override
  protected void onViolation(
      long group, Set<Founding> foundings, Property property, String detail) {
    if (isRewritten) {
      marks().on(Excuse.HISTORY_REWRITTEN);
    } else {
      super.onViolation(group, foundings, property, detail);
    }
  }

  /** Starts a new, empty host in the zone of a lost one, and returns its id. */
  long startSuccessorOf(long lost) {
    Server<R> server = new Server<>(this, allMachines().size() + 1, members().get(0).release);
    zones.onSuccessor(lost, server.id());
    attach(server);
    server.start();
    return server.id();
  }

  DatabaseVolume newDatabaseVolume() {
    return new DatabaseVolume(directory.path().resolve("databases-" + ++databaseVolumes));
  }

  static <T> T pick(List<T> choices, SeededRandom random) {
    return choices.get(random.below(choices.size()));
  }

  ShardChecker<?, ?, R> checker(long shard) {
    return checkers.computeIfAbsent(shard, id -> new ShardChecker<>(this, id, specification));
  }

  DeletionChecker deletions(long shard) {
    return deletions.computeIfAbsent(
        shard,
        id ->
            new DeletionChecker(
                verdict(), id, entry -> ClientCall.of(entry.data(), calls) != null));
  }

  /** The host has another log than before. */
  void onOtherLog(long host) {
    deletions.values().forEach(checker -> checker.forget(host));
  }

  long trueMillis() {
    return MemberClock.FIRST_EPOCH_MILLIS + scheduler().now() / MILLI;
  }

  /**
   * How far the replicated time may be from the true time: a leader passes its clock's drift on.
   */
  long toleranceMillis() {
    return TOLERANCE_MILLIS
        + allMachines().stream().mapToLong(server -> server.clock().strayedNanos()).sum() / MILLI;
  }

  void after(long millis, Runnable action) {
    scheduler().after(millis * MILLI, action);
  }

  void passMillis(long millis) {
    pass(millis * MILLI);
  }

  void note(String what, long host, String detail) {
    if (verdict().violation() != null) {
      return; // A drill's remaining steps run without effect.
    }
    trace().note(what, host, detail);
    timeline.add(scheduler().now() / MILLI + " ms, host " + host + ": " + what + " " + detail);
  }

  Diagnosis diagnose() {
    return Diagnosis.of(reports(), List.of());
  }

  /** What the hosts that are up report, as it arrives over the wire. */
  List<HostReport> reports() {
    List<HostReport> reports = new ArrayList<>();
    for (Server<R> server : members()) {
      ShardProgram<?, R, ?> program = server.program();
      try {
        if (program != null && !server.isPaused()) {
          reports.add(HostReport.decode(HostReport.of(program.shards()).encode()));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return reports;
  }

  void noteReplicas() {
    for (Server<R> server : allMachines()) {
      for (RaftNode<?> node : server.nodes()) {
        note("status", server.id(), node.state() + " " + node.status() + " " + node.repairs());
      }
    }
  }

  /** Lists this kind in the report, also if it never happens. */
  void expect(ShardEvent event) {
    events.putIfAbsent(event.toString(), 0L);
  }

  void count(ShardEvent event, long host) {
    events.merge(event.toString(), 1L, Long::sum);
    note(event.toString(), host, "");
  }
}
