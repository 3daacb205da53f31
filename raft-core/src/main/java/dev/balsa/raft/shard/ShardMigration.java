// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps with which a shard's leader runs the migrations up to the catalog's version, or has
 * their refusal recorded.
 *
 * <p><b>Threads.</b> Begun by a step of the {@link Dispatcher}, and continued on any thread.
 */
@NullMarked
final class ShardMigration {
  private static final int MAX_REASON_LENGTH = 500;
  private static final int MAX_NAMED_SHARDS = 100;

  private final Cluster cluster;
  private final Placement shard;
  private final RaftNode<?> node;
  private final TypedControl control;
  private final @Nullable MigrationControl migrations;
  private final RaiseRefusals refusals;

  ShardMigration(Cluster cluster, Placement shard, RaftNode<?> node) {
    this.cluster = cluster;
    this.shard = shard;
    this.node = node;
    this.control = TypedControl.find(node).orElseThrow();
    this.migrations = control.migrationControl();
    this.refusals = cluster.catalog().refusals;
  }

  /** Also if all have run: another replica may have a later one, which only the poll shows. */
  boolean isNeededFor(int version) {
    return migrations != null && migrations.digest(version) != MigrationControl.NONE;
  }

  /**
   * Whether no shard has served yet, and the catalog is below a version that has a migration, or
   * from which the machine's own code runs.
   */
  boolean isServiceNew() {
    int supported = cluster.catalog().supportedVersion();
    return cluster.node().applicationVersion() < supported
        && (isNeededFor(supported) || (migrations != null && migrations.needsFirstRaise()))
        && cluster.catalog().shards.values().stream().allMatch(ShardMigration::isNew);
  }

  /** Whether the shard is being created without any data. */
  static boolean isNew(@Nullable Placement shard) {
    return shard != null && shard.phase() == Phase.CREATING && !shard.isAdopted();
  }

  /** Raises the catalog to the highest version, up to this one, that all hosts support. */
  CompletableFuture<Void> raiseNewService(int version) {
    String skipped = Objects.requireNonNull(migrations).skippedFile(version);
    String mistake = skipped != null ? skipped : migrations.trialFailure(version);
    if (mistake != null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "the migrations fail: " + mistake + ". Correct them, and restart the hosts"));
    }
    return cluster
        .node()
        .raiseApplicationVersion(version)
        .exceptionallyCompose(
            failure ->
                RaftException.from(failure).code().equals(RefusedException.UNSUPPORTED_VERSION)
                    ? raiseNewService(version - 1)
                    : CompletableFuture.failedFuture(RaftException.from(failure)));
  }

  /** Null while the shard waits for the operator. */
  @Nullable CompletableFuture<?> next(int version) {
    if (refusals.holds(node.group())) {
      return null;
    }
    // The read waits for an attempt whose outcome was unknown.
    return node.readIndex().thenCompose(index -> attemptOrReport(version));
  }

  private CompletableFuture<?> attemptOrReport(int version) {
    MigrationControl machine = Objects.requireNonNull(migrations);
    RaiseRefusals.Entry recorded = refusals.byShard().get(node.group());
    String reason = machine.refusal();
    if (reason != null && (recorded == null || recorded.count() != machine.refusals())) {
      return report(version, RefusedException.MIGRATION_REFUSED, reason);
    }
    // A majority founds a new shard, so that cannot wait for the answers of all replicas.
    if (isNew(shard)) {
      String mistake = machine.trialFailure(version);
      return mistake == null
          ? RunningNode.of(node).proposeChecked(CheckedEntry.of(control.versionEntry(version)))
          : report(version, RefusedException.MIGRATION_REFUSED, mistake);
    }
    long earlierRefusals = machine.refusals();
    return node.raiseApplicationVersion(version)
        .thenApply(done -> true)
        .exceptionallyCompose(
            thrown -> {
              RaftException failure = RaftException.from(thrown);
              if (machine.refusals() != earlierRefusals) {
                return CompletableFuture.completedFuture(true); // the next step reports it
              } else if (failure instanceof RefusedException refused
                  && (refused.code().equals(RefusedException.MIGRATIONS_DIFFER)
                      || refused.code().equals(RefusedException.MIGRATION_REFUSED))) {
                return report(version, refused.code(), refused.refusal().detail());
              }
              return CompletableFuture.failedFuture(failure);
            });
  }

  private CompletableFuture<Boolean> report(int version, String code, String reason) {
    String line =
        reason
            .substring(0, Math.min(reason.length(), MAX_REASON_LENGTH))
            .replaceAll("[\\p{Cc}\\p{Cs}]", " ");
    long count = Objects.requireNonNull(migrations).refusals();
    RaiseRefusals.Entry entry =
        new RaiseRefusals.Entry(refusals.round(), version, count, code, line);
    return cluster.report(new Change.RaiseRefused(node.group(), entry)).thenApply(done -> true);
  }

  /** The failure of the operator's call; null if no shard has refused. */
  static @Nullable RefusedException failureOf(RaiseRefusals refusals, int version) {
    List<Long> ids = refusals.byShard().keySet().stream().filter(refusals::holds).sorted().toList();
    if (ids.isEmpty()) {
      return null;
    }
    RaiseRefusals.Entry first = Objects.requireNonNull(refusals.byShard().get(ids.get(0)));
    String detail =
        "shards %s%s refused application version %s and are unchanged; all others use it. Correct the cause, and repeat the call. Shard %s: %s"
            .formatted(
                ids.subList(0, Math.min(ids.size(), MAX_NAMED_SHARDS)),
                ids.size() > MAX_NAMED_SHARDS ? " and more, " + ids.size() + " in all," : "",
                version,
                ids.get(0),
                first.reason());
    return new RefusedException(
        new Refusal(Refusal.Reason.INVALID_CHANGE, 0, detail), first.code());
  }
}
