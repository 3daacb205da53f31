// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Withheld;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TimedSearchTest {
  private final StringWriter out = new StringWriter();

  private static SeedResult result(long seed, String violation, String... marks) {
    return new SeedResult(
        seed,
        violation,
        "",
        1,
        1,
        1_000,
        1_000,
        0,
        0,
        5,
        1,
        new TreeMap<>(),
        new TreeSet<>(List.of(marks)),
        List.of(),
        null,
        "",
        0,
        new TreeMap<>());
  }

  private boolean searchFourSeeds(LongFunction<SeedResult> simulation) throws InterruptedException {
    return new TimedSearch(
            new PrintWriter(out),
            simulation,
            seed -> "p" + seed % 2,
            seed -> "replay " + seed,
            seed -> {})
        .run(7001, 2, seed -> seed <= 7004, Duration.ofMinutes(5));
  }

  @Test
  void continuesAfterFailuresAndPrintsEachWithItsReplayCommand() throws InterruptedException {
    boolean passed =
        searchFourSeeds(
            seed -> {
              if (seed == 7002) {
                throw new IllegalStateException("a bug");
              }
              return result(seed, seed == 7001 ? "liveness: no leader" : null);
            });

    assertThat(passed).isFalse();
    assertThat(out.toString())
        .containsSubsequence("FAILED p1, seed 7001: liveness: no leader", "replay 7001")
        .containsSubsequence("FAILED p0, seed 7002", "a bug", "replay 7002")
        .containsSubsequence("seeds 4, profiles 2", "failures 2, exemptions 0");
  }

  @Test
  void exemptionsAreCountedByReason() throws InterruptedException {
    assertThat(searchFourSeeds(seed -> result(seed, null, Excuse.TIME_LAGS.toString()))).isTrue();
    assertThat(out.toString())
        .containsSubsequence("excused in 4 seeds: the time lagged", "failures 0, exemptions 4");
  }

  @Test
  void everyExemptionIsInOneOfThreeTotals() throws InterruptedException {
    String[] all = Stream.of(Excuse.values()).map(Excuse::toString).toArray(String[]::new);
    searchFourSeeds(seed -> seed == 7001 ? result(seed, null, all) : result(seed, null));

    Matcher totals =
        Pattern.compile(
                "exemptions (\\d+) \\(data lost (\\d+), operator needed (\\d+), bookkeeping (\\d+)\\)")
            .matcher(out.toString());
    assertThat(totals.find()).isTrue();
    assertThat(Integer.parseInt(totals.group(1))).isEqualTo(all.length);
    assertThat(Stream.of(2, 3, 4).map(totals::group).mapToInt(Integer::parseInt).sum())
        .isEqualTo(all.length);
    assertThat(out.toString())
        .contains("dropped committed entries (data lost)", "had the newer level (operator needed)");
  }

  @Test
  void withheldFaultsAreCountedByReason() throws InterruptedException {
    // A sole member cannot be repaired, and has no database.
    Faults faults =
        Faults.exactly(
            "empty-disk 1000000000 1 0001",
            "empty-disk 1500000000 1 0002",
            "crash-in-apply 1000000000 1 0003");
    searchFourSeeds(
        seed ->
            BuiltIn.PLAIN
                .simulation()
                .members(1)
                .faults(faults)
                .duration(Duration.ofSeconds(2))
                .run(seed));

    assertThat(out.toString())
        .contains(
            "withheld 8 times in 4 seeds: " + Withheld.REPLACED_DISK.reason(),
            "withheld 4 times in 4 seeds: " + Withheld.NO_TARGET.reason(),
            "), withheld 12");
  }

  @Test
  @Tag("slow")
  void aScenarioInWhichTheLeaderMustStayIsNotVacuous() {
    for (String name : List.of("calm", "mute-follower")) {
      Profile profile = Profile.named(name);
      SeedResult result =
          new Subject(profile, 1, Duration.ofSeconds(30), null).run(profile.faults(), null);
      assertThat(result.isVacuous()).as(name).isFalse();
    }
  }

  @Test
  void aRunThatEndsBeforeItsFaultIsVacuous() {
    Faults late = Faults.exactly("crash 900000000000 1 0001");
    SeedResult result =
        BuiltIn.PLAIN.simulation().faults(late).duration(Duration.ofSeconds(30)).run(1);

    assertThat(result.marks()).doesNotContain(Marks.ON_TARGET);
    assertThat(result.isVacuous()).isEqualTo(result.leaders() < 2);
  }

  @Test
  void aSearchWithoutTimeIsRefused() {
    PrintWriter to = new PrintWriter(out);
    assertThat(Simulate.run(to, to, "--minutes", "0")).isEqualTo(2);
    assertThat(out.toString()).contains("--minutes must be 1 to 99999, but is 0");
  }
}
