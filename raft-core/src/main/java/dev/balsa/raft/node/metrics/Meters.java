// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The writable side of a host's metrics. {@code HostMetrics} is the public view, and documents
 * each. Every public field is listed to a {@code MetricVisitor}, and must be a {@link Count} or an
 * {@link AtomicLong} (both counters), a {@link Gauge} or a {@link Distribution}.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class Meters {
  @Help(unit = "iterations", text = "Event-loop iterations with work")
  public final Count turns = new Count();

  @Help(unit = "iterations", text = "Event-loop iterations, per participating group")
  public final Count groupTurns = new Count();

  @Help(unit = "calls", text = "Timer updates of groups")
  public final Count coreTicks = new Count();

  @Help(unit = "messages", text = "Messages received from peers")
  public final Count messagesReceived = new Count();

  @Help(unit = "messages", text = "Messages dropped from a full inbound queue")
  public final AtomicLong messagesDropped = new AtomicLong();

  @Help(unit = "messages", text = "Messages sent immediately")
  public final Count messagesSent = new Count();

  @Help(unit = "messages", text = "Votes and acknowledgements sent after fsync")
  public final Count messagesSentAfterPersist = new Count();

  @Help(unit = "calls", text = "Local and remote calls that were served")
  public final Count callsServed = new Count();

  @Help(unit = "calls", text = "Calls that the service has rejected")
  public final Count callsRejected = new Count();

  @Help(unit = "calls", text = "Calls with a caller's error, and queries that threw")
  public final Count callsInvalid = new Count();

  @Help(unit = "calls", text = "Calls refused for load")
  public final Count callsOverloaded = new Count();

  @Help(unit = "calls", text = "Calls that timed out, ended unknown, or found no serving group")
  public final Count callsFailed = new Count();

  @Help(unit = "nanoseconds", text = "Latency of served calls, without waiting reads")
  public final Distribution callNanos = new Distribution();

  @Help(unit = "nanoseconds", text = "Time that this host's commands have waited in their line")
  public final Distribution phaseLineNanos = new Distribution();

  @Help(unit = "nanoseconds", text = "Time that this host's commands have taken to commit")
  public final Distribution phaseCommitNanos = new Distribution();

  @Help(
      unit = "nanoseconds",
      text = "Time from the commit of this host's commands to their results")
  public final Distribution phaseApplyNanos = new Distribution();

  @Help(unit = "changes", text = "Times that a group has got another leader, as seen here")
  public final Count leaderChanges = new Count();

  @Help(unit = "calls", text = "Queries among the served calls")
  public final Count queriesServed = new Count();

  @Help(unit = "calls", text = "Queries that threw an exception")
  public final Count queryExceptions = new Count();

  @Help(unit = "boolean", text = "1 if calls have kept failing for a minute, whatever their share")
  public final Gauge callsFailing = new Gauge();

  @Help(unit = "boolean", text = "1 if queries have thrown for a minute, and none was served")
  public final Gauge queriesThrowing = new Gauge();

  @Help(unit = "requests", text = "Reports that run or wait for a thread")
  public final Gauge reportsOpen = new Gauge();

  @Help(unit = "nanoseconds", text = "Time that reports have run beside the commands")
  public final Distribution reportNanos = new Distribution();

  @Help(unit = "groups", text = "Groups led here that are in one command or query for a minute")
  public final Gauge groupsBlocked = new Gauge();

  @Help(unit = "commands", text = "Commands appended as leader")
  public final Count proposalsAppended = new Count();

  @Help(unit = "commands", text = "Commands sent to the leader")
  public final Count proposalsForwarded = new Count();

  @Help(unit = "commands", text = "Commands refused because they would wait too long")
  public final Count proposalsShed = new Count();

  @Help(unit = "requests", text = "Requests refused at admission")
  public final AtomicLong requestsRefused = new AtomicLong();

  @Help(unit = "requests", text = "Requests that ended with an unknown outcome")
  public final Count outcomesUnknown = new Count();

  @Help(unit = "entries", text = "Entries queued for applying")
  public final Count entriesCommitted = new Count();

  @Help(unit = "entries", text = "Entries applied")
  public final Count entriesApplied = new Count();

  @Help(unit = "reads", text = "Reads answered")
  public final Count readsServed = new Count();

  @Help(unit = "nanoseconds", text = "Time that waiting reads have taken on the apply threads")
  public final Count waiterNanos = new Count();

  @Help(unit = "reads", text = "Linearizable reads answered from this member's lease")
  public final Count leaseReads = new Count();

  @Help(unit = "reads", text = "Linearizable reads answered after a ReadIndex request")
  public final Count readIndexReads = new Count();

  @Help(unit = "batches", text = "ReadIndex requests")
  public final Count readBatches = new Count();

  @Help(unit = "writes", text = "Log writes that needed fsync")
  public final Count syncs = new Count();

  @Help(unit = "ticks", text = "Ticks skipped by a late loop")
  public final Count ticksMissed = new Count();

  @Help(unit = "messages", text = "Messages dropped as protocol violations")
  public final Count violations = new Count();

  @Help(unit = "snapshots", text = "Snapshots written")
  public final Count snapshotsTaken = new Count();

  @Help(unit = "attempts", text = "Failed snapshot writes")
  public final Count snapshotFailures = new Count();

  @Help(unit = "attempts", text = "Snapshot downloads from a leader")
  public final Count snapshotFetches = new Count();

  @Help(unit = "snapshots", text = "Snapshots installed from a leader")
  public final Count snapshotsInstalled = new Count();

  @Help(unit = "bytes", text = "Bytes of snapshots written here")
  public final Count snapshotBytesWritten = new Count();

  @Help(unit = "checkpoints", text = "Checkpoints made to send files or to reuse them")
  public final Count checkpointsMade = new Count();

  @Help(unit = "bytes", text = "Bytes of checkpoint files read for peers")
  public final Count checkpointBytesSent = new Count();

  @Help(unit = "bytes", text = "Bytes of checkpoint files fetched from peers")
  public final Count checkpointBytesReceived = new Count();

  @Help(unit = "bytes", text = "Bytes of checkpoint files that were here already")
  public final Count checkpointBytesReused = new Count();

  @Help(unit = "nanoseconds", text = "Time to take a snapshot, or to flush a database")
  public final Distribution snapshotNanos = new Distribution();

  @Help(unit = "nanoseconds", text = "Time to install a fetched snapshot or checkpoint")
  public final Distribution restoreNanos = new Distribution();

  @Help(unit = "commands", text = "Commands in one batch of the leader")
  public final Distribution commandsPerProposal = new Distribution();

  @Help(unit = "batches", text = "Ready batches in one log write")
  public final Distribution readysPerWrite = new Distribution();

  @Help(unit = "nanoseconds", text = "Log write latency, including fsync")
  public final Distribution writeNanos = new Distribution();

  @Help(unit = "nanoseconds", text = "Apply latency per batch")
  public final Distribution applyNanos = new Distribution();

  @Help(unit = "findings", text = "Findings of corrupt or missing data")
  public final Count corruptionsFound = new Count();

  @Help(unit = "repairs", text = "Findings that were repaired")
  public final Count repairsCompleted = new Count();

  @Help(unit = "entries", text = "Corrupt entries replaced by intact copies")
  public final Count entriesRepaired = new Count();

  @Help(unit = "writes", text = "Last writes that a crash left incomplete, and that were dropped")
  public final Count tornWritesDropped = new Count();

  @Help(unit = "bytes", text = "Bytes verified by the background scrub")
  public final Count bytesScrubbed = new Count();

  @Help(unit = "checks", text = "State checks that this member ran to their end")
  public final Count stateChecks = new Count();

  @Help(unit = "checks", text = "State checks run here in which only state() differed")
  public final Count stateCheckWarnings = new Count();

  @Help(unit = "bytes", text = "Bytes hashed for state checks")
  public final Count stateCheckBytes = new Count();

  @Help(unit = "commands", text = "Commands skipped automatically because apply threw")
  public final Count automaticSkips = new Count();

  @Help(unit = "hosts", text = "Replacements of silent hosts that this leader has begun")
  public final Count hostsReplaced = new Count();

  @Help(unit = "calls", text = "Calls of onLeaderReady or onLeaderLost that threw")
  public final Count leaderCallbackFailures = new Count();

  @Help(unit = "groups", text = "Groups whose replicas a state check has found to differ")
  public final Gauge groupsDiverged = new Gauge();

  @Help(unit = "groups", text = "Groups in which this host's replica differs from the majority")
  public final Gauge groupsOdd = new Gauge();

  @Help(unit = "id", text = "Id of a member whose replica differs from the majority, or 0")
  public final Gauge oddMember = new Gauge();

  @Help(unit = "repairs", text = "Repairs that are not finished")
  public final Gauge repairsPending = new Gauge();

  @Help(unit = "repairs", text = "Repairs for which no reachable peer has the data")
  public final Gauge repairsBlocked = new Gauge();

  @Help(unit = "groups", text = "Groups running on this host")
  public final Gauge groups = new Gauge();

  @Help(unit = "groups", text = "Groups that this host leads")
  public final Gauge leaders = new Gauge();

  @Help(unit = "groups", text = "Groups that have failed and were not stopped since")
  public final Gauge groupsFailed = new Gauge();

  @Help(unit = "groups", text = "Groups that are stored on this host and do not run")
  public final Gauge groupsStopped = new Gauge();

  @Help(unit = "groups", text = "Running groups from which this host was removed")
  public final Gauge groupsRemoved = new Gauge();

  @Help(unit = "groups", text = "Running groups that no leader has admitted this host to")
  public final Gauge groupsAwaitingAdmission = new Gauge();

  @Help(unit = "groups", text = "Groups that wait for another member's state")
  public final Gauge groupsRestoring = new Gauge();

  @Help(unit = "groups", text = "Groups whose replica is halted at an entry that it cannot apply")
  public final Gauge groupsHalted = new Gauge();

  @Help(unit = "groups", text = "Groups whose replica reopens its database or replays the log")
  public final Gauge groupsReopening = new Gauge();

  @Help(unit = "groups", text = "Groups whose database here is corrupt and not yet replaced")
  public final Gauge groupsCorrupt = new Gauge();

  @Help(unit = "groups", text = "Groups whose last snapshot or flush failed")
  public final Gauge groupsFailingSnapshots = new Gauge();

  @Help(unit = "groups", text = "Groups led here in which a member does not answer")
  public final Gauge groupsMissingMembers = new Gauge();

  @Help(unit = "groups", text = "Groups that take no writes because the disk is full")
  public final Gauge groupsStorageFull = new Gauge();

  @Help(unit = "groups", text = "Groups whose log writes do not complete")
  public final Gauge groupsDiskStalled = new Gauge();

  @Help(unit = "groups", text = "Groups whose state machine is a request timeout or more behind")
  public final Gauge groupsApplyStalled = new Gauge();

  @Help(unit = "groups", text = "Groups that are behind because they replay, and that advance")
  public final Gauge groupsReplaying = new Gauge();

  @Help(unit = "seconds", text = "The most that a group's replicated time is ahead of this clock")
  public final Gauge replicatedTimeLeadSeconds = new Gauge();

  @Help(unit = "bytes", text = "The files of the databases, without their write-ahead logs")
  public final Gauge databaseBytes = new Gauge();

  @Help(unit = "bytes", text = "The write-ahead logs of the databases")
  public final Gauge databaseWalBytes = new Gauge();

  @Help(unit = "bytes", text = "Free space on the disk of the databases")
  public final Gauge diskFreeBytes = new Gauge();

  @Help(
      unit = "bytes",
      text = "The free space that a catch-up, a backup or a large command can need")
  public final Gauge diskNeededBytes = new Gauge();

  @Help(unit = "groups", text = "Groups led here in which a member answers but cannot catch up")
  public final Gauge groupsLaggingMembers = new Gauge();

  @Help(unit = "groups", text = "Groups that have met another founding of themselves")
  public final Gauge foundingConflicts = new Gauge();

  @Help(unit = "groups", text = "Running groups that would gain features by a raise of their level")
  public final Gauge groupsBelowFeatureLevel = new Gauge();

  @Help(unit = "version", text = "The lowest application version that a running group uses")
  public final Gauge applicationVersion = new Gauge();

  @Help(unit = "groups", text = "Running groups that know no leader")
  public final Gauge groupsWithoutLeader = new Gauge();

  @Help(unit = "groups", text = "Idle groups that send and expect no heartbeats")
  public final Gauge groupsSleeping = new Gauge();

  @Help(unit = "wake-ups", text = "Times that a sleeping group woke")
  public final Count groupWakeUps = new Count();

  @Help(unit = "requests", text = "Unanswered requests that count toward inboxCapacity")
  public final Gauge requestsPending = new Gauge();

  @Help(unit = "reads", text = "Reads that wait for a condition")
  public final Gauge waiters = new Gauge();

  @Help(unit = "bytes", text = "Bytes of unanswered commands")
  public final Gauge requestBytesPending = new Gauge();

  @Help(unit = "sessions", text = "Open sessions of all typed groups")
  public final Gauge sessionsOpen = new Gauge();

  @Help(unit = "bytes", text = "Sessions, idempotency keys and stored results of all typed groups")
  public final Gauge sessionTableBytes = new Gauge();

  @Help(unit = "bytes", text = "Session tables of all typed groups, without the expired keys")
  public final Gauge sessionTableLiveBytes = new Gauge();

  @Help(unit = "groups", text = "Groups whose session table, or a share of it, is 75 % full")
  public final Gauge groupsSessionTableFilling = new Gauge();

  @Help(unit = "groups", text = "Groups whose session table, or a share of it, is at a limit")
  public final Gauge groupsSessionTableFull = new Gauge();

  /** What a {@code MetricVisitor} gets for a field. Without it, both come from the name. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.FIELD)
  public @interface Help {
    String unit();

    String text();
  }

  private final AtomicLong sleeping = new AtomicLong();
  private final AtomicInteger typeNames = new AtomicInteger();
  private final TypeMeters commandTypes = new TypeMeters(typeNames);
  private final TypeMeters queryTypes = new TypeMeters(typeNames);

  public Meters() {
    groupsSleeping.readFrom(sleeping::get);
  }

  public TypeMeters commandTypes() {
    return commandTypes;
  }

  public TypeMeters queryTypes() {
    return queryTypes;
  }

  /** So many more groups sleep. */
  public void onSleeping(int change) {
    sleeping.addAndGet(change);
  }

  /** A current value, computed when it is read. */
  public static final class Gauge {
    private volatile LongSupplier source = () -> 0;

    /** The source is called by any thread. */
    public void readFrom(LongSupplier source) {
      this.source = source;
    }

    public long value() {
      return source.getAsLong();
    }
  }

  /** A number that only rises. */
  public static final class Count {
    private final LongAdder value = new LongAdder();

    public void add(long count) {
      // Most iterations add 0 to most counters.
      if (count != 0) {
        value.add(count);
      }
    }

    public long value() {
      return value.sum();
    }
  }

  /** A histogram whose bucket {@code b} counts the values of {@code b} bits. */
  public static final class Distribution {
    private final AtomicLongArray counts = new AtomicLongArray(Long.SIZE);
    private final Count sum = new Count();

    public void record(long value) {
      record(value, 1);
    }

    public void record(long value, int times) {
      long positive = Math.max(0, value);
      counts.addAndGet(Long.SIZE - Long.numberOfLeadingZeros(positive), times);
      sum.add(positive * times);
    }

    public long count(int bucket) {
      return counts.get(bucket);
    }

    public long sum() {
      return sum.value();
    }
  }
}
