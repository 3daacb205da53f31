// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.Profile;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class IdleConnectionsTest {
  /** In this seed, unknown peers connect before the first election, and are disconnected later. */
  @Test
  void aMemberCanDisconnectAPeerThatIsNoSimulatedHost() {
    Profile profile = Profile.named("idle-connections");
    Subject subject = new Subject(profile, 6527930365694L, Duration.ofSeconds(5), null);

    assertThat(subject.run(profile.faults(), null).violation()).isNull();
  }
}
