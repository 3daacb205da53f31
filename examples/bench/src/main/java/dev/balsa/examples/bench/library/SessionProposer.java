// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedStateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends typed commands through sessions in rotation. */
@NullMarked
final class SessionProposer implements Proposer {
  /** Above the most that a load may keep outstanding. */
  private static final int MAX_UNACKNOWLEDGED = 20_000;

  private final RaftNode<Applied<Long>> node;
  private final int count;
  private final List<Session<byte[], Long>> sessions = new ArrayList<>();
  private final List<OrderedSession<byte[], Applied<Long>>> ordered = new ArrayList<>();

  /** Not synchronized: a lost update only repeats a session. */
  private int next;

  SessionProposer(RaftHost host, int count) throws IOException {
    this.node = host.group(1, new Indexes());
    this.count = count;
  }

  @Override
  public boolean isLeader() {
    return node.readyTerm() != 0;
  }

  @Override
  public CompletableFuture<?> propose(byte[] command) {
    return sessions.get(Math.floorMod(next++, count)).propose(command);
  }

  private CompletableFuture<?> proposeInOrder(byte[] command) {
    return ordered.get(Math.floorMod(next++, count)).propose(command);
  }

  @Override
  public @Nullable Function<byte[], CompletableFuture<?>> request(Mode mode) {
    if (!isLeader()) {
      return null;
    }
    TypedClient<byte[], Long> client = TypedClient.of(Codec.BYTES, node);
    if (sessions.isEmpty()) {
      client.changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(MAX_UNACKNOWLEDGED)).join();
      while (sessions.size() < count) {
        sessions.add(client.openSession().join());
      }
    }
    while (mode == Mode.ORDERED && ordered.size() < count) {
      ordered.add(client.openOrderedSession().join());
    }
    return mode == Mode.ORDERED ? this::proposeInOrder : this::propose;
  }

  /** Returns each command's index, and has no state. */
  static final class Indexes extends TypedStateMachine<byte[], Long, Long> {
    Indexes() {
      super(Codec.BYTES, Codec.LONG, Codec.LONG);
    }

    @Override
    protected Long apply(byte[] command, long index) {
      return index;
    }

    @Override
    protected Long state() {
      return 0L;
    }

    @Override
    protected void restoreState(Long state) {}
  }
}
