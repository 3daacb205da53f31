// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.balsa.raft.maelstrom.disk.NodeDirectory;
import dev.balsa.raft.maelstrom.disk.TroubledDisk;
import dev.balsa.raft.maelstrom.transport.MaelstromTransport;
import dev.balsa.raft.maelstrom.transport.PeerNames;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.ErrorCode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.MalformedLineException;
import dev.balsa.raft.maelstrom.wire.RequestException;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Runs the same loop, replica and log as a Maelstrom node for {@code lin-kv}. JSON lines on the
 * standard streams replace both HTTP and TCP, and a test can make the disk lose its unsynced
 * writes.
 *
 * <p><b>Threads.</b> One reads the input, one writes the output, and one runs the event loop.
 */
@NullMarked
public final class MaelstromHost {
  /** Small, so that a short test has snapshots and fetches. */
  private static final int SNAPSHOT_EVERY = 20;

  private final Lines output = new Lines(new FileOutputStream(FileDescriptor.out));
  private final TroubledDisk disk = new TroubledDisk(FileSystem.real());
  private final MaelstromTransport transport;
  private final EventLoop loop;

  private MaelstromHost(ObjectNode init, Path data) throws IOException {
    String self = init.path("node_id").asText();
    PeerNames peers =
        new PeerNames(init.path("node_ids").valueStream().map(JsonNode::asText).toList());
    long id = peers.idOf(self);
    WalConfig config =
        WalConfig.of(NodeDirectory.of(disk, data, id), disk).withSegmentBytes(1 << 20);
    Wal wal =
        Wal.openOrFormat(config, peers.members().clusterId("raw-node"), id, new SecureRandom());
    transport = new MaelstromTransport(self, output);
    Options options = Options.fromProperties(SNAPSHOT_EVERY);
    Replica replica =
        new Replica(wal, transport, peers.members().membership(), options, System::nanoTime);
    loop = new EventLoop(replica, wal.snapshots());
    transport.start(wal.identity(), loop);
  }

  /** Serves until the input ends. The environment variable {@code BALSA_DATA_DIR} must be set. */
  public static void main(String[] args) throws IOException, MalformedLineException {
    // A node that cannot go on must end, so that the test fails.
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          LoggerFactory.getLogger(MaelstromHost.class).error("the member has stopped", failure);
          Runtime.getRuntime().halt(1);
        });
    String data = Objects.requireNonNullElse(System.getenv("BALSA_DATA_DIR"), "");
    if (data.isEmpty()) {
      System.err.println("raw-node: set BALSA_DATA_DIR to a directory for the nodes' logs");
      System.exit(2);
    }
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    MaelstromHost host = null;
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      Envelope message = Envelope.parse(line);
      if (host != null) {
        host.receive(message);
      } else if (message.type().equals("init")) { // Raft repeats what peers have sent before it
        host = new MaelstromHost(message.body(), Path.of(data));
        host.startThreads();
        host.receive(message);
      }
    }
  }

  private void startThreads() {
    Thread.ofPlatform().daemon().name("output").start(output);
    Thread.ofPlatform()
        .daemon()
        .name("loop")
        .start(
            () -> {
              try {
                loop.run();
              } catch (IOException | InterruptedException e) {
                throw new IllegalStateException(e);
              }
            });
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback only queues a line
  private void receive(Envelope message) {
    if (MaelstromTransport.carries(message)) {
      transport.receive(message);
      return;
    }
    Consumer<ObjectNode> answer = body -> output.send(message.answer(body));
    switch (message.type()) {
      case "init" -> answer.accept(Json.body("init_ok"));
      case "balsa_disk" -> answer.accept(disk.serve(message.body()));
      case "read", "write", "cas" ->
          serve(message.type(), message.body())
              .thenApply(reply -> translate(message.type(), reply))
              .thenAccept(answer);
      default -> answer.accept(error(ErrorCode.NOT_SUPPORTED, "this node serves only lin-kv"));
    }
  }

  /** Keys and values are stored as their JSON text. */
  private CompletableFuture<Reply> serve(String type, ObjectNode request) {
    String key = request.path("key").toString();
    if (type.equals("read")) {
      return loop.call(0, (replica, reply) -> replica.requests.read(key, reply));
    }
    byte[] command =
        type.equals("write")
            ? Store.put(key, request.path("value").toString(), null)
            : Store.put(key, request.path("to").toString(), request.path("from").toString());
    return loop.call(command.length, (replica, reply) -> replica.requests.write(command, reply));
  }

  private static ObjectNode translate(String type, Reply reply) {
    return switch (reply.outcome()) {
      case OK ->
          type.equals("read")
              ? Json.body("read_ok").putRawValue("value", new RawValue(reply.text()))
              : Json.body(type + "_ok");
      case REFUSED -> error(ErrorCode.TEMPORARILY_UNAVAILABLE, reply.text());
      case INVALID -> error(ErrorCode.MALFORMED_REQUEST, reply.text());
      case UNKNOWN -> error(ErrorCode.CRASH, reply.text());
      case NOT_FOUND -> error(ErrorCode.KEY_DOES_NOT_EXIST, reply.text());
      case MISMATCH -> error(ErrorCode.PRECONDITION_FAILED, reply.text());
    };
  }

  private static ObjectNode error(ErrorCode code, String text) {
    return new RequestException(code, text).toBody();
  }
}
