// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.Readiness;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.ShardException.Reason;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 has three voters and a learner, and is at version 2 of code that supports 3. */
class ConversionTest {
  private static final List<Long> ALL = List.of(1L, 2L, 3L, 4L);

  private final Hosts hosts = new Hosts();
  private final Map<Long, RaftNode<Applied<Long>>> members = new TreeMap<>();

  private void startMember(long id, int version) throws IOException {
    RaftHost host = hosts.build(id);
    members.put(
        id,
        FIRST.contains(id)
            ? host.group(1, new Leases(version), hosts.founders)
            : host.join(1, new Leases(version), hosts.founders));
    host.start();
    hosts.running.put(id, host);
  }

  @BeforeEach
  void runOneGroup() throws IOException {
    hosts.requiresAllFounders = true;
    for (long id : ALL) {
      startMember(id, 2);
      hosts.versions.put(id, 3);
    }
    hosts.run(5_000);
    var node = members.get(1L);
    hosts.await(
        node.requestMembershipChange(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    hosts.run(2_000);
    hosts.await(node.raiseApplicationVersion(2));
    hosts.await(TypedClient.of(Leases.COMMANDS, node).proposeOnce("key", new Leases.Add(8)));
    hosts.run(1_000);
  }

  private void convert(List<Long> ids) {
    hosts.convertedGroup = 1;
    ALL.forEach(hosts::crash);
    ids.forEach(hosts::start);
  }

  private List<Problem> problems() {
    List<HostReport> reports =
        ALL.stream()
            .map(
                id ->
                    hosts.on(id) == null
                        ? HostReport.of(members.get(id))
                        : HostReport.of(hosts.on(id)))
            .toList();
    return Diagnosis.of(reports, List.of()).problems();
  }

  private void assertConverted() {
    hosts.runUntil(() -> ALL.stream().noneMatch(id -> hosts.on(id).isConverting()));
    hosts.run(5_000);
    var client = hosts.on(4).client(1);
    assertThat(hosts.await(client.proposeOnce("key", new Leases.Add(8))).value()).isEqualTo(8);
    assertThat(hosts.await(client.execute(new Leases.Add(1))).value()).isEqualTo(9);
    assertThat(hosts.await(hosts.on(4).replica(1)).node().status().membership().isVoter(4))
        .isFalse();
    assertThat(hosts.await(hosts.on(2).create(2, Set.of(2L, 3L, 4L))).version()).isEqualTo(2);
    assertThat(hosts.await(hosts.on(2).info(1)).version()).isEqualTo(2);
    hosts.run(3_000);
    assertThat(problems()).isEmpty();
  }

  @Test
  @Tag("slow")
  void keepsTheDataTheKeysTheVersionAndTheLearner() {
    convert(ALL);
    List<Readiness> probes = ALL.stream().map(id -> Readiness.of(hosts.on(id))).toList();
    hosts.runUntil(() -> probes.stream().anyMatch(Readiness::isReady));
    assertThat(ALL).anyMatch(id -> hosts.on(id).catalog().applicationVersion() == 2);
    assertConverted();
    assertThat(probes).allMatch(Readiness::isReady);
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(booleans = {false, true})
  void laterShardsGetTheModeOfTheConvertedGroup(boolean isStrict) throws IOException {
    ALL.forEach(hosts::crash);
    hosts.disks.clear();
    hosts.options = options -> options.strict(isStrict);
    runOneGroup();
    hosts.options = options -> {};

    convert(ALL);
    assertConverted();
    hosts.await(hosts.on(2).client(2).execute(new Leases.Add(1)));

    for (long shard = 1; shard <= 2; shard++) {
      RaftNode<?> node = hosts.await(hosts.on(2).replica(shard)).node();
      assertThat(GroupSettings.of(node).isStrict()).isEqualTo(isStrict);
    }
    assertThat(GroupSettings.of(hosts.on(2).catalog()).isStrict()).isEqualTo(isStrict);
  }

  @Test
  @Tag("slow")
  void withoutTheLearnerNoHostIsReadyAndNoShardIsCreated() {
    convert(List.of(1L, 2L, 3L));
    hosts.assertRefused(hosts.on(1).replica(1), Reason.BUSY, "being converted");
    Readiness probe = Readiness.of(hosts.on(1));
    hosts.run(70_000);
    assertThat(probe.isReady()).isFalse();
    hosts.assertRefused(hosts.on(1).create(2, FIRST), Reason.BUSY, "being converted");
    hosts.start(4);
    assertConverted();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 8, 10, 12})
  @Tag("slow")
  void continuesAfterACrashOfAllHosts(int catalogIndex) {
    convert(ALL);
    hosts.runUntil(() -> hosts.on(1).catalog().status().last().index() >= catalogIndex);
    convert(ALL);
    assertConverted();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("slow")
  void aVoterThatMissedTheLastLearnerDoesNotStallIt(long behind) throws IOException {
    hosts.crash(behind);
    startMember(5, 2);
    hosts.run(5_000);
    var change = MembershipChange.none().addLearner(Member.of(5, "m5"));
    hosts.await(members.get(behind % 3 + 1).requestMembershipChange(change));
    hosts.run(2_000);
    List.copyOf(hosts.running.keySet()).forEach(hosts::crash);
    hosts.convertedGroup = 1;
    hosts.versions.put(5L, 3);
    List.of(1L, 2L, 3L, 4L, 5L).forEach(hosts::start);
    hosts.runUntil(() -> ALL.stream().noneMatch(id -> hosts.on(id).isConverting()));
    assertThat(hosts.await(hosts.on(1).info(1)).replicas()).containsExactly(1L, 2L, 3L, 4L, 5L);
  }

  /** {@link System#nanoTime} has an arbitrary origin. */
  @Test
  @Tag("slow")
  void finishesWhileTheMonotonicClockIsNegative() {
    ALL.forEach(id -> hosts.monotonicErrors.put(id, -1_000_000_000L));
    convert(ALL);
    assertConverted();
  }

  @Test
  @Tag("slow")
  void aLaterStartNeedsNoCatalogLeader() {
    convert(ALL);
    assertConverted();
    convert(List.of(1L));
    hosts.run(1_000);
    assertThat(hosts.on(1).isConverting()).isFalse();
  }

  @Test
  @Tag("slow")
  void aDrainDoesNotTakeTheLearnerForAVoter() {
    hosts.zones.putAll(Map.of(1L, "a", 2L, "b", 3L, "c", 4L, "a", 5L, "b", 6L, "a"));
    convert(ALL);
    hosts.runUntil(() -> ALL.stream().noneMatch(id -> hosts.on(id).isConverting()));
    for (long id : List.of(5L, 6L)) {
      hosts.versions.put(id, 3);
      hosts.admit(id);
    }
    hosts.await(hosts.on(2).drain(1));
    assertThat(hosts.await(hosts.on(2).info(1)).replicas()).containsExactly(2L, 3L, 4L, 6L);
  }

  @Test
  @Tag("slow")
  void aRolloutOnOneHostIsNamedAndItsRemedyWorks() {
    hosts.restart(1);
    hosts.run(20_000);
    assertThat(problems())
        .singleElement()
        .returns(ProblemKind.MIXED_PROGRAMS, Problem::kind)
        .returns(List.of(2L, 3L, 4L), Problem::hosts)
        .returns(Step.Action.CONVERT_HOSTS, problem -> problem.next().action())
        .returns(List.of(), Problem::alternatives);
    convert(ALL);
    assertConverted();
  }
}
