// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** At feature level 9, the log says which release and environment a group's results need. */
@Isolated
class FactsTest extends Shops {
  private static final String CALL = "runPreviousRelease();";

  private final TimeZone zone = TimeZone.getDefault();
  private final Locale locale = Locale.getDefault();
  private Cluster cluster;

  @BeforeEach
  void create() {
    cluster = new Cluster(directory);
  }

  @AfterEach
  void stop() {
    cluster.close();
    TimeZone.setDefault(zone);
    Locale.setDefault(locale);
  }

  private static void moveTo(String zone) {
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
  }

  private void deploy(Build build) throws IOException {
    cluster.deploy(() -> machine(build));
  }

  private void begin(Build build) throws IOException {
    deploy(build);
    cluster.write(1, "a");
    cluster.tick(10);
  }

  private Throwable endOf(long id) {
    cluster.until(cluster.node(id).terminated()::isDone);
    return catchThrowable(cluster.node(id).terminated()::join);
  }

  private void accept(String hash) {
    cluster.options = options -> options.acceptRelease(hash);
  }

  @Test
  void aFounderWithAnotherBuildStopsBeforeTheFirstCommand() throws IOException {
    for (long odd = 1; odd <= 3; odd += 2) {
      cluster.close();
      cluster = new Cluster(directory.resolve("cluster" + odd));
      for (long id = 1; id <= 3; id++) {
        cluster.start(id, machine(id == odd ? shop(11) : first));
      }
      assertThat(endOf(odd))
          .matches(WrongBuildException::isCauseOf)
          .hasStackTraceContaining("the group runs the release " + hash(first));
      cluster.tick(40);
      assertThat(cluster.write(2, "a")).isEqualTo(1);

      cluster.start(odd, machine(first));
      assertThat(cluster.rows(odd)).containsExactly("a:1");
      assertThat(cluster.releaseRecord(odd)).doesNotExist();
    }
  }

  @Test
  void foundersWithoutAMajorityTakeNoCommandUntilTheyAgree() throws IOException {
    for (int id = 1; id <= 3; id++) {
      cluster.start(id, machine(shop(10 + id)));
    }
    cluster.tick(200);
    CompletableFuture<?> write = cluster.group(1).propose("a");
    assertThatThrownBy(() -> cluster.await(write));

    cluster.start(2, machine(shop(11)));
    cluster.start(3, machine(shop(11)));
    cluster.tick(100);
    cluster.write(1, "b");
    assertThat(cluster.rows(3)).endsWith("b:11").allMatch(row -> row.endsWith(":11"));
  }

  @Test
  void aMemberThatHasMissedTheHotfixOfAHaltedGroupStops() throws IOException {
    begin(first);
    cluster.stop(3);
    cluster.tick(40);
    var _ = cluster.group(1).propose("fails in 1");
    cluster.until(() -> cluster.node(2).haltedEntry().isPresent());
    accept(hash(shop(11)));
    cluster.start(1, machine(shop(11)));
    cluster.start(2, machine(shop(11)));
    cluster.tick(100);
    cluster.write(1, "b");

    cluster.options = NodeOptions.Builder::preset;
    cluster.start(2, machine(shop(11)));
    accept(hash(shop(11)));
    cluster.start(3, machine(shop(11)));
    assertThat(cluster.rows(3)).containsExactly("a:1", "fails in 1:11", "b:11");

    // The setting that member 3 still has must not hide the next hotfix.
    accept(hash(shop(12)));
    cluster.start(1, machine(shop(12)));
    cluster.start(2, machine(shop(12)));
    assertThat(endOf(3)).hasStackTraceContaining("the group runs the release " + hash(shop(12)));
  }

  @Test
  void theRaiseRecordsItsReleaseFirst() throws IOException {
    begin(first);
    deploy(second);
    cluster.await(cluster.leader().raiseApplicationVersion(2));
    cluster.close();
    assertThatThrownBy(
            () -> {
              for (long id = 1; id <= 3; id++) {
                cluster.start(id, machine(second.plus(shop(12))));
              }
            })
        .hasMessageContaining("the group runs the release " + hash(second));
  }

