// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.GroupSettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PresetTest {
  private final Hosts hosts = new Hosts();

  @Test
  void onlyTheFirstFoundingNeedsAllFounders() {
    hosts.options = NodeOptions.Builder::preset;
    hosts.start(1);
    hosts.start(2);
    hosts.run(20_000);
    assertThat(hosts.on(1).catalog().status().leader()).isZero();
    assertThat(hosts.on(2).catalog().status().leader()).isZero();

    hosts.start(3);
    hosts.await(hosts.on(1).list());
    hosts.run(1_000);
    hosts.crash(3);
    hosts.run(5_000);
    hosts.await(hosts.on(1).create(Hosts.SHARD, Hosts.FIRST));
    assertThat(hosts.propose(1, new Leases.Add(5))).isEqualTo(5);
    assertThat(GroupSettings.of(hosts.node(1)).isStrict()).isTrue();
  }

  @Test
  void keepsWhatWasChosenAndYieldsToLaterCalls() {
    NodeOptions chosen =
        NodeOptions.builder()
            .applyThreads(2)
            .stateCheckInterval(Duration.ofDays(1))
            .preset()
            .repair(false)
            .build();
    assertThat(chosen)
        .returns(true, NodeOptions::strict)
        .returns(false, NodeOptions::repair)
        .returns(2, NodeOptions::applyThreads)
        .returns(Duration.ofDays(1), NodeOptions::stateCheckInterval);
    assertThat(NodeOptions.builder().applyOnLoop(true).preset().build().applyThreads()).isOne();
  }

  @Test
  void isNotSilentlyUndoneByWholeOptions() {
    assertThatThrownBy(() -> RaftHost.builder().preset().options(NodeOptions.DEFAULTS))
        .hasMessageContaining("call preset() after it");
    assertThatThrownBy(() -> RaftNode.builder().preset().options(NodeOptions.DEFAULTS))
        .hasMessageContaining("call preset() after it");
  }
}
