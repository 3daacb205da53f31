// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.spi.InvalidOptionException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host with {@link RaftHost.Builder#maxFeatureLevel} acts like one of an older release. */
class LimitedLevelTest {
  private TestCluster cluster;

  private void restartWith(int level) {
    cluster.crash(1);
    cluster.member(1).maxFeatureLevel = level;
    cluster.start(1);
    cluster.tick(60);
  }

  private CompletableFuture<Membership> raise() {
    CompletableFuture<Membership> raised = cluster.leader().node().raiseFeatureLevel();
    cluster.tickUntilDone(raised);
    return raised;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void holdsItsGroupAtTheLimitAndCannotReturnAfterTheRaise(int size) {
    cluster = new TestCluster(size, 1, options -> {});
    restartWith(8);
    assertThat(OutcomeTest.failure(raise())).hasMessageContaining("member 1 supports level 8");

    restartWith(RaftHost.supportedFeatureLevel());
    assertThat(cluster.leader().status().membership().featureLevel()).isEqualTo(8);
    assertThat(raise().join().featureLevel()).isEqualTo(RaftHost.supportedFeatureLevel());

    assertThatThrownBy(() -> restartWith(8)).hasMessageContaining("supports level 8");
  }

  @Test
  void anUnknownLevelIsRefused() {
    assertThatThrownBy(() -> RaftHost.manualBuilder(() -> 0).maxFeatureLevel(99))
        .isInstanceOf(InvalidOptionException.class)
        .hasMessageContaining("maxFeatureLevel=99");
  }
}
