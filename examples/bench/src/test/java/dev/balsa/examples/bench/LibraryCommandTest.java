// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.bench.library.Variant;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What {@code bench library} prints, from a run too short to say anything about speed. */
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
class LibraryCommandTest {
  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... arguments) {
    return Bench.run(new PrintWriter(out), new PrintWriter(err), arguments);
  }

  @Test
  @Tag("e2e")
  void anObjectALineForEachLoad() {
    int status =
        run(
            "library",
            "--dir=" + directory,
            "--outstanding=1,20",
            "--seconds=0.5",
            "--warm-up=0.1",
            "--rounds=1",
            "--json");
    assertThat(status).as(err.toString()).isZero();
    assertThat(out.toString().lines()).hasSize(2);
    assertThat(out.toString().lines())
        .allMatch(
            line ->
                line.matches(
                    "\\{\"bench\":\"library\",\"outstanding\":(1|20),\"ops_s\":[1-9][0-9.]*,"
                        + "\"p50_us\":[0-9.]+,\"p99_us\":[0-9.]+,\"errors\":0,"
                        + "\"cpu_s_per_100k\":[0-9.]+}"));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void peersThatAreNotBuiltAreReportedWithTheBuildCommand() {
    assertThat(run("library", "--against=jraft,aeron", "--peers-dir=" + directory)).isEqualTo(1);
    assertThat(err.toString()).contains("not built in " + directory).contains("mvn -Ppeers");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void aReleaseThatCannotBeComparedIsRefused() {
    Path missing = directory.resolve("missing.jar");
    assertThat(run("library", "--release=" + missing)).isEqualTo(2);
    assertThat(run("library", "--release=")).isEqualTo(2);
    assertThat(run("library", "--release=" + directory, "--against=jraft")).isEqualTo(2);
    assertThat(run("library", "--release=" + directory, "--modes=fdatasync")).isEqualTo(2);
    assertThat(err.toString())
        .contains("'" + missing + "' does not exist", "'' does not exist")
        .contains("excludes --against", "excludes the mode fdatasync");
  }

  @Test
  @Tag("e2e")
  @Timeout(600)
  @Tag("extended")
  void onlyTheSecondClusterRunsTheReleasesClasses() throws IOException {
    Path release = Files.createDirectory(directory.resolve("release"));
    String[] arguments = {
      "library",
      "--dir=" + directory,
      "--release=" + release,
      "--outstanding=4",
      "--seconds=1",
      "--warm-up=0",
      "--jit-warm-up=1",
      "--rounds=2"
    };
    assertThat(run(arguments)).as(err.toString()).isZero();
    assertThat(out.toString())
        .containsPattern("ops/s, 4 outstanding( +[0-9.]+x){3} +balsa / release");

    Path node = Files.createDirectories(release.resolve("dev/balsa/raft/node"));
    Files.writeString(node.resolve("RaftHost.class"), "not a class");
    err.getBuffer().setLength(0);
    assertThat(run(arguments)).isEqualTo(1);
    assertThat(err.toString()).contains("warm-up, balsa", "ClassFormatError");
  }

  @Test
  @Tag("e2e")
  @Timeout(600)
  @Tag("extended")
  void clustersThatAreLoadedTogetherAreCompared() throws IOException {
    Path release = Files.createDirectory(directory.resolve("release"));
    int status =
        run(
            "library",
            "--dir=" + directory,
            "--release=" + release,
            "--together",
            "--outstanding=4",
            "--seconds=1",
            "--jit-warm-up=1",
            "--rounds=2");

    assertThat(status).as(err.toString()).isZero();
    assertThat(out.toString())
        .containsPattern("ops/s, 4 outstanding( +[0-9.]+x){3} +balsa / release");
  }

  @Test
  void onlySeparateClustersCanBeLoadedTogether() {
    assertThat(run("library", "--together")).isEqualTo(2);
    assertThat(run("library", "--together", "--against=jraft", "--modes=leader,reads"))
        .isEqualTo(2);
    assertThat(err.toString()).contains("--together needs --release, or --against with a single");
  }

  @Test
  void anUnknownPeerIsReportedWithTheKnownOnes() {
    assertThat(run("library", "--against=paxos")).isEqualTo(2);
    assertThat(err.toString()).contains("paxos", "jraft", "ratis", "aeron");
  }

  @Test
  void refusesWhatItCannotMeasure() {
    assertThat(run("library", "--outstanding=0")).isEqualTo(2);
    assertThat(run("library", "--seconds=0")).isEqualTo(2);
    assertThat(run("library", "--dir=" + directory.resolve("nowhere"))).isEqualTo(1);
    assertThat(err.toString())
        .contains("--outstanding must each be 1 to 10000")
        .contains("--seconds must be more than 0")
        .contains("nowhere is no directory");
  }

  @Test
  void aMalformedModeIsNamedWithTheRemedy() {
    for (String mode : new String[] {"paxos", "sqlite0", "heap1001", "reads3", "floor+scan"}) {
      assertThat(run("library", "--modes=" + mode)).as(mode).isEqualTo(2);
    }
    assertThat(err.toString())
        .contains("'paxos' is no mode", "rocksdb-alone")
        .contains("sqlite0: the count must be 1 to 1000", "heap1001: the count")
        .contains("reads3: only groups, floor, heap, sqlite and rocksdb take a count")
        .contains("floor+scan: only heap, sqlite and rocksdb take +preset and +scan");
  }

  @Test
  void serviceHasTheBaselineOfEachOfItsModes() {
    List<Variant> service = Variant.parseAll("service");

    assertThat(service.stream().flatMap(variant -> variant.baseline().stream()))
        .hasSize(10)
        .isSubsetOf(service);
  }

  @Test
  @Tag("e2e")
  @Timeout(600)
  @Tag("extended")
  void aWholeServiceIsComparedWithItsBaselines() {
    int status =
        run(
            "library",
            "--dir=" + directory,
            "--modes=sqlite2+preset,sqlite2+preset+scan,sqlite-alone,rocksdb-alone,floor4",
            "--outstanding=8",
            "--seconds=1",
            "--warm-up=0",
            "--jit-warm-up=1",
            "--rounds=1",
            "--json");

    assertThat(status).as(err.toString()).isZero();
    assertThat(out.toString().lines().filter(line -> line.contains("ops/s")))
        .hasSize(7)
        .allMatch(line -> line.matches(".*\"(median\":[1-9]|ratio\":[0-9]).*"))
        .anyMatch(line -> line.matches(".*\"sqlite2.preset\".*\"against\":\"sqlite-alone\".*"))
        .anyMatch(line -> line.matches(".*scan\".*\"against\":\"sqlite2.preset\".*"));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void documentsAreComparedWithRawCommands() {
    int status =
        run(
            "library",
            "--dir=" + directory,
            "--modes=leader,documents",
            "--payload-bytes=100000",
            "--outstanding=4",
            "--seconds=1",
            "--warm-up=0",
            "--jit-warm-up=1",
            "--rounds=1");

    assertThat(status).as(err.toString()).isZero();
    assertThat(out.toString()).containsPattern("ops/s, 4 outstanding +[0-9.]+x +documents / balsa");
  }

  @Test
  @Tag("e2e")
  @Tag("extended")
  void eachModeIsComparedWithTheLast() {
    int status =
        run(
            "library",
            "--dir=" + directory,
            "--modes=groups,sessions,remote,follower,reads,lease-reads,fdatasync,leader",
            "--groups=3",
            "--sessions=2",
            "--outstanding=4",
            "--seconds=2",
            "--warm-up=0",
            "--jit-warm-up=1",
            "--rounds=1");

    assertThat(status).as(err.toString()).isZero();
    for (String mode :
        new String[] {
          "groups", "sessions", "remote", "follower", "reads", "lease-reads", "fdatasync"
        }) {
      assertThat(out.toString())
          .containsPattern("ops/s, 4 outstanding +[0-9.]+x +" + mode + " / balsa");
    }
    assertThat(out.toString()).containsPattern("cpu us/op, 4 outstanding +[1-9].* groups");
    assertThat(directory).isEmptyDirectory();
  }
}
