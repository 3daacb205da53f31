// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.GroupSettings;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class PresetTest {
  private final Hosts hosts = new Hosts();

  @Test
  void onlyTheFirstFoundingNeedsAllFounders() {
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
  void laterShardsOfAnOlderClusterStayOutsideStrictModeUntilThePreset() {
    hosts.options = options -> options.strict(false);
    hosts.begin();
    restartAll(options -> {});
    hosts.await(hosts.on(1).create(8, Hosts.FIRST));
    hosts.await(hosts.on(1).client(8).propose(new Leases.Add(1)));
    assertThat(GroupSettings.of(hosts.await(hosts.on(1).replica(8)).node()).isStrict()).isFalse();

    restartAll(NodeOptions.Builder::preset);
    assertThat(GroupSettings.of(hosts.await(hosts.on(1).replica(8)).node()).isStrict()).isTrue();
  }

  private void restartAll(Consumer<NodeOptions.Builder> options) {
    hosts.options = options;
    for (long id = 1; id <= 4; id++) {
      hosts.crash(id);
      hosts.start(id);
      hosts.run(5_000);
    }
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
