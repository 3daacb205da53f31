// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.message.MalformedMessageException;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageCodec;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The example's loop, replica and log as a Maelstrom node for {@code lin-kv}. The harness injects
 * its faults into JSON lines, so these replace both HTTP and TCP.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a callback that fails shows as a missing reply
public final class MaelstromAdapter implements Transport {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int SNAPSHOT_EVERY = 20;

  private final MessageCodec codec = new ProtobufMessageCodec();
  private final List<String> names = new ArrayList<>();
  private final Map<String, SnapshotReceiver> fetches = new ConcurrentHashMap<>();
  private final String self;
  private final EventLoop loop;

  private MaelstromAdapter(JsonNode init) throws IOException {
    self = init.get("node_id").asText();
    List<Member> founders = new ArrayList<>();
    for (JsonNode name : init.get("node_ids")) {
      names.add(name.asText());
      founders.add(Member.of(names.size(), name.asText()));
    }
    WalConfig config =
        WalConfig.of(Path.of(System.getenv("BALSA_DATA_DIR"))).withSegmentBytes(1 << 20);
    Wal wal = Wal.openOrFormat(config, 1, names.indexOf(self) + 1L, new SecureRandom());
    Replica replica = new Replica(wal, this, Membership.bootstrap(founders), SNAPSHOT_EVERY);
    loop = new EventLoop(replica, wal.snapshots());
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          failure.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    JsonNode init = JSON.readTree(in.readLine());
    MaelstromAdapter node = new MaelstromAdapter(init.get("body"));
    node.answer(init, body("init_ok"));
    new Thread(() -> node.readAll(in), "input").start();
    node.loop.run();
  }

  private void readAll(BufferedReader in) {
    try {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        receive(JSON.readTree(line));
      }
    } catch (IOException | MalformedMessageException e) {
      throw new IllegalStateException(e);
    }
    System.exit(0);
  }

  private void receive(JsonNode message) throws IOException, MalformedMessageException {
    JsonNode body = message.get("body");
    switch (body.get("type").asText()) {
      case "raft" -> {
        var envelope = codec.decode(ByteBuffer.wrap(body.get("frame").binaryValue()));
        loop.onMessage(envelope.group(), envelope.message());
      }
      case "fetch" -> sendSnapshot(message.get("src").asText(), body);
      case "snapshot" -> {
        SnapshotReceiver receiver = fetches.remove(body.get("fetch").asText());
        if (receiver != null) {
          ByteBuffer bytes = ByteBuffer.wrap(body.get("bytes").binaryValue());
          new SnapshotBytes(bytes, body.get("digest").asLong()).deliverTo(receiver);
        }
      }
      default -> serve(body).thenAccept(reply -> answer(message, translate(body, reply)));
    }
  }

  private CompletableFuture<Reply> serve(JsonNode request) {
    String key = request.get("key").asText();
    String type = request.get("type").asText();
    if (type.equals("read")) {
      return loop.call(0, (replica, reply) -> replica.requests.read(key, reply));
    }
    byte[] command =
        type.equals("write")
            ? Store.put(key, request.get("value").asText(), null)
            : Store.put(key, request.get("to").asText(), request.get("from").asText());
    return loop.call(command.length, (replica, reply) -> replica.requests.write(command, reply));
  }

  private static ObjectNode translate(JsonNode request, Reply reply) {
    String type = request.get("type").asText();
    return switch (reply.outcome()) {
      case OK ->
          type.equals("read")
              ? body("read_ok").put("value", Integer.parseInt(reply.text()))
              : body(type + "_ok");
      case REFUSED -> error(11, reply);
      case INVALID -> error(12, reply);
      case UNKNOWN -> error(13, reply);
      case NOT_FOUND -> error(20, reply);
      case MISMATCH -> error(22, reply);
    };
  }

  @Override
  public void send(long group, Message message) {
    List<ByteBuffer> parts = codec.encode(group, message);
    byte[] frame = new byte[parts.stream().mapToInt(ByteBuffer::remaining).sum()];
    parts.forEach(ByteBuffer.wrap(frame)::put);
    print(names.get((int) message.to() - 1), body("raft").put("frame", frame));
  }

  @Override
  public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
    String id = UUID.randomUUID().toString();
    fetches.put(id, receiver);
    ObjectNode fetch = body("fetch").put("fetch", id);
    fetch.put("term", request.snapshot().term()).put("index", request.snapshot().index());
    print(names.get((int) request.from().id() - 1), fetch);
    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS)
        .execute(
            () -> {
              if (fetches.remove(id) != null) {
                receiver.onFailure(new IOException("no answer within 1 s"));
              }
            });
  }

  private void sendSnapshot(String peer, JsonNode fetch) throws IOException {
    EntryId id = new EntryId(fetch.get("term").asLong(), fetch.get("index").asLong());
    SnapshotBytes snapshot = SnapshotBytes.read(loop.openSnapshot(Replica.GROUP, id));
    if (snapshot != null) {
      byte[] bytes = new byte[snapshot.bytes().remaining()];
      snapshot.bytes().get(bytes);
      ObjectNode body = body("snapshot").put("fetch", fetch.get("fetch").asText());
      print(peer, body.put("digest", Long.toString(snapshot.digest())).put("bytes", bytes));
    }
  }

  private void answer(JsonNode request, ObjectNode body) {
    body.set("in_reply_to", request.get("body").get("msg_id"));
    print(request.get("src").asText(), body);
  }

  private void print(String destination, ObjectNode body) {
    ObjectNode message = JSON.createObjectNode().put("src", self).put("dest", destination);
    message.set("body", body);
    System.out.println(message);
  }

  private static ObjectNode error(int code, Reply reply) {
    return body("error").put("code", code).put("text", reply.text());
  }

  private static ObjectNode body(String type) {
    return JSON.createObjectNode().put("type", type);
  }

  @Override
  public void start(LogIdentity identity, Listener listener) {}

  @Override
  public void addPeer(long id, String address) {}

  @Override
  public void removePeer(long id) {}

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
