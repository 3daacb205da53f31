// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The cluster of an {@code operator} profile: its volumes, and the checkers that follow them. */
@NullMarked
public final class Fleet extends Cluster<Site> {
  /** Whether a host connects first, and adds its groups a while later. */
  final boolean addsGroupsLate;

  final FoundingChecker foundings = new FoundingChecker(this);
  final CopyChecker copies = new CopyChecker(this);
  final WriteChecker writes = new WriteChecker(this);
  final JournalClients clients = new JournalClients(this);
  final Recovery recovery = new Recovery(this);

  /** All that ever existed: the operator deletes none. */
  final List<TrackedVolume> volumes = new ArrayList<>();

  int runs;
  long lastGroup;

  /** Begins one of the faults that go on while a mistake lasts. */
  Fault turbulence = (cluster, chance) -> null;

  /** The last of the groups that the cluster began with. */
  long foundingGroups;

  private final Members founders;

  /**
   * A cluster that has not started.
   *
   * @throws IllegalArgumentException if there are fewer than three members
   */
  public Fleet(SeededRandom chance, int members, Set<Feature> features) {
    super(chance, drawOptions(chance.fork("settings"), features), features);
    if (members < 3) {
      throw new IllegalArgumentException(
          "the operator profiles need at least 3 members (members=" + members + ")");
    }
    this.addsGroupsLate = chance.fork("late groups").oneIn(3);
    // The members' machines, then a spare one for each.
    for (long address = 1; address <= 2L * members; address++) {
      attach(new Site(address, this));
    }
    this.founders = membersOf(members());
    if (chance.fork("careless orders").oneIn(2)) {
      orders().becomeCareless();
      groups().allowSecondFoundings();
    }
  }

  private static NodeOptions drawOptions(SeededRandom chance, Set<Feature> features) {
    return with(features, NodeOptions.builder())
        .tick(Duration.ofNanos(Settings.TICK_NANOS))
        .electionTicks(20)
        .heartbeatTicks(6)
        .requestTimeout(Duration.ofSeconds(1))
        .maxCommandBytes(1 << 10)
        .snapshotEvery(chance.oneIn(2) ? 0 : chance.logUniform(10, 200))
        .trailingEntries(chance.logUniform(1, 200))
        .scrubBytesPerSecond(1 << 17)
        .preVote(!chance.oneIn(8))
        .checkQuorum(!chance.oneIn(8))
        .seed(chance.nextLong())
        .build();
  }

  /** Starts the members, and waits until they serve. */
  public void begin(Fault newTurbulence) {
    turbulence = newTurbulence;
    lastGroup = chance().fork("groups").between(Observed.GROUP, Observed.GROUP + 1);
    foundingGroups = lastGroup;
    trace()
        .note(
            "settings",
            0,
            "groups %s, requireAllFounders %s, groups added late %s, %s"
                .formatted(lastGroup, has(Feature.ALL_FOUNDERS), addsGroupsLate, options()));
    for (Site site : members()) {
      for (long group = Observed.GROUP; group <= lastGroup; group++) {
        site.groups.put(group, new Site.Placement(founders, false));
      }
      site.mount(emptyVolume(site.id(), Volume.CLUSTER));
    }
    clients.start(1);
    recovery.requireServed("in a new cluster");
  }

  @Override
  public Figures figures() {
    return clients.figures();
  }

  @Override
  public long leaders() {
    return foundings.leaders();
  }

  static Members membersOf(List<Site> hosts) {
    return membersOf(hosts.stream().mapToLong(Site::id));
  }

  /** The machines at the members' addresses. */
  @Override
  public List<Site> members() {
    return allMachines().subList(0, allMachines().size() / 2);
  }

  @Override
  public Members bootstrap() {
    return founders;
  }

  /** The mistakes use up the whole budget. */
  @Override
  public boolean canSpare(long member) {
    return false;
  }

  @Override
  protected void onViolation(long group, Set<Founding> its, Property property, String detail) {
    copies.violatedUnlessForked(its, property, "group " + group + ": " + detail);
  }

  /**
   * A TCP connection that has lost bytes does not go on, and the copies' checker relies on that.
   */
  @Override
  public void mend(long from, long to) {
    super.mend(from, to);
    network().reset(from, to);
  }

  Site spareOf(Site home) {
    return member(home.id() + members().size());
  }

  /** How many members the cluster can do without. */
  int minority() {
    return (members().size() - 1) / 2;
  }

  TrackedVolume emptyVolume(long member, String cluster) {
    return keep(new TrackedVolume(volumes.size() + 1, member, cluster));
  }

  TrackedVolume copyOf(TrackedVolume original) {
    return keep(new TrackedVolume(volumes.size() + 1, original));
  }

  private TrackedVolume keep(TrackedVolume volume) {
    volumes.add(volume);
    return volume;
  }

  /** Cuts these machines off from the other members; returns what mends that. */
  Runnable partition(List<Site> side) {
    trace().note("partition", 0, side.stream().map(Site::id).toList().toString());
    return NetworkFaults.<Site>allow(
        this, (one, other) -> side.contains(one) == side.contains(other));
  }
}