  @Test
  void theLevelRisesOnlyWhileAllHaveTheSameFactsAndThenTheFileGoes() throws IOException {
    cluster.maxFeatureLevel = 8;
    begin(first);
    cluster.maxFeatureLevel = RaftHost.supportedFeatureLevel();
    deploy(first);
    accept(hash(shop(11)));
    cluster.start(3, machine(shop(11)));
    cluster.tick(40);
    assertThatThrownBy(() -> cluster.await(cluster.leader().raiseFeatureLevel()))
        .hasMessageContaining("member 3 has the release " + hash(shop(11)));

    accept(hash(first));
    cluster.start(3, machine(first));
    cluster.tick(40);
    assertThat(cluster.releaseRecord(1)).exists();
    cluster.await(cluster.leader().raiseFeatureLevel());
    cluster.tick(40);
    assertThat(cluster.releaseRecord(1)).doesNotExist();
    assertThatThrownBy(() -> cluster.start(1, machine(shop(11))))
        .hasMessageContaining("the group runs the release " + hash(first));
  }

  @Test
  void sqliteWithoutALibraryRunsInAnyZoneAndLocale() throws IOException {
    begin(first);
    moveTo("Asia/Tokyo");
    Locale.setDefault(Locale.UK);
    cluster.start(3, machine(first));
    assertThat(cluster.rows(3)).containsExactly("a:1");
  }

  @Test
  void withALibraryTheZoneChangesOnlyOnPurpose() throws IOException {
    Build library = edited(CALL, "replicatedDataSource();");
    moveTo("Europe/Berlin");
    begin(library);
    deploy(library);
    moveTo("UTC");
    cluster.close();
    Throwable refusal = catchThrowable(() -> cluster.start(3, machine(library)));
    assertThat(refusal)
        .hasMessageContaining("the time zone Europe/Berlin, but this member has the time zone UTC");

    accept(Cluster.settingIn(refusal));
    deploy(library);
    cluster.write(1, "b");
    cluster.options = NodeOptions.Builder::preset;
    deploy(library);
    cluster.join(machine(library));
    assertThat(cluster.rows(4)).containsExactly("a:1", "b:1");
  }

  @Test
  void aNewServiceIsRefusedWithAPlaceholderOrAKeyThatWritesAGeneratedColumn() throws IOException {
    String sales = "CREATE TABLE sales (name TEXT PRIMARY KEY, rule INTEGER, due INTEGER); ";
    String key =
        "CREATE TABLE notes (body TEXT, name AS (body) REFERENCES sales ON DELETE SET NULL)";
    String placeholder = "CREATE TABLE notes (body TEXT DEFAULT '${owner}')";
    assertThatThrownBy(() -> cluster.start(1, machine(first.with("shop/V1.sql", sales + key))))
        .hasMessageContaining("the generated column notes.name");
    assertThatThrownBy(
            () -> cluster.start(2, machine(first.with("shop/V1.sql", sales + placeholder))))
        .hasMessageContaining("the placeholder ${owner}");

    Build healthy = first.with("shop/V1.sql", sales + "-- ${comment}");
    begin(healthy);
    for (String migration : List.of(key, placeholder)) {
      deploy(healthy.with("shop/V2.sql", migration).plus(builds.kept(1, healthy)));
      assertThatThrownBy(() -> cluster.raise(2)).hasMessageContaining("its trial has failed");
    }
  }

  @Test
  void h2NeedsTheSameWeek() throws IOException {
    Build h2 = builds.compile(SOURCE.formatted(1).replace("sqlite()", "h2()"));
    Build shop = h2.with("shop/V1.sql", "CREATE TABLE sales (name VARCHAR, rule INT, due BIGINT)");
    Locale.setDefault(Locale.US);
    begin(shop);
    Locale.setDefault(Locale.CANADA);
    cluster.start(3, machine(shop));
    cluster.tick(20);
    cluster.await(cluster.node(3).takeSnapshot());
    cluster.stop(3);
    Locale.setDefault(Locale.UK);
    assertThatThrownBy(() -> cluster.start(3, machine(shop)))
        .hasMessageContainingAll("the week from SUNDAY", "the week from MONDAY");
  }

  @Test
  void aKeptReleaseThatStoresOtherRowsThanTheDeployedJarIsOdd() throws IOException {
    begin(first);
    long odd = cluster.leader().self().id() == 3 ? 2 : 3;
    accept(hash(shop(11)));
    cluster.start(odd, machine(shop(2).plus(builds.kept(1, shop(11)))));
    cluster.write(1, "b");
    cluster.tick(80);
    assertThatThrownBy(() -> cluster.rows(odd)).hasMessageContaining("state differs");
  }
}
