// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.shard.Shards.CATALOG_GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.service.Codec;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;

/** What the simulator's drills do not reach: one group, many shards, the texts and the format. */
class DiagnosisTest {
  private static final List<Long> THREE = List.of(1L, 2L, 3L);
  private static final List<Long> FIVE = List.of(1L, 2L, 3L, 4L, 5L);
  private static final Founding FOUNDING = new Founding(77, 1);

  /** Host 1 leads if {@code isLed}. A halted replica has not applied its last entry. */
  private static ReplicaReport replica(
      long group, long host, List<Long> voters, boolean isLed, String... findings) {
    boolean isHalted = Arrays.stream(findings).anyMatch(name -> name.endsWith("-halted"));
    return new ReplicaReport(
        group,
        host,
        100 + host,
        FOUNDING,
        3,
        voters.stream().collect(Collectors.toMap(id -> id, id -> 100 + id)),
        voters,
        List.of(),
        new EntryId(2, 50),
        isHalted ? 49 : 50,
        isLed && host == 1,
        true,
        true,
        isHalted ? 50 : 0,
        List.of(),
        List.of(),
        Arrays.stream(findings).collect(Collectors.toMap(name -> name, name -> "")));
  }

  private static Diagnosis ofOneGroup(List<Long> connected, ReplicaReport... replicas) {
    return Diagnosis.of(
        Arrays.stream(replicas)
            .map(
                each ->
                    new HostReport(
                        each.host(), List.of(each), List.of(), connected, CatalogReport.NONE))
            .toList(),
        List.of());
  }

  private static Problem only(Diagnosis diagnosis) {
    assertThat(diagnosis.problems()).hasSize(1);
    return diagnosis.problems().get(0);
  }

  @Test
  void aHostsMessageNamesExactlyItsProblem() {
    for (Runbook name : Runbook.values()) {
      assertThat(ProblemKind.values())
          .filteredOn(kind -> kind.isNamedIn("a finding" + name.reference()))
          .containsExactly(ProblemKind.valueOf(name.name()));
    }
  }

  @Test
  void anElectionIsHealthy() {
    Diagnosis diagnosis =
        ofOneGroup(
            THREE,
            replica(1, 1, THREE, false, "no-leader"),
            replica(1, 2, THREE, false, "no-leader"),
            replica(1, 3, THREE, false, "no-leader"));
    assertThat(only(diagnosis).next().action()).isEqualTo(Step.Action.WAIT);
    assertThat(diagnosis.isHealthy()).isTrue();
  }

  @Test
  void oneGroupWithoutQuorumIsForcedOnlyAsTheAlternative() {
    Problem problem = only(ofOneGroup(List.of(1L), replica(1, 1, THREE, false, "no-leader")));
    assertThat(problem)
        .hasToString(
            "no-quorum: group 1: no quorum without hosts 2 and 3; next: start hosts 2 and 3");
    assertThat(problem.alternatives())
        .singleElement()
        .asString()
        .contains("'wal force-membership DIR' on host 1", "are lost");
  }

  @Test
  void hostsThatOnlyTheCallerCannotReachAreNotGivenUp() {
    Problem problem = only(ofOneGroup(THREE, replica(1, 1, THREE, true)));
    assertThat(problem.name()).isEqualTo("host-unreachable");
    assertThat(problem.alternatives()).isEmpty();
  }

  @Test
  void aFailedReplicaIsReplacedOnlyIfAnotherHasAState() {
    ReplicaReport alone = replica(1, 1, List.of(1L), false, "replica-failed");
    assertThat(only(ofOneGroup(List.of(1L), alone)).alternatives()).isEmpty();

    Diagnosis three =
        ofOneGroup(
            THREE,
            replica(1, 1, THREE, true),
            replica(1, 2, THREE, true),
            replica(1, 3, THREE, true, "replica-failed"));
    assertThat(only(three).alternatives())
        .extracting(Step::text)
        .containsExactly("balsa-admin replace 3 --group 1");
  }

  /** After a restore or a forcing, the survivor refuses hosts that start empty as founders. */
  @Test
  void aVoterThatFailedOnAnEmptyDirectoryDoesNotCountTowardTheQuorum() {
    ReplicaReport survivor = replica(1, 1, THREE, false, "no-leader");
    Diagnosis emptied = ofOneGroup(List.of(), survivor, failedEmpty(2), failedEmpty(3));
    Problem first = emptied.problems().get(0);
    assertThat(first.name()).isEqualTo("emptied-hosts");
    assertThat(first.hosts()).containsExactly(2L, 3L);
    assertThat(first.alternatives())
        .singleElement()
        .asString()
        .contains("'wal force-membership DIR' on host 1");

    Diagnosis intact =
        ofOneGroup(
            List.of(),
            survivor,
            replica(1, 2, THREE, false, "replica-failed"),
            ReplicaReport.notRunning(1, 3, "it cannot start"));
    assertThat(intact.problems()).extracting(Problem::name).doesNotContain("emptied-hosts");
  }

