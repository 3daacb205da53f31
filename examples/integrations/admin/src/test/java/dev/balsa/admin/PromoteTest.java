// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Membership;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The operator promotes a learner that {@code replace-after} swaps in at the same time. */
@Tag("slow")
@Timeout(180)
class PromoteTest {
  private final TestCluster cluster = new TestCluster();
  private volatile long leader = 1;

  private Membership members() {
    return cluster.host(leader).node.status().membership();
  }

  /** Holds the tool's promotion back until the leader has won the race. */
  private boolean allowAfterSwap(Authorizer.Action action) {
    if (action == Authorizer.Action.ADMINISTER && members().contains(4)) {
      await(() -> members().isVoter(4) && !members().isJoint());
    }
    return true;
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " -e " + cluster.host(leader).address);
  }

  @Test
  void aMemberThatVotesAlreadyIsNoFailure(@TempDir Path directory) throws Exception {
    try (cluster) {
      cluster.options = it -> it.replaceAfter(Duration.ofSeconds(3));
      cluster.start(
          directory,
          3,
          false,
          server -> server.authorizer((caller, action, group) -> allowAfterSwap(action)));
      leader = awaitValue(() -> cluster.host(1).node.status().leader(), id -> id != 0);
      long dead = leader == 3 ? 2 : 3;
      cluster.host(dead).stop();
      TestCluster.Host added = cluster.join();

      assertThat(
              admin(
                      "add 4 %s --client-address %s --promote"
                          .formatted(added.peerAddress, added.address))
                  .exits(0)
                  .out())
          .contains("added voter 4");
      assertThat(members().learners().toArray()).containsExactly(dead);
      assertThat(admin("promote 4").exits(0).out()).contains("member 4 votes already");
      admin("promote 9").exits(1);
    }
  }
}
