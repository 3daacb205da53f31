// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The settings of a {@link RaftHost}; the same for all its groups. {@link #builder} makes them.
 *
 * <p><b>Threads.</b> Immutable. A builder is for one thread.
 */
public final class NodeOptions {
  /** The defaults. */
  public static final NodeOptions DEFAULTS = builder().build();

  private final OptionValues values;

  private NodeOptions(OptionValues values) {
    values.validate();
    this.values = values;
  }

  /** A builder that starts from the defaults. */
  public static Builder builder() {
    return new Builder(new OptionValues());
  }

  /** A builder that starts from these. */
  Builder toBuilder() {
    return new Builder(values.copy());
  }

  /** How long a tick lasts, at least 1 ms. */
  public Duration tick() {
    return values.tick;
  }

  /** How long a follower waits for a leader; see {@link RaftConfig}. */
  public int electionTicks() {
    return values.electionTicks;
  }

  /** The ticks between a leader's heartbeats. */
  public int heartbeatTicks() {
    return values.heartbeatTicks;
  }

  /**
   * How long a proposal or read may wait for a leader and a quorum. It does not run while a command
   * waits for a slow state machine, so a future can take much longer.
   */
  public Duration requestTimeout() {
    return values.requestTimeout;
  }

  /**
   * How many requests of this member's clients may be accepted and unanswered at a time, of all
   * groups together; further ones are refused as overload. Where there are several groups, none may
   * hold more than it leaves free for the others. As many reads that ask nobody ({@link
   * RaftNode#readLocally}) have room besides.
   */
  public int inboxCapacity() {
    return values.inboxCapacity;
  }

  /** How many bytes of proposals may be accepted and unanswered at a time. */
  public long inboxBytes() {
    return values.inboxBytes;
  }

  /**
   * The largest command that may be proposed, in bytes; at most what the log ({@link
   * LogEngine#maxEntryBytes}) and a message ({@link Transport#maxEntryBytesPerMessage}) take. A
   * leader refuses what is over its own limit, also if another member forwards it. Before it is
   * raised anywhere, log and transport have to take as much on all members: one whose log cannot
   * take what the leader has appended stops.
   */
  public int maxCommandBytes() {
    return values.maxCommandBytes;
  }

  /**
   * After how many applied entries a snapshot is taken; up to a quarter fewer, so that members do
   * not all take theirs at once, and more if these entries have less than a quarter of the last
   * snapshot's bytes. 0 for never: no automatic snapshots at all, whatever {@code
   * snapshotEveryBytes} says and however full the disk is. {@link Long#MAX_VALUE} for snapshots by
   * size only. Default 100,000.
   */
  public long snapshotEvery() {
    return values.snapshotEvery;
  }

  /**
   * How many entries below a snapshot stay in the log, so that a member that lags a little needs no
   * snapshot; fewer if they exceed {@code trailingBytes}. Default 10,000.
   */
  public long trailingEntries() {
    return values.trailingEntries;
  }

  /**
   * How many loops the groups are spread over, at least 1; more than one pays only with many groups
   * and cores to spare.
   */
  public int loops() {
    return values.loops;
  }

  /** Whether the first loop's thread also writes the log: for engines that write to memory. */
  public boolean logOnLoop() {
    return values.logOnLoop;
  }

  /**
   * Whether the first loop's thread also applies: saves two hand-overs where the state machine is
   * quick. What it says may take long, and snapshots, are left to another thread. All groups share
   * it, and wait for the slowest; see {@link StateMachine}.
   */
  public boolean applyOnLoop() {
    return values.applyOnLoop;
  }

  /** The seed of the election jitter; members draw differently from the same one. */
  public long seed() {
    return values.seed;
  }

  /** See {@link RaftConfig}. */
  public boolean preVote() {
    return values.preVote;
  }

  /** See {@link RaftConfig}. */
  public boolean checkQuorum() {
    return values.checkQuorum;
  }

  /** See {@link RaftConfig}; no more than {@link Transport#maxEntryBytesPerMessage} allows. */
  public int maxBytesPerAppend() {
    return values.maxBytesPerAppend;
  }

  /** See {@link RaftConfig}. */
  public long maxUncommittedBytes() {
    return values.maxUncommittedBytes;
  }

