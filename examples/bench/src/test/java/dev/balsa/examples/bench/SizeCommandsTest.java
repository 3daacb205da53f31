// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The benchmarks that compare sizes, at sizes too small to say anything about speed. */
@Timeout(300)
class SizeCommandsTest {
  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... arguments) {
    return Bench.run(new PrintWriter(out), new PrintWriter(err), arguments);
  }

  /** The number that follows this text in the output. */
  private double after(String text) {
    Matcher found = Pattern.compile(Pattern.quote(text) + " *([0-9.]+)").matcher(out.toString());
    assertThat(found.find()).as("%s in %s", text, out).isTrue();
    return Double.parseDouble(found.group(1));
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void watchersGetTheLastWriteOfTheirKeyOnTheHeapAndOnSqlite() {
    int status = run("watch", "--dir=" + directory, "--watchers=50", "--rounds=1", "--millis=50");
    assertThat(status).as(err.toString()).isZero();
    assertThat(after("heap: writes with / without")).isPositive();
    assertThat(after("sqlite: watcher / write")).isPositive();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void groupsAreBalancedAndDeletingThemFreesTheirData() {
    int status =
        run(
            "groups",
            "--dir=" + directory,
            "--groups=6",
            "--samples=1",
            "--idle-millis=100",
            "--data-megabytes=4");
    assertThat(status).as(err.toString()).isZero();
    assertThat(after("most leaders on a host")).isEqualTo(2);
    assertThat(after("create one group, ms")).isPositive();
    assertThat(after("delete one group, ms")).isPositive();
    assertThat(after("disk with data, MB") - after("disk after deleting its groups, MB"))
        .isGreaterThan(3.9);
    assertThat(after("move one shard under load, ms")).isPositive();
    assertThat(after("keyed writes during moves")).isPositive();
    assertThat(after("failed keyed writes")).isZero();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void aFollowerReusesOnlyTheFilesOfAnEarlierCheckpoint() {
    int status = run("state", "--dir=" + directory, "--megabytes=4", "--runs=1", "--json");
    assertThat(status).as(err.toString()).isZero();
    String value = "\",\"size\":4,\"value\":";
    assertThat(after("restart, ms" + value)).isPositive();
    assertThat(after("independent replica: received, % of state" + value)).isGreaterThan(90);
    assertThat(after("earlier checkpoint: received, % of state" + value)).isBetween(0.9, 20.0);
    for (String step : List.of("backup", "plain copy", "restore")) {
      assertThat(after(step + ": longest write, ms" + value)).isPositive();
    }
    assertThat(after("start of the restored member, s" + value)).isPositive();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("slow")
  void checkFindsTheReplicasEqualWhileClientsWrite() {
    int status = run("check", "--dir=" + directory, "--megabytes=2", "--runs=1", "--json");
    assertThat(status).as(err.toString()).isZero();
    for (String database : List.of("sqlite", "rocksdb")) {
      assertThat(after(database + ": hashed, MB\",\"size\":2,\"value\":")).isGreaterThan(2);
      assertThat(after(database + ": writes/s with a check\",\"size\":2,\"value\":")).isPositive();
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void heapMeasuresTheCodecsAndTheStalls() {
    int status = run("heap", "--dir=" + directory, "--entries=5000", "--runs=1");
    assertThat(status).as(err.toString()).isZero();
    assertThat(after("CPU to hash the state, ms")).isPositive();
    assertThat(after("CPU of a hand-written reading loop, ms")).isPositive();
    assertThat(after("slowest command during a check, ms")).isPositive();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void expiryMeasuresKeysAndAnEmptyTable() {
    assertThat(run("expiry", "--dir=" + directory, "--keys=5000")).as(err.toString()).isZero();
    assertThat(after("keyed commands per second")).isPositive();
    assertThat(after("slowest command with an empty table, ms")).isPositive();
    assertThat(after("worst period while keys expire, ms"))
        .isGreaterThanOrEqualTo(after("slowest command while keys expire, ms"));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  @EnabledOnOs(OS.LINUX)
  void transferTimesAPlainAndACompressedSnapshot() {
    assertThat(run("transfer", "--dir=" + directory, "--orders=5000")).as(err.toString()).isZero();
    assertThat(after("snapshot, MB")).isBetween(0.4, 0.6);
    assertThat(after("plain catch-up, s")).isPositive();
    assertThat(after("compressed catch-up, s")).isPositive();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void refusesWhatItCannotMeasure() {
    assertThat(run("transfer", "--megabits=0")).isEqualTo(2);
    assertThat(run("grown", "--steps=merge")).isEqualTo(2);
    assertThat(run("grown", "--orders=0")).isEqualTo(2);
    assertThat(run("copy", "--store=h2")).isEqualTo(2);
    assertThat(run("copy", "--steps=merge")).isEqualTo(2);
    assertThat(run("copy", "--admin=" + directory.resolve("missing"))).isEqualTo(2);
    assertThat(run("expiry", "--keys=0")).isEqualTo(2);
    assertThat(run("check", "--databases=h2")).isEqualTo(2);
    assertThat(run("heap", "--entries=0")).isEqualTo(2);
    assertThat(run("groups", "--groups=10,1")).isEqualTo(2);
    assertThat(run("state", "--megabytes=5,5")).isEqualTo(2);
    assertThat(err.toString())
        .contains("--groups must be 2 to 100000, not 1")
        .contains("--store must be", "--steps must be", "--admin must name")
        .contains("give each size once, not [5, 5]");
  }
}
