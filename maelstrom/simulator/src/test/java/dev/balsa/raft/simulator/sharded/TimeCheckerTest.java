// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.tool.TallyService;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A shard on hosts 1 to 3, some of whose wall clocks were once ahead. */
class TimeCheckerTest {
  private Deployment<Long> world;
  private TimeChecker checker;

  @BeforeEach
  void createHosts() {
    TallyService service = new TallyService(true, false);
    var release =
        new Release<>(
            1,
            Codec.LONG,
            service::machine,
            (random, shard) -> 1L,
            service::query,
            service::describeState);
    world = new Deployment<>(SeededRandom.ofSeed(1), Set.of(), release, release, null);
    checker = new TimeChecker(world);
    checker.onConfigured(
        Membership.bootstrap(List.of(Member.of(1, "m1"), Member.of(2, "m2"), Member.of(3, "m3"))));
  }

  @AfterEach
  void deleteDirectory() {
    world.directory.close();
  }

  private void wasAhead(long host, long millis) {
    for (long error : new long[] {millis, 0}) {
      world.member(host).clock().setWallError(error);
      world.member(host).onClockChanged();
    }
  }

  private Optional<String> checkAhead(long millis) {
    return checker.checkNotAhead(world.trueMillis() + millis, null);
  }

  @Test
  void aQuorumExcusesOnlyAsMuchAsAllOfItWasAhead() {
    wasAhead(1, 600_000);
    wasAhead(2, 10_000);

    assertThat(checkAhead(170_000)).contains("the time is 170000 ms ahead");
    assertThat(world.marks().reached()).doesNotContain(Excuse.QUORUM_AHEAD.toString());
    assertThat(checkAhead(10_000)).isEmpty();
    assertThat(world.marks().reached()).contains(Excuse.QUORUM_AHEAD.toString());
  }

  @Test
  void aFollowersJumpAddsToTheTimeThatAQuorumHadMovedAhead() {
    wasAhead(1, 600_000);
    wasAhead(2, 200_000);
    assertThat(checkAhead(200_000)).isEmpty();
    assertThat(checkAhead(207_000)).isPresent();

    checker.onReplicaJumped(3, 7_000);

    assertThat(checkAhead(210_000)).contains("the time is 210000 ms ahead");
    assertThat(checkAhead(207_000)).isEmpty();
  }

  @Test
  void aFollowersJumpExcusesNothingWithoutASecondClockThatIsAsFarAhead() {
    wasAhead(1, 200_000);
    wasAhead(2, 200_000);
    assertThat(checkAhead(200_000)).isEmpty();

    checker.onReplicaJumped(3, 7_000);

    assertThat(checkAhead(207_000)).isPresent();
  }

  @Test
  void aMinorityExcusesNothing() {
    wasAhead(1, 600_000);
    wasAhead(4, 600_000);

    assertThat(checkAhead(10_000)).isPresent();
  }
}