  /**
   * How many bytes of durable entries all groups together keep in memory, for members that lag a
   * little: each has an equal share, but at least 16 KiB if there is as much. What is not in memory
   * is read from the log.
   */
  public long entryCacheBytes() {
    return values.entryCacheBytes;
  }

  /**
   * After how many bytes of applied entries, of all groups together, snapshots are taken, at least
   * 1; up to a quarter fewer. A group also waits until its entries have half the bytes of its last
   * snapshot. Default 64 MiB; see {@code docs/5-reference/settings.md}.
   */
  public long snapshotEveryBytes() {
    return values.snapshotEveryBytes;
  }

  /**
   * How many bytes of trailing entries all groups together keep, at least 0. For a live follower
   * that lags further, a leader keeps up to {@code snapshotEveryBytes} more, or the size of the
   * group's snapshot if that is larger. Default 16 MiB.
   */
  public long trailingBytes() {
    return values.trailingBytes;
  }

  /**
   * How many threads run the state machines of all groups, at least 1. With more than one, a slow
   * group does not hold up the others, and state machines of different groups run at the same time.
   * More than one excludes {@code applyOnLoop}. Default 1.
   */
  public int applyThreads() {
    return values.applyThreads;
  }

  /**
   * After how many ticks without activity a group stops sending heartbeats of its own, on a host
   * with several groups; 0 for never. Needs {@code preVote}, {@code checkQuorum} and a transport
   * that {@linkplain dev.balsa.raft.spi.Transport#carriesSleepMessages() carries the messages}.
   * Default 20.
   */
  public int sleepAfterTicks() {
    return values.sleepAfterTicks;
  }

  /**
   * Whether this host transfers leadership to spread the leaders of its groups evenly. Default
   * false.
   */
  public boolean balanceLeaders() {
    return values.balanceLeaders;
  }

  /**
   * See {@link RaftConfig}; 0 disables the check. Default -1, which stands for twice {@code
   * electionTicks}.
   */
  public int diskStallTicks() {
    return values.diskStallTicks;
  }

  /** See {@link RaftConfig}; at least 1. Default 512. */
  public int maxInflightAppends() {
    return values.maxInflightAppends;
  }

  /** See {@link RaftConfig}; at least 1. Default 16 MiB. */
  public long maxInflightBytes() {
    return values.maxInflightBytes;
  }

  /**
   * How fast all groups together fetch the files of durable state machines' checkpoints; 0 for no
   * limit. Default 0.
   */
  public long checkpointBytesPerSecond() {
    return values.checkpointBytesPerSecond;
  }

  /**
   * Whether a member whose storage is corrupt, lost or an older copy repairs itself from its peers.
   * Otherwise it stops with an exception. Default true.
   */
  public boolean repair() {
    return values.repair;
  }

  /**
   * How fast a member with {@code repair} reads its log and snapshots in the background to find
   * corruption; 0 for never. Default 1 MiB.
   */
  public long scrubBytesPerSecond() {
    return values.scrubBytesPerSecond;
  }

  /**
   * Whether an unsafe schema or database option refuses a start, and a new cluster's typed groups
   * use strict mode. A cluster that began without it needs {@link #adoptStrictMode}. Default true.
   */
  public boolean strict() {
    return values.strict;
  }

  /**
   * How often the leader of a typed group has its replicas compared, at most 365 days; zero for
   * never. Default 6 hours.
   */
  public Duration stateCheckInterval() {
    return values.stateCheckInterval;
  }

  /**
   * How many commands a typed group may skip by itself in any minute, when {@code apply} has thrown
   * for them on every member; 0 to 1,000. It must be set on all members. Default 0, with which the
   * group halts; see {@code docs/3-build/failures.md#halts}.
   */
  public int automaticSkipsPerMinute() {
    return values.automaticSkipsPerMinute;
  }

  /**
   * The least time between the additional state checks of a group that has new commands and a small
   * state, at most 365 days; zero for none. Default 1 minute; see {@code
   * docs/3-build/failures.md#early-checks}.
   */
  public Duration earlyStateCheckInterval() {
    return values.earlyStateCheckInterval;
  }

