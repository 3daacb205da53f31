// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.model.GatedFeature.SHARD_INVENTORIES;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The administrative calls of {@link Shards}. Each catches up with the catalog, checks what only
 * this host knows, proposes one change, and waits while the hosts carry it out.
 *
 * <p><b>Threads.</b> Any; the steps run on the {@link Dispatcher}.
 */
@NullMarked
final class Administration {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

  private final Cluster cluster;
  private final Catalog catalog;

  /** Listing the stored groups for each creation would be slow on a large host. */
  private final Set<Long> storedAtStart;

  private long calls;

  Administration(Cluster cluster) {
    this.cluster = cluster;
    this.catalog = cluster.catalog();
    this.storedAtStart = cluster.host().storedGroups();
  }

  <T extends @Nullable Object> CompletableFuture<T> whenCurrent(Consumer<Dispatcher.Task<T>> step) {
    return cluster
        .dispatcher()
        .<T>begin(task -> task.then(cluster.node().readIndex(), index -> step.accept(task)));
  }

  private CompletableFuture<@Nullable Void> run(Consumer<Dispatcher.Task<@Nullable Void>> step) {
    return this.<@Nullable Void>whenCurrent(step);
  }

  /** As {@link #whenCurrent}, but also waits until an old catalog has been lifted. */
  <T extends @Nullable Object> CompletableFuture<T> withInventory(
      Consumer<Dispatcher.Task<T>> step) {
    return this.<T>whenCurrent(
        task -> {
          BooleanSupplier timeout = cluster.timeout();
          task.await(
              Dispatcher.NO_SHARD, () -> isLifted(timeout.getAsBoolean()), () -> step.accept(task));
        });
  }

  private boolean isLifted(boolean isOverdue) {
    int level = cluster.members().featureLevel();
    if (isOverdue && !SHARD_INVENTORIES.isOn(level)) {
      throw Catalog.invalid(
          "this call needs feature level %s, and the catalog is at level %s; upgrade all hosts, which lifts it"
              .formatted(SHARD_INVENTORIES.level(), level));
    }
    return cluster.keepsInventory();
  }

  /** Keyed, so that a delayed attempt cannot start the operation a second time. */
  void propose(Dispatcher.Task<?> task, Change change, LongConsumer next) {
    String key =
        cluster.host().self()
            + "/"
            + cluster.node().status().hardState().commit()
            + "/"
            + RunningNode.of(cluster.node()).clock().nanoTime()
            + "/"
            + ++calls;
    task.mayHaveEffect = true;
    task.then(
        cluster.client().proposeOnce(key, change),
        applied -> {
          Change.Outcome outcome = applied.value();
          if (outcome.refusal().isPresent()) {
            throw new ShardException(outcome.refusal().get(), outcome.message());
          }
          next.accept(outcome.operation());
        });
  }

  CompletableFuture<ShardInfo> create(long id, List<Long> hosts, boolean adopts) {
    return whenCurrent(
        task -> {
          requireValid(id, hosts);
          boolean isNew = !catalog.shards.containsKey(id);
          if (isNew) {
            requireUsableId(id, hosts, adopts);
          }
          whenReachable(
              task,
              id,
              hosts,
              () -> !isNew || canFound(hosts),
              () ->
                  propose(
                      task,
                      new Change.Create(id, hosts, adopts),
                      operation -> awaitCreation(task, id)));
        });
  }

  void requireValid(long id, List<Long> hosts) {
    if (id < 1 || id >= ShardConstants.CATALOG_GROUP) {
      throw Catalog.invalid(
          "a shard id must be 1 to " + (ShardConstants.CATALOG_GROUP - 1) + ", but is " + id);
    }
    if (hosts.isEmpty()) {
      throw Catalog.invalid(
          "shard " + id + " needs at least one of the hosts " + cluster.hostIds());
    }
    hosts.forEach(cluster::requireHost);
  }

