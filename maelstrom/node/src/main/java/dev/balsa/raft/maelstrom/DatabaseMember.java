// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.maelstrom.machine.Database;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.ErrorCode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** The member of {@code maelstrom-node}, which serves every workload from one {@link Database}. */
@NullMarked
final class DatabaseMember extends Member {
  /** The clients of lin-kv wait 1 s, or ten network latencies if that is more. */
  private static final Duration SHORT_PATIENCE = Duration.ofMillis(900);

  private final Database database;
  private final RaftNode<ObjectNode> raft;
  private final String idPrefix;
  private long lastId;
  private boolean hasTopology;

  private DatabaseMember(
      MemberSetup setup, Database database, RaftNode<ObjectNode> raft, LogIdentity identity) {
    super(setup, raft);
    this.database = database;
    this.raft = raft;
    // No other directory and no other start of this one has these three, so ids need no consensus.
    String incarnation =
        Long.toUnsignedString(identity.member().incarnation(), Character.MAX_RADIX);
    this.idPrefix = setup.self() + "-" + incarnation + "-" + identity.bootEpoch() + "-";
  }

  static Member start(MemberSetup setup) throws IOException {
    long clusterId = setup.peers().members().clusterId("maelstrom");
    Wal wal =
        Wal.openOrFormat(setup.walIn(setup.directory()), clusterId, setup.id(), new SecureRandom());
    Database database = new Database();
    RaftNode<ObjectNode> raft =
        setup
            .<ObjectNode>builder()
            .storage(wal)
            .stateMachine(database)
            .options(options -> options.snapshotEvery(10_000).trailingEntries(1_000))
            .start();
    return new DatabaseMember(setup, database, raft, wal.identity());
  }

  @Override
  boolean maybeServe(Envelope message) {
    hasTopology |= message.type().equals("topology");
    if (message.type().equals("generate")) {
      lastId++;
      lines.send(message.answer(Json.body("generate_ok").put("id", idPrefix + lastId)));
      return true;
    }
    if (!Database.serves(message.body())) {
      return false;
    }
    if (hasTopology && message.type().equals("read")) {
      message.body().put("topology", true);
    }
    serve(message, System.nanoTime());
    return true;
  }

  private void serve(Envelope message, long arrivalNanos) {
    ObjectNode request = message.body();
    boolean isReadOnly = Database.isReadOnly(request);
    CompletableFuture<ObjectNode> answer =
        isReadOnly
            ? raft.read(() -> database.answer(request))
            : raft.propose(Database.command(request));
    var _ =
        answer.whenComplete(
            (body, failure) -> {
              // A read without a key cannot be answered until a write reveals the workload. The
              // wait
              // is short, because this client may be the only one that could write.
              boolean isEarly =
                  failure == null
                      && isReadOnly
                      && body.path("code").asInt() == ErrorCode.TEMPORARILY_UNAVAILABLE.code();
              boolean isLinKv = request.has("key") && !message.type().equals("send");
              Duration patience =
                  isEarly || (isLinKv && !isAwaitingFirstLeader()) ? SHORT_PATIENCE : PATIENCE;
              if (!(isEarly || Retries.isTransient(failure))
                  || !retries.schedule(
                      arrivalNanos + patience.toNanos(), () -> serve(message, arrivalNanos))) {
                lines.send(message.answer(failure == null ? body : errorOf(failure, isReadOnly)));
              }
            });
  }
}
