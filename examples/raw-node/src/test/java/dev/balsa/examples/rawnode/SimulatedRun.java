// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.rawnode.Reply.Outcome;
import dev.balsa.examples.rawnode.SimulatedCluster.Host;
import dev.balsa.raft.checker.Linearizability;
import dev.balsa.raft.checker.Verdict;
import dev.balsa.raft.checker.model.Register;
import dev.balsa.raft.checker.model.Register.Input;
import dev.balsa.raft.checker.model.Register.Output;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Runs clients, power cuts of every kind, partitions, changes of leader during fetches, a join and
 * a joint change on a simulated cluster. Even seeds have lease reads.
 */
final class SimulatedRun {
  private static final int STEPS = 4000;
  private static final int TIMEOUT_STEPS = 100;
  private static final int STEPS_PER_REGISTER = 100;
  private static final IdSet FINAL_VOTERS = IdSet.of(2, 3, 4);

  private final Map<String, Recorder<Input<String>, Output<String>>> registers = new TreeMap<>();

  /** Keys that are written once, with themselves as the value. */
  private final Map<String, CompletableFuture<Reply>> uniqueWrites = new TreeMap<>();

  private final Random random;
  private final SimulatedCluster cluster;
  private String lastValue = "";
  private boolean wasJoint;
  private int leaseReads;
  private int jointCuts;

  SimulatedRun(long seed) {
    random = new Random(seed);
    cluster = new SimulatedCluster(random);
    cluster.leases = seed % 2 == 0 ? LeaseReads.ofMillis(500) : LeaseReads.OFF;
  }

  /** Throws if a check fails, and otherwise returns how often each kind of event has happened. */
  Map<String, Integer> run() {
    for (int step = 0; step < STEPS; step++) {
      injectFaults();
      Host host = cluster.hosts.get(random.nextInt(cluster.hosts.size()));
      if (host.replica != null) {
        request(host);
      }
      if (step > STEPS / 4) {
        replaceFirstMember();
      }
      cluster.step();
    }
    heal();

    cluster.hosts.subList(1, 4).forEach(this::checkUniqueWrites);
    registers.forEach(
        (key, recorder) -> {
          var report = Linearizability.check(new Register<String>(), recorder.history());
          assertThat(report.verdict()).as("%s: %s", key, report).isEqualTo(Verdict.LINEARIZABLE);
        });
    long written =
        uniqueWrites.values().stream().filter(reply -> reply.join().equals(Reply.OK)).count();
    return Map.of(
        "acknowledged unique writes",
        (int) written,
        "power cuts during I/O",
        cluster.cutsDuringIo,
        "power cuts of all members",
        jointCuts,
        "snapshots installed",
        cluster.installs,
        "compactions",
        cluster.compactions,
        "changes of leader during a fetch",
        cluster.leaderChangesDuringFetch,
        "joint configurations",
        wasJoint ? 1 : 0,
        "lease reads",
        leaseReads);
  }

  private void injectFaults() {
    Host host = cluster.hosts.get(random.nextInt(cluster.hosts.size()));
    if (random.nextInt(120) == 0) {
      host.changesUntilCut = 1 + random.nextInt(30);
    }
    if (random.nextInt(1000) == 0) {
      // Those that are writing lose their power within that write, and the others just after.
      cluster.hosts.forEach(each -> each.changesUntilCut = 1 + random.nextInt(4));
      cluster.after(
          5,
          () ->
              cluster.hosts.stream().filter(each -> each.replica != null).forEach(Host::cutPower));
      jointCuts++;
    }
    if (random.nextInt(150) == 0) {
      cluster.isolated = cluster.isolated == 0 ? host.id : 0;
    }
    if (host.fetchingFrom != 0 && random.nextInt(20) == 0) {
      Replica sender = cluster.hosts.get((int) host.fetchingFrom - 1).replica;
      if (sender != null) {
        sender.raft.transferLeadership(0);
      }
    }
  }

