// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.shard.Shards.CATALOG_GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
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

  private int level = 8;

  /** Host 1 leads if {@code isLed}. A halted replica has not applied its last entry. */
  private ReplicaReport replica(
      long group, long host, List<Long> voters, boolean isLed, String... findings) {
    boolean isHalted = Arrays.stream(findings).anyMatch(name -> name.endsWith("-halted"));
    return new ReplicaReport(
        group,
        host,
        100 + host,
        FOUNDING,
        level,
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
                        each.host(),
                        List.of(each),
                        List.of(),
                        connected,
                        CatalogReport.NONE,
                        List.of(),
                        List.of(),
                        List.of()))
            .toList(),
        List.of());
  }

  private static Problem only(Diagnosis diagnosis) {
    assertThat(diagnosis.problems()).hasSize(1);
    return diagnosis.problems().get(0);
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
  void noSourceIsNamedWhileARunningSurvivorHasNotReported() {
    level = 2; // such a group must be forced, which does not choose the source by itself
    ReplicaReport one = replica(1, 1, FIVE, false, "no-leader");
    for (Diagnosis diagnosis :
        List.of(
            ofOneGroup(List.of(1L, 2L), one),
            ofOneGroup(List.of(1L, 2L), one, ReplicaReport.notRunning(1, 2, "")))) {
      assertThat(diagnosis.problems().get(0).alternatives())
          .singleElement()
          .returns(Step.Action.ASK_HOSTS, Step::action)
          .returns(List.of(2L), Step::hosts);
    }
  }

  @Test
  void aLostShardOffersTheCopyOfEachFoundingLastAndNamesTheLoss() {
    List<OldCopy> kept =
        List.of(
            new OldCopy(7, 2, FOUNDING.successor(50, 1), new EntryId(9, 1L << 47), List.of(2L)),
            new OldCopy(7, 3, FOUNDING, new EntryId(2, 50), List.of(3L)));
    ShardReport row = new ShardReport(7, "LOST", List.of(1L), 0, FOUNDING, 0, List.of(2L, 3L));
    List<HostReport> reports =
        THREE.stream()
            .map(id -> replica(CATALOG_GROUP, id, THREE, true))
            .map(
                each ->
                    new HostReport(
                        each.host(),
                        List.of(each),
                        List.of(row),
                        THREE,
                        CatalogReport.NONE,
                        List.of(),
                        kept,
                        List.of()))
            .toList();
    Problem problem = only(Diagnosis.of(reports, List.of()));
    assertThat(problem.next().action()).isEqualTo(Step.Action.MOUNT_DATA);
    assertThat(problem.alternatives())
        .allMatch(step -> step.loss().contains("are lost"))
        .map(Step::text)
        .containsExactly("balsa-admin reinstate 7 --host 2", "balsa-admin reinstate 7 --host 3");
  }

  @Test
  void aRestoredCopyIsNotRealBecauseOfItsIndexOrItsQuorum() {
    Founding staging = new Founding(88, 1).successor(50, 1);
    Problem one =
        only(
            ofOneGroup(
                THREE,
                replica(1, 1, THREE, true),
                replica(1, 2, THREE, true),
                in(staging, 3, false)));
    assertThat(one.hosts()).containsExactly(3L);
    assertThat(one.next().hosts()).containsExactly(3L);

    for (boolean hasLeader : List.of(false, true)) {
      Problem two =
          only(
              ofOneGroup(
                  THREE,
                  replica(1, 1, THREE, false),
                  in(staging, 2, hasLeader),
                  in(staging, 3, false)));
      assertThat(two.summary()).contains("is on host 1", "is on hosts 2 and 3");
      assertThat(two.next().action()).isEqualTo(Step.Action.FIND_WRONG_DATA);
      assertThat(two.alternatives()).isEmpty();
    }
  }

  @Test
  void twoRecoveriesAreBothOffered() {
    Problem problem =
        only(
            ofOneGroup(
                THREE,
                in(FOUNDING.successor(50, 1), 1, true),
                in(FOUNDING.successor(50, 2), 2, true),
                in(FOUNDING, 3, false)));
    assertThat(problem.next().action()).isEqualTo(Step.Action.CHOOSE_HISTORY);
    assertThat(problem.alternatives())
        .allMatch(step -> step.loss().contains("are lost"))
        .map(Step::hosts)
        .containsExactly(List.of(1L), List.of(2L));
  }

  private static ReplicaReport in(Founding founding, long host, boolean leads) {
    EntryId last = new EntryId(9, founding.index());
    return new ReplicaReport(
        1,
        host,
        200 + host,
        founding,
        3,
        Map.of(1L, 201L, 2L, 202L, 3L, 203L),
        THREE,
        List.of(),
        last,
        last.index(),
        leads,
        true,
        true,
        0,
        List.of(),
        List.of(),
        Map.of());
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
    assertThat(ofOneGroup(List.of(1L), alone).problems())
        .allMatch(problem -> problem.alternatives().isEmpty())
        .map(Problem::name)
        .containsExactly("no-quorum", "replica-failed");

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
    assertThat(first.alternatives()).singleElement().asString().contains("balsa-admin recover");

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
      byte[] bytes =
          new HostReport(
                  host, replicas, rows, THREE, CatalogReport.NONE, List.of(), List.of(), List.of())
              .encode();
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
                new HostReport(
                    1,
                    List.of(alone),
                    List.of(),
                    List.of(1L),
                    CatalogReport.NONE,
                    List.of(),
                    List.of(),
                    List.of())));
    assertThat(problem)
        .hasToString("no-leader: group 1: no leader is known on host 1; next: balsa-admin status");
  }

  @Test
  void aReplicaThatWasReinstatedAfterItMetItsSuccessorIsRestarted() {
    ShardReport row = new ShardReport(7, "READY", THREE, 0, FOUNDING, 0, List.of());
    List<HostReport> reports =
        THREE.stream()
            .map(
                id -> {
                  ReplicaReport shard = replica(7, id, THREE, false, "no-leader");
                  ReplicaDetails details =
                      new ReplicaDetails(
                          7, true, false, false, false, List.of(), EntryId.ZERO, List.of(), id > 1);
                  return new HostReport(
                      id,
                      List.of(replica(CATALOG_GROUP, id, THREE, true), shard),
                      List.of(row),
                      THREE,
                      CatalogReport.NONE,
                      List.of(details),
                      List.of(),
                      List.of());
                })
            .toList();
    assertThat(only(Diagnosis.of(reports, List.of())).next())
        .returns(Step.Action.RESTART_HOSTS, Step::action)
        .returns(List.of(2L, 3L), Step::hosts);
  }

  @Test
  void aFailedSqlMigrationIsSkippedWithoutALoss() {
    ReplicaReport halted = replica(1, 1, List.of(1L), true, "group-halted");
    ReplicaDetails details =
        new ReplicaDetails(1, false, false, false, true, List.of(), EntryId.ZERO, List.of(), false);
    HostReport report =
        new HostReport(
            1,
            List.of(halted),
            List.of(),
            List.of(),
            CatalogReport.NONE,
            List.of(details),
            List.of(),
            List.of());
    assertThat(only(Diagnosis.of(List.of(report), List.of())).next())
        .hasToString("balsa-admin skip 50 --group 1");
  }

  @Test
  void aLaterReleaseMayHaveMoreSections() throws IOException {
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
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeInt(0);
      out.writeUTF("a later section");
    }
    assertThat(HostReport.decode(bytes.toByteArray()).replicas).containsExactly(replica);
    assertThat(HostReport.decode(bytes.toByteArray()).release()).isEmpty();
    assertThat(HostReport.decode(bytes.toByteArray()).supportedVersion()).isEmpty();
    assertThatThrownBy(() -> HostReport.decode(Arrays.copyOf(bytes.toByteArray(), 20)))
        .isInstanceOf(IOException.class);
  }
}