  private static ReplicaReport failedEmpty(long host) {
    return new ReplicaReport(
        1,
        host,
        200 + host,
        Founding.NONE,
        0,
        Map.of(1L, 0L, 2L, 0L, 3L, 0L),
        THREE,
        List.of(),
        EntryId.ZERO,
        0,
        false,
        true,
        false,
        0,
        List.of(),
        List.of(),
        Map.of("replica-failed", ""));
  }

  @Test
  void noReportIsNotHealthy() {
    Diagnosis diagnosis = Diagnosis.of(List.of(), THREE);
    assertThat(only(diagnosis).next()).hasToString("start hosts 1, 2 and 3");
    assertThat(diagnosis.isHealthy()).isFalse();
  }

  @Test
  void aSkipNamesTheMemberThatIsDown() {
    Diagnosis diagnosis =
        ofOneGroup(
            List.of(1L, 2L),
            replica(1, 1, THREE, true, "group-halted"),
            replica(1, 2, THREE, true, "group-halted"));
    assertThat(diagnosis.problems())
        .extracting(Problem::name)
        .containsExactly("group-halted", "host-down");
    assertThat(diagnosis.problems().get(0).alternatives())
        .extracting(Step::text)
        .containsExactly("balsa-admin skip 50 --group 1 --without 3");
  }

  @Test
  void twoDeadHostsUnderAThousandShardsAreOneProblem() throws IOException {
    List<ShardReport> rows =
        LongStream.rangeClosed(1, 1000)
            .mapToObj(
                id ->
                    new ShardReport(
                        id,
                        "READY",
                        id % 2 == 0 ? List.of(1L, 4L, 5L) : List.of(1L, 2L, 4L),
                        0,
                        FOUNDING,
                        0,
                        List.of()))
            .toList();
    List<HostReport> reports = new ArrayList<>();
    for (long host : THREE) {
      List<ReplicaReport> replicas =
          new ArrayList<>(List.of(replica(CATALOG_GROUP, host, FIVE, true)));
      rows.stream()
          .filter(row -> row.isOn(host))
          .forEach(
              row ->
                  replicas.add(replica(row.group(), host, row.replicas(), row.group() % 2 != 0)));
      byte[] bytes = new HostReport(host, replicas, rows, THREE, CatalogReport.NONE).encode();
      assertThat(bytes.length).isLessThan(HostReport.MAX_BYTES / 50);
      reports.add(HostReport.decode(bytes));
    }
    Problem problem = only(Diagnosis.of(reports, List.of(4L, 5L)));
    assertThat(problem.summary())
        .isEqualTo(
            "groups 2, 4, 6, 8, 10, 12, 14, 16 and 492 more: no quorum without hosts 4 and 5");
    assertThat(problem.steps()).extracting(Step::toString).containsExactly("start hosts 4 and 5");
    assertThat(problem.alternatives())
        .extracting(Step::text)
        .containsExactly("balsa-admin recover --all");
  }

  @Test
  void oneHostDoesNotJudgeTheOthers() {
    ReplicaReport alone = replica(1, 1, THREE, false, "no-leader");
    Problem problem =
        only(
            Diagnosis.ofHost(
                new HostReport(1, List.of(alone), List.of(), List.of(1L), CatalogReport.NONE)));
    assertThat(problem)
        .hasToString("no-leader: group 1: no leader is known on host 1; next: balsa-admin status");
  }

  @Test
  void aLaterReleaseMayAppendFields() throws IOException {
    ReplicaReport replica = replica(1, 1, THREE, true, "disk-full");
    byte[] known = Codec.of(ReplicaReport.class).encode(replica);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(bytes))) {
      out.writeLong(1);
      out.writeInt(1);
      Codec.BYTES.write(Arrays.copyOf(known, known.length + 8), out);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(1);
      Codec.BYTES.write(Codec.of(CatalogReport.class).encode(CatalogReport.NONE), out);
      out.writeUTF("a later section");
    }
    assertThat(HostReport.decode(bytes.toByteArray()).replicas).containsExactly(replica);
    assertThatThrownBy(() -> HostReport.decode(Arrays.copyOf(bytes.toByteArray(), 20)))
        .isInstanceOf(IOException.class);
  }
}