  private void awaitCreation(Dispatcher.Task<ShardInfo> task, long id) {
    BooleanSupplier timeout = cluster.timeout();
    BooleanSupplier isOverdue = cluster.timeouts(2);
    long begunAt = cluster.node().status().last().index();
    task.await(
        id,
        () -> {
          cluster.requireNotLost(id);
          Placement shard = catalog.live(id);
          if (shard.phase() == Phase.CREATING
              && !shard.isAdopted()
              && isOverdue.getAsBoolean()
              // Without any of these signs it may only be queued behind many other new shards.
              && (!shard.problem().isEmpty()
                  || !cluster.hasQuorum(shard.replicas())
                  || cluster.node().status().last().index() == begunAt)) {
            throw new OutcomeUnknownException(
                "shard %s is recorded, and serves once a majority of hosts %s runs it; check their logs, and repeat the call. %s"
                    .formatted(id, shard.replicas(), cluster.describe(id).problem())
                    .strip());
          }
          // The other hosts may be about to report that they are empty too.
          boolean mayBeLost =
              !catalog.inventory(id).empty().isEmpty() && !cluster.hasQuorum(id, shard.replicas());
          return shard.phase() != Phase.CREATING && (!mayBeLost || timeout.getAsBoolean());
        },
        () -> task.result.complete(cluster.describe(id)));
  }

  void requireUsableId(long id, List<Long> hosts, boolean adopts) {
    RaftHost own = cluster.host();
    boolean isStored =
        (adopts ? own.storedGroups() : storedAtStart).contains(id) || own.find(id).isPresent();
    if (adopts && (!isStored || own.find(id).isPresent() || !hosts.contains(cluster.self()))) {
      throw Catalog.invalid(
          "to adopt group " + id + ", stop it, name its members, and call this on one of them");
    } else if (!adopts && (isStored || own.isDeleted(id))) {
      throw Catalog.invalid(
          "this host has, or has deleted, a group "
              + id
              + " that is no shard; choose another id, or adopt it");
    } else if (!adopts && !cluster.unexpected(id).isEmpty()) {
      throw Catalog.invalid(
          "hosts %s store a group %s that the catalog does not know; choose another id, or call reinstateReplica"
              .formatted(
                  cluster.unexpected(id).stream().map(UnexpectedReplica::host).toList(), id));
    }
  }

  /** An added host that has never started would hold the shard at feature level 0. */
  private boolean canFound(List<Long> hosts) {
    return cluster.hasQuorum(hosts)
        && cluster.unreachable(hosts).stream()
            .allMatch(
                id ->
                    cluster.members().isVoter(id)
                        || cluster.requireHost(id).memberId().incarnation() != 0);
  }

  CompletableFuture<ShardInfo> move(Change.Move move) {
    long id = move.shard();
    return whenCurrent(
        task -> {
          List<Long> replicas = catalog.live(id).replicas();
          cluster.requireHost(move.from());
          cluster.requireHost(move.to());
          cluster.requireNotLost(id);
          boolean isNew = catalog.isNew(move);
          List<Long> after =
              isNew ? new Placement.Move(move.from(), move.to(), 0).applyTo(replicas) : replicas;
          whenReachable(
              task,
              id,
              Stream.concat(replicas.stream(), Stream.of(move.to())).toList(),
              () ->
                  !isNew
                      || (cluster.hasQuorum(id, replicas) && cluster.host().isReachable(move.to())),
              () ->
                  ReplicaHealth.whenRemovable(
                      cluster, task, id, replicas, after, health -> beginMove(task, move)));
        });
  }

  private void beginMove(Dispatcher.Task<ShardInfo> task, Change.Move move) {
    long id = move.shard();
    propose(
        task,
        move,
        operation ->
            task.await(
                id,
                () -> hasJoined(move, operation),
                () -> awaitMove(task, id, operation, () -> endMove(task, move, operation))));
  }

  private boolean hasJoined(Change.Move move, long operation) {
    Placement shard = catalog.known(move.shard());
    return shard.operation() != operation || shard.phase() != Phase.JOINING;
  }

