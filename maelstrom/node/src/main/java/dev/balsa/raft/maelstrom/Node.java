// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.disk.NodeDirectory;
import dev.balsa.raft.maelstrom.disk.TroubledDisk;
import dev.balsa.raft.maelstrom.transport.MaelstromTransport;
import dev.balsa.raft.maelstrom.transport.PeerNames;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.ErrorCode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.RequestException;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What Maelstrom drives: becomes a member when it is told who it is, and then serves.
 *
 * <p>Two requests are no workload's: {@code balsa_disk} brings trouble to the disk, {@code
 * balsa_learners} changes who votes. Whoever injects faults uses them; Maelstrom does not know
 * them.
 *
 * <p><b>Threads.</b> {@link #receive} is called by one thread, the one that reads the input.
 */
final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  /** What peers that were told earlier say meanwhile; more than that they say again. */
  private static final int MAX_HELD = 10_000;

  private final Member.Starter starter;
  private final Lines lines;
  private final Path dataDirectory;
  private final Consumer<Throwable> onBroken;
  private final Queue<Envelope> held = new ArrayDeque<>();
  private final TroubledDisk disk;
  private final Duration leaderWait;
  private final LeaseReads leases;
  private PeerNames peers;
  private Member member;

  /**
   * {@code onBroken} is told, by any thread, if the member stops by itself. A new member delays
   * init_ok by up to {@code leaderWait} until it has a leader, so that clients start after that.
   */
  Node(
      Member.Starter starter,
      Lines lines,
      FileSystem files,
      Path dataDirectory,
      Duration leaderWait,
      LeaseReads leases,
      Consumer<Throwable> onBroken) {
    this.starter = starter;
    this.disk = new TroubledDisk(files);
    this.leaderWait = leaderWait;
    this.leases = leases;
    this.lines = lines;
    this.dataDirectory = dataDirectory;
    this.onBroken = onBroken;
  }

  /** A message came. */
  void receive(Envelope message) throws IOException {
    if (message.type().equals("init")) {
      init(message);
    } else if (MaelstromTransport.carries(message)) {
      hear(message);
    } else if (!message.body().has("msg_id")) {
      LOG.warn("a message that awaits no answer is dropped: {}", message.toLine());
    } else if (member == null || !member.maybeServe(message)) {
      serve(message);
    }
  }

  private void init(Envelope message) throws IOException {
    List<String> names = new ArrayList<>();
    for (JsonNode name : message.body().path("node_ids")) {
      names.add(name.asText());
    }
    PeerNames peers = new PeerNames(names);
    String self = message.body().path("node_id").asText();
    if (peers.idOf(self) == 0) {
      String problem = "the node " + self + " is none of " + names;
      lines.send(
          message.answer(new RequestException(ErrorCode.MALFORMED_REQUEST, problem).toBody()));
      return;
    }
    // A restarted member may be cut off, and its clients are running already.
    boolean isNew = false;
    if (member == null) {
      Path directory = NodeDirectory.of(disk, dataDirectory, peers.idOf(self));
      isNew = disk.list(directory).isEmpty();
      this.peers = peers;
      MaelstromTransport transport = new MaelstromTransport(self, lines);
      member =
          starter.start(
              new MemberSetup(self, peers, directory, disk, lines, transport, leases, onBroken));
      member
          .terminated()
          .exceptionally(
              cause -> {
                onBroken.accept(cause);
                return null;
              });
      while (!held.isEmpty()) {
        member.hear(held.remove());
      }
    }
    Runnable reply = () -> lines.send(message.answer(Json.body("init_ok")));
    if (isNew && !leaderWait.isZero()) {
      member.afterFirstLeader(leaderWait, reply);
    } else {
      reply.run();
    }
  }

  /** Peers may have been told who they are before this node is. */
  private void hear(Envelope message) {
    if (member != null) {
      member.hear(message);
    } else if (held.size() < MAX_HELD) {
      held.add(message);
    }
  }

  private void serve(Envelope message) {
    ObjectNode request = message.body();
    switch (message.type()) {
      case "echo" ->
          lines.send(message.answer(Json.body("echo_ok").set("echo", request.get("echo"))));
      case "topology" -> {
        // Every member reaches every other one: there is nothing to arrange.
        lines.send(message.answer(Json.body("topology_ok")));
      }
      case "balsa_disk" -> lines.send(message.answer(disk.serve(request)));
      default -> {
        if (member == null) {
          refuse(message, ErrorCode.TEMPORARILY_UNAVAILABLE, "this node was not told who it is");
        } else if (message.type().equals("balsa_learners")) {
          Set<Long> learners = new TreeSet<>();
          request.path("learners").forEach(name -> learners.add(peers.idOf(name.asText())));
          member.changeLearners(message, learners);
        } else {
          refuse(message, ErrorCode.NOT_SUPPORTED, "this node knows no " + message.type());
        }
      }
    }
  }

  private void refuse(Envelope message, ErrorCode code, String text) {
    lines.send(message.answer(new RequestException(code, text).toBody()));
  }

  /** The feature level of the group as this node knows it; 0 before init. */
  int featureLevel() {
    return member == null ? 0 : member.featureLevel();
  }

  @Override
  public void close() {
    if (member != null) {
      member.close();
    }
  }
}