  /**
   * This host's failure domain, such as {@code eu-west-1a}: up to 63 letters, digits, dots, hyphens
   * and underscores, of any case. The host publishes it as its {@link Member#zone}. Default empty,
   * for none; see {@code docs/4-operate/zones-and-regions.md}.
   */
  public String zone() {
    return values.zone;
  }

  /**
   * The zones in which leaders should run, the best first; the same on all hosts. The host keeps
   * its own {@linkplain Member#priority priority} in every group at its zone's rank, counted from
   * the end, or at 0 if its zone is not listed. So {@code ["none"]} resets it. Default empty, which
   * leaves priorities as they are.
   */
  public List<String> leaderZones() {
    return values.leaderZones;
  }

  /**
   * The time inside one command or query from which the host logs its type: at INFO, and from 1 s
   * as a warning. From 1 ms to 365 days; default 100 ms.
   */
  public Duration slowThreshold() {
    return values.slowThreshold;
  }

  /**
   * The time after which a running query fails with {@code QUERY_FAILED}. It is checked while the
   * query reads from a {@code JdbcMachine} or {@code RocksMachine}, or encodes its answer. Up to
   * 365 days; default zero, for no limit.
   */
  public Duration maxQueryTime() {
    return values.maxQueryTime;
  }

  /**
   * The most rows that one query may fetch from those machines, in all its statements or scans.
   * Rows that SQL only filters or sums do not count. Default 0, for no limit.
   */
  public long maxQueryRows() {
    return values.maxQueryRows;
  }

  /**
   * The time after which a {@linkplain RaftNode#report report} fails with {@code QUERY_FAILED},
   * including its wait for a thread. Up to 365 days, or zero for no limit; default 5 minutes.
   */
  public Duration maxReportTime() {
    return values.maxReportTime;
  }

  /**
   * How long a host must be silent before the cluster replaces it. With one group, the leader swaps
   * the silent voter for a learner that has caught up, so every learner is a spare. With shards,
   * the host's replicas move to other hosts. Set the same value on all hosts, well above the time
   * that a restart takes. It needs {@code preVote} and {@code checkQuorum}. From 3 election
   * timeouts to 365 days; default zero, for never.
   *
   * <p>A leader that lacks this option replaces no host. With shards, that is the catalog's leader.
   *
   * <p>Three voters and a spare need four hosts, and a write waits for two of three. They survive
   * two failed voters only if the swap came between the failures. Five voters need five hosts, and
   * a write waits for three of five, but they survive two failures at once. Five voters can have a
   * spare too.
   */
  public Duration replaceAfter() {
    return values.replaceAfter;
  }

  /**
   * The hash of a release that this member runs although its group has run another one at the same
   * application version. It is for a machine that calls {@code runPreviousRelease}, if the group
   * has halted, the deployed jar is lost, or this member has run a wrong build. The refused start
   * prints the value. Default empty, for none.
   */
  public String acceptRelease() {
    return values.acceptRelease;
  }

  /**
   * Whether a machine that calls {@code runPreviousRelease} must have the release that its group
   * runs. Turn it off only for development and tests, as {@code --dev} and the test kit do. Default
   * true.
   */
  public boolean checkRelease() {
    return values.checkRelease;
  }

  /**
   * Whether a member refuses commands and queries once a state check has found that its state
   * differs from a majority's. The default is true. With false, it answers from that state.
   */
  public boolean refuseWhenOdd() {
    return values.refuseWhenOdd;
  }

  /**
   * Whether this member also asks for strict mode in the groups that have run without it. They turn
   * it on for good once all their members ask. {@link Builder#preset} and an explicit {@code
   * strict(true)} set it. Default false.
   */
  public boolean adoptStrictMode() {
    return values.adoptStrictMode;
  }

  /** What records a span for each typed command and each query of this host. Default none. */
  public Optional<CallTracer> tracer() {
    return Optional.ofNullable(values.tracer);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NodeOptions that && values.byName().equals(that.values.byName());
  }

  @Override
  public int hashCode() {
    return values.byName().hashCode();
  }

  @Override
  public String toString() {
    return "NodeOptions" + values.byName();
  }

  /** Collects settings. */
  public static final class Builder {
    private final OptionValues values;

    private Builder(OptionValues values) {
      this.values = values;
    }