  private void request(Host host) {
    Requests requests = host.replica.requests;
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    cluster.after(TIMEOUT_STEPS, () -> reply.complete(Reply.unknown("timed out")));
    String key = "register " + cluster.now / STEPS_PER_REGISTER;
    String value = "value " + cluster.now;
    switch (random.nextInt(8)) {
      case 0, 1 -> {
        uniqueWrites.put(value, reply);
        requests.write(Store.put(value, value, null), reply);
      }
      case 2 -> {
        track(key, new Register.Write<>(value), reply, done -> new Register.Written<>());
        requests.write(Store.put(key, value, null), reply);
        lastValue = value;
      }
      case 3 -> {
        Input<String> swap = new Register.Swap<>(lastValue, value);
        track(key, swap, reply, done -> new Register.Swapped<>(done.equals(Reply.OK)));
        requests.write(Store.put(key, value, lastValue), reply);
      }
      default -> {
        track(key, new Register.Read<>(), reply, done -> new Register.Value<>(valueOf(done)));
        requests.read(key, reply);
        ReadLease lease = host.replica.raft.readLease();
        leaseReads += lease != null && lease.isValidAt(cluster.nanos()) ? 1 : 0;
      }
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback only records
  private void track(
      String key,
      Input<String> input,
      CompletableFuture<Reply> reply,
      Function<Reply, Output<String>> output) {
    var recorder = registers.computeIfAbsent(key, _ -> new Recorder<>());
    var call = recorder.call(cluster.now, cluster.now, input);
    reply.thenAccept(
        done -> {
          switch (done.outcome()) {
            case UNKNOWN -> call.unknown(cluster.now);
            case REFUSED, INVALID -> call.failed(cluster.now);
            default -> call.ok(cluster.now, output.apply(done));
          }
        });
  }

  /** Adds member 4 as a learner, and then swaps it for member 1. Only a leader accepts. */
  private void replaceFirstMember() {
    for (Host host : cluster.hosts) {
      if (host.replica == null) {
        continue;
      }
      Membership current = host.replica.raft.status().membership();
      wasJoint |= current.isJoint();
      MembershipChange change =
          current.contains(4)
              ? MembershipChange.none().promote(4).remove(1)
              : MembershipChange.none().addLearner(Member.of(4, "d"));
      if (!current.isVoter(4)) {
        host.replica.requests.changeMembers(change, new CompletableFuture<>());
      }
    }
  }

  /** Ends the faults with one more cut of all members, so that the checks see only the disks. */
  private void heal() {
    // A cluster that only catches up after a restart would pass the checks below.
    cluster.isolated = 0;
    cluster.isLossy = false;
    cluster.hosts.forEach(host -> host.changesUntilCut = 0);
    settle();
    assertThat(
            cluster.hosts.subList(1, 4).stream()
                .map(host -> host.replica.raft.status().appliedIndex())
                .distinct())
        .as("the applied indexes after the faults")
        .hasSize(1);
    cluster.hosts.forEach(Host::cutPower);
    settle();
  }

  private void settle() {
    for (int step = 0; step < 1000; step++) {
      replaceFirstMember();
      cluster.step();
    }
  }

  private void checkUniqueWrites(Host host) {
    Membership membership = host.replica.raft.status().membership();
    assertThat(membership.voters()).isEqualTo(FINAL_VOTERS);
    assertThat(membership.isJoint()).isFalse();
    assertThat(host.wal.segmentCount()).as("segments left by compaction").isLessThan(5);

    Map<String, CompletableFuture<Reply>> reads = new TreeMap<>();
    for (String key : uniqueWrites.keySet()) {
      reads.put(key, new CompletableFuture<>());
      host.replica.requests.read(key, reads.get(key));
    }
    for (int step = 0; step < TIMEOUT_STEPS; step++) {
      cluster.step();
    }
    uniqueWrites.forEach(
        (key, write) -> {
          Reply present = new Reply(Outcome.OK, key);
          Reply absent = new Store().get(key);
          List<Reply> allowed =
              switch (write.join().outcome()) {
                case OK -> List.of(present);
                case UNKNOWN -> List.of(present, absent);
                default -> List.of(absent);
              };
          assertThat(reads.get(key).getNow(null)).as("after %s", write.join()).isIn(allowed);
        });
  }

  private static String valueOf(Reply reply) {
    return reply.outcome() == Outcome.OK ? reply.text() : null;
  }
}
