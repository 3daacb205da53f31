// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.ForwardState;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Passes clients' requests to the core, and answers them when their outcome is known. Some never
 * get an answer, so the caller must complete each future as unknown after a timeout.
 *
 * <p><b>Threads.</b> Only the event loop calls it.
 */
@NullMarked
final class Requests {
  /** A read that may run once {@code index} is applied. */
  private record Read(String key, long index, CompletableFuture<Reply> reply) {}

  private static final long UNCONFIRMED = Long.MAX_VALUE;

  private final RawNode raft;
  private final RaftConfig config;
  private final Leases leases;
  private final Map<RequestId, CompletableFuture<Reply>> forwarded = new HashMap<>();
  // The term is part of the key: another leader's entry may commit at the same index.
  private final Map<EntryId, CompletableFuture<Reply>> appended = new HashMap<>();
  private final Map<RequestId, Read> reads = new LinkedHashMap<>();
  private long sequence;

  Requests(RawNode raft, RaftConfig config, Leases leases) {
    this.leases = leases;
    this.raft = raft;
    this.config = config;
  }

  void write(byte[] command, CompletableFuture<Reply> reply) {
    ProposeResult result = raft.propose(List.of(command));
    if (result.isAccepted() || result.refusal().reason() != Refusal.Reason.NOT_LEADER) {
      await(result, reply);
      return;
    }
    RequestId id = nextId();
    Refusal refusal = raft.forward(id, List.of(command));
    if (refusal == null) {
      forwarded.put(id, reply);
    } else {
      reply.complete(Reply.refused(refusal));
    }
  }

  void read(String key, CompletableFuture<Reply> reply) {
    RequestId id = nextId();
    OptionalLong leased = leases.readIndex();
    Refusal refusal = leased.isPresent() ? null : raft.readIndex(id);
    if (refusal == null) {
      reads.put(id, new Read(key, leased.orElse(UNCONFIRMED), reply));
    } else {
      reply.complete(Reply.refused(refusal));
    }
  }

  void changeMembers(MembershipChange change, CompletableFuture<Reply> reply) {
    await(raft.proposeMembership(change), reply);
  }

  void onForwarded(ForwardState state) {
    CompletableFuture<Reply> reply = forwarded.remove(state.first());
    if (reply == null) {
      return;
    }
    if (!state.result().isAccepted() && mayAnswerADuplicate(state.result().refusal())) {
      reply.complete(Reply.unknown("the leader changed"));
    } else {
      await(state.result(), reply);
    }
  }

  void onReadIndex(ReadState state) {
    Read read = reads.remove(state.request());
    if (read == null) {
      return;
    }
    if (state.refusal() == null) {
      reads.put(state.request(), new Read(read.key(), state.index(), read.reply()));
    } else {
      read.reply().complete(Reply.refused(state.refusal()));
    }
  }

  void onApplied(EntryId entry, Reply result) {
    CompletableFuture<Reply> reply = appended.remove(entry);
    if (reply != null) {
      reply.complete(result);
    }
  }

  /** Runs the reads that the store has caught up with. An earlier read could be stale. */
  void runReads(Store store, long applied) {
    for (Read read : reads.values()) {
      if (read.index() <= applied) {
        read.reply().complete(store.get(read.key()));
      }
    }
    reads.values().removeIf(read -> read.reply().isDone());
  }

  void forgetTimedOutWrites() {
    forwarded.values().removeIf(CompletableFuture::isDone);
    appended.values().removeIf(CompletableFuture::isDone);
  }

  private void await(ProposeResult result, CompletableFuture<Reply> reply) {
    if (result.isAccepted()) {
      appended.put(result.first(), reply);
    } else {
      reply.complete(Reply.refused(result.refusal()));
    }
  }

  /** A former leader also refuses a duplicate of a message whose command it has appended. */
  private static boolean mayAnswerADuplicate(Refusal refusal) {
    return switch (refusal.reason()) {
      case NOT_LEADER, NO_LEADER, LEADER_CHANGED -> true;
      default -> false;
    };
  }

  /** The boot epoch keeps a late answer to the previous run from matching a new request. */
  private RequestId nextId() {
    return new RequestId(config.bootEpoch(), ++sequence);
  }
}
