// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ProfileTest {
  private static final long MINUTE = 60_000_000_000L;

  private static Set<FaultKind> kinds(String profile) {
    return kinds(Profile.named(profile).faults());
  }

  private static Set<FaultKind> kinds(Faults faults) {
    Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
    for (long seed = 1; seed <= 50; seed++) {
      faults.draw(SeededRandom.ofSeed(seed), MINUTE).stream().map(Strike::kind).forEach(kinds::add);
    }
    return kinds;
  }

  @Test
  void listedNamesAreUniqueWords() {
    assertThat(Profile.all())
        .extracting(Profile::name)
        .doesNotHaveDuplicates()
        .allMatch(name -> name.matches("[a-z]+(-[a-z0-9]+)*"));
  }

  @Test
  void anUnknownNameIsRejectedWithTheValidNames() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Profile.named("N99"))
        .withMessageContaining("no profile N99")
        .withMessageContainingAll(Profile.all().stream().map(Profile::name).toArray(String[]::new));
  }

  @Test
  void theWideWorkloadAddsItsKindsAndNoClockJumpToLeases() {
    Faults narrow = Profile.named("shards").faults();
    Set<FaultKind> added = kinds(narrow.wide());
    added.removeAll(kinds(narrow));
    assertThat(added)
        .extracting(FaultKind::toString)
        .containsExactlyInAnyOrder(
            "backup-under-load",
            "copy-under-load",
            "recovery-under-load",
            "migration",
            "older-release",
            "late-requests",
            "repeated-requests",
            "many-shards",
            "odd-sized-shard",
            "clock-step");
    assertThat(kinds(Profile.named("leases").faults().wide())).doesNotContain(FaultKind.CLOCK_STEP);
  }

  @Test
  void theSwarmOfAFixedSizeHasAllFaultsButChangesOfMembership() {
    Set<FaultKind> expected = kinds("swarm");
    assertThat(expected).contains(FaultKind.GROWTH, FaultKind.SUCCESSION);
    expected.removeIf(FaultKind::changesMembership);
    assertThat(kinds("swarm-fixed")).isEqualTo(expected).contains(FaultKind.EMPTY_DISK);
  }
}