  private void endMove(Dispatcher.Task<ShardInfo> task, Change.Move move, long operation) {
    Placement shard = catalog.live(move.shard());
    if (shard.hasMoved(move.from(), move.to())) {
      completeWhenClean(task, move.shard());
    } else if (shard.operation() == operation) {
      throw new ShardException(
          Reason.CANCELLED,
          "the move was cancelled; shard "
              + move.shard()
              + " stays on hosts "
              + shard.replicas()
              + (catalog.inventory(move.shard()).isKeptOn(move.to())
                  ? ", because the target stores an unexpected replica; see unexpectedReplicas"
                  : ""));
    } else {
      throw new OutcomeUnknownException(
          "another move has followed this one; shard "
              + move.shard()
              + " is on hosts "
              + shard.replicas());
    }
  }

  CompletableFuture<ShardInfo> cancelMove(long id) {
    return whenCurrent(
        task ->
            propose(
                task, new Change.CancelMove(id), operation -> awaitCancel(task, id, operation)));
  }

  private void awaitCancel(Dispatcher.Task<ShardInfo> task, long id, long operation) {
    BooleanSupplier timeout = cluster.timeout();
    task.await(
        id,
        () -> {
          Placement shard = catalog.live(id);
          if (!hasEnded(id, operation)
              && timeout.getAsBoolean()
              && (!shard.problem().isEmpty() || !cluster.hasQuorum(id, shard.replicas()))) {
            throw new OutcomeUnknownException(
                "the cancellation is recorded, but only a leader of shard %s can finish it (%s); start its hosts, or recover it (no-quorum: run 'balsa-admin status', or see docs/4-operate/runbook.md#no-quorum)"
                    .formatted(id, cluster.describe(id).problem()));
          }
          return hasEnded(id, operation);
        },
        () -> completeWhenClean(task, id));
  }

  private boolean hasEnded(long id, long operation) {
    return catalog.live(id).operation() != operation || !catalog.live(id).isMoving();
  }

  private void awaitMove(Dispatcher.Task<?> task, long id, long operation, Runnable next) {
    task.await(id, () -> hasEnded(id, operation), next);
  }

  CompletableFuture<ShardInfo> delete(long id) {
    return whenCurrent(
        task -> propose(task, new Change.Delete(id), operation -> completeWhenClean(task, id)));
  }

  void completeWhenClean(Dispatcher.Task<ShardInfo> task, long id) {
    BooleanSupplier timeout = cluster.timeout();
    task.await(
        id,
        () ->
            catalog.known(id).obsolete().keySet().stream().noneMatch(cluster.host()::isReachable)
                || timeout.getAsBoolean(),
        () -> task.result.complete(cluster.describe(id)));
  }

  /** A host that has just been added or started gets a request timeout to connect. */
  void whenReachable(
      Dispatcher.Task<?> task, long id, List<Long> hosts, BooleanSupplier isEnough, Runnable next) {
    BooleanSupplier timeout = cluster.timeout();
    task.await(
        id,
        () -> {
          if (!isEnough.getAsBoolean() && timeout.getAsBoolean()) {
            Set<Long> empty = new TreeSet<>(catalog.inventory(id).empty());
            if (!empty.isEmpty()) {
              throw new ShardException(
                  Reason.NO_QUORUM,
                  "of hosts %s, %s have lost their replicas of shard %s and %s are unreachable; start those, or recover the shard (no-quorum: run 'balsa-admin status', or see docs/4-operate/runbook.md#no-quorum)"
                      .formatted(hosts, empty, id, cluster.unreachable(hosts)));
            }
            throw new ShardException(
                Reason.NO_QUORUM,
                "hosts %s of %s are unreachable from host %s. Shard %s needs a quorum of its hosts, any that has never started, and a move's target; start them, or choose others"
                    .formatted(cluster.unreachable(hosts), hosts, cluster.self(), id));
          }
          return isEnough.getAsBoolean();
        },
        next);
  }

