// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.Shards.Replica;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/**
 * One member's host and its shards.
 *
 * <p><b>Threads.</b> Safe for any thread but the host's own, because the calls block.
 */
@NullMarked
class Ledger implements AutoCloseable {
  static final long MAX_ID = 9_999;

  /** Each live shard holds a database open on its members. */
  static final int MAX_LIVE = 100;

  private static final Duration RETRY_TIME = Duration.ofSeconds(5);

  final RaftHost host;
  final Shards<Command, Result, Accounts> shards;
  private final Set<Long> founders;
  private final Duration interestEvery;
  private final Map<Long, Shard> running = new ConcurrentHashMap<>();
  private final Set<Long> creating = ConcurrentHashMap.newKeySet();

  Ledger(
      RaftHostBuilder builder,
      Set<Long> founders,
      String httpAddress,
      Duration interestEvery,
      LongFunction<Accounts> machines)
      throws IOException {
    this.founders = founders;
    this.interestEvery = interestEvery;
    NodeListener jobs =
        new NodeListener() {
          @Override
          public void onLeaderReady(long group, long term) {
            Shard shard = running.get(group);
            if (shard != null) {
              shard.onLeaderReady(term);
            }
          }
        };
    host = builder.listener(jobs).start();
    try {
      shards =
          Shards.on(host, Command.CODEC, machines)
              .clientAddress(httpAddress)
              .onStart(this::onStart)
              .start();
    } catch (IOException | RuntimeException e) {
      host.close();
      throw e;
    }
  }

  final void onStart(Replica<Result, Accounts> replica) {
    RaftNode<Applied<Result>> node = replica.node();
    Shard shard = new Shard(node, replica.machine(), RETRY_TIME, interestEvery);
    running.put(node.group(), shard);
    var _ = node.terminated().whenComplete((done, failure) -> running.remove(node.group(), shard));
    shard.onLeaderReady(node.readyTerm()); // the listener may have been called already
  }

  /** Creates a shard on the founders, unless it exists. */
  void create(long id) {
    Optional<ShardInfo> known = Calls.find(shards, id);
    if (known.isEmpty()) {
      reserve(id);
    } else if (live(known.get()).phase() != Phase.CREATING) {
      return; // it may have left the founders
    }
    try {
      Calls.await(shards.create(id, founders));
    } finally {
      creating.remove(id);
    }
  }

  /** Creations in flight on other members are not counted. */
  private synchronized void reserve(long id) {
    Set<Long> others = new HashSet<>(creating);
    others.addAll(liveShards());
    others.remove(id);
    if (others.size() >= MAX_LIVE) {
      throw new HttpError(409, MAX_LIVE + " shards exist, which is the limit; delete one");
    }
    creating.add(id);
  }

  void delete(long id) {
    if (Calls.find(shards, id).isEmpty()) {
      throw HttpError.unknownShard(id);
    }
    Calls.await(shards.delete(id));
  }

  ShardInfo move(long id, long from, long to) {
    placement(id);
    return Calls.await(shards.move(id, from, to));
  }

  void addMember(long id, String address) {
    Calls.await(shards.addHost(id, address).thenApply(done -> id));
  }

  List<Long> liveShards() {
    return shards.list().join().stream().map(ShardInfo::id).toList();
  }

  /** Linearizable. Fails with 404 or 410 unless the shard is live. */
  ShardInfo placement(long id) {
    return live(Calls.find(shards, id).orElseThrow(() -> HttpError.unknownShard(id)));
  }

  private static ShardInfo live(ShardInfo shard) {
    if (shard.phase() == Phase.DELETED) {
      throw HttpError.deletedShard(shard.id());
    }
    return shard;
  }

  /** This member's replica. Fails with {@code NOT_HERE} if other members serve the shard. */
  Shard shard(long id, boolean mayBeStale) {
    // This member's catalog may lag, and not show a deletion that is confirmed.
    boolean isPlacedHere = false;
    if (!mayBeStale || !running.containsKey(id)) {
      ShardInfo placement = placement(id);
      isPlacedHere =
          placement.phase() == Phase.READY && placement.replicas().contains(host.self().id());
    }
    awaitReplica(id, isPlacedHere);
    return runningShard(id);
  }

  final Shard runningShard(long id) {
    Shard shard = running.get(id);
    if (shard == null) {
      throw new HttpError(
          503, "shard " + id + " is not running here; repeat the request at any member");
    }
    return shard;
  }

  private void awaitReplica(long id, boolean isPlacedHere) {
    try {
      shards.replica(id).join();
    } catch (CompletionException e) {
      // Members whose replicas have failed would redirect to each other forever.
      if (isPlacedHere && Calls.failedWith(e, Reason.NOT_HERE)) {
        throw new HttpError(
            503, "shard " + id + " did not start here; use another member: " + e.getCause());
      }
      throw e;
    }
  }

  /** Completes when the catalog stops: with the host, or by a failure of its own. */
  CompletableFuture<Void> terminated() {
    return shards.catalog().terminated();
  }

  @Override
  public void close() {
    host.close();
  }
}
