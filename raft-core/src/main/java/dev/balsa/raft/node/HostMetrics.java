// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.metrics.TypeMeters;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * What a host has done so far: counters that only rise, and histograms.
 *
 * <p><b>Threads.</b> Written by all agents, and read by any thread; a reader may see one a moment
 * later than another.
 */
public final class HostMetrics {
  /** A number that only rises. */
  public static final class Counter {
    private final Meters.Count value;

    Counter(Meters.Count value) {
      this.value = value;
    }

    /** The sum so far. */
    public long value() {
      return value.value();
    }
  }

  /** How often values of each magnitude came up: bucket {@code b} counts those below 2^b. */
  public static final class Histogram {
    /** How many buckets there are. */
    public static final int BUCKETS = 64;

    private final Meters.Distribution values;

    Histogram(Meters.Distribution values) {
      this.values = values;
    }

    /** How many values were below 2^{@code bucket} and not below half of that. */
    public long count(int bucket) {
      return values.count(bucket);
    }

    /** How many values there were. */
    public long count() {
      long all = 0;
      for (int i = 0; i < BUCKETS; i++) {
        all += values.count(i);
      }
      return all;
    }

    /** The sum of all values. */
    public long sum() {
      return values.sum();
    }

    /** An upper bound of the value below which {@code fraction} (0 to 1) of all lie; 0 if none. */
    public long quantile(double fraction) {
      long rank = (long) Math.ceil(count() * fraction);
      for (int i = 0; i < BUCKETS; i++) {
        rank -= values.count(i);
        if (rank <= 0) {
          return i == 0 ? 0 : i == BUCKETS - 1 ? Long.MAX_VALUE : (1L << i) - 1;
        }
      }
      return 0;
    }
  }

  /** How often and for how long the state machines have run one type of command or query. */
  public static final class TypeRuns {
    private final TypeMeters.Totals totals;

    private TypeRuns(TypeMeters.Totals totals) {
      this.totals = totals;
    }

    /** The type's simple name, or {@code other} for all beyond a host's first 64 names. */
    public String name() {
      return totals.name();
    }

    /** How many have run so far. */
    public long count() {
      return totals.runs().value();
    }

    /** How long they have run in total, in nanoseconds. */
    public long nanos() {
      return totals.nanos().value();
    }
  }

  /** Fills a {@link Histogram}, for a component that lists its metrics as the host does. */
  public static final class Recorder {
    private final Meters.Distribution values = new Meters.Distribution();

    /** A recorder without values. */
    public Recorder() {}

    /** Adds a value, which must not be negative. Safe for any thread. */
    public void record(long value) {
      values.record(value);
    }

    /** A live view of the values. */
    public Histogram histogram() {
      return new Histogram(values);
    }
  }

  /** Turns of the loops that did something. */
  public final Counter turns;

  /** Turns that groups took part in: an idle group takes part in those in which it is due. */
  public final Counter groupTurns;

  /** How often a core was told that time has passed; several ticks at a time count once. */
  public final Counter coreTicks;

  /** Messages taken from peers. */
  public final Counter messagesReceived;

  /** Messages of peers dropped because too many waited. */
  public final AtomicLong messagesDropped;

  /** Messages that the loops handed to the transport. */
  public final Counter messagesSent;

  /** Acknowledgements and votes that the log worker handed to the transport once durable. */
  public final Counter messagesSentAfterPersist;

  /** Local and remote calls that were served. */
  public final Counter callsServed;

  /** Calls that the service has rejected. */
  public final Counter callsRejected;

  /** Calls with a caller's error, and queries that threw. */
  public final Counter callsInvalid;

  /** Calls refused for load. */
  public final Counter callsOverloaded;

  /** Calls that timed out, ended with an unknown outcome, or found no group that serves. */
  public final Counter callsFailed;

  /** The queries among {@link #callsServed}. */
  public final Counter queriesServed;

  /** Queries that threw an exception. */
  public final Counter queryExceptions;

  /**
   * Latency of served calls, without waiting reads, in nanoseconds.
   *
   * <p>It can miss a GC pause, because a paused host cannot time the calls that it has not read
   * yet.
   */
  public final Histogram callNanos;

  /** The time that each report has run beside the commands, in nanoseconds. */
  public final Histogram reportNanos;

  /** Commands appended here as leader. */
  public final Counter proposalsAppended;

  /** Commands sent to another leader. */
  public final Counter proposalsForwarded;

  /** Commands refused because they would wait too long for their commit. */
  public final Counter proposalsShed;

  /** Requests refused at the door. */
  public final AtomicLong requestsRefused;

  /** Proposals whose outcome remained unknown. */
  public final Counter outcomesUnknown;

