// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each focused profile passes, and brings about the situations that it exists for. */
@Tag("slow")
class FocusedProfilesTest {
  private static final int SEEDS = 3;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      sessions    | with key .*duplicate;in session .*duplicate;in session .*RejectedException;close session;in ordered session .* returns;in ordered session .* fails;after its expiry
      durable     | crash in;install;fetched .*group=[2-9];stop ended;delete ended
      group-churn | rejoin ended;delete ended;the group has stopped;group [2-9]: read \\D*\\d;stopped node
      sleep       | Sleep.*ACCEPT;Sleep.*WAKE;revoked=.\\d;rejoin ended
      leases      | leases.* [4-6]\\d\\d ms;pause;TimeoutNow;start.*run 2
      """)
  void passesAndReachesItsSituations(String name, String situations) {
    Profile profile = Profile.named(name);
    List<Pattern> missing =
        new ArrayList<>(Stream.of(situations.split(";")).map(Pattern::compile).toList());
    for (long seed = 1; seed <= SEEDS; seed++) {
      Simulation<?> simulation =
          Simulate.builtIn(profile, seed)
              .simulation()
              .faults(profile.faults())
              .duration(profile.duration());
      if (!missing.isEmpty()) {
        simulation.trace(line -> missing.removeIf(situation -> situation.matcher(line).find()));
      }
      SeedResult result = simulation.run(seed);
      assertThat(result.violation()).as("seed %d", seed).isNull();
      assertThat(result.isVacuous()).as("seed %d is vacuous", seed).isFalse();
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void driftBeyondTheBoundOfLeasesCausesAStaleRead() {
    Profile profile = Profile.named("leases-bad-clocks");
    assertThat(
            LongStream.rangeClosed(1, 30)
                .mapToObj(
                    seed ->
                        Simulate.builtIn(profile, seed)
                            .simulation()
                            .faults(profile.faults())
                            .duration(profile.duration())
                            .run(seed)
                            .violation())
                .filter(Objects::nonNull)
                .findFirst())
        .get()
        .asString()
        .contains("Linearizability");
  }

  @Test
  void aMinimizedScheduleKeepsItsFocus() {
    Faults sleep = Profile.named("sleep").faults();
    assertThat(sleep.only().focus()).isEqualTo("sleep");
    Subject subject = new Subject(Profile.named("sleep"), 7, Duration.ofMinutes(1), null);
    assertThat(new RegressionTest(subject, "Liveness", sleep.firstFeatureLevel()).source(List.of()))
        .contains(".focusedOn(\"sleep\");");
  }

  @Test
  void anUnknownFocusIsRejectedWithTheValidNames() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Faults.none().focusedOn("nap"))
        .withMessageContainingAll("nap", "sessions", "durable", "group-churn", "sleep");
  }
}
