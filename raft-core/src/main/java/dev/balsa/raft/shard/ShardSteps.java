// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps of an operation that a running replica takes, as the shard's leader or as a move's
 * target.
 *
 * <p><b>Threads.</b> Begun by a step of the {@link Dispatcher}, and continued on any thread.
 */
@NullMarked
final class ShardSteps {
  private final Cluster cluster;
  private final Placement shard;
  private final RunningNode<?> node;
  private final StateMachine<?> machine;
  private final long id;
  private final Inventory inventory;
  private final boolean keepsInventory;

  ShardSteps(Cluster cluster, Placement shard, Shards.Replica<?, ?> replica) {
    this.cluster = cluster;
    this.shard = shard;
    this.node = RunningNode.of(replica.node());
    this.machine = replica.machine();
    this.id = node.group();
    this.inventory = cluster.catalog().inventory(id);
    this.keepsInventory = cluster.keepsInventory();
  }

  private Configuration own() {
    return Configuration.of(node.status().membership());
  }

  /** Whether the inventory, the placement and this replica agree. */
  boolean isRecorded() {
    Configuration recorded = inventory.configuration();
    return !keepsInventory
        || (recorded.members().equals(shard.replicas())
            && own().members().equals(shard.replicas())
            && own().founding().equals(recorded.founding())
            && !shard.lacksPromotion(node.status().membership())
            && !node.condition().isRestoring()
            && inventory.pending().isEmpty()
            && !inventory.empty().contains(cluster.self()));
  }

  /** Whether the catalog shows that this replica must not serve, at least for now. */
  boolean isOutdated() {
    return inventory.configuration().supersedes(own()) || isUnrelated() || isTargetBehind();
  }

  private boolean isUnrelated() {
    Configuration recorded = inventory.configuration();
    Membership stored = node.status().membership();
    return recorded.isUnrelatedTo(Configuration.of(stored))
        && !recorded.wasForcedInto(stored, cluster.self());
  }

  private boolean isTargetBehind() {
    return shard.isMoving()
        && shard.move().to() == cluster.self()
        && inventory.configuration().isNewerThan(own());
  }

  /** Whether it has another founding, or is a target that leads by the log of an earlier stay. */
  boolean hasOtherHistory() {
    Status status = node.status();
    return (status.role() == RoleType.LEADER && isTargetBehind())
        || (shard.phase() != Phase.CREATING
            && status.membership().founding().isCommittedAt(status.hardState().commit())
            && isUnrelated());
  }

  /** Null if the next step is another host's. */
  @Nullable CompletableFuture<?> next() {
    Status status = node.status();
    boolean isTarget = shard.move().to() == cluster.self();
    boolean leads = node.servingTerm() != 0 && (shard.phase() == Phase.CREATING || !isOutdated());
    if (keepsInventory && shard.phase() != Phase.CREATING) {
      boolean isEmpty =
          lacksData(status)
              && (shard.replicas().contains(cluster.self()) || shard.phase() == Phase.REMOVING);
      if (isEmpty != inventory.empty().contains(cluster.self())) {
        return cluster.report(new Change.SetEmpty(id, cluster.self(), isEmpty));
      }
      // A restored shard serves once its configuration is recorded, so it migrates before that.
      if (leads && inventory.configuration().isAnnounced() && canRaise()) {
        return raise(status, new ShardMigration(cluster, shard, node));
      }
      Supplier<CompletableFuture<?>> step =
          leads && Cluster.isCommitted(status)
              ? new InventorySteps(cluster, shard, inventory, node).next(status)
              : null;
      if (step != null) {
        return whenConfirmed(status, now -> step.get());
      }
    }
    if (leads
        && !shard.isMoving()
        && (shard.phase() == Phase.CREATING
            || (shard.version() < cluster.node().applicationVersion()
                && !cluster.catalog().refusals.holds(id)))) {
      ShardMigration migration = new ShardMigration(cluster, shard, node);
      return migration.isServiceNew()
          ? migration
              .raiseNewService(cluster.catalog().supportedVersion())
              .thenCompose(raised -> orDone(serve(status, migration)))
          : serve(status, migration);
    }
    int wantedLevel = cluster.wantedLevel();
    if (leads && !shard.isMoving() && status.membership().featureLevel() < wantedLevel) {
      return node.raiseFeatureLevelTo(wantedLevel);
    }
    if (shard.phase() == Phase.JOINING) {
      return isTarget
          ? cluster.report(new Change.Joined(id, shard.operation(), node.self().incarnation()))
          : null;
    }
    // A copy has no leader until its first host has loaded it.
    if (status.leader() == 0 && !(isTarget && shard.isMoving()) && !cluster.isUnfinishedCopy(id)) {
      throw new IllegalStateException(
          "the shard has no leader; it needs a quorum of working replicas");
    }
    if (shard.phase() == Phase.CATCHING_UP && status.membership().isVoter(shard.move().to())) {
      return isTarget ? reportPromotion() : null;
    }
    boolean hasWork = shard.isMoving() || missingHost(status.membership()).isPresent();
    if (!leads || !hasWork || !Cluster.isCommitted(status)) {
      return null;
    }
    List<Long> destination = cluster.catalog().destination(id);
    long leaving = shard.phase() == Phase.CANCELLING ? shard.move().to() : shard.move().from();
    // Asked first, so that the confirmation is fresh however long the answers take.
    CompletableFuture<ReplicaHealth> asked =
        (shard.phase() == Phase.REMOVING || shard.phase() == Phase.CANCELLING)
                && status.membership().isVoter(leaving)
            ? ReplicaHealth.of(cluster, id, Set.copyOf(shard.hosts()))
            : CompletableFuture.completedFuture(new ReplicaHealth(cluster, id, Map.of()));
    return asked.thenCompose(
        health -> whenConfirmed(status, now -> nextChange(now, health, destination)));
  }

