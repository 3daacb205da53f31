// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.Peer;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The messages that hosts exchange for sleeping groups. */
class SleepMessagesTest {
  private static final Route ROUTE = Peer.of(2, 1).route();

  @Test
  void theCoreIgnoresThemInAnyTerm() {
    RawNode leader = CoreCluster.of(3).elect(1).node(1).raw();
    Status before = leader.status();
    for (long term = 0; term <= before.hardState().term() + 1; term++) {
      leader.step(new Sleep(ROUTE, term, Sleep.Kind.WAKE, 1, 1, 0, 0));
    }
    leader.step(new HostHeartbeat(ROUTE, 1, 0, 1, 1, List.of(1L), true));
    assertThat(leader.hasReady()).isFalse();
    assertThat(leader.status()).isEqualTo(before);
  }

  @Test
  void revocationsAreBounded() {
    assertThatThrownBy(
            () -> new HostHeartbeat(ROUTE, 1, 0, 1, 1, Collections.nCopies(1_025, 1L), true))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("1025 revocations in one host heartbeat; at most 1024");
  }
}
