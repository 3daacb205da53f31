// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.load.HostLoad;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.metrics.CallMeters;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.sched.AgentThreads;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.MailboxPool;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What every layer of one host shares: what the user handed in, and the mailboxes of the workers.
 * It refers to no loop, worker or group.
 *
 * <p><b>Threads.</b> Any; all fields are final.
 */
@NullMarked
public final class HostContext {
  public final NanoClock clock;
  public final LogEngine storage;
  public final Transport transport;
  public final NodeOptions options;
  public final NodeListener listener;
  public final LogIdentity identity;
  public final OwnDirectory directory;
  public final Meters metrics = new Meters();
  public final AgentThreads threads = new AgentThreads();
  public final EstablishedGroups established = new EstablishedGroups();
  public final HostState state;
  public final Repairs repairs;
  public final MigrationPause migrationPause;
  public final CallMeters calls;
  public final Queries queries;
  public final Reports reports;

  /** Bounds the unanswered requests of all groups. */
  public final RequestGate gate;

  /** Bounds local reads separately, so that requests that wait for a quorum do not block them. */
  public final RequestGate localReads;

  /** Bounds reads at an index separately, since that index may never come. */
  public final RequestGate indexReads;

  /** Bounds the reads that wait for a condition, likewise. */
  public final RequestGate waiters;

  /** The time on {@link #clock} until which those reads have used up their share of a thread. */
  public final AtomicLong waitersPaidUntil = new AtomicLong(Long.MIN_VALUE);

  /** The same for the time by which their slices have overrun, which may be due to stalls. */
  public final AtomicLong waiterOverrunsPaidUntil = new AtomicLong(Long.MIN_VALUE);

  /**
   * The highest request number that a stopped group has used. A group that starts continues above
   * it: within one boot epoch the leader drops a repeated number as a duplicate, and a late answer
   * would be matched with the wrong request.
   */
  public final AtomicLong usedSequence = new AtomicLong();

  /** Numbers forwarded membership changes; of the host, as a group may stop and start again. */
  public final AtomicLong changesSent = new AtomicLong();

  /** Numbers the polls of members, likewise. */
  public final AtomicLong pollsSent = new AtomicLong();

  /** The heap that the databases of all groups hold for their open transactions. */
  public final AtomicLong uncommittedBytes = new AtomicLong();

  /** Bounds the groups in which this host changes its zone or priority at a time. */
  public final Turns zoneTurns = new Turns(4);

  /** Whether a group has logged that no host is in a leader zone. */
  public final AtomicBoolean hasWarnedOfLeaderZones = new AtomicBoolean();

  /** Reaches every loop. */
  public final Broadcast loops = new Broadcast();

  /** For the first loop: tasks that concern the whole host. Never refused, never dropped. */
  public final Mailbox control = new Mailbox();

  public final Mailbox writes = new Mailbox();

  /** For apply tasks of the whole host. Those of a group go to {@link GroupHealth#applies}. */
  public final Mailbox applies;

  /** For tasks that must run after the apply tasks of all groups; only while the host stops. */
  public final Mailbox afterApplies;

  /** Runs the apply tasks; null if a single worker does. */
  public final @Nullable MailboxPool applyPool;

  public final HostLoad load = new HostLoad();

  /** For file work of the whole host. That of a group goes to {@link #snapshotsOf}. */
  public final Mailbox snapshots = new Mailbox();

  /** How many workers each of the two following pools has. */
  public final int backgroundThreads;

  /** Runs the groups' file work; null if the snapshot worker does. */
  public final @Nullable MailboxPool snapshotPool;

  /** Makes the calls of {@link GroupHealth#runSlow}; null if the apply worker does. */
  public final @Nullable MailboxPool databasePool;

  public final Mailbox fetches = new Mailbox();

  /** For the hashing of state checks, which is slow on purpose and must hold up nothing else. */
  public final Mailbox checks = new Mailbox();

  public final CheckBudget checkBudget = new CheckBudget();

