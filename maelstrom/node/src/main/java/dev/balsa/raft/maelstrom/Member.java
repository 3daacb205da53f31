// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.machine.Database;
import dev.balsa.raft.maelstrom.wire.Envelope;
import dev.balsa.raft.maelstrom.wire.ErrorCode;
import dev.balsa.raft.maelstrom.wire.Json;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.maelstrom.wire.RequestException;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A running member of the cluster: the real node, log and state machine. */
final class Member implements AutoCloseable {
  /** Just under the 5 s that Maelstrom's clients wait for a reply. */
  static final Duration PATIENCE = Duration.ofMillis(4_800);

  /** The clients of lin-kv wait 1 s, or ten network latencies if that is more. */
  private static final Duration SHORT_PATIENCE = Duration.ofMillis(900);

  /**
   * Latencies of 100 ms are usual in Maelstrom's tests, so a leader has to be silent for longer
   * than that to be given up.
   */
  private static final NodeOptions OPTIONS =
      NodeOptions.builder()
          .tick(Duration.ofMillis(50))
          .heartbeatTicks(2)
          .electionTicks(20)
          .requestTimeout(PATIENCE)
          .maxBytesPerAppend(64 << 10)
          .snapshotEvery(10_000)
          .trailingEntries(1_000)
          .build();

  private static final int SEGMENT_BYTES = 1 << 20;

  private final Lines lines;
  private final MaelstromTransport transport;
  private final Database database;
  private final RaftNode<ObjectNode> raft;
  private final String idPrefix;
  private final AtomicLong lastId = new AtomicLong();
  private final Retries retries = new Retries();
  private volatile boolean isAwaitingFirstLeader;

  private Member(
      Lines lines,
      MaelstromTransport transport,
      Database database,
      RaftNode<ObjectNode> raft,
      String idPrefix) {
    this.lines = lines;
    this.transport = transport;
    this.database = database;
    this.raft = raft;
    this.idPrefix = idPrefix;
  }

  /**
   * Opens the member's log on {@code disk}, which is made in an empty directory, and starts.
   *
   * <p>The log's segments are small: five nodes write theirs ahead at once when they start, and a
   * disk that is full has to be felt within a test.
   */
  static Member start(
      String self, PeerNames peers, Path directory, FileSystem disk, Lines lines, LeaseReads leases)
      throws IOException {
    long id = peers.idOf(self);
    Members members = peers.members();
    WalConfig config = WalConfig.of(directory).withFileSystem(disk).withSegmentBytes(SEGMENT_BYTES);
    Wal wal = Wal.openOrFormat(config, members.clusterId("maelstrom"), id, new SecureRandom());
    LogIdentity identity = wal.identity();
    MaelstromTransport transport = new MaelstromTransport(self, lines);
    Database database = new Database();
    RaftNode<ObjectNode> raft =
        RaftNode.<ObjectNode>builder()
            .self(id)
            .storage(wal)
            .transport(transport)
            .stateMachine(database)
            .bootstrap(members)
            .options(OPTIONS)
            .listener(new FeatureLevelLog())
            .start();
    raft.setLeaseReads(leases);
    // No other directory and no other start of this one has these three.
    String idPrefix =
        self
            + "-"
            + Long.toUnsignedString(identity.member().incarnation(), Character.MAX_RADIX)
            + "-"
            + identity.bootEpoch()
            + "-";
    return new Member(lines, transport, database, raft, idPrefix);
  }