  /** Entries handed to the state machine. */
  public final Counter entriesCommitted;

  /** Entries applied. */
  public final Counter entriesApplied;

  /** Reads answered. */
  public final Counter readsServed;

  /** Nanoseconds that the reads of {@link RaftNode#readWhen} have taken on the apply threads. */
  public final Counter waiterNanos;

  /** Linearizable reads answered from this member's lease. */
  public final Counter leaseReads;

  /** Linearizable reads answered after a ReadIndex request; at a follower, all of them. */
  public final Counter readIndexReads;

  /** Requests for a read index made to the core: each serves all reads that waited. */
  public final Counter readBatches;

  /** Writes of the log engine that had to be synced. */
  public final Counter syncs;

  /** Ticks that were dropped because a loop was late. */
  public final Counter ticksMissed;

  /** Messages dropped because they contradict certain knowledge. */
  public final Counter violations;

  /** Snapshots taken here. */
  public final Counter snapshotsTaken;

  /** Snapshots that could not be written here; each attempt counts. */
  public final Counter snapshotFailures;

  /** Attempts to fetch a snapshot from a leader. */
  public final Counter snapshotFetches;

  /** Snapshots installed from a leader. */
  public final Counter snapshotsInstalled;

  /** How often a sleeping group woke; see {@link NodeOptions#sleepAfterTicks()}. */
  public final Counter groupWakeUps;

  /** Findings of corrupt or missing data. */
  public final Counter corruptionsFound;

  /** Findings that were repaired. */
  public final Counter repairsCompleted;

  /** Corrupt entries replaced by intact copies. */
  public final Counter entriesRepaired;

  /** Last writes that a crash left incomplete, and that were dropped; once for each group. */
  public final Counter tornWritesDropped;

  /** Bytes verified by the background scrub. */
  public final Counter bytesScrubbed;

  /** State checks that this member ran to their end. */
  public final Counter stateChecks;

  /** State checks run here in which {@code state()} differed, without being binding. */
  public final Counter stateCheckWarnings;

  /** Bytes hashed for state checks. */
  public final Counter stateCheckBytes;

  /** Commands skipped here under {@link NodeOptions#automaticSkipsPerMinute()}. */
  public final Counter automaticSkips;

  /**
   * Replacements that this host has begun as a leader, under {@link NodeOptions#replaceAfter()}.
   */
  public final Counter hostsReplaced;

  /**
   * Calls of {@link NodeListener#onLeaderReady} or {@link NodeListener#onLeaderLost} that threw.
   */
  public final Counter leaderCallbackFailures;

  /** Bytes of snapshots written here. */
  public final Counter snapshotBytesWritten;

  /** Checkpoints made to send files or to reuse them. */
  public final Counter checkpointsMade;

  /** Bytes of checkpoint files read for peers. */
  public final Counter checkpointBytesSent;

  /** Bytes of checkpoint files fetched from peers. */
  public final Counter checkpointBytesReceived;

  /** Bytes of checkpoint files that were here already. */
  public final Counter checkpointBytesReused;

  /** Time to take a snapshot, or to flush a database, in nanoseconds. */
  public final Histogram snapshotNanos;

  /** Time to install a fetched snapshot or checkpoint, in nanoseconds. */
  public final Histogram restoreNanos;

  /** Commands in one proposal to the core. */
  public final Histogram commandsPerProposal;

  /** Readys in one write of the log engine. */
  public final Histogram readysPerWrite;

  /** How long a write of the log engine took, in nanoseconds. */
  public final Histogram writeNanos;

  /** How long the state machine took for a batch, in nanoseconds. */
  public final Histogram applyNanos;

  /**
   * How long this host's commands have waited in their caller's line, in nanoseconds.
   *
   * <p>A flood lengthens this phase. A slow disk, a slow link or an election lengthens {@code
   * phaseCommitNanos}, and a costly command or query lengthens {@code phaseApplyNanos}. Once
   * commands queue up, any cause lengthens this phase too. So use the phases only to confirm a
   * cause that the runbook's table of slow calls has found.
   */
  public final Histogram phaseLineNanos;

  /**
   * How long they have then taken until this host knew that they were committed, in nanoseconds.
   */
  public final Histogram phaseCommitNanos;

  /** How long they have then waited for the state machine and run in it, in nanoseconds. */
  public final Histogram phaseApplyNanos;

  /** How often a group has got another leader than the last one that this host knew. */
  public final Counter leaderChanges;

  private final List<Consumer<MetricVisitor>> visits;
  private final Meters meters;

