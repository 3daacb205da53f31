// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Short runs with members of their own: whether figures come out, not which. */
@Tag("e2e")
@Timeout(300)
class LocalClustersTest {
  static final Path MEMBER = Path.of("../kv/src/test/bin/member").toAbsolutePath();

  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private Path program = MEMBER;

  private int run(String command, String... options) {
    List<String> line = new ArrayList<>(List.of(command, "--program=" + program));
    line.add("--dir=" + directory);
    line.addAll(List.of(options));
    return Bench.run(new PrintWriter(out), new PrintWriter(err), line.toArray(String[]::new));
  }

  @Test
  @Tag("extended")
  void failoverTellsHowLongNoPutWorked() {
    assertThat(run("failover", "--runs=1")).as(err.toString()).isZero();
    assertThat(out.toString()).containsPattern("no put works, ms +member +\\d+ +\\d+ +\\d+");
    assertThat(directory).isDirectoryNotContaining("glob:**balsa-bench*");
  }

  @Test
  @Tag("extended")
  void coldStartComparesEachSetOfJavaOptionsWithTheBaseline() throws IOException {
    Path seen = directory.resolve("options");
    program = directory.resolve("wrapper");
    Files.writeString(
        program,
        "#!/bin/sh\necho \"$BALSA_JAVA_OPTS\" >>'%s'\nexec '%s' \"$@\"\n".formatted(seen, MEMBER));
    assertThat(program.toFile().setExecutable(true)).isTrue();
    int exit =
        run(
            "cold-start",
            "--against=" + MEMBER,
            "--java-options=-Da=$HOME -Db",
            "--rounds=1",
            "--seconds=1",
            "--clients=2",
            "--max-warm-ups=0");
    assertThat(exit).as(err.toString()).isZero();
    assertThat(out.toString())
        .containsPattern("first write, ms +[0-9.]+x +wrapper / member")
        .containsPattern("puts/s, 0-1 s +[0-9.]+x +wrapper -Da=\\$HOME -Db / member");
    assertThat(Files.readAllLines(seen))
        .hasSize(6)
        .filteredOn(line -> line.endsWith(" -Da=$HOME -Db"))
        .hasSize(3);
    assertThat(directory).isDirectoryNotContaining("glob:**balsa-bench*");
  }

  @Test
  @Tag("extended")
  void memoryReportsEveryPhase() {
    int exit = run("memory", "--megabytes=2", "--rounds=1", "--seconds=0.2", "--clients=2");
    assertThat(exit).as(err.toString()).isZero();
    for (String phase : List.of("fill", "puts", "restart")) {
      assertThat(out.toString())
          .containsPattern(phase + ": resident / data +([1-9][0-9.]+|-) ")
          .containsPattern(phase + ": GC pause / timeout +[0-9.]+ ");
    }
    assertThat(directory).isDirectoryNotContaining("glob:**balsa-bench*");
  }

  @Test
  void aProgramThatEndsIsReportedWithItsLastWords() throws IOException {
    program = directory.resolve("member");
    Files.writeString(program, "#!/bin/sh\necho no such flag\nexit 3\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();
    assertThat(run("failover")).isEqualTo(1);
    assertThat(err.toString()).contains("member has ended; it said: no such flag");
  }

  @Test
  @Tag("extended")
  void linksLimitsTheRateOfACatchUpAndOfPuts() {
    int exit = run("links", "--runs=1", "--behind=0.6", "--seconds=1");
    assertThat(exit).as(err.toString()).isZero();
    // Bounds that the link sets, on a machine of any speed.
    assertThat(out.toString())
        .containsPattern("catch-up, % of transfer time +member +\\d{3,} ")
        .containsPattern("catch-up given up +member +0 ")
        .containsPattern("goodput, % of the link +member +(\\d{1,2}|100) ");
  }
}
