// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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
  @Tag("slow")
  @Tag("extended")
  void walMeasuresOneSyncAndTwo() {
    int status =
        run(
            "wal",
            "--dir=" + directory,
            "--entries=2",
            "--seconds=0.1",
            "--warm-up=0",
            "--rounds=1");

    assertThat(status).as(err.toString()).isZero();
    assertThat(after("two syncs / one")).isPositive();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void refusesWhatItCannotMeasure() {
    assertThat(run("wal", "--entries=0")).isEqualTo(2);
    assertThat(run("grown", "--steps=merge")).isEqualTo(2);
    assertThat(run("grown", "--orders=0")).isEqualTo(2);
    assertThat(run("expiry", "--keys=0")).isEqualTo(2);
    assertThat(run("heap", "--entries=0")).isEqualTo(2);
    assertThat(run("grown", "--orders=5,5")).isEqualTo(2);
    assertThat(err.toString())
        .contains("--orders must be 1 to 100000000, not 0", "--steps must be")
        .contains("give each size once, not [5, 5]");
  }
}