  /**
   * Live totals for each type of command that a typed machine has applied here, for any member. The
   * list only grows.
   */
  public List<TypeRuns> commandTypes() {
    return meters.commandTypes().all().stream().map(TypeRuns::new).toList();
  }

  /** The same for the queries that have run here. A lambda is named after its class. */
  public List<TypeRuns> queryTypes() {
    return meters.queryTypes().all().stream().map(TypeRuns::new).toList();
  }

  /**
   * Passes every metric of the host to the visitor, ordered by name: the fields of this class, and
   * gauges such as the number of groups and leaders. The list never changes, so one call is enough.
   */
  public void visit(MetricVisitor visitor) {
    visits.forEach(visit -> visit.accept(visitor));
  }

  HostMetrics(Meters meters) {
    this.meters = meters;
    visits = MetricList.of(meters);
    phaseLineNanos = new Histogram(meters.phaseLineNanos);
    phaseCommitNanos = new Histogram(meters.phaseCommitNanos);
    phaseApplyNanos = new Histogram(meters.phaseApplyNanos);
    leaderChanges = new Counter(meters.leaderChanges);
    turns = new Counter(meters.turns);
    groupTurns = new Counter(meters.groupTurns);
    coreTicks = new Counter(meters.coreTicks);
    messagesReceived = new Counter(meters.messagesReceived);
    messagesDropped = meters.messagesDropped;
    messagesSent = new Counter(meters.messagesSent);
    messagesSentAfterPersist = new Counter(meters.messagesSentAfterPersist);
    callsServed = new Counter(meters.callsServed);
    callsRejected = new Counter(meters.callsRejected);
    callsInvalid = new Counter(meters.callsInvalid);
    callsOverloaded = new Counter(meters.callsOverloaded);
    callsFailed = new Counter(meters.callsFailed);
    queriesServed = new Counter(meters.queriesServed);
    queryExceptions = new Counter(meters.queryExceptions);
    callNanos = new Histogram(meters.callNanos);
    reportNanos = new Histogram(meters.reportNanos);
    proposalsAppended = new Counter(meters.proposalsAppended);
    proposalsForwarded = new Counter(meters.proposalsForwarded);
    proposalsShed = new Counter(meters.proposalsShed);
    requestsRefused = meters.requestsRefused;
    outcomesUnknown = new Counter(meters.outcomesUnknown);
    entriesCommitted = new Counter(meters.entriesCommitted);
    entriesApplied = new Counter(meters.entriesApplied);
    readsServed = new Counter(meters.readsServed);
    waiterNanos = new Counter(meters.waiterNanos);
    leaseReads = new Counter(meters.leaseReads);
    readIndexReads = new Counter(meters.readIndexReads);
    readBatches = new Counter(meters.readBatches);
    syncs = new Counter(meters.syncs);
    ticksMissed = new Counter(meters.ticksMissed);
    violations = new Counter(meters.violations);
    snapshotsTaken = new Counter(meters.snapshotsTaken);
    snapshotFailures = new Counter(meters.snapshotFailures);
    snapshotFetches = new Counter(meters.snapshotFetches);
    snapshotsInstalled = new Counter(meters.snapshotsInstalled);
    groupWakeUps = new Counter(meters.groupWakeUps);
    corruptionsFound = new Counter(meters.corruptionsFound);
    repairsCompleted = new Counter(meters.repairsCompleted);
    entriesRepaired = new Counter(meters.entriesRepaired);
    tornWritesDropped = new Counter(meters.tornWritesDropped);
    bytesScrubbed = new Counter(meters.bytesScrubbed);
    stateChecks = new Counter(meters.stateChecks);
    stateCheckWarnings = new Counter(meters.stateCheckWarnings);
    stateCheckBytes = new Counter(meters.stateCheckBytes);
    automaticSkips = new Counter(meters.automaticSkips);
    hostsReplaced = new Counter(meters.hostsReplaced);
    leaderCallbackFailures = new Counter(meters.leaderCallbackFailures);
    snapshotBytesWritten = new Counter(meters.snapshotBytesWritten);
    checkpointsMade = new Counter(meters.checkpointsMade);
    checkpointBytesSent = new Counter(meters.checkpointBytesSent);
    checkpointBytesReceived = new Counter(meters.checkpointBytesReceived);
    checkpointBytesReused = new Counter(meters.checkpointBytesReused);
    snapshotNanos = new Histogram(meters.snapshotNanos);
    restoreNanos = new Histogram(meters.restoreNanos);
    commandsPerProposal = new Histogram(meters.commandsPerProposal);
    readysPerWrite = new Histogram(meters.readysPerWrite);
    writeNanos = new Histogram(meters.writeNanos);
    applyNanos = new Histogram(meters.applyNanos);
  }
}
