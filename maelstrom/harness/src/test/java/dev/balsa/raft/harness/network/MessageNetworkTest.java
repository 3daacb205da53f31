// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.pause;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.network.Interference.Cause;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("slow")
class MessageNetworkTest {
  private final MessageNetwork network =
      new MessageNetwork(
          Set.of("n0", "n1"),
          new Latency(1, Latency.Distribution.EXPONENTIAL),
          new SplittableRandom(1));
  private final LinkedBlockingQueue<Envelope> arrived = new LinkedBlockingQueue<>();
  private final Thread thread = new Thread(network);

  @BeforeEach
  void start() {
    network.connect("n1", arrived::add);
    network.connect("c1", arrived::add);
    thread.start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }

  private static Envelope message(String from, String to, int number) {
    return new Envelope(from, to, Json.body("test").put("number", number));
  }

  private long reported(String messages, String count) {
    ObjectNode report = JsonNodeFactory.instance.objectNode();
    network.report(report, 1);
    return report.get(messages).get(count).asLong();
  }

  /** Sends many between nodes, then one that is never lost, and counts those that arrive. */
  private int arrivingOf(int sent) throws InterruptedException {
    for (int i = 0; i < sent; i++) {
      network.send(message("n0", "n1", i));
    }
    long copies = sent + network.interference().drainCount(Cause.DUPLICATION);
    pause(200); // so that surplus copies would show
    await(() -> arrived.size() + reported("all", "lost-count") >= copies);
    return arrived.size();
  }

  @Test
  void overlappingFaultsKeepTheirOwnCutsAndCounts() throws Exception {
    Set<Network.Link> links = Set.of(new Network.Link("n0", "n1"));
    network.cut(Cause.LEADER_PARTITION, links);
    network.cut(links);
    network.cut(Set.of());
    assertThat(arrivingOf(3)).isZero();
    network.lose(1);
    network.send(message("n0", "n1", 3));
    assertThat(network.interference().drainCount(Cause.LEADER_PARTITION)).isEqualTo(3);
    assertThat(network.interference().drainCount(Cause.LEADER_PARTITION)).isZero();
    assertThat(network.interference().drainCount(Cause.PARTITION)).isZero();
    assertThat(network.interference().drainCount(Cause.LOSS)).isZero();
  }

  @Test
  void allArriveOnce() throws Exception {
    assertThat(arrivingOf(500)).isEqualTo(500);
    assertThat(reported("servers", "send-count")).isEqualTo(500);
  }

  @Test
  void someAreLost() throws Exception {
    network.lose(0.5);
    assertThat(arrivingOf(1000)).isBetween(300, 700);
  }

  @Test
  void someArriveTwice() throws Exception {
    network.repeat(0.5);
    assertThat(arrivingOf(1000)).isBetween(1300, 1700);
  }

  @Test
  void aCutClosesOneWayOnly() throws Exception {
    network.cut(Set.of(new Network.Link("n0", "n1")));
    assertThat(arrivingOf(100)).isZero();
    network.send(message("c1", "n1", 1));
    assertThat(arrived.poll(DEADLINE_SECONDS, TimeUnit.SECONDS)).isEqualTo(message("c1", "n1", 1));
    network.cut(Set.of());
    network.send(message("n0", "n1", 2));
    assertThat(arrived.poll(DEADLINE_SECONDS, TimeUnit.SECONDS)).isEqualTo(message("n0", "n1", 2));
  }

  /** Order is what latency that varies takes away between nodes; a client keeps its own. */
  @Test
  void clientsAreReachedInOrder() throws Exception {
    network.lose(1);
    for (int i = 0; i < 100; i++) {
      network.send(message("n0", "c1", i));
    }
    for (int i = 0; i < 100; i++) {
      assertThat(arrived.poll(DEADLINE_SECONDS, TimeUnit.SECONDS))
          .isEqualTo(message("n0", "c1", i));
    }
  }

  @Test
  void whoIsNotThereHearsNothing() throws Exception {
    network.disconnect("n1");
    assertThat(arrivingOf(10)).isZero();
    assertThat(reported("all", "lost-count")).isEqualTo(10);
  }
}
