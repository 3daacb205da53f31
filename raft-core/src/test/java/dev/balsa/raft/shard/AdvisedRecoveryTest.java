// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.TestCluster;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whatever is wrong with a shard's three replicas, a recovery that the diagnosis offers works. */
@Tag("slow")
class AdvisedRecoveryTest {
  private static final long SHARD = 8;

  enum Fault {
    NONE(111_111),
    LACKS_THE_LAST_WRITES(111),
    LACKS_THE_SNAPSHOT(1),
    CORRUPT_ENTRY(1_111),
    CORRUPT_SNAPSHOT(0),
    EMPTY_DISK(0),
    GONE(0);

    /** The sum of the writes that such a replica can apply by itself. */
    private final long total;

    Fault(long total) {
      this.total = total;
    }
  }

  private final Hosts hosts = new Hosts().begin();

  /** The first replica has a state. Only that one may lag, because a quorum takes the writes. */
  static Stream<List<Fault>> faults() {
    List<List<Fault>> all = new ArrayList<>();
    for (Fault first : EnumSet.range(Fault.NONE, Fault.CORRUPT_ENTRY)) {
      for (Fault second : EnumSet.range(Fault.CORRUPT_ENTRY, Fault.GONE)) {
        EnumSet.range(second, Fault.GONE).forEach(third -> all.add(List.of(first, second, third)));
      }
    }
    return all.stream();
  }

  private long add(long amount) {
    long index = hosts.await(hosts.on(5).client(SHARD).propose(new Leases.Add(amount))).index();
    hosts.run(1_000);
    return index;
  }

  private void crashFirstIf(boolean lags) {
    if (lags) {
      hosts.crash(4);
      hosts.run(4_000);
    }
  }

  /** The shard is on hosts 4 to 6, so the catalog keeps its quorum. */
  private void cause(List<Fault> faults) {
    for (long host = 5; host <= 6; host++) {
      hosts.start(host);
      hosts.await(hosts.on(1).addHost(host, "m" + host));
    }
    hosts.await(hosts.on(1).create(SHARD, Set.of(4L, 5L, 6L)));
    add(1);
    crashFirstIf(faults.get(0) == Fault.LACKS_THE_SNAPSHOT);
    add(10);
    for (var host : hosts.running.values()) {
      host.find(SHARD).ifPresent(node -> hosts.await(node.takeSnapshot()));
    }
    add(100);
    crashFirstIf(faults.get(0) == Fault.LACKS_THE_LAST_WRITES);
    add(1_000);
    long corrupt = add(10_000);
    add(100_000);
    LongStream.rangeClosed(4, 6).filter(hosts.running::containsKey).forEach(hosts::crash);
    for (long host = 4; host <= 6; host++) {
      Fault fault = faults.get((int) host - 4);
      switch (fault) {
        case CORRUPT_ENTRY -> hosts.disks.get(host).corrupt(SHARD, corrupt);
        case CORRUPT_SNAPSHOT -> hosts.disks.get(host).snapshots().corruptAll();
        case EMPTY_DISK -> hosts.disks.put(host, TestCluster.disk(host, 1_000 + host));
        default -> {}
      }
      if (fault != Fault.GONE) {
        hosts.start(host);
      }
    }
    hosts.run(15_000);
  }

  private Optional<Step> advisedRecovery() {
    // This transport notices a stopped peer only when it sends.
    for (long host : hosts.running.keySet()) {
      var _ = hosts.on(host).planRecovery(Shards.CATALOG_GROUP, 0);
    }
    hosts.run(3_000);
    return hosts.problems().stream()
        .flatMap(each -> Stream.concat(each.steps().stream(), each.alternatives().stream()))
        .filter(step -> step.action() == Action.RECOVER || step.action() == Action.RECOVER_FROM)
        .findFirst();
  }

  @ParameterizedTest
  @MethodSource("faults")
  void servesAtLeastWhatItsBestReplicaHas(List<Fault> faults) {
    cause(faults);
    Optional<Step> advice = advisedRecovery();
    if (advice.isPresent()) {
      long source = advice.get().hosts().stream().findAny().orElse(0L);
      hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(SHARD, source))));
      hosts.run(8_000);
    }
    long best = faults.stream().mapToLong(fault -> fault.total).max().orElseThrow();
    long total = hosts.await(hosts.on(4).client(SHARD).propose(new Leases.Add(0))).value();
    assertThat(total)
        .as("after %s", advice)
        .isEqualTo(advice.isPresent() ? best : Fault.NONE.total);
  }
}