  CompletableFuture<@Nullable Void> drain(long host) {
    return run(
        task -> {
          cluster.requireHost(host);
          List<Long> before = List.copyOf(catalog.shardsOf(host));
          for (long id : before) {
            Placement shard = catalog.known(id);
            if (shard.replicas().contains(host)
                && !cluster.isLost(id)
                && cluster.targetsFor(id).findAny().isEmpty()) {
              throw Catalog.invalid(
                  "cannot drain host %s: shard %s is on hosts %s, and no other host takes replicas; add a host first, or discard an unexpected replica"
                      .formatted(host, id, shard.replicas()));
            }
          }
          propose(
              task,
              new Change.SetDraining(host, true),
              operation ->
                  task.await(
                      Dispatcher.NO_SHARD,
                      () -> isDrained(host, before),
                      () -> {
                        BooleanSupplier timeout = cluster.timeout();
                        task.await(
                            Dispatcher.NO_SHARD,
                            () ->
                                !cluster.host().isReachable(host)
                                    || timeout.getAsBoolean()
                                    || catalog.shards.values().stream()
                                        .noneMatch(shard -> shard.obsolete().containsKey(host)),
                            () -> task.result.complete(null));
                      }));
        });
  }

  private boolean isDrained(long host, List<Long> before) {
    Set<Long> left = catalog.shardsOf(host);
    boolean isCancelled = !catalog.draining.contains(host);
    if (left.isEmpty() || (!isCancelled && !left.stream().allMatch(cluster::isLost))) {
      return left.isEmpty();
    }
    List<Long> gone = before.stream().filter(id -> !left.contains(id)).toList();
    List<Long> moving =
        catalog.moving.stream().filter(id -> catalog.known(id).move().from() == host).toList();
    if (isCancelled && gone.isEmpty() && moving.isEmpty()) {
      throw new ShardException(
          Reason.CANCELLED,
          "the drain was cancelled; host " + host + " has " + left.size() + " replicas");
    }
    throw new OutcomeUnknownException(
        "the drain %s; shards %s have left host %s, shards %s are still moving, and it has %s replicas"
            .formatted(
                isCancelled
                    ? "was cancelled"
                    : "cannot move the lost shards "
                        + left
                        + " (bring back their disks, or reinstate, restore or delete them)",
                gone,
                host,
                moving,
                left.size()));
  }

  CompletableFuture<@Nullable Void> cancelDrain(long host) {
    return run(
        task -> {
          cluster.requireHost(host);
          propose(
              task, new Change.SetDraining(host, false), operation -> task.result.complete(null));
        });
  }

  CompletableFuture<@Nullable Void> removeHost(long host) {
    return run(
        (Dispatcher.Task<@Nullable Void> task) -> {
          if (!catalog.removed.contains(host)) {
            cluster.requireHost(host);
            // A reachable learner can take the vote; the others do not count.
            List<Long> others =
                cluster.hostIds().stream()
                    .filter(
                        id ->
                            id != host
                                && (cluster.members().isVoter(id)
                                    || cluster.host().isReachable(id)))
                    .toList();
            if (!cluster.hasQuorum(others)) {
              throw new ShardException(
                  Reason.NO_QUORUM,
                  "removing host %s would leave hosts %s, of which %s are unreachable; add or start a host first"
                      .formatted(host, others, cluster.unreachable(others)));
            }
          }
          List<Long> voters = cluster.voters();
          List<Long> rest = voters.stream().filter(id -> id != host).toList();
          ReplicaHealth.whenRemovable(
              cluster,
              task,
              ShardConstants.CATALOG_GROUP,
              voters,
              rest,
              health -> beginRemoval(task, host));
        });
  }

  private void beginRemoval(Dispatcher.Task<@Nullable Void> task, long host) {
    propose(
        task,
        new Change.RemoveHost(host),
        operation ->
            task.await(
                Dispatcher.NO_SHARD,
                () -> {
                  Status status = cluster.node().status();
                  // A host may never see its own removal commit.
                  return !status.membership().contains(host)
                      && (host == cluster.self() || Cluster.isCommitted(status));
                },
                () -> task.result.complete(null)));
  }