  /** Whether it has no entries or no state, and no leader that could supply them. */
  private boolean lacksData(Status status) {
    long leader = status.leader();
    // A withdrawn replica may have a database that is newer than its log, and recovery can use it.
    boolean lacksState =
        node.condition().isRestoring()
            && !node.condition().has(ReplicaCondition.Limit.WITHDRAWN)
            && status.membership().founding().index() <= status.last().index();
    // A replica that has lost only its state can still be elected.
    return (status.last().index() == 0 || lacksState)
        && (leader == 0 || leader == cluster.self() || inventory.empty().contains(leader));
  }

  /** A host of the placement that an offline recovery has dropped, and that was added again. */
  private Optional<Long> missingHost(Membership members) {
    return shard.replicas().stream()
        .filter(host -> !members.contains(host) && cluster.members().contains(host))
        .findFirst();
  }

  /** Raises the shard to the catalog's version, which every host has confirmed. */
  private @Nullable CompletableFuture<?> serve(Status status, ShardMigration migration) {
    List<Long> members = status.membership().members().stream().map(Member::id).toList();
    // No host would run the other members' replicas.
    if (shard.phase() == Phase.CREATING && !shard.replicas().containsAll(members)) {
      throw new IllegalStateException(
          "the stored group has members "
              + members
              + "; call adopt again, and add them to "
              + shard.replicas());
    }
    // A member is bound once it has answered as part of this group.
    List<Long> confirmed =
        shard.isAdopted()
            ? members
            : members.stream()
                .filter(each -> status.membership().member(each).memberId().incarnation() != 0)
                .toList();
    int version = cluster.node().applicationVersion();
    // A shard that has data may refuse its migration, and then serves at the version that it has.
    boolean isUnreported =
        shard.phase() == Phase.CREATING
            ? shard.isAdopted()
            : shard.version() < node.applicationVersion();
    if (node.applicationVersion() < version && !(isUnreported && migration.isNeededFor(version))) {
      return raise(status, migration);
    }
    if (shard.phase() == Phase.CREATING && canRaise()) {
      // An adopted group migrates first too, but a member that is down must not keep it from
      // serving.
      CompletableFuture<?> attempt = raise(status, migration);
      return attempt == null
          ? null
          : attempt
              .thenApply(done -> true)
              .exceptionallyCompose(failure -> reportServing(status, confirmed));
    }
    return reportServing(status, confirmed);
  }

  private CompletableFuture<Boolean> reportServing(Status status, List<Long> confirmed) {
    if (shard.phase() == Phase.CREATING) {
      var _ = record(status); // If it is lost, InventorySteps repeats it.
    }
    return cluster
        .report(new Change.Serving(id, shard.operation(), node.applicationVersion(), confirmed))
        .thenApply(done -> true);
  }

  /** Whether the shard is below the catalog's version, and nothing is known to prevent a raise. */
  private boolean canRaise() {
    int version = cluster.node().applicationVersion();
    return node.applicationVersion() < version && !cluster.catalog().refusals.holds(id);
  }

  private @Nullable CompletableFuture<?> raise(Status status, ShardMigration migration) {
    int version = cluster.node().applicationVersion();
    if (!Cluster.isCommitted(status)) {
      return null;
    }
    if (migration.isNeededFor(version)) {
      return migration.next(version);
    }
    return node.proposeChecked(
        CheckedEntry.of(TypedControl.find(machine).orElseThrow().versionEntry(version)));
  }

  private CompletableFuture<?> record(Status status) {
    Configuration own = Configuration.of(status.membership());
    return onlyIf(
        keepsInventory && !own.equals(inventory.configuration()),
        () -> cluster.report(new Change.Configured(id, shard.operation(), own)));
  }

