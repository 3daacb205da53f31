// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.contract.ManualCluster;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.Versioned;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class RowsAcrossReleasesTest {
  private static final String TABLE = "CREATE TABLE notes (id BIGINT PRIMARY KEY, body VARCHAR)";

  @TempDir private Path root;
  private SqlDatabase database = SqlDatabase.sqlite();
  private ManualCluster<String> cluster;

  private final class Notes extends JdbcMachine<String, String> implements Versioned {
    private final int version;
    private final int maxLength;

    Notes(int version, int maxLength, String... schema) {
      super(database, Codec.STRING, Codec.STRING, schema);
      this.version = version;
      this.maxLength = maxLength;
    }

    @Override
    public int supportedVersion() {
      return version;
    }

    @Override
    protected String apply(String body, long index) {
      if (body.length() > maxLength) {
        return "too long for release " + version;
      }
      update("INSERT INTO notes (id, body) VALUES (?, ?)", index, body);
      return "stored";
    }
  }

  private void start() throws IOException {
    cluster = new ManualCluster<>(root, () -> new Notes(1, 10, TABLE));
    write("one");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void deploy(long id, Notes release) throws IOException {
    cluster.stop(id);
    cluster.start(id, release);
  }

  private void write(String body) {
    cluster.await(TypedClient.of(Codec.STRING, cluster.node(1)).proposeOnce(body, body));
  }

  /** Also lets the other members finish their own comparisons. */
  private StateCheck checkOn(long id) {
    StateCheck check = cluster.await(cluster.node(id).checkState());
    AtomicInteger ticks = new AtomicInteger();
    cluster.runUntil(() -> ticks.incrementAndGet() > 40);
    return check;
  }

  private List<String> noticesOf(long... ids) throws IOException {
    List<HostReport> reports = new ArrayList<>();
    for (long id : ids) {
      reports.add(HostReport.decode(HostReport.of(cluster.node(id)).encode()));
    }
    return Diagnosis.notices(reports);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void otherRowsGiveANoticeAndBlameNoMember(boolean isH2) throws IOException {
    database = isH2 ? SqlDatabase.h2() : database;
    start();
    deploy(3, new Notes(2, 5, TABLE));
    write("seventy");

    try (CapturedLog log = new CapturedLog()) {
      assertThat(checkOn(1).verdict()).isEqualTo(Verdict.INCOMPLETE);
      assertThat(log.lines("member 1: ", "rows differ", "member 3 supports application version 2"))
          .hasSize(1);
    }
    assertThat(cluster.node(3).oddMembers()).isEmpty();
    assertThat(RunningNode.of(cluster.node(3)).undecidedMembers()).isEmpty();
    assertThat(noticesOf(1, 2, 3))
        .singleElement()
        .asString()
        .contains("version 1 on hosts 1 and 2", "version 2 on host 3", "stop the deploy")
        .isEqualTo(noticesOf(1).get(0));
  }

  /** As it must if that member has an earlier release of Balsa, or cannot guess the version. */
  @Test
  void anUpgradedMemberComparesItselfInTheCheckOfAnother() throws IOException {
    start();
    deploy(3, new Notes(20270104, 5, TABLE));
    write("seventy");
    checkOn(1);

    assertThat(noticesOf(3)).singleElement().asString().contains("version 20270104 on host 3");
    assertThat(noticesOf(1, 2, 3)).isEqualTo(noticesOf(3));
  }

  @Test
  void aCorrectReleaseRaisesNothingEvenIfItRewordsARefusalOrAddsAColumn() throws IOException {
    start();
    deploy(3, new Notes(2, 10, TABLE));
    deploy(2, new Notes(3, 10, TABLE, "ALTER TABLE notes ADD COLUMN stars INTEGER DEFAULT 3"));
    write("seventy");
    write("far more than ten");

    for (long id = 1; id <= 3; id++) {
      assertThat(checkOn(id).verdict()).isEqualTo(Verdict.INCOMPLETE);
      assertThat(noticesOf(1, 2, 3)).isEmpty();
    }
  }

  @Test
  void aDifferenceWithinOneReleaseIsLeftToTheVerdict() throws IOException {
    start();
    deploy(2, new Notes(1, 5, TABLE));
    deploy(3, new Notes(2, 10, TABLE));
    write("seventy");

    assertThat(checkOn(1).verdict()).isEqualTo(Verdict.UNDECIDED);
    assertThat(noticesOf(1, 2, 3)).isEmpty();
  }

  @Test
  void theNoticeOutlastsAStopAndEndsWithTheVerdictAfterARollback() throws IOException {
    start();
    deploy(3, new Notes(2, 5, TABLE));
    write("seventy");
    checkOn(1);
    cluster.stop(3);
    checkOn(1);
    checkOn(2);
    assertThat(noticesOf(1, 2)).hasSize(1);

    cluster.start(3, new Notes(1, 10, TABLE));
    assertThat(checkOn(2).oddMembers()).containsExactly(3L);
    assertThat(noticesOf(1)).isEmpty();
    assertThat(noticesOf(1, 2, 3)).isEmpty();
  }
}
