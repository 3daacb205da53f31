// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.trace.TraceSink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Runs any number of Raft groups over one log engine and one transport.
 *
 * <p>It is made of {@linkplain #agents() agents} that somebody has to turn: threads of their own
 * ({@link #builder}), or a test or simulator by hand with a clock of its own. It makes no thread,
 * reads no clock but the one handed in, and draws nothing at random, so that the same inputs in the
 * same order have the same effects.
 *
 * <p>A failed write stops the whole host: from then on nothing is acknowledged, and {@link
 * #terminated} tells the cause. A state machine that throws, or a broken invariant, stops its group
 * only, which {@link RaftNode#state} and {@link RaftNode#terminated} tell; the host stops with its
 * last group, unless it has added, stopped or deleted a group at run time.
 *
 * <p>A group is placed on the {@linkplain NodeOptions#loops() loop} with the fewest groups, and
 * stays there.
 *
 * <p>Groups can be added, stopped and deleted while the host runs. The methods that return a future
 * never block, and may be called from a state machine or a callback. They begin once the host has
 * started; those for one group id run in the order of the calls. Their futures are completed by the
 * apply worker. They fail with {@link RefusedException} if the host is stopping or 100,000 are
 * pending, and with {@link OutcomeUnknownException} if it stops in the middle of one.
 *
 * <p><b>Threads.</b> Safe for use by any thread; the agents' own rule is told at {@link Agent}.
 */
public abstract sealed class RaftHost implements AutoCloseable permits RunningHost {
  /** Only Balsa implements this class. */
  protected RaftHost() {}

  /** A builder of a host with threads of its own. */
  public static RaftHostBuilder builder() {
    return new RaftHostBuilder();
  }

  /**
   * A builder of a host that has no threads and reads only this clock. The caller runs its {@link
   * #agents()} and calls {@link #start}.
   */
  public static Builder manualBuilder(NanoClock clock) {
    return new Builder(clock);
  }

  /** The system's monotonic clock and its date, for {@link #manualBuilder}. */
  public static NanoClock systemClock() {
    return HostThreads.clock();
  }

  /**
   * The highest {@linkplain dev.balsa.raft.model.Membership#featureLevel() feature level} that this
   * release of the library supports. See {@link RaftNode#raiseFeatureLevel}.
   */
  public static int supportedFeatureLevel() {
    return HostSettings.FEATURE_LEVEL;
  }

  /** Who this member is. */
  public abstract MemberId self();

  /**
   * Adds a group: recovers it from the log engine, or begins it if the engine knows nothing of it.
   * After {@link #start} this waits for {@link #groupAsync(long, StateMachine, Members)}, and
   * throws on a thread that runs the host's agents.
   *
   * @param id the group's id, the same on all members, never reused
   * @param machine the state machine, empty; restored here from the latest snapshot
   * @param bootstrap the first members, ignored if the group exists already; may be null then
   * @throws IOException if the log or the snapshot cannot be read
   * @throws IllegalArgumentException naming a first member at whose address nobody could listen
   * @throws GroupDeletedException if the group was deleted on this host
   * @throws IllegalStateException naming the remedy if this directory cannot serve the group
   */
  public abstract <R> RaftNode<R> group(long id, StateMachine<R> machine, Members bootstrap)
      throws IOException;

  /**
   * Like {@link #group(long, StateMachine, Members)}, but a new group begins with the data that
   * {@code machine} holds. See {@link RaftNodeBuilder#bootstrapFromState(Members)}.
   *
   * @param founder this member alone
   */
  public abstract <R> RaftNode<R> groupFromState(long id, StateMachine<R> machine, Members founder)
      throws IOException;

  /**
   * Like {@link #groupFromState(long, StateMachine, Members)}, with a copy of a database file. See
   * {@link RaftNodeBuilder#bootstrapFromState(Members, Path)}.
   */
  public abstract <R> RaftNode<R> groupFromState(
      long id, StateMachine<R> machine, Members founder, Path source) throws IOException;

  /**
   * Adds a group that exists elsewhere, blocking as {@link #group} does: recovers it from the log
   * engine, or, if the engine knows nothing of it, waits to be admitted. Until then this member
   * neither votes nor campaigns; a member that leads has to name it in a change of membership.
   *
   * @param id the group's id
   * @param machine the state machine, empty; restored here from the latest snapshot
   * @param contacts the group's members, ignored once this one knows its configuration. Whoever
   *     leads must be among them: its messages could not be answered
   * @throws IOException if the log or the snapshot cannot be read
   * @throws GroupDeletedException if the group was deleted on this host
   * @throws IllegalStateException naming the remedy if this directory cannot serve the group
   */
  public abstract <R> RaftNode<R> join(long id, StateMachine<R> machine, Members contacts)
      throws IOException;

  /**
   * As {@link #group(long, StateMachine, Members)}, with the members or the seeds that the {@link
   * RaftHostBuilder} was given. On any other host the group must be stored already.
   */
  public abstract <R> RaftNode<R> group(long id, StateMachine<R> machine) throws IOException;

  /** As {@link #group(long, StateMachine)}, without blocking. */
  public abstract <R> CompletableFuture<RaftNode<R>> groupAsync(long id, StateMachine<R> machine);

  /**
   * As {@link #group(long, StateMachine, Members)}, without blocking. The future fails with what
   * that method throws, and with {@code STORAGE_FULL} for a new group on a full disk. A failed call
   * stores nothing, and may be repeated with a new state machine. Concurrent creations share a
   * sync. The group runs before the future completes, so {@link NodeListener#onLeaderReady} can
   * come first.
   */
  public abstract <R> CompletableFuture<RaftNode<R>> groupAsync(
      long id, StateMachine<R> machine, Members bootstrap);

  /** As {@link #join}, without blocking; see {@link #groupAsync(long, StateMachine, Members)}. */
  public abstract <R> CompletableFuture<RaftNode<R>> joinAsync(
      long id, StateMachine<R> machine, Members contacts);

  /**
   * As {@link #joinAsync}, but also for a group that was deleted on this host. The replica starts
   * empty, in a later term than it ever saw, and votes for no log that is behind the deleted one.
   * Add it as a learner, {@linkplain dev.balsa.raft.model.Member#bound bound} to the incarnation in
   * {@link #self}. The later term can cause one election. At later starts use {@link #join}.
   */
  public abstract <R> CompletableFuture<RaftNode<R>> rejoinAsync(
      long id, StateMachine<R> machine, Members contacts);

  /**
   * Stops one group and keeps its data. New requests are refused with {@code STOPPED}; open ones
   * and the transfer of leadership get an election timeout. Completes when the state machine is no
   * longer used, also if the group was not running. It can then be added again, with a new state
   * machine; that is also how a failed group is restarted.
   */
  public abstract CompletableFuture<Void> stopGroup(long id);

  /**
   * Deletes this host's replica of a group from which it has been removed. Stops it, writes a
   * durable tombstone, then frees its log, snapshots and machine directory; a start after a crash
   * finishes that. The id is refused from then on, also if the group was never stored here. Safe to
   * repeat.
   *
   * <p>Fails with {@link IllegalStateException}, and changes nothing, while this host is a member
   * as far as it knows, or while its groups are at feature level 0. Fails with {@link
   * UnsupportedOperationException} if the log engine cannot delete.
   */
  public abstract CompletableFuture<Void> deleteGroup(long id);

  /**
   * As {@link #deleteGroup}, but also while this host is a member. Call it on every host to delete
   * a whole group. <b>A group that goes on has lost this copy, and may lose its quorum.</b>
   */
  public abstract CompletableFuture<Void> forceDeleteGroup(long id);

  /**
   * Asks all known hosts for their replicas of a group that has lost its quorum, and plans its
   * recovery. Changes nothing, and takes up to a request timeout. Some group must run on this host,
   * which may be another one. For a shard, use {@code Shards.planRecovery}.
   *
   * <p>Fails with {@link RefusedException} if the group has a quorum, or no running replica with a
   * state. A source with a corrupt entry counts up to the entry before it.
   *
   * @param source the host whose replica to continue from; 0 for the furthest
   */
  public abstract CompletableFuture<RecoveryPlan> planRecovery(long group, long source);

  /**
   * Carries out a plan while the other groups serve. <b>Acknowledged writes that the source lacks
   * are lost. The unreachable hosts must be stopped:</b> nothing can fence them across a partition.
   *
   * <p>Completes with the new founding when the group has a leader, without a time limit. It is
   * safe to repeat, and the source continues after a crash. Fails with {@link RefusedException} if
   * the replicas have changed since the plan, and with {@link OutcomeUnknownException} if the
   * source fails or stops answering.
   *
   * <p>An unreachable voter that returns takes the recovered state, as a learner. It keeps its own
   * if it has gone on to accept writes since the recovery, until you call {@link
   * RaftNode#replaceState} on it.
   */
  public abstract CompletableFuture<Founding> recover(RecoveryPlan plan);

  /** The node of one of the {@linkplain #runningGroups running groups}. */
  public abstract Optional<RaftNode<?>> find(long id);

  /**
   * A copy of the ids of the groups that were added and not stopped, failed ones too; ascending.
   */
  public abstract Set<Long> runningGroups();

  /**
   * A copy of the ids of the groups that have a log here, running or not; ascending.
   *
   * @throws UnsupportedOperationException if the log engine cannot list them
   */
  public abstract Set<Long> storedGroups();

  /** A copy of the ids of the groups that were deleted here; ascending. */
  public abstract Set<Long> deletedGroups();

  /** Whether this is one of the {@linkplain #deletedGroups deleted groups}. */
  public abstract boolean isDeleted(long id);

  /**
   * What is to be turned, in an order that suits a single thread. Which there are depends on the
   * options; each takes part until {@link #terminated} is done.
   */
  public abstract List<Agent> agents();

  /**
   * Starts the transport. Time counts from here on. If it fails, the host {@linkplain #shutdown
   * stops}, and with it the threads that turn it.
   *
   * @throws IOException naming the address if it cannot be bound
   */
  public abstract void start() throws IOException;

  /**
   * Begins to stop, and returns at once: hands leadership over, refuses further requests, ends all
   * futures, then closes transport and log engine. The agents must be turned until {@link
   * #terminated} is done.
   */
  public abstract void shutdown();

  /**
   * Stops the host. One that a {@link RaftHostBuilder} has started waits as {@link
   * RaftNode#close()} does; for any other this is {@link #shutdown}.
   */
  @Override
  public abstract void close();

  /**
   * Stops a host whose {@link #shutdown} does not finish because an agent is stuck or no longer
   * run: closes the transport, closes the log engine if its worker responds within 2 seconds, and
   * fails all open futures and {@link #terminated}. Nothing is applied or acknowledged afterwards,
   * but for a batch that the state machine already has. Not for a thread that runs an agent. A host
   * from {@link #builder} calls it by itself when needed.
   *
   * @param cause what {@link #terminated} fails with
   * @param callbacks completes the futures, one task each, and so runs their callbacks
   */
  public abstract void abort(Throwable cause, Executor callbacks);

  /** The settings that the host was built with. */
  public abstract NodeOptions options();

  /**
   * Done when the host has stopped; exceptionally with the cause if it stopped by itself. Completed
   * by the apply worker: what hangs on it must not block, nor end the process.
   */
  public abstract CompletableFuture<Void> terminated();

  /**
   * Whether one of the loops has not run for 5 seconds, for any reason. Its groups then neither
   * vote nor serve, and their status is out of date. Always false on a host whose agents the caller
   * runs. Never blocks.
   */
  public abstract boolean isLoopStalled();

  /**
   * For how long a {@linkplain #isLoopStalled stalled} loop has been blocked by something that a
   * restart may end, such as a log appender or a listener; in whole seconds, and zero if no loop is
   * stalled. GC pauses, a suspended process, and time in a state machine or the storage do not
   * count. For a liveness probe. Never blocks.
   */
  public abstract Duration loopBlockedTime();

  /** The unfinished repairs of all groups, ordered by group; normally empty. */
  public abstract List<RepairStatus> repairs();

  /** What it has done so far. */
  public abstract HostMetrics metrics();

  /** Collects what a host is made of. */
  public static final class Builder {
    private final NanoClock clock;
    private LogEngine storage;
    private Transport transport;
    private Path machineDirectory;
    private boolean requiresAllFounders;
    private boolean foundsWithoutOrder;
    private int backgroundThreads = 1;
    private int maxFeatureLevel = HostSettings.FEATURE_LEVEL;
    private NodeOptions options = NodeOptions.DEFAULTS;
    private NodeListener listener = NodeListener.NONE;
    private LongFunction<TraceSink> traces = group -> null;

    private Builder(NanoClock clock) {
      this.clock = clock;
    }

    /** The log engine; closed by the host when it stops. */
    public Builder storage(LogEngine storage) {
      this.storage = storage;
      return this;
    }

    /** The transport, not yet started; closed by the host when it stops. */
    public Builder transport(Transport transport) {
      this.transport = transport;
      return this;
    }

    /** See {@link RaftNodeBuilder#machineDirectory}. */
    public Builder machineDirectory(Path machineDirectory) {
      this.machineDirectory = machineDirectory;
      return this;
    }

    /** See {@link RaftNodeBuilder#requireAllFounders}; applies to every group but a new shard. */
    public Builder requireAllFounders(boolean isRequired) {
      this.requiresAllFounders = isRequired;
      return this;
    }

    /** See {@link RaftNodeBuilder#foundWithoutOrder}. */
    public Builder foundWithoutOrder(boolean isAllowed) {
      this.foundsWithoutOrder = isAllowed;
      return this;
    }

    /** See {@link RaftHostBuilder#backgroundThreads}; each is an agent, and the default is 1. */
    public Builder backgroundThreads(int count) {
      this.backgroundThreads = checkedBackgroundThreads(count);
      return this;
    }

    /**
     * For tests of upgrades: the host supports no higher feature level, like an older release. It
     * reports this level to its peers, founds groups at no higher one, prevents a raise beyond it,
     * and does not start a group that is above it. With a limit below 8, it writes the rules of
     * that level into the log, and hosts without the limit refuse it. The default is {@link
     * #supportedFeatureLevel}.
     *
     * @throws InvalidOptionException unless the level is 0 to {@link #supportedFeatureLevel}
     */
    public Builder maxFeatureLevel(int level) {
      if (level < 0 || level > supportedFeatureLevel()) {
        throw new InvalidOptionException(
            "maxFeatureLevel",
            "maxFeatureLevel must be 0 to %s (maxFeatureLevel=%s)"
                .formatted(supportedFeatureLevel(), level));
      }
      this.maxFeatureLevel = level;
      return this;
    }

    static int checkedBackgroundThreads(int count) {
      if (count < 1) {
        throw new InvalidOptionException(
            "backgroundThreads",
            "backgroundThreads must be at least 1 (backgroundThreads=" + count + ")");
      }
      return count;
    }

    public Builder options(NodeOptions options) {
      this.options = options;
      return this;
    }

    /** Changes some of the options; the others stay as they are. */
    public Builder options(Consumer<NodeOptions.Builder> changes) {
      NodeOptions.Builder builder = options.toBuilder();
      changes.accept(builder);
      return options(builder.build());
    }

    /** Who is told what happens; nobody by default. */
    public Builder listener(NodeListener listener) {
      this.listener = listener;
      return this;
    }

    /**
     * Who hears everything that the core of a group does, nobody by default; see {@link TraceSink}
     * for what it may do. Called by the group's loop.
     *
     * @param traces by the group's id; null for nobody
     */
    public Builder trace(LongFunction<TraceSink> traces) {
      this.traces = traces;
      return this;
    }

    /**
     * The host, without groups and not started.
     *
     * @throws IllegalArgumentException if something is missing, or does not fit together
     */
    public RaftHost build() {
      if (storage == null || transport == null) {
        throw new IllegalArgumentException("storage and transport are missing, or one of them");
      }
      if (options.maxCommandBytes() > storage.maxEntryBytes()) {
        // One such command, once committed, would end every member.
        throw new InvalidOptionException(
            "maxCommandBytes",
            "maxCommandBytes is "
                + options.maxCommandBytes()
                + ", but the log takes "
                + storage.maxEntryBytes()
                + " bytes at most; allow the log more, or commands less");
      }
      if (options.applyOnLoop() && options.applyThreads() > 1) {
        throw new InvalidOptionException(
            "applyOnLoop",
            "applyOnLoop needs applyThreads=1 (applyThreads="
                + options.applyThreads()
                + "), because a state machine that blocks the loop stalls all its groups; turn off"
                + " one of the two");
      }
      if (!transport.carriesMemberQueries()) {
        // Members compare their logs with it after a start, and agree on settings and skips.
        throw new IllegalArgumentException(
            "the transport %s does not carry the message MemberQuery, which feature level 8 needs; make it deliver that message, and return true from carriesMemberQueries()"
                .formatted(transport.getClass().getName()));
      }
      requireCarried("maxCommandBytes", (long) options.maxCommandBytes() + Entry.OVERHEAD_BYTES);
      requireCarried("maxBytesPerAppend", options.maxBytesPerAppend());
      HostContext context =
          new HostContext(
              clock,
              storage,
              transport,
              options,
              listener,
              machineDirectory,
              requiresAllFounders,
              foundsWithoutOrder,
              backgroundThreads,
              maxFeatureLevel);
      return new RunningHost(context, traces, new HostMetrics(context.metrics));
    }

    /** One message that is too long would never arrive, and hold up all that follows it. */
    private void requireCarried(String option, long bytes) {
      if (bytes > transport.maxEntryBytesPerMessage()) {
        throw new InvalidOptionException(
            option,
            option
                + " needs messages with "
                + bytes
                + " bytes of entries, but the transport carries "
                + transport.maxEntryBytesPerMessage()
                + " at most; allow it longer ones, on all members, or lower the option");
      }
    }
  }
}