    /**
     * Turns on what needs your consent: 4 {@code applyThreads}, so that whatever your state
     * machines share must be thread-safe, and {@linkplain NodeOptions#adoptStrictMode strict mode}
     * for a cluster that began without it. A number of threads that was already changed stays, as
     * does {@code applyOnLoop}, and later calls override each option.
     */
    public Builder preset() {
      if (values.applyThreads == DEFAULTS.applyThreads() && !values.applyOnLoop) {
        values.applyThreads = 4;
      }
      return strict(true);
    }

    /** See {@link NodeOptions#strict()}. Also sets {@link NodeOptions#adoptStrictMode()}. */
    public Builder strict(boolean strict) {
      values.strict = strict;
      values.adoptStrictMode = strict;
      return this;
    }

    /**
     * See {@link NodeOptions#stateCheckInterval()}. Also turns early checks off; to have both, call
     * {@link #earlyStateCheckInterval} afterwards.
     */
    public Builder stateCheckInterval(Duration stateCheckInterval) {
      values.stateCheckInterval = stateCheckInterval;
      return earlyStateCheckInterval(Duration.ZERO);
    }

    /** See {@link NodeOptions#earlyStateCheckInterval()}. */
    public Builder earlyStateCheckInterval(Duration earlyStateCheckInterval) {
      values.earlyStateCheckInterval = earlyStateCheckInterval;
      return this;
    }

    /** See {@link NodeOptions#automaticSkipsPerMinute()}. */
    public Builder automaticSkipsPerMinute(int automaticSkipsPerMinute) {
      values.automaticSkipsPerMinute = automaticSkipsPerMinute;
      return this;
    }

    /** See {@link NodeOptions#zone()}. */
    public Builder zone(String zone) {
      values.zone = zone;
      return this;
    }

    /** See {@link NodeOptions#leaderZones()}. */
    public Builder leaderZones(List<String> leaderZones) {
      values.leaderZones = leaderZones;
      return this;
    }

    /** See {@link NodeOptions#slowThreshold()}. */
    public Builder slowThreshold(Duration slowThreshold) {
      values.slowThreshold = slowThreshold;
      return this;
    }

    /** See {@link NodeOptions#maxQueryTime()}. */
    public Builder maxQueryTime(Duration maxQueryTime) {
      values.maxQueryTime = maxQueryTime;
      return this;
    }

    /** See {@link NodeOptions#maxQueryRows()}. */
    public Builder maxQueryRows(long maxQueryRows) {
      values.maxQueryRows = maxQueryRows;
      return this;
    }

    /** See {@link NodeOptions#maxReportTime()}. */
    public Builder maxReportTime(Duration maxReportTime) {
      values.maxReportTime = maxReportTime;
      return this;
    }

    /** See {@link NodeOptions#replaceAfter()}. */
    public Builder replaceAfter(Duration replaceAfter) {
      values.replaceAfter = replaceAfter;
      return this;
    }

    /** See {@link NodeOptions#acceptRelease()}. */
    public Builder acceptRelease(String hash) {
      values.acceptRelease = hash;
      return this;
    }

    /** See {@link NodeOptions#refuseWhenOdd()}. */
    public Builder refuseWhenOdd(boolean refuseWhenOdd) {
      values.refuseWhenOdd = refuseWhenOdd;
      return this;
    }

    /** See {@link NodeOptions#checkRelease()}. */
    public Builder checkRelease(boolean checkRelease) {
      values.checkRelease = checkRelease;
      return this;
    }

    /** See {@link NodeOptions#tracer()}. */
    public Builder tracer(CallTracer tracer) {
      values.tracer = tracer;
      return this;
    }

    public Builder tick(Duration tick) {
      values.tick = tick;
      return this;
    }

    public Builder electionTicks(int electionTicks) {
      values.electionTicks = electionTicks;
      return this;
    }

    public Builder heartbeatTicks(int heartbeatTicks) {
      values.heartbeatTicks = heartbeatTicks;
      return this;
    }

    public Builder requestTimeout(Duration requestTimeout) {
      values.requestTimeout = requestTimeout;
      return this;
    }

    public Builder inboxCapacity(int inboxCapacity) {
      values.inboxCapacity = inboxCapacity;
      return this;
    }

