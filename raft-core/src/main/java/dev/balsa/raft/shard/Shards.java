// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.health.Calls.OnMachine;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.release.ReleaseFile;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.Report;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Places shards on hosts. Each shard is a Raft group with a typed state machine. A catalog group,
 * which every host replicates, stores the hosts and the wanted placement, and every host makes its
 * replicas follow it.
 *
 * <p>All calls work on any host, but for those that name this host's replica. An operation that the
 * catalog has accepted continues through crashes, also of the caller's host, and is safe to repeat:
 * the repeat waits for the same operation. Its future has no time limit; {@link #info} shows the
 * progress. Futures fail with {@link ShardException} or {@link
 * dev.balsa.raft.node.RefusedException} if the call had no effect, and otherwise with {@link
 * dev.balsa.raft.node.OutcomeUnknownException}.
 *
 * <p>It stops with its host. Do not stop, delete or reconfigure a shard's group yourself.
 *
 * <p><b>Threads.</b> Safe for any thread. Futures complete as those of {@link RaftNode} do, so
 * their callbacks must not block.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the type of the state machines
 */
@NullMarked
public final class Shards<C, R, M extends StateMachine<Applied<R>>> {
  /**
   * The catalog's group id. Shard ids are 1 or more and below it; give groups of your own higher
   * ids.
   */
  public static final long CATALOG_GROUP = ShardConstants.CATALOG_GROUP;

  private final Codec<C> commands;
  final Cluster cluster;
  private final LocalReplicas<R, M> replicas;
  private final ReplicaCalls<R, M> replicaCalls;
  private final Administration administration;
  private final Resizing resizing;
  private final LeftoverCalls leftovers;
  private final Conversion conversion;
  private final ReplicaLookup<R, M> lookup;
  private final ServiceBackup backups;
  private final ShardRestore restores;

  /**
   * This host's replica of a shard. Read the machine only in a query or callback of the node.
   *
   * @param <R> the type of the results
   * @param <M> the type of the state machine
   * @param node its Raft member; {@code node.group()} is the shard's id
   * @param machine its state machine
   */
  public record Replica<R, M extends StateMachine<Applied<R>>>(
      RaftNode<Applied<R>> node, M machine) {}

  /**
   * This host's copy of the catalog, which may be outdated. See {@link #localView}.
   *
   * @param host the host
   * @param rows ascending by group
   * @param draining the hosts that take no replicas
   * @param chosenSizes by recovered group, the voters that the operator wants, if fewer than three
   */
  public record LocalView(
      RaftHost host, List<Row> rows, List<Long> draining, Map<Long, Integer> chosenSizes) {
    /**
     * What the catalog stores for one group id.
     *
     * @param group the id
     * @param info null if it has only unexpected replicas
     * @param founding the latest that the shard has reported
     * @param refusedVersion the application version that it has refused, or 0
     * @param kept its unexpected replicas that wait for the operator, or for a leader
     */
    public record Row(
        long group,
        @Nullable ShardInfo info,
        Founding founding,
        int refusedVersion,
        List<UnexpectedReplica> kept) {}
  }

  /** Supplies the parts of a backup that this host cannot. */
  @FunctionalInterface
  public interface PartSource {
    /**
     * Returns what {@link GroupImage#writeTo} writes on a host that has this shard, for an image
     * that is {@linkplain #capture captured} during this call or later. The caller closes it.
     */
    InputStream open(long shard) throws IOException;
  }

  private Shards(
      Codec<C> commands,
      Cluster cluster,
      LocalReplicas<R, M> replicas,
      ReplicaReconciler<R, M> reconciler,
      long convertedGroup) {
    this.commands = commands;
    this.cluster = cluster;
    this.replicas = replicas;
    this.replicaCalls = new ReplicaCalls<>(cluster, replicas, reconciler);
    this.administration = new Administration(cluster);
    this.resizing = new Resizing(cluster, administration);
    this.leftovers = new LeftoverCalls(cluster, administration);
    this.conversion = new Conversion(cluster, administration, convertedGroup);
    this.lookup = new ReplicaLookup<>(cluster, replicas, conversion);
    this.backups = new ServiceBackup(cluster, lookup);
    this.restores = new ShardRestore(cluster, administration, replicas, reconciler);
  }

  /**
   * Begins to set up the shards of a host.
   *
   * @param machines returns a new typed state machine for a shard id, at each start of a replica;
   *     must not block
   */
  public static <C, R, M extends StateMachine<Applied<R>>> Builder<C, R, M> on(
      RaftHost host, Codec<C> commands, LongFunction<M> machines) {
    return new Builder<>(host, commands, machines);
  }

  /** A client of this host's replica. Each of its calls can also fail as {@link #replica} does. */
  public TypedClient<C, R> client(long shard) {
    return TypedClient.ofLookup(commands, () -> replica(shard).thenApply(Replica::node));
  }

  /**
   * A linearizable read on this host's replica, as {@link RaftNode#read}. It can also fail as
   * {@link #replica} does.
   */
  public <T extends @Nullable Object> CompletableFuture<T> read(long shard, Function<M, T> query) {
    return lookup.read(
        shard, replica -> replica.node().read(new OnMachine<>(replica.machine(), query)));
  }

  /** As {@link #read}, but commands go on while it runs; see {@link RaftNode#report}. */
  public <T extends @Nullable Object> CompletableFuture<T> report(
      long shard, Function<M, Report<T>> query) {
    return lookup.read(
        shard, replica -> replica.node().report(new OnMachine<>(replica.machine(), query)));
  }

  /**
   * Waits on this host's replica until the query's answer meets a condition, as {@link
   * RaftNode#readWhen}. It can also fail as {@link #replica} does; the timeout counts from when
   * that has found the replica. If the replica moves away, the call is refused, and the next one
   * fails with {@code NOT_HERE}, which names the hosts to use.
   */
  public <T extends @Nullable Object> CompletableFuture<T> readWhen(
      long shard, Function<M, T> query, Predicate<? super T> condition, Duration timeout) {
    Objects.requireNonNull(query, "query");
    Objects.requireNonNull(condition, "condition");
    Objects.requireNonNull(timeout, "timeout");
    return lookup.read(
        shard,
        replica ->
            replica.node().readWhen(new OnMachine<>(replica.machine(), query), condition, timeout));
  }

  /**
   * This host's replica: at once if it serves, and otherwise after up to a request timeout for it
   * to start. Fails with {@code NOT_HERE}, which names the hosts to use instead, or with {@code
   * UNKNOWN_SHARD}, {@code DELETED} or {@code HALTED}. After a restart, its commands and reads wait
   * until the catalog or its leader has confirmed that the shard is still placed here.
   */
  public CompletableFuture<Replica<R, M>> replica(long shard) {
    return lookup.find(shard);
  }

  /**
   * Starts this host's replica again, with a new state machine, if it has failed, halted or stopped
   * or could not start. Has no effect on one that runs. Completes when the replica has started,
   * which is before it has caught up, or fails with what the start has thrown. Fails with {@code
   * NOT_HERE} if the shard is not placed on this host.
   */
  public CompletableFuture<@Nullable Void> restartReplica(long shard) {
    return cluster.dispatcher().<@Nullable Void>begin(task -> replicaCalls.restart(shard, task));
  }

  /**
   * Calls {@link RaftNode#replaceState} on this host's replica, also if it does not serve, and
   * restarts one that has failed. Fails as that does, with {@code NOT_HERE} if the shard is not
   * placed on this host, and with {@code INVALID} if the replica has not started.
   */
  public CompletableFuture<@Nullable Void> replaceReplica(long shard) {
    return cluster.dispatcher().<@Nullable Void>begin(task -> replicaCalls.replace(shard, task));
  }

  /**
   * This host's replicas that cannot start, or have failed, halted or stopped, each with one line
   * that says which; ascending by shard. Normally empty. Does not block.
   *
   * <p>The host retries a failed start every 2 s, or with pauses of up to 16 s after a storage
   * fault.
   */
  public Map<Long, String> localProblems() {
    return replicas.problems();
  }

  /**
   * The shards whose replica on this host is starting or cannot start, as far as this host's copy
   * of the catalog knows. Does not block.
   */
  public Set<Long> pendingReplicas() {
    return Set.copyOf(replicas.pending);
  }

  /**
   * The shards that {@link #createFrom} has begun and that have never served, as far as this host's
   * copy of the catalog knows. Their phase is {@code LOST}, but no data is at risk. Each has the
   * time since this host saw it advance: an attempt began, or this host stored or loaded it. Does
   * not block; for any thread.
   */
  public Map<Long, Duration> unfinishedCopies() {
    return replicas.copies.idleTimes();
  }

  /**
   * Creates a shard with a voting replica on each of these hosts, of which a majority must be
   * reachable. Completes when it serves. If it is still blocked after two request timeouts, the
   * outcome is unknown and the creation continues.
   */
  public CompletableFuture<ShardInfo> create(long shard, Set<Long> hosts) {
    // Beside an empty catalog, a new shard would raise the version beyond the converted group's.
    return isConverting()
        ? CompletableFuture.failedFuture(conversion.refusal())
        : administration.create(shard, List.copyOf(new TreeSet<>(hosts)), false);
  }

  /**
   * Creates a shard as a copy of another, with its state, idempotency keys, sessions, time and
   * version. The copy's log indexes and terms are above the backup's. The source is unchanged, so
   * <b>both then hold every key and run every deadline</b>; follow docs/4-operate/dividing.md.
   *
   * <p>Call this on one of {@code hosts}, which must all be reachable. Completes when they all
   * vote, at the catalog's feature level, which must be 3 or more. Send no command before that. An
   * interrupted copy can leave the shard {@code LOST}, and a repeat finishes it. A shard that has
   * served is never replaced. If two calls overlap, the earlier one may fail, and is then not
   * retryable.
   *
   * <p>Fails with {@code INVALID} if the id is that of a shard that is no copy, or if the backup
   * lacks the source, is too new or is of another service; and with {@code DELETED} for the id of a
   * deleted shard.
   *
   * @param backup of all shards or of the source, in a file on this host
   * @return false if the copy was there already, so that the backup was not used
   */
  public CompletableFuture<Boolean> createFrom(
      long shard, Set<Long> hosts, Backup backup, long source) {
    Objects.requireNonNull(backup, "backup");
    return isConverting()
        ? CompletableFuture.failedFuture(conversion.refusal())
        : copyInto(shard, hosts).create(backup, source);
  }

  /**
   * Whether {@link #createFrom} would use a backup, so that you need not take one in vain. Changes
   * nothing, and refuses the same id and hosts. If the copy is there already, it completes with
   * false once all hosts vote.
   */
  public CompletableFuture<Boolean> needsCopy(long shard, Set<Long> hosts) {
    return isConverting()
        ? CompletableFuture.failedFuture(conversion.refusal())
        : copyInto(shard, hosts).isNeeded();
  }

  private ShardCopy copyInto(long shard, Set<Long> hosts) {
    return new ShardCopy(restores, shard, List.copyOf(new TreeSet<>(hosts)));
  }

  /** Whether this host still waits for the end of a {@link Builder#convert}. Does not block. */
  public boolean isConverting() {
    return conversion.isPending();
  }

  /**
   * Makes a shard of an existing group, with its data. Stop the group on all its members, name them
   * in {@code hosts}, and call this on one of them. Further hosts get a new replica. Completes when
   * it serves.
   */
  public CompletableFuture<ShardInfo> adopt(long group, Set<Long> hosts) {
    return administration.create(group, List.copyOf(new TreeSet<>(hosts)), true);
  }

  /**
   * Moves one replica while the shard serves. The source may be down; the target and a quorum of
   * the shard must be reachable. Completes when the target votes and the source is removed, after
   * waiting up to a request timeout for a reachable source to delete its replica. A shard has one
   * move at a time.
   *
   * <p>It never removes a healthy replica while an unhealthy one would remain. A replica is
   * unhealthy if it has halted or failed, differs from the others, is under repair, lacks disk
   * space or lags far behind. A move that has already begun then waits, and names that replica in
   * the shard's {@code problem()}.
   */
  public CompletableFuture<ShardInfo> move(long shard, long from, long to) {
    return administration.move(new Change.Move(shard, from, to));
  }

  /**
   * Places a shard on these hosts, which may be more or fewer than now, while it serves. Replicas
   * are moved, added or removed one at a time. The new hosts, and a majority of both the old and
   * the new placement, must be reachable. Completes as {@link #move} does.
   */
  public CompletableFuture<ShardInfo> resize(long shard, Set<Long> hosts) {
    return resizing.resize(shard, List.copyOf(new TreeSet<>(hosts)));
  }

  /**
   * Makes these hosts the catalog's voters, and all others learners. The new voters and a majority
   * of all must be reachable. From then on the catalog does not grow to three voters by itself.
   * Repeat the call if its outcome is unknown.
   */
  public CompletableFuture<@Nullable Void> setCatalogVoters(Set<Long> hosts) {
    return resizing.setCatalogVoters(List.copyOf(new TreeSet<>(hosts)));
  }

  /** The stopped replicas that hosts store outside the placement, ascending by shard and host. */
  public CompletableFuture<List<UnexpectedReplica>> unexpectedReplicas() {
    return query(leftovers::list);
  }

  /**
   * Deletes an {@linkplain #unexpectedReplicas unexpected replica}, <b>with any writes that only it
   * has</b>. Waits up to a request timeout; a host that is down deletes it when it returns, unless
   * it has changed.
   */
  public CompletableFuture<@Nullable Void> discardReplica(long shard, long host) {
    return leftovers.discard(shard, host);
  }

  /**
   * Declares an {@linkplain #unexpectedReplicas unexpected replica} to be the right one, and places
   * the shard on it and the other members that it names. The shard may be lost, or unknown to the
   * catalog. Replicas with another history become unexpected, so <b>writes that only they have are
   * no longer served</b>; stop their hosts first if they cannot reach the catalog. Completes when
   * the placement is committed, which is before the shard has a leader.
   */
  public CompletableFuture<ShardInfo> reinstateReplica(long shard, long host) {
    return leftovers.reinstate(shard, host);
  }

  /**
   * Takes back the shard's move, if it has one, and drops the remaining steps of a resize. A move
   * that has already removed its source finishes instead. If the shard has no leader for a request
   * timeout, the outcome is unknown: the next leader finishes the cancellation.
   */
  public CompletableFuture<ShardInfo> cancelMove(long shard) {
    return administration.cancelMove(shard);
  }

  /**
   * Deletes a shard <b>and its data</b>. Waits up to a request timeout for the reachable hosts; the
   * others delete their replicas when they return. Unexpected replicas of the same founding are
   * deleted too. An unfinished adoption, and another group with the same id, keep their data.
   */
  public CompletableFuture<ShardInfo> delete(long shard) {
    return administration.delete(shard);
  }

  /**
   * Plans the recovery of a shard, or of {@link #CATALOG_GROUP}, that has lost its quorum. Changes
   * nothing, and fails as {@link RaftHost#planRecovery} does. A shard needs a catalog with a
   * quorum.
   *
   * @param source the host whose replica to continue from; 0 for the furthest
   */
  public CompletableFuture<RecoveryPlan> planRecovery(long group, long source) {
    return new ShardRecovery(cluster, administration).plan(group, source);
  }

  /**
   * Carries out a plan of {@link #planRecovery}, as {@link RaftHost#recover} does. <b>Acknowledged
   * writes may be lost, and the unreachable hosts must be stopped.</b> A shard is then placed on
   * the plan's voters; its other replicas become {@linkplain #unexpectedReplicas unexpected}.
   */
  public CompletableFuture<Founding> recover(RecoveryPlan plan) {
    return new ShardRecovery(cluster, administration).recover(plan);
  }

  /**
   * Writes a backup of the catalog and all shards while they serve, and closes {@code writer}. It
   * holds every command that was acknowledged before the call. Each shard is consistent in itself,
   * but they are captured one after another, <b>not at one instant</b>. Blocks, so it is not for a
   * callback. Throws what {@link #capture} fails with, so {@code NOT_HERE} unless this host serves
   * every shard.
   *
   * @throws IOException also if a shard was {@linkplain #createFrom copied} meanwhile, because the
   *     backup could lack the keys that have moved there; repeat it
   */
  public BackupInfo backup(BackupWriter writer) throws IOException {
    return backups.write(writer, null);
  }

  /**
   * As {@link #backup(BackupWriter)}, but asks {@code others} for each shard that this host cannot
   * capture.
   */
  public BackupInfo backup(BackupWriter writer, PartSource others) throws IOException {
    return backups.write(writer, Objects.requireNonNull(others, "others"));
  }

  /**
   * Freezes this host's replica of a shard, or of {@link #CATALOG_GROUP}, for a backup. Fails as
   * {@link #replica} and {@link RaftNode#backup} do. Close the image, and do not cancel the future.
   */
  public CompletableFuture<GroupImage> capture(long group) {
    return backups.capture(group);
  }

  /**
   * As {@link RaftHostBuilder#restore(Backup)}, for a backup of all shards. Each replica stays on
   * its host if a founder has that id, and otherwise goes to the founder with the fewest. A shard
   * has fewer replicas than before only if there are too few hosts.
   *
   * @return {@code host}
   */
  public static RaftHostBuilder restore(RaftHostBuilder host, Backup backup) throws IOException {
    return host.restore(backup, founders -> CatalogBackup.layout(backup, founders));
  }

  /** As {@link #restore(RaftHostBuilder, Backup)}, with options. Returns what it has done. */
  public static RestoreResult restore(RaftHostBuilder host, Backup backup, RestoreOptions options)
      throws IOException {
    return host.restore(backup, founders -> CatalogBackup.layout(backup, founders), options);
  }

  /**
   * Restores a {@linkplain ShardInfo.Phase#LOST lost} or deleted shard while the others serve.
   * <b>Its writes since the backup are gone.</b> It gets a new founding, which its old replicas
   * cannot join, and is placed on those of its hosts that are reachable. Call this on one of them,
   * or on any host if there is none. Completes when it serves here; the other hosts then copy it
   * and vote. An interrupted restore leaves the shard lost, and can be repeated.
   *
   * <p>Fails with {@code INVALID} if a host may have the shard's data, or if the backup lacks the
   * shard, is too new or is of another service. It also fails if the backup's service cannot be
   * checked, or if the backup lacks a shard that may be a later {@linkplain #createFrom copy} of
   * this one; {@link RestoreOptions#ofService} accepts such a backup.
   *
   * @param backup of all shards or of this one, in a file on this host
   * @param stoppedHosts unreachable hosts of the shard whose data is given up; normally empty.
   *     <b>They must be stopped:</b> nothing can fence them across a partition
   */
  public CompletableFuture<ShardInfo> restore(long shard, Backup backup, Set<Long> stoppedHosts) {
    return restore(shard, backup, stoppedHosts, RestoreOptions.DEFAULTS);
  }

  /**
   * As {@link #restore(long, Backup, Set)}, with options. With {@link RestoreOptions#replacing} it
   * also restores a live or halted shard, once every reachable host has stopped its replica and all
   * others are in {@code stoppedHosts}. The replaced state is set aside. That needs feature level
   * 4.
   */
  public CompletableFuture<ShardInfo> restore(
      long shard, Backup backup, Set<Long> stoppedHosts, RestoreOptions options) {
    return restores.restore(
        shard,
        Objects.requireNonNull(backup, "backup"),
        Set.copyOf(stoppedHosts),
        Objects.requireNonNull(options, "options"));
  }

  /** The catalog as this host has it, for a diagnosis. Needs no quorum, and does not block. */
  public LocalView localView() {
    // On the caller's thread, because a blocked state machine can hold up the dispatcher.
    Catalog catalog = cluster.catalog();
    Set<Long> ids = new TreeSet<>(catalog.shards.keySet());
    ids.addAll(catalog.inventories.keySet());
    List<LocalView.Row> rows = new ArrayList<>();
    for (long id : ids) {
      try {
        rows.add(rowOf(id));
      } catch (ShardException e) {
        // A snapshot is replacing the catalog.
      }
    }
    return new LocalView(
        cluster.host(), rows, List.copyOf(catalog.draining), catalog.sizes.byGroup());
  }

  private LocalView.Row rowOf(long id) {
    Catalog catalog = cluster.catalog();
    Inventory inventory = catalog.inventory(id);
    ShardInfo info = catalog.shards.containsKey(id) ? cluster.describe(id) : null;
    boolean hasNoJudge =
        info == null || !cluster.hasQuorum(id, info.replicas()) || cluster.isLost(id);
    return new LocalView.Row(
        id,
        info,
        inventory.configuration().founding(),
        catalog.refusals.holds(id) ? cluster.node().applicationVersion() : 0,
        cluster.unexpected(id).stream()
            .filter(copy -> inventory.isKeptOn(copy.host()) || hasNoJudge)
            .filter(copy -> copy.last().index() > 0)
            .toList());
  }

  /** One shard, also a deleted one, by a linearizable read. */
  public CompletableFuture<ShardInfo> info(long shard) {
    return query(() -> cluster.describe(shard));
  }

  /** The shards that are not deleted, ascending by id, by a linearizable read. */
  public CompletableFuture<List<ShardInfo>> list() {
    return query(
        () ->
            cluster.catalog().shards.keySet().stream()
                .map(cluster::describe)
                .filter(shard -> shard.phase() != Phase.DELETED)
                .toList());
  }

  /** The hosts, ascending by id. */
  public CompletableFuture<List<HostInfo>> hosts() {
    return query(() -> cluster.describeHosts(cluster.hostIds()));
  }

  private <T> CompletableFuture<T> query(Supplier<T> query) {
    return administration.whenCurrent(task -> task.result.complete(query.get()));
  }

  /**
   * Admits a host with a never-used id at its peer address. Start it with {@code join}, before or
   * after this call. It gets no replicas by itself. Until the host has answered, another call
   * corrects its address.
   */
  public CompletableFuture<@Nullable Void> addHost(long host, String address) {
    return administration.addHost(host, address);
  }

  /** Changes a host's peer address, for all shards at once. Then restart the host there. */
  public CompletableFuture<@Nullable Void> setAddress(long host, String address) {
    return administration.setAddress(host, address);
  }

  /**
   * Moves all replicas off a host, eight at a time. Each goes to the reachable host that leaves the
   * fewest voters in the shard's largest zone, and among those to the one with the fewest replicas.
   * The host may be down, and takes no new replicas afterwards. {@link #hosts} shows how many are
   * left.
   */
  public CompletableFuture<@Nullable Void> drain(long host) {
    return administration.drain(host);
  }

  /**
   * Lets a host take replicas again. Moves that have begun continue. A drain that has begun any
   * fails with an {@code OutcomeUnknownException} that names them.
   */
  public CompletableFuture<@Nullable Void> cancelDrain(long host) {
    return administration.cancelDrain(host);
  }

  /**
   * Removes a host that has no replicas, for good. If it votes in the catalog, another host takes
   * its vote.
   */
  public CompletableFuture<@Nullable Void> removeHost(long host) {
    return administration.removeHost(host);
  }

  /**
   * Raises the application version of all shards, later ones included. Refused as {@link
   * RaftNode#raiseApplicationVersion} is, unless every host answers and {@linkplain
   * Builder#supportedVersion supports} it. Completes when every shard uses it.
   *
   * <p>Each shard runs the migrations by itself. If some refuse, the call fails with a {@link
   * dev.balsa.raft.node.RefusedException} that names them, although the others have migrated. They
   * keep their version until the call is repeated.
   */
  public CompletableFuture<@Nullable Void> raiseVersion(int version) {
    return administration.raiseVersion(version);
  }

  /**
   * The catalog's node, for its status, feature level, application version and {@code
   * terminated()}. Do not propose to it.
   */
  public RaftNode<?> catalog() {
    return cluster.node();
  }

  /**
   * The settings of {@link Shards}. For one thread at a time.
   *
   * @param <C> the type of the commands
   * @param <R> the type of their results
   * @param <M> the type of the state machines
   */
  public static final class Builder<C, R, M extends StateMachine<Applied<R>>> {
    private final RaftHost host;
    private final Codec<C> commands;
    private final LongFunction<M> machines;
    private Consumer<Replica<R, M>> onStart = replica -> {};

    /** 0 until it is set. */
    private int supportedVersion;

    private String clientAddress = "";
    private @Nullable Members founders;
    private long convertedGroup;

    private Builder(RaftHost host, Codec<C> commands, LongFunction<M> machines) {
      this.host = Objects.requireNonNull(host, "host");
      this.commands = Objects.requireNonNull(commands, "commands");
      this.machines = Objects.requireNonNull(machines, "machines");
    }

    /**
     * The highest application version that this host's state machines run; at least 1. The default
     * is 1. In a build with a kept release, it is that of a machine that the start creates for
     * shard 1 and closes unopened.
     */
    public Builder<C, R, M> supportedVersion(int version) {
      if (version < 1) {
        throw new IllegalArgumentException(
            "supportedVersion must be at least 1, but is " + version);
      }
      supportedVersion = version;
      return this;
    }

    /**
     * Where this host serves clients, for redirects; see {@link Member#withClientAddress}. By
     * default the stored one stays.
     */
    public Builder<C, R, M> clientAddress(String address) {
      clientAddress = Member.of(1, "").withClientAddress(address).clientAddress().orElse("");
      return this;
    }

    /**
     * Called when a replica has started on this host, perhaps before {@link #start} returns. It
     * must not block; an exception is logged. Commands and reads on its node wait until the
     * replica's placement is confirmed, and are refused after a request timeout without that.
     */
    public Builder<C, R, M> onStart(Consumer<Replica<R, M>> callback) {
      onStart = Objects.requireNonNull(callback, "callback");
      return this;
    }

    /**
     * The hosts that found the catalog; any other host joins through them. Needed for a host from
     * {@link RaftHost#manualBuilder}. By default the host's own {@code bootstrap} or {@code join}
     * applies.
     */
    public Builder<C, R, M> founders(Members members) {
      founders = members;
      return this;
    }

    /**
     * Turns a service with one group into one with shards. Set it on all members, restart them
     * together, and name the group's voters as the {@link #founders}. The group's learners are
     * added as hosts, the group is {@linkplain Shards#adopt adopted}, and the catalog is raised to
     * its application version. Until then no host is ready, and calls for that shard or to {@link
     * Shards#create} fail with {@code BUSY}. Afterwards this has no effect. The way back is a
     * backup.
     *
     * @throws IllegalArgumentException if the id cannot be a shard's
     */
    public Builder<C, R, M> convert(long group) {
      if (group < 1 || group >= CATALOG_GROUP) {
        throw new IllegalArgumentException(
            "a shard id must be 1 to %s, but is %s".formatted(CATALOG_GROUP - 1, group));
      }
      convertedGroup = group;
      return this;
    }

    /**
     * Starts this host's replica of the catalog, blocking as {@link RaftHost#group} does. The
     * shards' replicas start in the background.
     *
     * @throws IOException if the catalog cannot be read, or uses a higher application version than
     *     this host supports
     */
    public Shards<C, R, M> start() throws IOException {
      Catalog catalog = new Catalog(supportedVersion > 0 ? supportedVersion : defaultVersion());
      RaftNode<Applied<Change.Outcome>> node;
      if (founders == null) {
        node = startAsHost(catalog);
      } else if (founders.addresses().containsKey(host.self().id())) {
        node = host.group(CATALOG_GROUP, catalog, founders);
      } else {
        node = host.join(CATALOG_GROUP, catalog, founders);
      }
      Cluster cluster =
          new Cluster(RunningHost.of(host), catalog, node, new Dispatcher(catalog, node));
      LocalReplicas<R, M> replicas =
          new LocalReplicas<>(cluster, id -> checked(id, machines.apply(id), catalog), onStart);
      TypedControl.find(node)
          .map(TypedControl::migrationControl)
          .orElseThrow()
          .trackShards(replicas::controls);
      ReplicaReconciler<R, M> reconciler = new ReplicaReconciler<>(cluster, replicas);
      Shards<C, R, M> shards =
          new Shards<>(commands, cluster, replicas, reconciler, convertedGroup);
      HostSteps steps = new HostSteps(cluster, clientAddress);
      HostReplacement replacement = new HostReplacement(cluster, steps);
      cluster.dispatcher().start(List.of(reconciler, steps, replacement, shards.conversion));
      return shards;
    }

    /** Other programs' factories may not expect a call for a shard that does not start. */
    private int defaultVersion() throws IOException {
      if (machines.getClass().getResource("/" + ReleaseFile.NAME) == null) {
        return 1;
      }
      M machine = machines.apply(1);
      try {
        // A kept release that does not fit must fail this start, and not each replica's.
        Path directory =
            host.options().checkRelease()
                ? RunningHost.of(host).machineDirectory().orElse(null)
                : null;
        TypedControl.find(machine).ifPresent(control -> control.loadKeptRelease(directory));
        return TypedControl.find(machine).map(TypedControl::supportedVersion).orElse(1);
      } finally {
        if (machine instanceof DurableStateMachine<?> unopened) {
          unopened.close();
        }
      }
    }

    /** Hosts that all join wait for each other, because none of them founds the catalog. */
    private RaftNode<Applied<Change.Outcome>> startAsHost(Catalog catalog) throws IOException {
      try {
        return host.group(CATALOG_GROUP, catalog);
      } catch (IOException e) {
        Set<Long> stored = host.storedGroups();
        if (e instanceof InterruptedIOException
            || stored.isEmpty()
            || stored.contains(CATALOG_GROUP)) {
          throw e;
        }
        throw new IOException(
            "this host stores groups %s and no shard catalog. To convert such a service, set balsa.convert-to-shards=true on all hosts; on the builders, replace join(...) by bootstrap(...) with the group's voters, and call Shards.Builder.convert. The start has failed with: %s"
                .formatted(stored, e.getMessage()),
            e);
      }
    }

    /** A raise trusts the host's version, and would stop a machine that runs less. */
    private M checked(long id, M machine, Catalog catalog) {
      int stated = catalog.supportedVersion();
      int supported =
          TypedControl.find(machine)
              .orElseThrow(
                  () ->
                      new IllegalArgumentException(
                          machine.getClass().getName()
                              + " must be a typed state machine, or forward machineControl() to one"))
              .supportedVersion();
      boolean needsRaise =
          TypedControl.find(machine)
                  .map(TypedControl::migrationControl)
                  .filter(MigrationControl::needsFirstRaise)
                  .isPresent()
              || TypedControl.find(machine).orElseThrow().runsPreviousRelease();
      // With a lower version on the builder, no raise could ever reach the machine's own code.
      if (supported < stated || (supported > stated && needsRaise)) {
        throw new IllegalArgumentException(
            "Shards.Builder.supportedVersion is %s, but %s supports version %s; make them equal"
                .formatted(stated, machine.getClass().getName(), supported));
      }
      MigrationControl ofCatalog =
          TypedControl.find(catalog).map(TypedControl::migrationControl).orElseThrow();
      TypedControl.find(machine)
          .map(TypedControl::migrationControl)
          .ifPresent(
              migrations -> {
                migrations.runAsShardOf(ofCatalog);
                migrations.trackCreation(() -> ShardMigration.isNew(catalog.shards.get(id)));
              });
      return machine;
    }
  }
}
