// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.host.DeletionRefusedException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One host's replica of a shard, across that host's crashes. Calls the host's API, and checks that
 * what a completed call promised holds: a created group stays stored, a stopped one is silent, and
 * a deleted one stays deleted and leaves no files.
 */
@NullMarked
final class ShardReplica {
  private static final int MAX_PADDING_BYTES = 8_192;

  /** What is certain to be on the disk. */
  private enum Stored {
    UNKNOWN,
    LOG,
    TOMBSTONE
  }

  /** One run of the replica, from a start to a stop. */
  record Run(
      RaftNode<Applied<Long>> node,
      ShardState state,
      TypedClient<Long, Long> client,
      TypedGroup<Long, Long, ?> handle) {}

  final SimulatedMember<?> member;
  private final World<?> world;
  private final long group;
  private final Members founders;
  private final ShardSafety safety;
  private final SeededRandom chance;
  private final boolean isDurable;
  private final Consumer<ShardReplica> onCheckpoint;
  private final int paddingBytes;
  private ReplicaPromises promises;
  private Stored stored = Stored.UNKNOWN;
  private boolean wasReadmitted;
  private long downUntil;
  private int starts;

  // Of the member's current run.
  private int boot;
  private int pending;
  private boolean isSilent;
  private @Nullable Run run;
  private @Nullable Run stoppedRun;
  private @Nullable DurableShardMachine database;

  /** That of the snapshot which the run began with, or has installed. */
  private long snapshotIndex;

  ShardReplica(
      World<?> world,
      SimulatedMember<?> member,
      long group,
      Members founders,
      ShardSafety safety,
      boolean isDurable,
      Consumer<ShardReplica> onCheckpoint) {
    this.world = world;
    this.member = member;
    this.group = group;
    this.founders = founders;
    this.safety = safety;
    this.chance = world.chance().fork("shard", group).fork("replica", member.id());
    this.isDurable = isDurable;
    this.onCheckpoint = onCheckpoint;
    this.paddingBytes = MAX_PADDING_BYTES >> (group % 4);
    this.promises = new ReplicaPromises(safety, member.id());
  }

  /** Whether the member may rightly have lost writes, or is gone: it takes no further calls. */
  boolean isLost() {
    return !world.isSound(member.id());
  }

  /** Whether a committed configuration of feature level 1 names this directory as a voter. */
  boolean isBoundVoter() {
    Run running = run();
    if (running == null) {
      return false;
    }
    Status status = running.node.status();
    Membership membership = status.membership();
    return membership.featureLevel() > 0
        && membership.id().index() <= status.appliedIndex()
        && membership.isVoter(member.id())
        && membership.member(member.id()).memberId().equals(status.self());
  }

  /**
   * Whether the host runs and no call for this group is pending; checks a restarted host's disk.
   */
  boolean isIdle() {
    if (isLost() || !member.isUp() || member.isPaused()) {
      return false;
    }
    if (boot != member.boot()) {
      boot = member.boot();
      keepDown();
      pending = 0;
      run = null;
      stoppedRun = null;
      database = null;
      requireStored();
    }
    return pending == 0;
  }

  private void requireStored() {
    RaftHost host = member.host();
    boolean isKept =
        switch (stored) {
          case UNKNOWN -> true;
          case LOG -> host.storedGroups().contains(group);
          case TOMBSTONE ->
              host.isDeleted(group)
                  && !host.storedGroups().contains(group)
                  && !member.disk().hasSnapshotsOf(group);
        };
    safety.require(
        isKept, Property.DURABILITY, "m" + member.id() + " should have only a " + stored);
  }

  boolean isDeleted() {
    return stored == Stored.TOMBSTONE;
  }

  /** Null unless the group runs here and no call is pending. */
  @Nullable Run run() {
    return isIdle() ? run : null;
  }

  /** The latest run that has stopped in this process; null if none has. */
  @Nullable Run stoppedRun() {
    return stoppedRun;
  }

  ReplicaPromises promises() {
    return promises;
  }

  /** Whether it is to stay stopped or deleted for now. */
  boolean staysDown() {
    return world.scheduler().now() < downUntil;
  }

  void keepDown() {
    downUntil =
        world.scheduler().now()
            + (chance.oneIn(3) ? 0 : chance.between(0, world.focus().maxDownNanos));
  }

  void onSend() {
    safety.require(!isSilent, Property.OUTCOMES, "m" + member.id() + " sends after it has stopped");
  }

  /** To be run whenever the current run writes to the log or the snapshot store. */
  Runnable writeCheck() {
    int writer = starts;
    return () -> {
      if (isSilent || writer != starts) {
        safety.require(
            !member.isRunning(),
            Property.DURABILITY,
            "a stopped replica at m" + member.id() + " writes to the disk");
      }
    };
  }