    public Builder inboxBytes(long inboxBytes) {
      values.inboxBytes = inboxBytes;
      return this;
    }

    public Builder maxCommandBytes(int maxCommandBytes) {
      values.maxCommandBytes = maxCommandBytes;
      return this;
    }

    public Builder snapshotEvery(long snapshotEvery) {
      values.snapshotEvery = snapshotEvery;
      return this;
    }

    public Builder trailingEntries(long trailingEntries) {
      values.trailingEntries = trailingEntries;
      return this;
    }

    /** See {@link NodeOptions#snapshotEveryBytes()}. In bytes, at least 1; default 64 MiB. */
    public Builder snapshotEveryBytes(long snapshotEveryBytes) {
      values.snapshotEveryBytes = snapshotEveryBytes;
      return this;
    }

    /** See {@link NodeOptions#trailingBytes()}. In bytes, at least 0; default 16 MiB. */
    public Builder trailingBytes(long trailingBytes) {
      values.trailingBytes = trailingBytes;
      return this;
    }

    /** See {@link NodeOptions#applyThreads()}. */
    public Builder applyThreads(int applyThreads) {
      values.applyThreads = applyThreads;
      return this;
    }

    /** See {@link NodeOptions#sleepAfterTicks()}. */
    public Builder sleepAfterTicks(int sleepAfterTicks) {
      values.sleepAfterTicks = sleepAfterTicks;
      return this;
    }

    /** See {@link NodeOptions#balanceLeaders()}. */
    public Builder balanceLeaders(boolean balanceLeaders) {
      values.balanceLeaders = balanceLeaders;
      return this;
    }

    /** See {@link NodeOptions#diskStallTicks()}. */
    public Builder diskStallTicks(int diskStallTicks) {
      values.diskStallTicks = diskStallTicks;
      return this;
    }

    /** See {@link NodeOptions#maxInflightAppends()}. */
    public Builder maxInflightAppends(int maxInflightAppends) {
      values.maxInflightAppends = maxInflightAppends;
      return this;
    }

    /** See {@link NodeOptions#checkpointBytesPerSecond()}. */
    public Builder checkpointBytesPerSecond(long checkpointBytesPerSecond) {
      values.checkpointBytesPerSecond = checkpointBytesPerSecond;
      return this;
    }

    /** See {@link NodeOptions#repair()}. */
    public Builder repair(boolean repair) {
      values.repair = repair;
      return this;
    }

    /** See {@link NodeOptions#scrubBytesPerSecond()}. */
    public Builder scrubBytesPerSecond(long scrubBytesPerSecond) {
      values.scrubBytesPerSecond = scrubBytesPerSecond;
      return this;
    }

    /** See {@link NodeOptions#maxInflightBytes()}. */
    public Builder maxInflightBytes(long maxInflightBytes) {
      values.maxInflightBytes = maxInflightBytes;
      return this;
    }

    public Builder loops(int loops) {
      values.loops = loops;
      return this;
    }

    public Builder logOnLoop(boolean logOnLoop) {
      values.logOnLoop = logOnLoop;
      return this;
    }

    public Builder applyOnLoop(boolean applyOnLoop) {
      values.applyOnLoop = applyOnLoop;
      return this;
    }

    public Builder seed(long seed) {
      values.seed = seed;
      return this;
    }

    public Builder preVote(boolean preVote) {
      values.preVote = preVote;
      return this;
    }

    public Builder checkQuorum(boolean checkQuorum) {
      values.checkQuorum = checkQuorum;
      return this;
    }

    public Builder maxBytesPerAppend(int maxBytesPerAppend) {
      values.maxBytesPerAppend = maxBytesPerAppend;
      return this;
    }

    public Builder maxUncommittedBytes(long maxUncommittedBytes) {
      values.maxUncommittedBytes = maxUncommittedBytes;
      return this;
    }

    public Builder entryCacheBytes(long entryCacheBytes) {
      values.entryCacheBytes = entryCacheBytes;
      return this;
    }

    /**
     * The settings.
     *
     * @throws IllegalArgumentException naming the option, its value and the limit that it breaks
     */
    public NodeOptions build() {
      return new NodeOptions(values.copy());
    }
  }
}
