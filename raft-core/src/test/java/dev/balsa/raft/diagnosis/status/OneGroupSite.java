// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestMember;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * A service with one group in virtual time, its acknowledged writes, and an operator who does only
 * what the diagnosis says.
 */
final class OneGroupSite {
  private static final int MAX_STEPS = 25;

  final TestCluster cluster;

  /** The stopped hosts that the operator can start. */
  final Set<Long> startable = new TreeSet<>();

  /** The volumes that the operator can mount again. */
  final Map<Long, MemoryLogEngine> unmounted = new TreeMap<>();

  final List<String> acknowledged = new ArrayList<>();

  /** The writes whose loss a step has named. */
  final Set<String> givenUp = new TreeSet<>();

  final List<Step> taken = new ArrayList<>();
  private final Members founders;
  private long incarnation = 1000;
  private int writes;

  OneGroupSite(int size) {
    this(size, options -> {});
  }

  OneGroupSite(int size, Consumer<NodeOptions.Builder> changes) {
    cluster = new TestCluster(size, 1, options -> changes.accept(options.repair(true)));
    founders =
        Members.of(
            LongStream.rangeClosed(1, size).mapToObj(id -> id + "=m" + id).toArray(String[]::new));
    cluster.leader();
    cluster.tick(20);
    write(3);
  }

  List<TestMember> running() {
    return cluster.all().stream().filter(member -> member.host != null).toList();
  }

  /** Sends commands to every host that leads. */
  void write(int count) {
    cluster.tick(40);
    for (int i = 0; i < count; i++) {
      for (TestMember member : running()) {
        if (member.node().readyTerm() != 0) {
          String command = "w" + ++writes;
          var _ =
              member
                  .node()
                  .propose(Tally.command(command))
                  .thenRun(() -> acknowledged.add(command));
        }
      }
      cluster.tick(2);
    }
  }

  /** The hosts die, and the operator cannot start them. */
  void kill(long... ids) {
    for (long id : ids) {
      startable.remove(id);
      if (cluster.member(id).host != null) {
        cluster.crash(id);
      }
    }
  }

  void stop(long... ids) {
    kill(ids);
    LongStream.of(ids).forEach(startable::add);
  }

  void start(long... ids) {
    LongStream.of(ids).filter(id -> cluster.member(id).host == null).forEach(cluster::start);
  }

  /** Restarts the host on this volume. Returns the one that it had. */
  MemoryLogEngine mount(long id, MemoryLogEngine volume) {
    kill(id);
    MemoryLogEngine old = cluster.member(id).disk;
    cluster.member(id).disk = volume;
    cluster.member(id).contacts = founders;
    start(id);
    return old;
  }

  void restart(long id) {
    mount(id, cluster.member(id).disk.reopen());
  }

  MemoryLogEngine empty(long id) {
    return mount(id, TestCluster.disk(id, ++incarnation));
  }

  /** Goes back to the old history on these hosts, as the step {@code REINSTATE_LOGS} says. */
  void reinstate(List<Long> old) throws IOException {
    cluster.all().forEach(member -> kill(member.id));
    for (TestMember member : cluster.all()) {
      if (old.contains(member.id)) {
        MemoryLogEngine disk = member.disk.reopen();
        disk.store(disk.directoryState().superseded(List.of()));
        mount(member.id, disk);
      } else {
        empty(member.id);
      }
    }
  }

  /** Corrupts this entry on the disks of these stopped hosts. */
  void corrupt(long index, long... ids) {
    LongStream.of(ids).forEach(id -> cluster.member(id).disk.corrupt(1, index));
  }

  void cutAllLinks() {
    cluster.all().forEach(one -> cluster.all().forEach(two -> cluster.network.cut(one.id, two.id)));
  }

  List<HostReport> reports() {
    return running().stream().map(this::reportOf).toList();
  }

  /** The memory transport notices a dead peer only when it sends to it. */
  private HostReport reportOf(TestMember member) {
    HostReport own = HostReport.of(member.node());
    List<Long> connected =
        own.connected.stream().filter(id -> cluster.member(id).host != null).toList();
    return new HostReport(
        member.id,
        own.replicas,
        own.shards,
        connected,
        own.catalog,
        own.details.values(),
        own.copies,
        List.copyOf(own.checks.values()));
  }

  List<Problem> problemsNow() {
    return Diagnosis.of(reports(), List.of()).problems();
  }

  List<Problem> problems() {
    cluster.tick(70);
    return problemsNow();
  }

  Problem only(ProblemKind kind) {
    List<Problem> problems = problems();
    assertThat(problems).map(Problem::kind).as("%s", problems).containsExactly(kind);
    return problems.get(0);
  }

