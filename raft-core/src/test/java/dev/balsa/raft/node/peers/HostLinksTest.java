// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.SilentTransport;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestContexts;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which groups a peer's host heartbeats wake. */
class HostLinksTest {
  private static final Route ROUTE = new Route(new MemberId(2, 200), new MemberId(1, 0));
  private static final long EPOCH = 5;

  private final HostLinks links =
      new HostLinks(
          TestContexts.of(
              () -> 0,
              TestCluster.disk(1, 100),
              MemoryNetwork.turnedByHand().transport("m1"),
              NodeOptions.builder().build(),
              new NodeListener() {}),
          0);
  private final List<Long> woken = new ArrayList<>();
  private final HostLink link = links.watch(2, 7, () -> woken.add(7L));

  @BeforeEach
  void hearThePeer() {
    links.watch(2, 8, () -> woken.add(8L));
    hear(EPOCH, 3);
    woken.clear();
  }

  private void hear(long epoch, long sequence, Long... revoked) {
    links.onHeartbeat(new HostHeartbeat(ROUTE, epoch, 0, 1, sequence, List.of(revoked), true), 1);
  }

  private boolean isCurrent(long epoch, int loop, long sequence) {
    return link.isCurrent(new Sleep(ROUTE, 1, Sleep.Kind.OFFER, 1, epoch, loop, sequence));
  }

  @Test
  void revocationWakesItsGroupOnce() {
    hear(EPOCH, 4, 8L, 7L);
    hear(EPOCH, 4, 8L, 7L);
    hear(EPOCH, 3, 8L);
    assertThat(woken).containsExactly(7L);
  }

  @Test
  void gapInTheRevocationsWakesEveryGroup() {
    hear(EPOCH, 5, 9L);
    assertThat(woken).containsExactly(7L, 8L);
  }

  @Test
  void restartWakesEveryGroupAndOutdatesEarlierMessages() {
    hear(EPOCH + 1, 0);
    assertThat(woken).contains(7L, 8L);
    assertThat(isCurrent(EPOCH, 0, 3)).isFalse();
    hear(EPOCH, 9);
    assertThat(isCurrent(EPOCH + 1, 0, 0)).isTrue();
  }

  @Test
  void offerIsOutdatedByALaterRevocationOrBySilence() {
    assertThat(isCurrent(EPOCH, 0, 3)).isTrue();
    assertThat(isCurrent(EPOCH, 0, 2)).isFalse();
    link.updateLiveness(11);
    assertThat(isCurrent(EPOCH, 0, 3)).isFalse();
  }

  @Test
  void aHeartbeatListsOnlyTheRevocationsThatFitAMessage() {
    List<HostHeartbeat> sent = new ArrayList<>();
    Transport small =
        new SilentTransport(4_000) {
          @Override
          public void send(long group, Message message) {
            sent.add((HostHeartbeat) message);
          }
        };
    HostContext context =
        TestContexts.of(
            () -> 0, TestCluster.disk(1, 100), small, NodeOptions.DEFAULTS, NodeListener.NONE);
    HostLinks sender = new HostLinks(context, 0);
    sender.watch(2, 7, () -> {});
    for (long group = 1; group <= 10_000; group++) {
      sender.revoke(group, List.of(), 1);
    }
    sender.onTick(1);
    assertThat(sent.get(0).sequence()).isEqualTo(10_000);
    assertThat(sent.get(0).revoked()).hasSize(400).endsWith(10_000L);
  }

  @Test
  void impossibleNumbersAreIgnored() {
    for (int[] loop : new int[][] {{-1, 1}, {1, 1}, {0, Integer.MAX_VALUE}}) {
      links.onHeartbeat(new HostHeartbeat(ROUTE, EPOCH, loop[0], loop[1], 9, List.of(), true), 1);
    }
    assertThat(woken).isEmpty();
    assertThat(isCurrent(EPOCH, -1, 3)).isFalse();
    assertThat(isCurrent(EPOCH, 1, 3)).isFalse();
  }
}