  void onTrace(TraceEvent event) {
    if (!member.isRunning()) {
      return;
    }
    if (event instanceof TraceEvent.Started started) {
      starts++;
      snapshotIndex = started.snapshot().index();
      if (isLost()) {
        // It may rightly have forgotten anything.
        promises = new ReplicaPromises(safety, member.id());
      }
    } else if (event instanceof TraceEvent.Reset reset) {
      snapshotIndex = reset.snapshot().index();
    } else if (event instanceof TraceEvent.Compacted compacted && database != null) {
      long index = compacted.snapshot().index();
      safety.require(
          index <= snapshotIndex || safety.lastCommandIndexUpTo(index) <= database.durableIndex(),
          Property.DURABILITY,
          "m" + member.id() + " compacts entries that its database has not flushed");
    }
    promises.onTrace(event);
  }

  void start(boolean isReadmission) {
    ShardState state = new ShardState(safety, member::isRunning);
    AtomicReference<TypedMachine<Long, Long>> built = new AtomicReference<>();
    isSilent = false;
    stored = isDeleted() ? Stored.UNKNOWN : stored;
    wasReadmitted |= isReadmission;
    call(
        wasReadmitted ? "rejoin" : "start",
        host -> {
          // Inside the process, so that .ci/mixed constructs it as that process's release.
          built.set(newMachine(state));
          return wasReadmitted
              ? host.rejoinAsync(group, built.get(), founders)
              : host.groupAsync(group, built.get(), founders);
        },
        node -> {
          TypedMachine<Long, Long> machine = built.get();
          run =
              new Run(node, state, TypedClient.of(Codec.LONG, node), TypedGroup.of(node, machine));
          database = machine instanceof DurableShardMachine durable ? durable : null;
          stored = Stored.LOG;
          world.network().staleReplies().replay(group, member.id());
        });
  }

  private TypedMachine<Long, Long> newMachine(ShardState state) {
    return isDurable
        ? new DurableShardMachine(
            state,
            safety,
            member,
            chance,
            paddingBytes,
            () -> world.isOpen() && world.focus() == Focus.DURABLE,
            () -> onCheckpoint.accept(this))
        : new ShardMachine(state, paddingBytes);
  }

  void stop() {
    call("stop", host -> host.stopGroup(group), done -> onStopped());
  }

  void delete(boolean force) {
    stored = Stored.UNKNOWN;
    DurableShardMachine deleted = database;
    call(
        "delete",
        host -> force ? host.forceDeleteGroup(group) : host.deleteGroup(group),
        done -> {
          onStopped();
          stored = Stored.TOMBSTONE;
          promises.onDeleted();
          safety.require(
              deleted == null || !deleted.hasFiles(),
              Property.BOUNDED_RESOURCES,
              "m" + member.id() + " keeps the database of a deleted group");
        });
  }

  private void onStopped() {
    if (run != null) {
      run.state.onStopped();
      stoppedRun = run;
      world.network().staleReplies().replay(group, member.id());
    }
    safety.require(
        database == null || database.isClosed(),
        Property.BOUNDED_RESOURCES,
        "m" + member.id() + " has stopped the group and not closed its database");
    run = null;
    database = null;
    isSilent = pending == 0;
  }

  /** Tries to create the deleted group again. */
  void requireRefusal() {
    ShardMachine machine = new ShardMachine(new ShardState(safety, () -> false), 0);
    call(
        "recreate",
        host -> host.groupAsync(group, machine, founders).handle((started, failure) -> failure),
        failure ->
            safety.require(
                failure != null, Property.IDENTITY, "m" + member.id() + " starts a deleted group"));
  }

  /** A line for each. */
  static String describe(List<ShardReplica> replicas) {
    StringBuilder text = new StringBuilder();
    for (ShardReplica replica : replicas) {
      Run running = replica.run();
      text.append("\n  m").append(replica.member.id()).append(' ');
      text.append(running == null ? "does not run it" : running.node.status());
    }
    return text.toString();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The callback reports to the checker.
  private <T extends @Nullable Object> void call(
      String what, Function<RaftHost, CompletableFuture<T>> call, Consumer<T> onDone) {
    world.trace().note(what + " group", member.id(), group, "group " + group);
    pending++;
    member.run(
        () ->
            call.apply(member.host())
                .whenComplete(
                    (result, failure) -> {
                      if (!member.isRunning()) {
                        return;
                      }
                      pending--;
                      world
                          .trace()
                          .note(
                              what + " ended",
                              member.id(),
                              "group " + group + (failure == null ? "" : ": " + failure));
                      if (failure == null) {
                        onDone.accept(result);
                      } else {
                        onFailed(what, failure);
                      }
                    }));
  }

  private static boolean isRefused(Throwable failure, DeletionRefusedException.Reason reason) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof DeletionRefusedException refused && refused.reason() == reason;
  }

  private void onFailed(String what, Throwable failure) {
    if (member.host().find(group).isEmpty()) {
      run = null;
      database = null;
    }
    // A removed replica learns that it is a member again if an old addition commits late.
    boolean isExpected =
        failure instanceof RaftException
            || member.disk().hasFailed()
            || !world.isSound(member.id())
            || isRefused(failure, DeletionRefusedException.Reason.STILL_A_MEMBER);
    safety.require(
        isExpected,
        Property.NO_FAILURE,
        what + " at m" + member.id() + ": " + Verdict.describe(failure));
  }
}
