// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * Two members of the service that the release's SQLite archetype generates. Its sources are stored
 * with its data, so every later build also compiles and runs the release's program. If that program
 * uses the write buffer, a member is killed while the buffer holds answered commands.
 */
final class GeneratedScenario implements Scenario {
  private final Build release;
  private final Path home;
  private final GeneratedProject project;
  private final List<ServiceMember> members;
  private final ServiceMember first;
  private final Answers answers;

  GeneratedScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.release = release;
    this.home = home;
    project = new GeneratedProject(release, home);
    members = ServiceMember.cluster(home, addresses);
    first = members.get(0);
    answers = new Answers(home.resolve("answers.txt"));
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    if (round == 1) {
      project.generate();
    }
    startAll(writer);
    String item = "item-" + round;
    answers.record(first, "call restock-%s Restock %s 10".formatted(round, item), ".*onHand=10.*");
    first.call("snapshot");
    answers.record(first, "call reserve-%s Reserve %s 3".formatted(round, item), ".*quantity=3]");
    answers.record(first, "call too-many-%s Reserve %s 8".formatted(round, item), "out-of-stock");
    String stock = ".*onHand=10, reserved=3]";
    // Its reservations expire by the wall clock, so a later run finds none.
    assertThat(members.get(1).call("ask GetStock " + item)).matches(stock);
    answers.record(members.get(1), "on-hand " + item, "10");
    ShardService.order(first, "backup " + backupOf(round));
    close();
  }

  /** Checks that the release was killed in time, so that only its log has the last commands. */
  private void assertBufferedRowsAreMissing() throws IOException, SQLException {
    if (release != Build.RELEASE_16D01CFD) {
      return;
    }
    // A copy, because SQLite recovers and deletes the WAL of a database that it opens.
    Path copy = Files.createTempDirectory("buffered");
    Path data = first.directory().resolve("machines/group-1/data");
    for (String name : List.of("state.sqlite", "state.sqlite-wal")) {
      Files.copy(data.resolve(name), copy.resolve(name));
    }
    try (Connection sqlite = DriverManager.getConnection("jdbc:sqlite:" + copy + "/state.sqlite");
        Statement statement = sqlite.createStatement();
        ResultSet items = statement.executeQuery("SELECT group_concat(item) FROM stock")) {
      assertThat(items.next()).isTrue();
      assertThat(items.getString(1)).as("committed items").isEqualTo("item-1");
    } finally {
      Cluster.deleteTree(copy);
    }
  }

  @Override
  public void verify(Build reader, int round) throws IOException, SQLException {
    if (round == 1) {
      assertBufferedRowsAreMissing();
    }
    startAll(reader);
    members.forEach(answers::verify);
    assertThat(first.call("backup-level " + backupOf(round)))
        .isEqualTo("" + release.featureLevel());
  }

  private Path backupOf(int round) {
    return home.resolve("backup-" + round + ".tar.gz");
  }

  private void startAll(Build build) throws IOException {
    close();
    project.startAll(build, members);
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
