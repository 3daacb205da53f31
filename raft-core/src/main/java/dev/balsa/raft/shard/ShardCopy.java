// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call that creates a shard as a copy of another. To the catalog it is a {@link ShardRestore}
 * of a new id: the shard is lost, and serves nothing, until its leader reports the founding.
 *
 * <p><b>Threads.</b> Any; the steps run on the {@link Dispatcher}.
 */
@NullMarked
final class ShardCopy {
  private final ShardRestore restore;
  private final Cluster cluster;
  private final Catalog catalog;
  private final long id;
  private final List<Long> hosts;

  /** The founding that an earlier attempt has left on this host. */
  private Founding stored = Founding.NONE;

  /** Becomes true when the shard has had a problem for too long; null while it has none. */
  private @Nullable BooleanSupplier isStuck;

  ShardCopy(ShardRestore restore, long id, List<Long> hosts) {
    this.restore = restore;
    this.cluster = restore.cluster();
    this.catalog = cluster.catalog();
    this.id = id;
    this.hosts = hosts;
  }

  /** See {@link Shards#needsCopy}. */
  CompletableFuture<Boolean> isNeeded() {
    return ifNeeded(task -> task.result.complete(true));
  }

  /** See {@link Shards#createFrom}. */
  CompletableFuture<Boolean> create(Backup backup, long source) {
    return ifNeeded(task -> begin(task, backup, source));
  }

  private CompletableFuture<Boolean> ifNeeded(Consumer<Dispatcher.Task<Boolean>> next) {
    return restore.calls().withInventory(task -> checkHosts(task, next));
  }

  private void checkHosts(Dispatcher.Task<Boolean> task, Consumer<Dispatcher.Task<Boolean>> next) {
    restore.calls().requireValid(id, hosts);
    if (!hosts.contains(cluster.self())) {
      throw new ShardException(
          Reason.NOT_HERE,
          "copy into shard %s on one of its hosts %s".formatted(id, hosts),
          cluster.describeHosts(hosts));
    }
    // A host that has just started gets a request timeout to connect.
    BooleanSupplier timeout = cluster.timeout();
    task.await(
        id,
        () -> cluster.unreachable(hosts).isEmpty() || timeout.getAsBoolean(),
        () ->
            task.then(
                restore.storedFounding(id),
                found -> {
                  stored = found;
                  decide(task, next);
                }));
  }

  private void decide(Dispatcher.Task<Boolean> task, Consumer<Dispatcher.Task<Boolean>> next) {
    boolean isNew = !catalog.shards.containsKey(id);
    if (isNew) {
      restore.calls().requireUsableId(id, hosts, false);
    } else {
      requireCopy();
    }
    if (!cluster.unreachable(hosts).isEmpty()) {
      throw new ShardException(
          Reason.NO_QUORUM,
          "hosts %s are unreachable from host %s, and a copy needs all of %s; start them, or choose others"
              .formatted(cluster.unreachable(hosts), cluster.self(), hosts));
    } else if (isNew || recorded().isAnnounced()) {
      hosts.forEach(host -> catalog.requireTarget(id, host));
      next.accept(task);
    } else {
      cluster.requireNotLost(id);
      if (!catalog.destination(id).equals(hosts)) {
        throw Catalog.invalid(
            "copied nothing: shard %s exists on hosts %s; move it, or choose another id"
                .formatted(id, catalog.destination(id)));
      }
      awaitVoters(task, recorded().founding(), false);
    }
  }

  private Configuration recorded() {
    return catalog.inventory(id).configuration();
  }

  private void requireCopy() {
    Placement shard = catalog.live(id);
    if (!recorded().founding().isCopy()) {
      throw Catalog.invalid(
          "shard %s exists on hosts %s, and is no copy, or was restored or recovered since; choose another id"
              .formatted(id, shard.replicas()));
    }
  }

  private void begin(Dispatcher.Task<Boolean> task, Backup backup, long source) {
    if (source == id || source == ShardConstants.CATALOG_GROUP) {
      throw Catalog.invalid(
          "cannot copy group %s into shard %s; name another shard as the source"
              .formatted(source, id));
    }
    BackupPart part = restore.suitablePart(source, backup);
    if (part.source().service() != cluster.members().originId()) {
      throw Catalog.invalid(
          "the backup is of service %s, and this is service %016x; take a new backup of shard %s"
              .formatted(part.source().serviceText(), cluster.members().originId(), source));
    }
    Founding founding = restore.successor(recorded(), stored, part.index()).asCopy();
    long operation = catalog.shards.containsKey(id) ? catalog.known(id).operation() : 0;
    // The catalog refuses this if an earlier attempt has begun to serve meanwhile.
    Change announce = new Change.Restore(id, operation, recorded(), Set.of(), founding, hosts);
    restore
        .calls()
        .propose(
            task,
            announce,
            none ->
                task.then(
                    restore.reconciler().whileStopped(id, () -> write(backup, source, founding)),
                    done -> awaitVoters(task, founding, true)));
  }

  private CompletableFuture<?> write(Backup backup, long source, Founding founding) {
    requireCurrent(founding);
    return RunningHost.of(cluster.host())
        .restoreGroup(id, backup, source, founding)
        .thenRun(() -> restore.replicas().copies.onAdvanced(id))
        .exceptionally(
            failure -> {
              throw new OutcomeUnknownException(
                  "shard %s does not serve until its copy is repeated: %s".formatted(id, failure));
            });
  }

  private void requireCurrent(Founding founding) {
    if (catalog.known(id).phase() == Phase.DELETED
        || !recorded().founding().equals(founding)
        || !catalog.destination(id).equals(hosts)) {
      throw ShardRestore.overtaken(id, "copy");
    }
  }

  /** The shard begins with one voter, which is no place for a write. */
  private void awaitVoters(Dispatcher.Task<Boolean> task, Founding founding, boolean hasCopied) {
    task.await(
        id,
        () -> {
          requireCurrent(founding);
          if (isComplete()) {
            return true;
          }
          requireProgress();
          return false;
        },
        () -> task.result.complete(hasCopied));
  }

  private boolean isComplete() {
    Shards.Replica<?, ?> own = restore.replicas().serving.get(id);
    if (own == null) {
      return false;
    }
    Status status = own.node().status();
    return Cluster.isCommitted(status)
        && status.membership().featureLevel() >= cluster.members().featureLevel()
        && hosts.stream().allMatch(status.membership()::isVoter);
  }

  private void requireProgress() {
    String own = restore.replicas().problems().get(id);
    String problem =
        own != null
            ? "the replica on host " + cluster.self() + " " + own
            : recorded().isAnnounced() ? "" : cluster.describe(id).problem();
    if (problem.isEmpty()) {
      isStuck = null;
    } else if (isStuck == null) {
      isStuck = cluster.timeouts(2);
    } else if (isStuck.getAsBoolean()) {
      throw new OutcomeUnknownException(
          "the copy into shard %s is not complete: %s; correct that, and repeat the call"
              .formatted(id, problem));
    }
  }
}