  private CompletableFuture<?> reportPromotion() {
    // The read proves that the state has arrived, and that this is not a replayed configuration of
    // an earlier stay.
    return node.readIndex()
        .thenCompose(
            index ->
                onlyIf(
                    node.status().membership().isVoter(cluster.self()) && !isOutdated(),
                    () -> cluster.report(new Change.Promoted(id, shard.operation()))));
  }

  /**
   * A lagging host could redo a move that has since been reversed, and a deposed leader could
   * report a configuration that is out of date. So both the operation and the configuration are
   * confirmed by linearizable reads, and a change names the configuration that it expects.
   */
  private CompletableFuture<?> whenConfirmed(
      Status before, Function<Status, CompletableFuture<?>> step) {
    return cluster
        .node()
        .read(() -> cluster.catalog().known(id))
        .thenCompose(current -> node.readIndex().thenApply(index -> current))
        .thenCompose(
            current -> {
              Status now = node.status();
              boolean isConfirmed =
                  current.operation() == shard.operation()
                      && current.phase() == shard.phase()
                      && node.servingTerm() == before.hardState().term()
                      && now.membership().id().equals(before.membership().id());
              return onlyIf(isConfirmed, () -> step.apply(now));
            });
  }

  private CompletableFuture<?> nextChange(
      Status status, ReplicaHealth health, List<Long> destination) {
    Membership members = status.membership();
    MembershipChange change = MembershipChange.none().expecting(members.id());
    if (!shard.isMoving()) {
      long missing = missingHost(members).orElseThrow();
      return node.changeMembership(
          change.addLearner(Member.of(missing, Members.sharedAddress(missing)).withAutoPromote()));
    }
    long from = shard.move().from();
    long to = shard.move().to();
    // A cancelled addition is taken back, although it has no source either.
    boolean mayEnd =
        shard.phase() == Phase.REMOVING || (shard.phase() == Phase.CANCELLING && from != 0);
    if (mayEnd
        && !members.contains(from)
        && (to == 0 || (from == 0 ? members.isVoter(to) : members.contains(to)))) {
      return end(status, true);
    }
    if (shard.phase() == Phase.CANCELLING) {
      if (members.isVoter(to)
          && health.isHealthy(to)
          && shard.replicas().stream().noneMatch(health::isHealthy)) {
        // The target is the only healthy replica, so the move finishes instead.
        return from == 0 ? end(status, true) : remove(change, from);
      }
      return members.contains(to) ? remove(change, to) : end(status, false);
    }
    if (to != 0 && !members.contains(to)) {
      Member target = Member.of(to, Members.sharedAddress(to)).bound(shard.move().incarnation());
      return record(status).thenCompose(done -> node.changeMembership(change.addLearner(target)));
    }
    if (to == 0 || members.isVoter(to)) {
      // A replica may have become unhealthy since the call was accepted.
      String obstacle =
          health.obstacle(List.of(from), destination.stream().filter(members::contains).toList());
      if (!obstacle.isEmpty()) {
        throw new IllegalStateException(obstacle + ", or cancel the move");
      }
      return remove(change, from);
    }
    // With a dead source among the voters, a failure of the target would cost the quorum.
    boolean isSourceDown =
        members.isVoter(from)
            && status.progress().stream().anyMatch(peer -> peer.id() == from && !peer.active());
    return node.changeMembership(
            isSourceDown ? change.promote(to).remove(from) : change.promote(to))
        .exceptionally(
            failure -> {
              long match =
                  status.progress().stream()
                      .filter(peer -> peer.id() == to)
                      .mapToLong(Status.PeerProgress::match)
                      .sum();
              throw new IllegalStateException(
                  "host %s is at index %s of %s, and is not promoted yet (%s)"
                      .formatted(to, match, status.last().index(), failure.getMessage()));
            });
  }

  private CompletableFuture<?> end(Status status, boolean hasMoved) {
    return record(status)
        .thenCompose(done -> cluster.report(new Change.MoveEnded(id, shard.operation(), hasMoved)));
  }

  /** A leader transfers first: if it removed itself, its successor would wait out its lease. */
  private CompletableFuture<?> remove(MembershipChange change, long host) {
    if (host != cluster.self()) {
      return node.changeMembership(change.remove(host));
    }
    return node.transferLeadership(0)
        .exceptionallyCompose(
            failure -> node.changeMembership(change.remove(host)).thenAccept(next -> {}));
  }

  private static CompletableFuture<?> orDone(@Nullable CompletableFuture<?> step) {
    return step == null ? CompletableFuture.completedFuture(false) : step;
  }

  private static CompletableFuture<Boolean> onlyIf(
      boolean condition, Supplier<CompletableFuture<?>> step) {
    return condition
        ? step.get().thenApply(result -> true)
        : CompletableFuture.completedFuture(false);
  }
}
