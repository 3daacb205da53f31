// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.disk.UnlinkedFiles;
import dev.balsa.raft.maelstrom.transport.MaelstromTransport;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.node.RaftHost;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class NodeTest {
  @TempDir private Path directory;
  private LocalNetwork network;

  @BeforeEach
  void open() {
    network = new LocalNetwork(directory, "n0", "n1", "n2");
  }

  @AfterEach
  void close() throws InterruptedException {
    network.close();
  }

  private void startAll() throws InterruptedException {
    for (String name : new String[] {"n0", "n1", "n2"}) {
      assertThat(network.start(name)).isEqualTo(Json.body("init_ok"));
    }
  }

  private static ObjectNode write(int key, int value) {
    return Json.body("write").put("key", key).put("value", value);
  }

  private static ObjectNode read(int key) {
    return Json.body("read").put("key", key);
  }

  @Test
  @Tag("slow")
  void whatOneNodeWritesAnotherReads() throws Exception {
    startAll();
    for (int i = 0; i < 6; i++) {
      ObjectNode written = network.askUntilServed("n" + i % 3, write(1, i));
      assertThat(written).isEqualTo(Json.body("write_ok"));
      assertThat(network.askUntilServed("n" + (i + 1) % 3, read(1)))
          .isEqualTo(Json.body("read_ok").put("value", i));
    }
  }

  @Test
  @Tag("slow")
  void everyNodeReachesTheNewestFeatureLevelWithoutLeases() throws Exception {
    startAll();
    assertNewestFeatureLevel();
  }

  @Test
  @Tag("slow")
  void nothingIsServedBeforeTheLastFounderAppears() throws Exception {
    network.start("n0");
    network.start("n1");
    assertThat(network.ask("n0", read(1)).path("code").asInt()).isEqualTo(11);
    network.start("n2");
    network.askUntilServed("n0", write(1, 5));
    assertNewestFeatureLevel();
  }

  private void assertNewestFeatureLevel() throws Exception {
    int newest = RaftHost.supportedFeatureLevel();
    for (String name : new String[] {"n0", "n1", "n2"}) {
      await("the newest level on " + name, () -> network.featureLevel(name) == newest);
    }
  }

  @Test
  void requestBeforeTheFirstElectionWaitsForIt() throws Exception {
    startAll();
    assertThat(network.ask("n0", Json.body("add").put("delta", 1))).isEqualTo(Json.body("add_ok"));
  }

  @Test
  @Tag("slow")
  void initWaitsForALeaderAndTemporaryDataHasNoName() throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    network.run("n2", new UnlinkedFiles(temporary), Duration.ofSeconds(15));
    network.start("n0");
    network.start("n1");
    ObjectNode init = Json.body("init").put("node_id", "n2");
    init.putArray("node_ids").add("n0").add("n1").add("n2");
    assertThat(network.ask("n2", init)).isEqualTo(Json.body("init_ok"));
    assertThat(network.ask("n2", read(1)).path("code").asInt()).isEqualTo(20);
    assertThat(temporary).isEmptyDirectory();
    assertThat(directory.resolve("node-3")).doesNotExist();
  }

  @Test
  @Tag("slow")
  void aMinorityServesNothing() throws Exception {
    startAll();
    network.askUntilServed("n0", write(1, 5));
    network.lose(
        message ->
            message.source().equals("n2")
                || message.destination().equals("n2") && !message.source().startsWith("c"));
    ObjectNode refused = network.ask("n2", read(1));
    assertThat(refused.path("code").asInt()).as("a read is never in doubt").isEqualTo(11);
    assertThat(network.ask("n2", write(1, 6)).path("code").asInt()).isIn(11, 13);
    network.askUntilServed("n0", write(1, 7));
    network.lose(message -> false);
    assertThat(network.askUntilServed("n2", read(1)).path("value").asInt()).isIn(6, 7);
  }

  @Test
  @Tag("slow")
  void whatWasAnsweredOutlivesEveryProcess() throws Exception {
    startAll();
    network.askUntilServed("n0", write(1, 5));
    for (String name : new String[] {"n0", "n1", "n2"}) {
      network.stop(name);
    }
    startAll();
    assertThat(network.askUntilServed("n1", read(1)))
        .isEqualTo(Json.body("read_ok").put("value", 5));
  }

  /** The leader speaks to a restarted node before that knows its own name. */
  @Test
  @Tag("slow")
  void whatPeersSayBeforeInitIsHeard() throws Exception {
    startAll();
    network.askUntilServed("n2", write(1, 4));
    network.stop("n2");
    network.run("n2");
    network.askUntilServed("n0", write(1, 5));
    ObjectNode early = network.ask("n2", read(1));
    assertThat(early.path("code").asInt()).isEqualTo(11);
    ObjectNode init = Json.body("init").put("node_id", "n2");
    init.putArray("node_ids").add("n0").add("n1").add("n2");
    assertThat(network.ask("n2", init)).isEqualTo(Json.body("init_ok"));
    assertThat(network.askUntilServed("n2", read(1)).path("value").asInt()).isEqualTo(5);
  }

  @Test
  void idsAreNewOnEveryNodeAndAfterARestart() throws Exception {
    startAll();
    Set<String> ids = new HashSet<>();
    for (int i = 0; i < 30; i++) {
      ids.add(network.ask("n" + i % 3, Json.body("generate")).path("id").asText());
    }
    network.stop("n0");
    network.start("n0");
    for (int i = 0; i < 10; i++) {
      ids.add(network.ask("n0", Json.body("generate")).path("id").asText());
    }
    assertThat(ids).hasSize(40);
  }

  @Test
  void whatNeedsNoAgreementIsAnsweredAtOnce() throws Exception {
    network.start("n0");
    ObjectNode echo = Json.body("echo_ok").put("echo", "hello");
    assertThat(network.ask("n0", Json.body("echo").put("echo", "hello"))).isEqualTo(echo);
    ObjectNode topology = Json.body("topology").set("topology", Json.object());
    assertThat(network.ask("n0", topology)).isEqualTo(Json.body("topology_ok"));
    assertThat(network.ask("n0", Json.body("drop")).path("code").asInt()).isEqualTo(10);
  }

  @Test
  void whoIsNotOnTheListIsNoMember() throws Exception {
    network.run("n9");
    ObjectNode init = Json.body("init").put("node_id", "n9");
    init.putArray("node_ids").add("n0").add("n1");
    ObjectNode answer = network.ask("n9", init);
    assertThat(answer.path("code").asInt()).isEqualTo(12);
    assertThat(answer.path("text").asText()).isEqualTo("the node n9 is none of [n0, n1]");
  }

  @Test
  @Tag("slow")
  void withLeasesALeaderReadsWithoutItsPeers() throws Exception {
    network.useLeases(Member.leaseReads("2000"));
    startAll();
    var leader = new AtomicReference<String>();
    ObjectNode answer;
    // The first lease follows several configuration entries.
    int attempts = 20;
    do {
      network.lose(
          message -> {
            if (message.type().equals("raft_append_entries")) {
              leader.set(message.source());
            }
            return false;
          });
      for (int i = 0; i < 20; i++) {
        network.askUntilServed("n0", write(1, 5));
      }
      network.askUntilServed(leader.get(), read(1));
      network.lose(MaelstromTransport::carries);
      answer = network.ask(leader.get(), read(1));
    } while (!answer.has("value") && --attempts > 0);

    assertThat(answer).isEqualTo(Json.body("read_ok").put("value", 5));
  }

  @Test
  void aBadLeaseLengthIsNamed() {
    assertThat(Member.leaseReads("")).isEqualTo(LeaseReads.OFF);
    assertThat(Member.leaseReads("0").isOn()).isFalse();
    for (String bad : new String[] {"1s", "-1", "10001"}) {
      assertThatThrownBy(() -> Member.leaseReads(bad))
          .hasMessageContainingAll("BALSA_LEASE_MILLIS", "'" + bad + "'", "10000");
    }
  }
}
