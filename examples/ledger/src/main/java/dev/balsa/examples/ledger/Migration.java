// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.examples.ledger.OldCatalog.Change;
import dev.balsa.examples.ledger.OldCatalog.Status;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.Shards.Replica;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports the {@link OldCatalog} into {@link Shards}, for {@link MigratingLedger}.
 *
 * <p>It stores no progress: each start compares the two catalogs, and every step can be repeated.
 * The old catalog keeps running, for members that are not upgraded yet and for a rollback.
 *
 * <p><b>Threads.</b> Safe for any thread. The import has a thread of its own. Only {@link #release}
 * is for the host's threads; the other calls block.
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // start sets the fields
final class Migration implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Migration.class);
  private static final long PAUSE_MILLIS = 100;

  /**
   * {@link Shards} refuses the id of a deleted group, so the shard {@code TOMBSTONES + id} is
   * created and deleted in its place.
   */
  private static final long TOMBSTONES = 20_000;

  private final Set<Long> founders;
  private final OldCatalog catalog = new OldCatalog(this::onStatus);
  private final Thread thread = new Thread(this::run, "ledger-migration");

  /** The old catalog's rows that the new one is not known to have. */
  private final Map<Long, Status> pending = new ConcurrentHashMap<>();

  /** The groups that this class has started, and those that it must leave to {@link Shards}. */
  private final Set<Long> started = ConcurrentHashMap.newKeySet();

  private final Set<Long> released = new HashSet<>();
  private final Map<Long, CompletableFuture<ShardInfo>> adoptions = new HashMap<>();
  private RaftHost host;
  private Shards<?, ?, ?> shards;
  private Consumer<Replica<Result, Accounts>> onStart;
  private boolean startsGroups;
  private volatile @Nullable RaftNode<Applied<Status>> node;

  Migration(Set<Long> founders) {
    this.founders = founders;
  }

  /** Only {@link #release} may be called before this. */
  void start(Ledger ledger) throws IOException {
    host = ledger.host;
    shards = ledger.shards;
    onStart = ledger::onStart;
    if (host.storedGroups().contains(OldCatalog.GROUP)) {
      // The import waits for all members, and until then the shards need this one's vote.
      startsGroups = !founders.stream().allMatch(this::isUpgraded);
      node = host.group(OldCatalog.GROUP, catalog);
      thread.setDaemon(true);
      thread.start();
    }
  }

  private synchronized void onStatus(long id, Status status) {
    pending.put(id, status);
    if (status == Status.DELETED) {
      logFailure(id, host.forceDeleteGroup(id));
    } else if ((startsGroups || isUnfounded(id))
        && !released.contains(id)
        && !host.isDeleted(id)
        && started.add(id)) {
      Accounts accounts = new Accounts();
      logFailure(
          id,
          host.groupAsync(id, accounts)
              .thenAccept(group -> onStart.accept(new Replica<>(group, accounts))));
    }
  }

  /**
   * The release may have stopped between a creation and its start. Only a stored group can be
   * adopted.
   */
  private boolean isUnfounded(long id) {
    return !host.storedGroups().contains(id);
  }

  private static void logFailure(long id, CompletableFuture<?> step) {
    var _ =
        step.whenComplete(
            (done, failure) -> {
              if (failure != null) {
                LOG.warn("shard {} cannot follow the old catalog: {}", id, failure.toString());
              }
            });
  }

  /** Stops the group if this class runs it. The host orders a later start after that. */
  synchronized CompletableFuture<?> release(long id) {
    return released.add(id) && started.contains(id)
        ? host.stopGroup(id)
        : CompletableFuture.completedFuture(id);
  }

  private void run() {
    String lastProblem = "";
    do {
      try {
        // With a member missing, an adoption can be refused after its group was stopped.
        if (!pending.isEmpty() && founders.stream().allMatch(this::isUpgraded)) {
          catchUp(); // a replay shows deleted shards as live
          // Live shards first, because they may be down until they are imported.
          importAll(Status.LIVE);
          importAll(Status.DELETED);
        }
      } catch (RuntimeException e) {
        if (!thread.isInterrupted() && !lastProblem.equals(e.toString())) {
          lastProblem = e.toString();
          LOG.warn(
              "the import of the old catalog has failed at one step, and will repeat that step: {}",
              lastProblem);
        }
      }
    } while (pause());
  }

  private void importAll(Status wanted) {
    pending.forEach(
        (id, status) -> {
          if (status == wanted && (status == Status.LIVE ? importLive(id) : importDeleted(id))) {
            pending.remove(id, status);
          }
        });
  }

  private boolean importLive(long id) {
    Optional<ShardInfo> known = Calls.find(shards, id);
    if (known.isEmpty() && !isAdopting(id)) {
      release(id).join();
      // Not awaited: the shards elect their leaders at the same time.
      CompletableFuture<ShardInfo> adoption = shards.adopt(id, founders);
      adoptions.put(id, adoption);
      logFailure(id, adoption);
    }
    return known.isPresent() && known.get().phase() != Phase.CREATING;
  }

  private boolean importDeleted(long id) {
    boolean mayAppear = isAdopting(id);
    Optional<ShardInfo> known = Calls.find(shards, id);
    if (known.isEmpty()) {
      addTombstone(id);
    } else if (known.get().phase() != Phase.DELETED) {
      Calls.await(shards.delete(id));
    }
    return !mayAppear;
  }

  private boolean isAdopting(long id) {
    CompletableFuture<ShardInfo> adoption = adoptions.get(id);
    return adoption != null && !adoption.isDone();
  }

  private void addTombstone(long id) {
    Optional<ShardInfo> known = Calls.find(shards, TOMBSTONES + id);
    if (known.isEmpty()) {
      try {
        Calls.await(shards.create(TOMBSTONES + id, Set.of(host.self().id())));
      } catch (CompletionException e) {
        if (!hasTombstone(id)) { // or else another member was first
          throw e;
        }
      }
    }
    if (known.isEmpty() || known.get().phase() != Phase.DELETED) {
      Calls.await(shards.delete(TOMBSTONES + id));
    }
  }

  boolean hasTombstone(long id) {
    return Calls.find(shards, TOMBSTONES + id).isPresent();
  }

  void requireNotDeleted(long id) {
    if (hasTombstone(id)) {
      throw HttpError.deletedShard(id);
    }
  }

  /** Whether this member runs the shard on the old catalog's authority. */
  boolean serves(long id, boolean mayBeStale) {
    if (!mayBeStale && pending.containsKey(id)) {
      catchUp();
    }
    Status status = pending.get(id);
    if (status == Status.DELETED) {
      throw HttpError.deletedShard(id);
    }
    return status == Status.LIVE && started.contains(id);
  }

  /** Deletes a shard in the old catalog, for a rollback. Returns whether that has the id. */
  boolean delete(long id) {
    RaftNode<Applied<Status>> old = node;
    return old != null
        && TypedClient.of(Change.CODEC, old).propose(new Change(id, false)).join().value()
            == Status.DELETED;
  }

  /** Until this returns, an id that the new catalog lacks may be live or deleted. */
  void awaitImport() {
    catchUp();
    for (long waited = 0; !pending.isEmpty(); waited += PAUSE_MILLIS) {
      if (waited >= 5_000 || !pause()) {
        throw new HttpError(
            503,
            pending.size()
                + " shards of the old catalog are not imported yet; upgrade all members, and repeat the request");
      }
    }
  }

  /** An old member cannot run a new or moved shard, and could create another with the same id. */
  void requireUpgraded() {
    if (node != null) {
      List<Long> old = founders.stream().filter(id -> !isUpgraded(id)).toList();
      if (!old.isEmpty()) {
        throw new HttpError(
            503,
            "members "
                + old
                + " have not run this version yet; upgrade them, and repeat the request");
      }
    }
  }

  private boolean isUpgraded(long member) {
    return shards.catalog().status().membership().clientAddress(member).isPresent();
  }

  private void catchUp() {
    RaftNode<?> old = node;
    if (old != null) {
      old.read(() -> true).join();
    }
  }

  private static boolean pause() {
    try {
      Thread.sleep(PAUSE_MILLIS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
