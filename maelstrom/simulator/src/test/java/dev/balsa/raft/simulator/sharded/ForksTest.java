// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ForksTest {
  private static final long GENERATION_1 = 1L << 46;
  private static final long GENERATION_2 = 2L << 46;

  private final Forks forks = new Forks();

  @Test
  void twoRestoresEachDropOnlyTheirOwnRange() {
    forks.add(7, GENERATION_1, 0);
    forks.add(GENERATION_1 + 5, GENERATION_2, 0);

    long[] indexes = {
      6, 7, 8, GENERATION_1 + 4, GENERATION_1 + 5, GENERATION_1 + 6, GENERATION_2 + 1
    };
    assertThat(LongStream.of(indexes).filter(forks::isAbandoned))
        .containsExactly(8L, GENERATION_1 + 6);
    assertThat(LongStream.of(indexes).filter(index -> forks.isOutdated(4, index)))
        .containsExactly(7L, 8L, GENERATION_1 + 5, GENERATION_1 + 6);
    assertThat(forks.generation()).isEqualTo(2);
  }

  @Test
  void aRecoveryFromAnOutdatedHostMakesItsEntriesCountAgain() {
    forks.add(7, GENERATION_1, 1);
    assertThat(forks.isOutdated(1, 8)).isFalse();
    assertThat(forks.isOutdated(4, 8)).isTrue();

    forks.add(7, GENERATION_2, 4);

    assertThat(forks.isOutdated(4, 8)).isFalse();
    assertThat(forks.isOutdated(1, GENERATION_1 + 1)).isTrue();
  }

  /** The source's uncommitted entries 8 to 10 took effect, and another host has others there. */
  @Test
  void aForkBeforeAnyCommandOfTheNewGenerationKeepsTheEarlierOne() {
    forks.add(7, GENERATION_1, 1);
    forks.add(10, GENERATION_2, 0);

    assertThat(forks.isOutdated(3, 8)).isTrue();
    assertThat(forks.isOutdated(1, 8)).isFalse();
  }
}