  CompletableFuture<@Nullable Void> addHost(long id, String address) {
    return run(
        task ->
            changeMembers(
                task,
                cluster.timeout(),
                members -> {
                  catalog.requireNotRemoved(id);
                  Member added = memberAt(id, address);
                  Member known = members.member(id);
                  if (known != null
                      && !Members.addressOf(known).equalsIgnoreCase(added.context())) {
                    // It has never answered at that address, so no live host is cut off.
                    if (known.memberId().incarnation() == 0 && !members.isVoter(id)) {
                      return MembershipChange.none().updateContext(id, added.context());
                    }
                    throw Catalog.invalid(
                        "host "
                            + id
                            + " exists at "
                            + Members.addressOf(known)
                            + "; choose another id, or call setAddress");
                  }
                  return known == null
                      ? MembershipChange.none().addLearner(added)
                      : MembershipChange.none();
                }));
  }

  CompletableFuture<@Nullable Void> setAddress(long id, String address) {
    return run(
        task ->
            changeMembers(
                task,
                cluster.timeout(),
                members -> {
                  Member known = cluster.requireHost(id);
                  String context =
                      memberAt(id, address).context()
                          + known.context().substring(Members.addressOf(known).length());
                  return context.equals(known.context())
                      ? MembershipChange.none()
                      : MembershipChange.none().updateContext(id, context);
                }));
  }

  private static Member memberAt(long id, String address) {
    try {
      return Members.none().and(id, address, "").membership().members().get(0);
    } catch (IllegalArgumentException e) {
      throw Catalog.invalid(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Changes the catalog's membership, and tries again while other changes or an election get in the
   * way.
   */
  void changeMembers(
      Dispatcher.Task<@Nullable Void> task,
      BooleanSupplier timeout,
      Function<Membership, MembershipChange> plan) {
    Status status = cluster.node().status();
    MembershipChange change = plan.apply(status.membership()).expecting(status.membership().id());
    if (change.steps().isEmpty() && Cluster.isCommitted(status)) {
      task.result.complete(null);
      return;
    }
    CompletableFuture<Membership> request =
        change.steps().isEmpty()
            ? CompletableFuture.failedFuture(
                new OutcomeUnknownException("the change is not committed yet"))
            : cluster.changeMembers(change);
    boolean wasUnknown = task.mayHaveEffect;
    task.mayHaveEffect = true;
    cluster
        .dispatcher()
        .then(
            request,
            (next, failure) -> {
              task.mayHaveEffect = wasUnknown || !(failure instanceof RefusedException);
              if (failure == null) {
                task.result.complete(null);
              } else if (timeout.getAsBoolean()
                  || (failure instanceof RefusedException refused
                      && refused.refusal().reason() == Refusal.Reason.INVALID_CHANGE)) {
                task.result.completeExceptionally(
                    wasUnknown
                        ? new OutcomeUnknownException(
                            "an earlier attempt may have been applied; the last one ended with "
                                + failure)
                        : failure);
              } else {
                long retryAt = cluster.dispatcher().millis() + RETRY_PAUSE.toMillis();
                task.await(
                    Dispatcher.NO_SHARD,
                    () -> cluster.dispatcher().millis() >= retryAt,
                    () -> changeMembers(task, timeout, plan));
              }
            });
  }

  CompletableFuture<@Nullable Void> raiseVersion(int version) {
    return run(
        (Dispatcher.Task<@Nullable Void> task) -> {
          task.mayHaveEffect = true;
          task.then(
              cluster.node().raiseApplicationVersion(version),
              raised -> {
                if (ShardMigration.failureOf(catalog.refusals, version) == null) {
                  awaitVersion(task, version);
                } else {
                  propose(task, new Change.RepeatRaise(), none -> awaitVersion(task, version));
                }
              });
        });
  }

  private void awaitVersion(Dispatcher.Task<@Nullable Void> task, int version) {
    task.await(
        Dispatcher.NO_SHARD,
        () ->
            catalog.shards.keySet().stream()
                .allMatch(
                    id ->
                        catalog.known(id).phase() == Phase.DELETED
                            || catalog.known(id).version() >= version
                            || catalog.refusals.holds(id)
                            || cluster.isLost(id)),
        () -> {
          RefusedException refused = ShardMigration.failureOf(catalog.refusals, version);
          if (refused != null) {
            throw refused;
          }
          task.result.complete(null);
        });
  }
}