  /** Takes the steps for the first problem. Returns false if there is none, or no data is left. */
  boolean step() {
    List<Problem> problems = problems();
    if (problems.isEmpty()) {
      return false;
    }
    assertThat(taken.size())
        .as("no end: %s after %s", problems, taken.stream().map(Step::action).distinct().toList())
        .isLessThan(MAX_STEPS);
    Problem problem = problems.get(0);
    List<Step> steps = problem.steps().stream().filter(this::isPossible).toList();
    if (steps.isEmpty()) {
      // Of two histories, the operator keeps the one that serves.
      steps = problem.alternatives().stream().filter(this::isPossible).limit(1).toList();
    }
    if (running().isEmpty() && steps.isEmpty()) {
      givenUp.addAll(acknowledged);
      return false;
    }
    assertThat(steps).as("nothing can be done about %s", problem).isNotEmpty();
    steps.forEach(this::take);
    return steps.get(0).action() != Action.RESTORE_CLUSTER;
  }

  private boolean isPossible(Step step) {
    return switch (step.action()) {
      case START_HOSTS ->
          startable.stream().anyMatch(id -> step.hosts().isEmpty() || step.hosts().contains(id));
      case MOUNT_DATA, FIND_WRONG_DATA -> step.hosts().stream().anyMatch(unmounted::containsKey);
      case CHOOSE_HISTORY, REINSTATE_LOGS -> false;
      default -> true;
    };
  }

  private void take(Step step) {
    taken.add(step);
    List<Long> hosts = step.hosts();
    if (!step.loss().isEmpty()) {
      // A recovery keeps what the remaining replicas have; other steps give up the named hosts.
      giveUpAllBut(member -> step.action() == Action.RECOVER || !hosts.contains(member.id));
    }
    switch (step.action()) {
      case WAIT, RESTORE_CLUSTER -> {}
      case START_HOSTS ->
          List.copyOf(startable).stream()
              .filter(id -> hosts.isEmpty() || hosts.contains(id))
              .filter(startable::remove)
              .forEach(this::start);
      case MOUNT_DATA, FIND_WRONG_DATA ->
          hosts.stream()
              .filter(unmounted::containsKey)
              .forEach(id -> mount(id, unmounted.remove(id)));
      case START_EMPTY, EMPTY_HOSTS -> hosts.forEach(this::empty);
      case RESTART_HOSTS -> hosts.forEach(this::restart);
      case REPLACE -> attempt(cluster.member(hosts.get(0)).node().replaceState());
      case CONNECT_HOSTS -> cluster.network.healAll();
      case FREE_SPACE -> hosts.forEach(id -> cluster.member(id).disk.makeRoom());
      case RECOVER -> recover();
      case PROMOTE -> change(MembershipChange.none().promote(hosts.get(0)));
      case ADD_LEARNER ->
          change(MembershipChange.none().addLearner(Member.of(hosts.get(0), "m" + hosts.get(0))));
      default -> throw new AssertionError("no drill needs: " + step);
    }
  }

  private void giveUpAllBut(Predicate<TestMember> isKept) {
    Set<String> lost = new TreeSet<>(acknowledged);
    running().stream()
        .filter(isKept)
        .forEach(member -> member.machine().commands().forEach(lost::remove));
    givenUp.addAll(lost);
  }

  void recover() {
    RaftHost host =
        running().stream()
            .max(Comparator.comparing(member -> member.status().last()))
            .orElseThrow()
            .host;
    attempt(host.planRecovery(1, 0)).ifPresent(plan -> attempt(host.recover(plan)));
  }

  void change(MembershipChange change) {
    attempt(cluster.leader().node().changeMembership(change));
  }

  /** A refused command changes nothing, and the operator looks again. */
  private <T> Optional<T> attempt(CompletableFuture<T> call) {
    cluster.tickUntilDone(call);
    return Optional.ofNullable(call.exceptionally(failure -> null).join());
  }

  /** Follows the advice under load, and checks that it has lost nothing without saying so. */
  void follow() {
    while (step()) {
      write(2);
    }
    if (problemsNow().isEmpty()) {
      List<String> kept = acknowledged.stream().filter(each -> !givenUp.contains(each)).toList();
      running()
          .forEach(
              member ->
                  assertThat(member.machine().commands())
                      .as("host %s after %s", member.id, taken)
                      .containsAll(kept));
      assertThat(cluster.leader().status().membership().voters().size())
          .isEqualTo(cluster.all().size());
    } else {
      assertThat(givenUp).as("after %s", taken).containsAll(acknowledged);
    }
  }
}