  /** The parent of the durable state machines' directories; null if none was given. */
  public final @Nullable Path machineRoot;

  /** Whether the first election of a group needs the votes of all its founders. */
  public final boolean requiresAllFounders;

  /** Whether the host's first group is founded without a call of {@code found}. */
  public final boolean foundsWithoutOrder;

  /** Whether a group has logged how the cluster will be founded. */
  public final AtomicBoolean hasLoggedFounding = new AtomicBoolean();

  /** Which groups are asked to use strict mode. */
  public final ClusterMode mode;

  /** The highest feature level that this host supports: the release's, except in tests. */
  public final int maxFeatureLevel;

  /** The lowest level that this host runs a group at: the release's, except in tests. */
  public final int lowestFeatureLevel;

  public final TransferRate checkpointRate;

  public final FetchWatch fetchWatch;
  public final TransferSpace checkpointSpace = new TransferSpace();

  public final DatabaseDisk databaseDisk;

  public HostContext(
      NanoClock clock,
      LogEngine storage,
      Transport transport,
      NodeOptions options,
      NodeListener listener,
      @Nullable Path machineRoot,
      boolean requiresAllFounders,
      boolean foundsWithoutOrder,
      int backgroundThreads,
      int maxFeatureLevel) {
    this.maxFeatureLevel = maxFeatureLevel;
    this.lowestFeatureLevel = Math.min(HostSettings.LOWEST_FEATURE_LEVEL, maxFeatureLevel);
    this.backgroundThreads = backgroundThreads;
    this.snapshotPool = backgroundThreads > 1 ? new MailboxPool() : null;
    this.databasePool = backgroundThreads > 1 ? new MailboxPool() : null;
    this.requiresAllFounders = requiresAllFounders;
    this.foundsWithoutOrder = foundsWithoutOrder;
    this.mode = new ClusterMode(options);
    this.machineRoot = machineRoot;
    this.databaseDisk = new DatabaseDisk(clock::nanoTime);
    this.migrationPause = new MigrationPause(clock, options.requestTimeout());
    this.checkpointRate = new TransferRate(clock, options);
    this.fetchWatch = new FetchWatch(clock, options);
    this.clock = clock;
    this.storage = storage;
    this.transport = transport;
    this.options = options;
    this.listener = listener;
    this.applyPool = options.applyThreads() > 1 ? new MailboxPool() : null;
    this.applies = applyPool == null ? new Mailbox() : applyPool.newMailbox();
    this.afterApplies = applyPool == null ? applies : applyPool.barriers();
    this.identity = storage.identity();
    this.calls =
        new CallMeters(clock, metrics, identity.member().id(), GroupHealth.CATALOG_GROUP, options);
    this.queries = new Queries(clock, options, GroupHealth.CATALOG_GROUP);
    this.directory = new OwnDirectory(storage, options.repair(), fetches, loops, established);
    this.gate = new RequestGate(options.inboxCapacity(), options.inboxBytes());
    this.indexReads = new RequestGate(options.inboxCapacity(), 0);
    this.waiters = new RequestGate(options.inboxCapacity(), 0);
    this.localReads = new RequestGate(options.inboxCapacity(), 0);
    this.state = new HostState(identity.member(), listener, control, loops);
    this.repairs = new Repairs(identity.member(), metrics, listener, control);
    repairs.countDroppedWrites(storage.tornWritesDropped());
    this.reports = new Reports(clock, options, metrics, calls, this::snapshotsOf);
  }

  /**
   * Takes all work on one group's snapshots and directories, from its start to its deletion. The
   * tasks for one id run one at a time and in order, also across instances of the group.
   */
  public Mailbox snapshotsOf(long group) {
    return snapshotPool == null ? snapshots : snapshotPool.mailboxOf(group);
  }

  /** An id that no earlier question of this host has had. For any thread. */
  public RequestId nextPollId() {
    return new RequestId(identity.bootEpoch(), pollsSent.incrementAndGet());
  }
}