  /** Parses BALSA_LEASE_MILLIS; null or empty means off. */
  static LeaseReads leaseReads(String millis) {
    if (millis == null || millis.isEmpty()) {
      return LeaseReads.OFF;
    }
    try {
      return LeaseReads.ofMillis(Long.parseLong(millis));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "BALSA_LEASE_MILLIS must be a number from 0 (off) to 10000, but is '"
              + millis
              + "'; try 200",
          e);
    }
  }

  /** Another member said something. */
  void hear(Envelope message) {
    transport.receive(message);
  }

  /** An id that no other node makes, nor this one ever again. Needs no agreement. */
  String uniqueId() {
    return idPrefix + lastId.incrementAndGet();
  }

  /** Runs {@code then} once a leader has confirmed a read, or after {@code limit}. */
  void afterFirstLeader(Duration limit, Runnable then) {
    isAwaitingFirstLeader = true;
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    probe(System.nanoTime() + limit.toNanos(), ready);
    ready
        .completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
        .thenRun(
            () -> {
              isAwaitingFirstLeader = false;
              then.run();
            });
  }

  private void probe(long deadlineNanos, CompletableFuture<Boolean> ready) {
    raft.readIndex()
        .whenComplete(
            (index, failure) -> {
              if (!Retries.isTransient(failure)
                  || !retries.schedule(deadlineNanos, () -> probe(deadlineNanos, ready))) {
                ready.complete(failure == null);
              }
            });
  }

  /** Carries out a request, and answers when it is committed and applied, or is known not to be. */
  void serve(Envelope message) {
    serve(message, System.nanoTime());
  }

  private void serve(Envelope message, long arrivalNanos) {
    ObjectNode request = message.body();
    boolean isReadOnly = Database.isReadOnly(request);
    CompletableFuture<ObjectNode> answer =
        isReadOnly
            ? raft.read(() -> database.answer(request))
            : raft.propose(Database.command(request));
    answer.whenComplete(
        (body, failure) -> {
          // A read without a key cannot be answered until a write reveals the workload. The wait
          // is short, because this client may be the only one that could write.
          boolean isEarly =
              failure == null
                  && isReadOnly
                  && body.path("code").asInt() == ErrorCode.TEMPORARILY_UNAVAILABLE.code();
          boolean isLinKv = request.has("key") && !message.type().equals("send");
          Duration patience =
              isEarly || (isLinKv && !isAwaitingFirstLeader) ? SHORT_PATIENCE : PATIENCE;
          if (!(isEarly || Retries.isTransient(failure))
              || !retries.schedule(
                  arrivalNanos + patience.toNanos(), () -> serve(message, arrivalNanos))) {
            lines.send(message.answer(failure == null ? body : errorOf(failure, isReadOnly)));
          }
        });
  }

  /**
   * Makes these members learners and all others voters, by one change. Answers when it is
   * committed; asked of the leader.
   */
  void changeLearners(Envelope message, Set<Long> learners) {
    Membership now = raft.status().membership();
    MembershipChange change = MembershipChange.none().expecting(now.id());
    for (var member : now.members()) {
      long id = member.id();
      if (learners.contains(id) != now.learners().contains(id)) {
        change = learners.contains(id) ? change.demote(id) : change.promote(id);
      }
    }
    CompletableFuture<?> done =
        change.steps().isEmpty() ? raft.readIndex() : raft.changeMembership(change);
    done.whenComplete(
        (result, failure) ->
            lines.send(
                message.answer(
                    failure == null
                        ? Json.body(message.type() + "_ok")
                        : errorOf(failure, false))));
  }

  /** What was refused, or reads, has changed nothing; all else may have, or may do so yet. */
  private static ObjectNode errorOf(Throwable failure, boolean isReadOnly) {
    boolean isDefinite = isReadOnly || failure instanceof RefusedException;
    ErrorCode code = isDefinite ? ErrorCode.TEMPORARILY_UNAVAILABLE : ErrorCode.CRASH;
    return new RequestException(code, String.valueOf(failure.getMessage())).toBody();
  }

  /** The feature level of this member's current configuration. */
  int featureLevel() {
    return raft.status().membership().featureLevel();
  }

  /** Completes if the member stops by itself. */
  CompletableFuture<Void> terminated() {
    return raft.terminated();
  }

  @Override
  public void close() {
    raft.close();
  }
}
