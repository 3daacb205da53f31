// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.context.HostSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Settings that are made one after the other. */
class NodeOptionsTest {
  @Test
  void builtOptionsAndTheirBuildersShareNothing() {
    NodeOptions.Builder builder = NodeOptions.builder().seed(2).zone("A");
    NodeOptions built = builder.build();
    NodeOptions derived = built.toBuilder().loops(3).build();
    builder.seed(4);
    assertThat(List.of(built.seed(), derived.seed())).containsOnly(2L);
    assertThat(List.of(built.loops(), derived.loops())).containsExactly(1, 3);
    assertThat(derived.zone()).isEqualTo("a");
  }

  @Test
  void aBadSlowThresholdIsNamed() {
    assertThatThrownBy(() -> NodeOptions.builder().slowThreshold(Duration.ZERO).build())
        .hasMessage("slowThreshold must be 1 ms to 365 days (slowThreshold=PT0S)");
    assertThatThrownBy(() -> NodeOptions.builder().slowThreshold(null).build())
        .hasMessage("slowThreshold");
  }

  @Test
  void errorsNameOptionValueAndLimit() {
    assertThatThrownBy(() -> NodeOptions.builder().trailingBytes(-1).build())
        .hasMessage("trailingBytes must be at least 0 (trailingBytes=-1)");
    assertThatThrownBy(() -> NodeOptions.builder().automaticSkipsPerMinute(-1).build())
        .hasMessageContaining("0 (never) to 1000 (automaticSkipsPerMinute=-1)");
    assertThatThrownBy(() -> NodeOptions.builder().snapshotEveryBytes(0).build())
        .hasMessage("snapshotEveryBytes must be at least 1 (snapshotEveryBytes=0)");
    assertThatThrownBy(() -> NodeOptions.builder().maxBytesPerAppend(0).build())
        .hasMessage("maxBytesPerAppend must be at least 1 (maxBytesPerAppend=0)");
    assertThatThrownBy(() -> NodeOptions.builder().inboxBytes(5).build())
        .hasMessage(
            "inboxBytes must be at least maxCommandBytes (inboxBytes=5, maxCommandBytes=4194304)");
    assertThatThrownBy(
            () -> new TestCluster(1, 1, options -> options.electionTicks(3).heartbeatTicks(2)))
        .hasMessage(
            "electionTicks must be at least 2 * heartbeatTicks (electionTicks=3, heartbeatTicks=2)");
  }

  @Test
  void heartbeatTicksMayBeRaisedBeforeElectionTicks() {
    NodeOptions first = NodeOptions.builder().heartbeatTicks(10).build();
    NodeOptions second = first.toBuilder().electionTicks(50).build();
    assertThat(HostSettings.coreConfig(second, new MemberId(1, 1), 1, 1).heartbeatTicks())
        .isEqualTo(10);
  }

  @Test
  void aHostKeepsWhatWasChangedBefore() throws Exception {
    RaftHost host =
        RaftHost.manualBuilder(() -> 0)
            .storage(TestCluster.disk(1, 100))
            .transport(new SilentTransport(Long.MAX_VALUE))
            .options(options -> options.maxCommandBytes(10))
            .options(options -> options.seed(2))
            .build();
    assertRefusesElevenBytes(host.group(1, new Tally(), Members.of("1=a")));
  }

  @Test
  void aNodeKeepsWhatWasChangedBefore() throws Exception {
    try (RaftNode<Integer> node =
        RaftNode.<Integer>builder()
            .foundWithoutOrder(true)
            .self(1)
            .storage(TestCluster.disk(1, 100))
            .transport(new SilentTransport(Long.MAX_VALUE))
            .stateMachine(new Tally())
            .bootstrap(Members.of("1=a"))
            .options(options -> options.maxCommandBytes(10))
            .options(options -> options.seed(2))
            .start()) {
      assertRefusesElevenBytes(node);
    }
  }

  private static void assertRefusesElevenBytes(RaftNode<Integer> node) {
    assertThat(OutcomeTest.refusal(node.propose(new byte[11]))).isEqualTo(Refusal.Reason.TOO_LARGE);
  }

  @Test
  void optionsCompareAndPrintByTheirValues() {
    NodeOptions options = NodeOptions.builder().electionTicks(17).build();
    assertThat(options.toBuilder().build()).isEqualTo(options).hasSameHashCodeAs(options);
    assertThat(options).isNotEqualTo(NodeOptions.DEFAULTS).asString().contains("electionTicks=17");
  }
}
