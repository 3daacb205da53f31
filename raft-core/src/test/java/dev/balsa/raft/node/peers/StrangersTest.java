// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Who is answered although no configuration names it, and for how long. */
class StrangersTest {
  private static final long PATIENCE = 100;

  private final List<String> told = new ArrayList<>();
  private final Strangers strangers = new Strangers(new Recording(), PATIENCE);

  private final class Recording implements Transport {
    @Override
    public void start(LogIdentity self, Listener listener) {}

    @Override
    public void addPeer(long id, String address) {
      told.add("+" + id + "=" + address);
    }

    @Override
    public void removePeer(long id) {
      told.add("-" + id);
    }

    @Override
    public void send(long group, Message message) {}

    @Override
    public void flush() {}

    @Override
    public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {}

    @Override
    public void close() {}
  }

  @Test
  void whoSpeaksIsAPeerUntilItFallsSilent() {
    strangers.onConnected(4, "d");
    assertThat(strangers.contains(4)).isTrue();
    assertThat(told).isEmpty();
    strangers.onHeard(4, 1_000);
    strangers.onHeard(4, 1_050);
    assertThat(told).containsExactly("+4=d");
    strangers.forgetSilent(1_050 + PATIENCE);
    assertThat(strangers.contains(4)).isTrue();
    strangers.forgetSilent(1_051 + PATIENCE);
    assertThat(told).containsExactly("+4=d", "-4");
    assertThat(strangers.isEmpty()).isTrue();
    strangers.onHeard(4, 2_000);
    assertThat(told).hasSize(2);
  }

  /** It joined after it had connected; its next handshake will say where it listens. */
  @Test
  void whoDidNotKnowItsAddressHasToConnectAnew() {
    strangers.onConnected(4, "");
    strangers.onHeard(4, 1_000);
    assertThat(told).containsExactly("-4");
    strangers.onConnected(4, "d");
    strangers.onHeard(4, 1_001);
    assertThat(told).containsExactly("-4", "+4=d");
  }

  @Test
  void whoComesAgainFromElsewhereIsAnsweredThere() {
    strangers.onConnected(4, "d");
    strangers.onHeard(4, 1_000);
    strangers.onConnected(4, "d");
    strangers.onConnected(4, "e");
    strangers.onHeard(4, 1_001);
    assertThat(told).containsExactly("+4=d", "-4", "+4=e");
  }

  @Test
  void whomAConfigurationNamesIsNoStranger() {
    strangers.onConnected(4, "d");
    strangers.onHeard(4, 1_000);
    assertThat(strangers.onNamed(4)).isEqualTo("d");
    strangers.forgetSilent(9_000);
    assertThat(strangers.contains(4)).isFalse();
    assertThat(told).containsExactly("+4=d");
  }

  @Test
  void manyStrangersTakeNoMoreThanTheirRoom() {
    for (long id = 1; id <= 2 * Strangers.MOST; id++) {
      strangers.onConnected(id, "a" + id);
      strangers.onHeard(id, 1_000);
    }
    assertThat(strangers.contains(Strangers.MOST)).isFalse();
    assertThat(strangers.contains(Strangers.MOST + 1)).isTrue();
    assertThat(told).hasSize(3 * Strangers.MOST).contains("-1");
  }
}
