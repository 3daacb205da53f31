// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The settings of a {@link RaftHost}; the same for all its groups.
 *
 * @param tick how long a tick lasts, at least 1 ms
 * @param electionTicks how long a follower waits for a leader; see {@link RaftConfig}
 * @param heartbeatTicks between a leader's heartbeats
 * @param requestTimeout how long a proposal or read may wait for a leader and a quorum. It does not
 *     run while a command waits for a slow state machine, so a future can take much longer
 * @param inboxCapacity how many requests of this member's clients may be accepted and unanswered at
 *     a time, of all groups together; further ones are refused as overload. Where there are several
 *     groups, none may hold more than it leaves free for the others. As many reads that ask nobody
 *     ({@link RaftNode#readLocally}) have room besides
 * @param inboxBytes how many bytes of proposals may be accepted and unanswered at a time
 * @param maxCommandBytes the largest command that may be proposed, in bytes; at most what the log
 *     ({@link LogEngine#maxEntryBytes}) and a message ({@link Transport#maxEntryBytesPerMessage})
 *     take. A leader refuses what is over its own limit, also if another member forwards it. Before
 *     it is raised anywhere, log and transport have to take as much on all members: one whose log
 *     cannot take what the leader has appended stops
 * @param snapshotEvery after how many applied entries a snapshot is taken; up to a quarter fewer,
 *     so that members do not all take theirs at once, and more if these entries have less than a
 *     quarter of the last snapshot's bytes. 0 for never: no automatic snapshots at all, whatever
 *     {@code snapshotEveryBytes} says and however full the disk is. {@link Long#MAX_VALUE} for
 *     snapshots by size only. Default 100,000
 * @param trailingEntries how many entries below a snapshot stay in the log, so that a member that
 *     lags a little needs no snapshot; fewer if they exceed {@code trailingBytes}. Default 10,000
 * @param loops how many loops the groups are spread over, at least 1; more than one pays only with
 *     many groups and cores to spare
 * @param logOnLoop whether the first loop's thread also writes the log: for engines that write to
 *     memory
 * @param applyOnLoop whether the first loop's thread also applies: saves two hand-overs where the
 *     state machine is quick. What it says may take long, and snapshots, are left to another
 *     thread. All groups share it, and wait for the slowest; see {@link StateMachine}
 * @param seed of the election jitter; members draw differently from the same one
 * @param preVote see {@link RaftConfig}
 * @param checkQuorum see {@link RaftConfig}
 * @param maxBytesPerAppend see {@link RaftConfig}; no more than {@link
 *     Transport#maxEntryBytesPerMessage} allows
 * @param maxUncommittedBytes see {@link RaftConfig}
 * @param entryCacheBytes how many bytes of durable entries all groups together keep in memory, for
 *     members that lag a little: each has an equal share, but at least 16 KiB if there is as much.
 *     What is not in memory is read from the log
 * @param snapshotEveryBytes after how many bytes of applied entries, of all groups together,
 *     snapshots are taken, at least 1; up to a quarter fewer. A group also waits until its entries
 *     have half the bytes of its last snapshot. Default 64 MiB; see {@code
 *     docs/5-reference/configuration.md}
 * @param trailingBytes how many bytes of trailing entries all groups together keep, at least 0. For
 *     a live follower that lags further, a leader keeps up to {@code snapshotEveryBytes} more, or
 *     the size of the group's snapshot if that is larger. Default 16 MiB
 * @param applyThreads how many threads run the state machines of all groups, at least 1. With more
 *     than one, a slow group does not hold up the others, and state machines of different groups
 *     run at the same time. More than one excludes {@code applyOnLoop}. Default 1
 * @param sleepAfterTicks after how many ticks without activity a group stops sending heartbeats of
 *     its own, on a host with several groups; 0 for never. Needs feature level 1, {@code preVote},
 *     {@code checkQuorum} and a transport that {@linkplain
 *     dev.balsa.raft.spi.Transport#carriesSleepMessages() carries the messages}. Default 20
 * @param balanceLeaders whether this host transfers leadership to spread the leaders of its groups
 *     evenly. Default false
 * @param diskStallTicks see {@link RaftConfig}; 0 disables the check. Default -1, which stands for
 *     twice {@code electionTicks}
 * @param maxInflightAppends see {@link RaftConfig}; at least 1. Default 512
 * @param maxInflightBytes see {@link RaftConfig}; at least 1. Default 16 MiB
 * @param checkpointBytesPerSecond how fast all groups together fetch the files of durable state
 *     machines' checkpoints; 0 for no limit. Default 0
 * @param repair whether a member whose storage is corrupt, lost or an older copy repairs itself
 *     from its peers. Otherwise it stops with an exception. Default true
 * @param scrubBytesPerSecond how fast a member with {@code repair} reads its log and snapshots in
 *     the background to find corruption; 0 for never. Default 1 MiB
 * @param strict whether an unsafe schema or database option refuses a start, and a new cluster's
 *     typed groups use strict mode. A cluster that began without it needs {@link #adoptStrictMode}.
 *     Default true
 * @param stateCheckInterval how often the leader of a typed group has its replicas compared, at
 *     most 365 days; zero for never. Default 6 hours
 * @param automaticSkipsPerMinute how many commands a typed group may skip by itself in any minute,
 *     when {@code apply} has thrown for them on every member; 0 to 1,000. Needs feature level 4,
 *     and must be set on all members. Default 0, with which the group halts; see {@code
 *     docs/3-build/failures.md#halts}
 * @param earlyStateCheckInterval the least time between the additional state checks of a group that
 *     has new commands and a small state, at most 365 days; zero for none. Default 1 minute; see
 *     {@code docs/3-build/failures.md#early-checks}
 * @param zone this host's failure domain, such as {@code eu-west-1a}: up to 63 letters, digits,
 *     dots, hyphens and underscores, of any case. The host publishes it as its {@link Member#zone},
 *     from feature level 1. Default empty, for none; see {@code
 *     docs/4-operate/zones-and-regions.md}
 * @param leaderZones the zones in which leaders should run, the best first; the same on all hosts.
 *     The host keeps its own {@linkplain Member#priority priority} in every group at its zone's
 *     rank, counted from the end, or at 0 if its zone is not listed. So {@code ["none"]} resets it.
 *     Default empty, which leaves priorities as they are
 * @param extras the remaining options by name, without those that have their defaults, so that a
 *     new option needs no new constructor. Set them with the {@link Builder}, and read them with
 *     their own methods, such as {@link #slowThreshold()}
 */
public record NodeOptions(
    Duration tick,
    int electionTicks,
    int heartbeatTicks,
    Duration requestTimeout,
    int inboxCapacity,
    long inboxBytes,
    int maxCommandBytes,
    long snapshotEvery,
    long trailingEntries,
    int loops,
    boolean logOnLoop,
    boolean applyOnLoop,
    long seed,
    boolean preVote,
    boolean checkQuorum,
    int maxBytesPerAppend,
    long maxUncommittedBytes,
    long entryCacheBytes,
    long snapshotEveryBytes,
    long trailingBytes,
    int applyThreads,
    int sleepAfterTicks,
    boolean balanceLeaders,
    int diskStallTicks,
    int maxInflightAppends,
    long maxInflightBytes,
    long checkpointBytesPerSecond,
    boolean repair,
    long scrubBytesPerSecond,
    boolean strict,
    Duration stateCheckInterval,
    int automaticSkipsPerMinute,
    Duration earlyStateCheckInterval,
    String zone,
    List<String> leaderZones,
    Map<String, Object> extras) {
  private static final Extra<Duration> SLOW_THRESHOLD =
      new Extra<>("slowThreshold", Duration.class, Duration.ofMillis(100));
  private static final Extra<Duration> MAX_QUERY_TIME =
      new Extra<>("maxQueryTime", Duration.class, Duration.ZERO);
  private static final Extra<Long> MAX_QUERY_ROWS = new Extra<>("maxQueryRows", Long.class, 0L);
  private static final Extra<Duration> MAX_REPORT_TIME =
      new Extra<>("maxReportTime", Duration.class, Duration.ofMinutes(5));
  private static final Extra<Duration> REPLACE_AFTER =
      new Extra<>("replaceAfter", Duration.class, Duration.ZERO);
  private static final Extra<CallTracer> TRACER = new Extra<>("tracer", CallTracer.class, null);
  private static final Extra<String> ACCEPT_RELEASE =
      new Extra<>("acceptRelease", String.class, "");
  private static final Extra<Boolean> CHECK_RELEASE =
      new Extra<>("checkRelease", Boolean.class, true);
  private static final Extra<Boolean> ADOPT_STRICT_MODE =
      new Extra<>("adoptStrictMode", Boolean.class, false);

  /** A new option gets a constant here, a method that reads it, and one in the builder. */
  private static final List<Extra<?>> EXTRAS =
      List.of(
          SLOW_THRESHOLD,
          MAX_QUERY_TIME,
          MAX_QUERY_ROWS,
          MAX_REPORT_TIME,
          REPLACE_AFTER,
          TRACER,
          ACCEPT_RELEASE,
          CHECK_RELEASE,
          ADOPT_STRICT_MODE);

  private static final String NO_LEADER_ZONE = "none";
  private static final int MAX_SKIPS_PER_MINUTE = 1_000;
  private static final long DEFAULT_SCRUB_BYTES_PER_SECOND = 1L << 20;
  private static final long DEFAULT_SNAPSHOT_EVERY_BYTES = 64L << 20;
  private static final long DEFAULT_TRAILING_BYTES = 16L << 20;
  private static final int DEFAULT_APPLY_THREADS = 1;
  private static final int DEFAULT_SLEEP_AFTER_TICKS = 20;
  private static final boolean DEFAULT_BALANCE_LEADERS = false;
  private static final int DEFAULT_DISK_STALL_TICKS = -1;
  private static final int DEFAULT_MAX_INFLIGHT_APPENDS = 512;
  private static final long DEFAULT_MAX_INFLIGHT_BYTES = 16L << 20;
  private static final Duration DEFAULT_CHECK_INTERVAL = Duration.ofHours(6);
  private static final Duration DEFAULT_EARLY_CHECK_INTERVAL = Duration.ofMinutes(1);
  private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

  /** The defaults. */
  public static final NodeOptions DEFAULTS = builder().build();

  /**
   * Validates the settings.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions {
    Objects.requireNonNull(tick, "tick");
    Objects.requireNonNull(requestTimeout, "requestTimeout");
    require(
        tick.compareTo(Duration.ofMillis(1)) >= 0,
        "tick",
        "tick must be at least 1 ms (tick=" + tick + ")");
    requireAtLeast("requestTimeout", requestTimeout, "tick", tick);
    require(
        requestTimeout.compareTo(MAX_TIMEOUT) <= 0,
        "requestTimeout",
        "requestTimeout must be at most 365 days (requestTimeout=" + requestTimeout + ")");
    requireAtLeast("inboxCapacity", inboxCapacity, 1);
    requireAtLeast("maxCommandBytes", maxCommandBytes, 1);
    requireAtLeast("inboxBytes", inboxBytes, "maxCommandBytes", (long) maxCommandBytes);
    requireAtLeast("snapshotEvery", snapshotEvery, 0);
    requireAtLeast("trailingEntries", trailingEntries, 0);
    requireAtLeast("loops", loops, 1);
    requireAtLeast("snapshotEveryBytes", snapshotEveryBytes, 1);
    requireAtLeast("trailingBytes", trailingBytes, 0);
    requireAtLeast("heartbeatTicks", heartbeatTicks, 1);
    requireAtLeast("electionTicks", electionTicks, 2);
    requireAtLeast("maxBytesPerAppend", maxBytesPerAppend, 1);
    requireAtLeast("maxUncommittedBytes", maxUncommittedBytes, 1);
    requireAtLeast("entryCacheBytes", entryCacheBytes, 0);
    requireAtLeast("applyThreads", applyThreads, 1);
    requireAtLeast("sleepAfterTicks", sleepAfterTicks, 0);
    requireAtLeast("diskStallTicks", diskStallTicks, -1);
    requireAtLeast("maxInflightAppends", maxInflightAppends, 1);
    requireAtLeast("maxInflightBytes", maxInflightBytes, 1);
    requireAtLeast("checkpointBytesPerSecond", checkpointBytesPerSecond, 0);
    requireAtLeast("scrubBytesPerSecond", scrubBytesPerSecond, 0);
    requireInterval("stateCheckInterval", stateCheckInterval);
    requireInterval("earlyStateCheckInterval", earlyStateCheckInterval);
    require(
        automaticSkipsPerMinute >= 0 && automaticSkipsPerMinute <= MAX_SKIPS_PER_MINUTE,
        "automaticSkipsPerMinute",
        "automaticSkipsPerMinute must be 0 (never) to %s (automaticSkipsPerMinute=%s)"
            .formatted(MAX_SKIPS_PER_MINUTE, automaticSkipsPerMinute));
    zone = zoneName("zone", zone);
    require(
        !zone.equals(NO_LEADER_ZONE),
        "zone",
        "'none' is not the name of a zone; leave the zone empty, or choose another name");
    leaderZones = leaderZones.stream().map(each -> zoneName("leaderZones", each)).toList();
    require(
        Set.copyOf(leaderZones).size() == leaderZones.size()
            && !leaderZones.contains("")
            && (leaderZones.size() == 1 || !leaderZones.contains(NO_LEADER_ZONE)),
        "leaderZones",
        "name each zone once, or give 'none' alone (leaderZones=" + leaderZones + ")");
    extras = checked(extras);
    Duration slow = SLOW_THRESHOLD.in(extras);
    require(
        slow.compareTo(Duration.ofMillis(1)) >= 0 && slow.compareTo(MAX_TIMEOUT) <= 0,
        "slowThreshold",
        "slowThreshold must be 1 ms to 365 days (slowThreshold=" + slow + ")");
    requireTimeLimit(MAX_QUERY_TIME.name, MAX_QUERY_TIME.in(extras));
    requireTimeLimit(MAX_REPORT_TIME.name, MAX_REPORT_TIME.in(extras));
    long rows = MAX_QUERY_ROWS.in(extras);
    require(
        rows >= 0,
        "maxQueryRows",
        "maxQueryRows must be positive, or 0 for no limit (maxQueryRows=" + rows + ")");
    String release = ACCEPT_RELEASE.in(extras);
    require(
        release.matches("([0-9a-f]{16})?"),
        ACCEPT_RELEASE.name,
        "acceptRelease must be the 16 hexadecimal digits that the refused start has printed (acceptRelease=%s)"
            .formatted(release));
    Duration replaceAfter = REPLACE_AFTER.in(extras);
    requireInterval(REPLACE_AFTER.name, replaceAfter);
    if (!replaceAfter.isZero()) {
      // A replaced member that was only cut off still campaigns, and must not depose the leader.
      require(
          preVote && checkQuorum,
          REPLACE_AFTER.name,
          "replaceAfter needs preVote and checkQuorum; turn both on, or set replaceAfter to 0");
      // An election can take two timeouts, during which healthy members are silent too.
      Duration least = tick.multipliedBy(3L * electionTicks);
      requireAtLeast(REPLACE_AFTER.name, replaceAfter, "3 election timeouts", least);
    }
  }

  private static void requireTimeLimit(String name, Duration limit) {
    require(
        !limit.isNegative() && limit.compareTo(MAX_TIMEOUT) <= 0,
        name,
        "%s must be up to 365 days, or 0 for no limit (%s=%s)".formatted(name, name, limit));
  }

  private record Extra<T>(String name, Class<T> type, T byDefault) {
    T in(Map<String, Object> values) {
      return type.cast(values.getOrDefault(name, byDefault));
    }
  }

  /** Without the defaults, so that the same settings are equal however they were made. */
  private static Map<String, Object> checked(Map<String, Object> extras) {
    // A library that binds a file of an earlier release to this record passes null.
    Map<String, Object> values = new TreeMap<>(extras == null ? Map.of() : extras);
    values.forEach(
        (name, value) ->
            require(
                EXTRAS.stream()
                    .anyMatch(each -> each.name.equals(name) && each.type.isInstance(value)),
                name,
                "NodeOptions has no option %s that takes %s; use its builder"
                    .formatted(name, value)));
    EXTRAS.forEach(each -> values.remove(each.name, each.byDefault));
    return Collections.unmodifiableMap(values);
  }

  /**
   * The time inside one command or query from which the host logs its type: at INFO, and from 1 s
   * as a warning. From 1 ms to 365 days; default 100 ms.
   */
  public Duration slowThreshold() {
    return SLOW_THRESHOLD.in(extras);
  }

  /**
   * The time after which a running query fails with {@code QUERY_FAILED}. It is checked while the
   * query reads from a {@code JdbcMachine} or {@code RocksMachine}, or encodes its answer. Up to
   * 365 days; default zero, for no limit.
   */
  public Duration maxQueryTime() {
    return MAX_QUERY_TIME.in(extras);
  }

  /**
   * The most rows that one query may fetch from those machines, in all its statements or scans.
   * Rows that SQL only filters or sums do not count. Default 0, for no limit.
   */
  public long maxQueryRows() {
    return MAX_QUERY_ROWS.in(extras);
  }

  /**
   * The time after which a {@linkplain RaftNode#report report} fails with {@code QUERY_FAILED},
   * including its wait for a thread. Up to 365 days, or zero for no limit; default 5 minutes.
   */
  public Duration maxReportTime() {
    return MAX_REPORT_TIME.in(extras);
  }

  /**
   * How long a host must be silent before the cluster replaces it. With one group, the leader swaps
   * the silent voter for a learner that has caught up, so every learner is a spare. With shards,
   * the host's replicas move to other hosts. Set the same value on all hosts, well above the time
   * that a restart takes. It needs {@code preVote} and {@code checkQuorum}. From 3 election
   * timeouts to 365 days; default zero, for never.
   */
  public Duration replaceAfter() {
    return REPLACE_AFTER.in(extras);
  }

  /**
   * The hash of a release that this member runs although its group has run another one at the same
   * application version. It is for a machine that calls {@code runPreviousRelease}, if the group
   * has halted, the deployed jar is lost, or this member has run a wrong build. The refused start
   * prints the value. Default empty, for none.
   */
  public String acceptRelease() {
    return ACCEPT_RELEASE.in(extras);
  }

  /**
   * Whether a machine that calls {@code runPreviousRelease} must have the release that its group
   * runs. Turn it off only for development and tests, as {@code --dev} and the test kit do. Default
   * true.
   */
  public boolean checkRelease() {
    return CHECK_RELEASE.in(extras);
  }

  /**
   * Whether this member also asks for strict mode in the groups that have run without it. They turn
   * it on for good once all their members ask. {@link Builder#preset} and an explicit {@code
   * strict(true)} set it. Default false.
   */
  public boolean adoptStrictMode() {
    return ADOPT_STRICT_MODE.in(extras);
  }

  /** What records a span for each typed command and each query of this host. Default none. */
  public Optional<CallTracer> tracer() {
    return Optional.ofNullable(TRACER.in(extras));
  }

  /** In lower case, because two spellings of one zone would make a group look zone-safe. */
  private static String zoneName(String option, String given) {
    try {
      return Member.of(1, "").withZone(given.toLowerCase(Locale.ROOT)).zone().orElse("");
    } catch (IllegalArgumentException e) {
      throw new InvalidOptionException(option, e.getMessage());
    }
  }

  private static void requireInterval(String option, Duration value) {
    Objects.requireNonNull(value, option);
    require(
        !value.isNegative() && value.compareTo(MAX_TIMEOUT) <= 0,
        option,
        option + " must be 0 (never) to 365 days (" + option + "=" + value + ")");
  }

  /**
   * Settings with the defaults for all {@code extras}.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions(
      Duration tick,
      int electionTicks,
      int heartbeatTicks,
      Duration requestTimeout,
      int inboxCapacity,
      long inboxBytes,
      int maxCommandBytes,
      long snapshotEvery,
      long trailingEntries,
      int loops,
      boolean logOnLoop,
      boolean applyOnLoop,
      long seed,
      boolean preVote,
      boolean checkQuorum,
      int maxBytesPerAppend,
      long maxUncommittedBytes,
      long entryCacheBytes,
      long snapshotEveryBytes,
      long trailingBytes,
      int applyThreads,
      int sleepAfterTicks,
      boolean balanceLeaders,
      int diskStallTicks,
      int maxInflightAppends,
      long maxInflightBytes,
      long checkpointBytesPerSecond,
      boolean repair,
      long scrubBytesPerSecond,
      boolean strict,
      Duration stateCheckInterval,
      int automaticSkipsPerMinute,
      Duration earlyStateCheckInterval,
      String zone,
      List<String> leaderZones) {
    this(
        tick,
        electionTicks,
        heartbeatTicks,
        requestTimeout,
        inboxCapacity,
        inboxBytes,
        maxCommandBytes,
        snapshotEvery,
        trailingEntries,
        loops,
        logOnLoop,
        applyOnLoop,
        seed,
        preVote,
        checkQuorum,
        maxBytesPerAppend,
        maxUncommittedBytes,
        entryCacheBytes,
        snapshotEveryBytes,
        trailingBytes,
        applyThreads,
        sleepAfterTicks,
        balanceLeaders,
        diskStallTicks,
        maxInflightAppends,
        maxInflightBytes,
        checkpointBytesPerSecond,
        repair,
        scrubBytesPerSecond,
        strict,
        stateCheckInterval,
        automaticSkipsPerMinute,
        earlyStateCheckInterval,
        zone,
        leaderZones,
        Map.of());
  }

  /**
   * Settings with the defaults for the components from {@code zone} on.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions(
      Duration tick,
      int electionTicks,
      int heartbeatTicks,
      Duration requestTimeout,
      int inboxCapacity,
      long inboxBytes,
      int maxCommandBytes,
      long snapshotEvery,
      long trailingEntries,
      int loops,
      boolean logOnLoop,
      boolean applyOnLoop,
      long seed,
      boolean preVote,
      boolean checkQuorum,
      int maxBytesPerAppend,
      long maxUncommittedBytes,
      long entryCacheBytes,
      long snapshotEveryBytes,
      long trailingBytes,
      int applyThreads,
      int sleepAfterTicks,
      boolean balanceLeaders,
      int diskStallTicks,
      int maxInflightAppends,
      long maxInflightBytes,
      long checkpointBytesPerSecond,
      boolean repair,
      long scrubBytesPerSecond,
      boolean strict,
      Duration stateCheckInterval,
      int automaticSkipsPerMinute,
      Duration earlyStateCheckInterval) {
    this(
        tick,
        electionTicks,
        heartbeatTicks,
        requestTimeout,
        inboxCapacity,
        inboxBytes,
        maxCommandBytes,
        snapshotEvery,
        trailingEntries,
        loops,
        logOnLoop,
        applyOnLoop,
        seed,
        preVote,
        checkQuorum,
        maxBytesPerAppend,
        maxUncommittedBytes,
        entryCacheBytes,
        snapshotEveryBytes,
        trailingBytes,
        applyThreads,
        sleepAfterTicks,
        balanceLeaders,
        diskStallTicks,
        maxInflightAppends,
        maxInflightBytes,
        checkpointBytesPerSecond,
        repair,
        scrubBytesPerSecond,
        strict,
        stateCheckInterval,
        automaticSkipsPerMinute,
        earlyStateCheckInterval,
        "",
        List.of());
  }

  /**
   * Settings with the defaults for the components from {@code earlyStateCheckInterval} on.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions(
      Duration tick,
      int electionTicks,
      int heartbeatTicks,
      Duration requestTimeout,
      int inboxCapacity,
      long inboxBytes,
      int maxCommandBytes,
      long snapshotEvery,
      long trailingEntries,
      int loops,
      boolean logOnLoop,
      boolean applyOnLoop,
      long seed,
      boolean preVote,
      boolean checkQuorum,
      int maxBytesPerAppend,
      long maxUncommittedBytes,
      long entryCacheBytes,
      long snapshotEveryBytes,
      long trailingBytes,
      int applyThreads,
      int sleepAfterTicks,
      boolean balanceLeaders,
      int diskStallTicks,
      int maxInflightAppends,
      long maxInflightBytes,
      long checkpointBytesPerSecond,
      boolean repair,
      long scrubBytesPerSecond,
      boolean strict,
      Duration stateCheckInterval,
      int automaticSkipsPerMinute) {
    this(
        tick,
        electionTicks,
        heartbeatTicks,
        requestTimeout,
        inboxCapacity,
        inboxBytes,
        maxCommandBytes,
        snapshotEvery,
        trailingEntries,
        loops,
        logOnLoop,
        applyOnLoop,
        seed,
        preVote,
        checkQuorum,
        maxBytesPerAppend,
        maxUncommittedBytes,
        entryCacheBytes,
        snapshotEveryBytes,
        trailingBytes,
        applyThreads,
        sleepAfterTicks,
        balanceLeaders,
        diskStallTicks,
        maxInflightAppends,
        maxInflightBytes,
        checkpointBytesPerSecond,
        repair,
        scrubBytesPerSecond,
        strict,
        stateCheckInterval,
        automaticSkipsPerMinute,
        DEFAULT_CHECK_INTERVAL.equals(stateCheckInterval)
            ? DEFAULT_EARLY_CHECK_INTERVAL
            : Duration.ZERO);
  }

  /**
   * Settings with the defaults for the components from {@code automaticSkipsPerMinute} on.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions(
      Duration tick,
      int electionTicks,
      int heartbeatTicks,
      Duration requestTimeout,
      int inboxCapacity,
      long inboxBytes,
      int maxCommandBytes,
      long snapshotEvery,
      long trailingEntries,
      int loops,
      boolean logOnLoop,
      boolean applyOnLoop,
      long seed,
      boolean preVote,
      boolean checkQuorum,
      int maxBytesPerAppend,
      long maxUncommittedBytes,
      long entryCacheBytes,
      long snapshotEveryBytes,
      long trailingBytes,
      int applyThreads,
      int sleepAfterTicks,
      boolean balanceLeaders,
      int diskStallTicks,
      int maxInflightAppends,
      long maxInflightBytes,
      long checkpointBytesPerSecond,
      boolean repair,
      long scrubBytesPerSecond,
      boolean strict,
      Duration stateCheckInterval) {
    this(
        tick,
        electionTicks,
        heartbeatTicks,
        requestTimeout,
        inboxCapacity,
        inboxBytes,
        maxCommandBytes,
        snapshotEvery,
        trailingEntries,
        loops,
        logOnLoop,
        applyOnLoop,
        seed,
        preVote,
        checkQuorum,
        maxBytesPerAppend,
        maxUncommittedBytes,
        entryCacheBytes,
        snapshotEveryBytes,
        trailingBytes,
        applyThreads,
        sleepAfterTicks,
        balanceLeaders,
        diskStallTicks,
        maxInflightAppends,
        maxInflightBytes,
        checkpointBytesPerSecond,
        repair,
        scrubBytesPerSecond,
        strict,
        stateCheckInterval,
        0);
  }

  /**
   * Settings with the defaults for the components from {@code strict} on.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions(
      Duration tick,
      int electionTicks,
      int heartbeatTicks,
      Duration requestTimeout,
      int inboxCapacity,
      long inboxBytes,
      int maxCommandBytes,
      long snapshotEvery,
      long trailingEntries,
      int loops,
      boolean logOnLoop,
      boolean applyOnLoop,
      long seed,
      boolean preVote,
      boolean checkQuorum,
      int maxBytesPerAppend,
      long maxUncommittedBytes,
      long entryCacheBytes,
      long snapshotEveryBytes,
      long trailingBytes,
      int applyThreads,
      int sleepAfterTicks,
      boolean balanceLeaders,
      int diskStallTicks,
      int maxInflightAppends,
      long maxInflightBytes,
      long checkpointBytesPerSecond,
      boolean repair,
      long scrubBytesPerSecond) {
    this(
        tick,
        electionTicks,
        heartbeatTicks,
        requestTimeout,
        inboxCapacity,
        inboxBytes,
        maxCommandBytes,
        snapshotEvery,
        trailingEntries,
        loops,
        logOnLoop,
        applyOnLoop,
        seed,
        preVote,
        checkQuorum,
        maxBytesPerAppend,
        maxUncommittedBytes,
        entryCacheBytes,
        snapshotEveryBytes,
        trailingBytes,
        applyThreads,
        sleepAfterTicks,
        balanceLeaders,
        diskStallTicks,
        maxInflightAppends,
        maxInflightBytes,
        checkpointBytesPerSecond,
        repair,
        scrubBytesPerSecond,
        true,
        DEFAULT_CHECK_INTERVAL);
  }

  /**
   * Settings with the defaults for the components from {@code snapshotEveryBytes} on.
   *
   * @deprecated use {@link #builder()}, which names each setting and has defaults
   */
  @Deprecated
  public NodeOptions(
      Duration tick,
      int electionTicks,
      int heartbeatTicks,
      Duration requestTimeout,
      int inboxCapacity,
      long inboxBytes,
      int maxCommandBytes,
      long snapshotEvery,
      long trailingEntries,
      int loops,
      boolean logOnLoop,
      boolean applyOnLoop,
      long seed,
      boolean preVote,
      boolean checkQuorum,
      int maxBytesPerAppend,
      long maxUncommittedBytes,
      long entryCacheBytes) {
    this(
        tick,
        electionTicks,
        heartbeatTicks,
        requestTimeout,
        inboxCapacity,
        inboxBytes,
        maxCommandBytes,
        snapshotEvery,
        trailingEntries,
        loops,
        logOnLoop,
        applyOnLoop,
        seed,
        preVote,
        checkQuorum,
        maxBytesPerAppend,
        maxUncommittedBytes,
        entryCacheBytes,
        DEFAULT_SNAPSHOT_EVERY_BYTES,
        DEFAULT_TRAILING_BYTES,
        DEFAULT_APPLY_THREADS,
        DEFAULT_SLEEP_AFTER_TICKS,
        DEFAULT_BALANCE_LEADERS,
        DEFAULT_DISK_STALL_TICKS,
        DEFAULT_MAX_INFLIGHT_APPENDS,
        DEFAULT_MAX_INFLIGHT_BYTES,
        0,
        true,
        DEFAULT_SCRUB_BYTES_PER_SECOND);
  }

  private static void requireAtLeast(String option, long value, long least) {
    require(
        value >= least,
        option,
        option + " must be at least " + least + " (" + option + "=" + value + ")");
  }

  private static <T extends Comparable<T>> void requireAtLeast(
      String option, T value, String other, T least) {
    require(
        value.compareTo(least) >= 0,
        option,
        option
            + " must be at least "
            + other
            + " ("
            + option
            + "="
            + value
            + ", "
            + other
            + "="
            + least
            + ")");
  }

  private static void require(boolean holds, String option, String rule) {
    if (!holds) {
      throw new InvalidOptionException(option, rule);
    }
  }

  /** A builder that starts from the defaults. */
  public static Builder builder() {
    return new Builder();
  }

  /** A builder that starts from these. */
  Builder toBuilder() {
    Builder builder = new Builder();
    builder.tick = tick;
    builder.electionTicks = electionTicks;
    builder.heartbeatTicks = heartbeatTicks;
    builder.requestTimeout = requestTimeout;
    builder.inboxCapacity = inboxCapacity;
    builder.inboxBytes = inboxBytes;
    builder.maxCommandBytes = maxCommandBytes;
    builder.snapshotEvery = snapshotEvery;
    builder.trailingEntries = trailingEntries;
    builder.loops = loops;
    builder.logOnLoop = logOnLoop;
    builder.applyOnLoop = applyOnLoop;
    builder.seed = seed;
    builder.preVote = preVote;
    builder.checkQuorum = checkQuorum;
    builder.maxBytesPerAppend = maxBytesPerAppend;
    builder.maxUncommittedBytes = maxUncommittedBytes;
    builder.entryCacheBytes = entryCacheBytes;
    builder.snapshotEveryBytes = snapshotEveryBytes;
    builder.trailingBytes = trailingBytes;
    builder.applyThreads = applyThreads;
    builder.sleepAfterTicks = sleepAfterTicks;
    builder.balanceLeaders = balanceLeaders;
    builder.diskStallTicks = diskStallTicks;
    builder.maxInflightAppends = maxInflightAppends;
    builder.maxInflightBytes = maxInflightBytes;
    builder.checkpointBytesPerSecond = checkpointBytesPerSecond;
    builder.repair = repair;
    builder.scrubBytesPerSecond = scrubBytesPerSecond;
    builder.strict = strict;
    builder.stateCheckInterval = stateCheckInterval;
    builder.earlyStateCheckInterval = earlyStateCheckInterval;
    builder.automaticSkipsPerMinute = automaticSkipsPerMinute;
    builder.zone = zone;
    builder.leaderZones = leaderZones;
    builder.extras.putAll(extras);

    return builder;
  }

  /** Collects settings. */
  public static final class Builder {
    private Duration tick = Duration.ofMillis(100);
    private int electionTicks = 10;
    private int heartbeatTicks = 1;
    private Duration requestTimeout = Duration.ofSeconds(5);
    private int inboxCapacity = 16_384;
    private long inboxBytes = 64L << 20;
    private int maxCommandBytes = 4 << 20;
    private long snapshotEvery = 100_000;
    private long trailingEntries = 10_000;
    private int loops = 1;
    private boolean logOnLoop;
    private boolean applyOnLoop;
    private long seed = 1;
    private boolean preVote = true;
    private boolean checkQuorum = true;
    private int maxBytesPerAppend = 1 << 20;
    private long maxUncommittedBytes = 64L << 20;
    private long entryCacheBytes = 64L << 20;
    private long snapshotEveryBytes = DEFAULT_SNAPSHOT_EVERY_BYTES;
    private long trailingBytes = DEFAULT_TRAILING_BYTES;
    private int applyThreads = DEFAULT_APPLY_THREADS;
    private int sleepAfterTicks = DEFAULT_SLEEP_AFTER_TICKS;
    private boolean balanceLeaders = DEFAULT_BALANCE_LEADERS;
    private int diskStallTicks = DEFAULT_DISK_STALL_TICKS;
    private int maxInflightAppends = DEFAULT_MAX_INFLIGHT_APPENDS;
    private long maxInflightBytes = DEFAULT_MAX_INFLIGHT_BYTES;
    private long checkpointBytesPerSecond;
    private boolean repair = true;
    private long scrubBytesPerSecond = DEFAULT_SCRUB_BYTES_PER_SECOND;
    private boolean strict = true;
    private Duration stateCheckInterval = DEFAULT_CHECK_INTERVAL;
    private Duration earlyStateCheckInterval = DEFAULT_EARLY_CHECK_INTERVAL;
    private int automaticSkipsPerMinute;
    private String zone = "";
    private List<String> leaderZones = List.of();
    private final Map<String, Object> extras = new TreeMap<>();

    private Builder() {}

    /**
     * Turns on what needs your consent: 4 {@code applyThreads}, so that whatever your state
     * machines share must be thread-safe, and {@linkplain NodeOptions#adoptStrictMode strict mode}
     * for a cluster that began without it. A number of threads that was already changed stays, as
     * does {@code applyOnLoop}, and later calls override each option.
     */
    public Builder preset() {
      if (applyThreads == DEFAULT_APPLY_THREADS && !applyOnLoop) {
        applyThreads = 4;
      }
      return strict(true);
    }

    /** See {@link NodeOptions#strict()}. Also sets {@link NodeOptions#adoptStrictMode()}. */
    public Builder strict(boolean strict) {
      this.strict = strict;
      extras.put(ADOPT_STRICT_MODE.name, strict);
      return this;
    }

    /**
     * See {@link NodeOptions#stateCheckInterval()}. Also turns early checks off; to have both, call
     * {@link #earlyStateCheckInterval} afterwards.
     */
    public Builder stateCheckInterval(Duration stateCheckInterval) {
      this.stateCheckInterval = stateCheckInterval;
      return earlyStateCheckInterval(Duration.ZERO);
    }

    /** See {@link NodeOptions#earlyStateCheckInterval()}. */
    public Builder earlyStateCheckInterval(Duration earlyStateCheckInterval) {
      this.earlyStateCheckInterval = earlyStateCheckInterval;
      return this;
    }

    /** See {@link NodeOptions#automaticSkipsPerMinute()}. */
    public Builder automaticSkipsPerMinute(int automaticSkipsPerMinute) {
      this.automaticSkipsPerMinute = automaticSkipsPerMinute;
      return this;
    }

    /** See {@link NodeOptions#zone()}. */
    public Builder zone(String zone) {
      this.zone = zone;
      return this;
    }

    /** See {@link NodeOptions#leaderZones()}. */
    public Builder leaderZones(List<String> leaderZones) {
      this.leaderZones = leaderZones;
      return this;
    }

    /** See {@link NodeOptions#slowThreshold()}. */
    public Builder slowThreshold(Duration slowThreshold) {
      extras.put(SLOW_THRESHOLD.name, slowThreshold);
      return this;
    }

    /** See {@link NodeOptions#maxQueryTime()}. */
    public Builder maxQueryTime(Duration maxQueryTime) {
      extras.put(MAX_QUERY_TIME.name, maxQueryTime);
      return this;
    }

    /** See {@link NodeOptions#maxQueryRows()}. */
    public Builder maxQueryRows(long maxQueryRows) {
      extras.put(MAX_QUERY_ROWS.name, maxQueryRows);
      return this;
    }

    /** See {@link NodeOptions#maxReportTime()}. */
    public Builder maxReportTime(Duration maxReportTime) {
      extras.put(MAX_REPORT_TIME.name, maxReportTime);
      return this;
    }

    /** See {@link NodeOptions#replaceAfter()}. */
    public Builder replaceAfter(Duration replaceAfter) {
      extras.put(REPLACE_AFTER.name, replaceAfter);
      return this;
    }

    /** See {@link NodeOptions#acceptRelease()}. */
    public Builder acceptRelease(String hash) {
      extras.put(ACCEPT_RELEASE.name, hash);
      return this;
    }

    /** See {@link NodeOptions#checkRelease()}. */
    public Builder checkRelease(boolean checkRelease) {
      extras.put(CHECK_RELEASE.name, checkRelease);
      return this;
    }

    /** See {@link NodeOptions#tracer()}. */
    public Builder tracer(CallTracer tracer) {
      extras.put(TRACER.name, tracer);
      return this;
    }

    public Builder tick(Duration tick) {
      this.tick = tick;
      return this;
    }

    public Builder electionTicks(int electionTicks) {
      this.electionTicks = electionTicks;
      return this;
    }

    public Builder heartbeatTicks(int heartbeatTicks) {
      this.heartbeatTicks = heartbeatTicks;
      return this;
    }

    public Builder requestTimeout(Duration requestTimeout) {
      this.requestTimeout = requestTimeout;
      return this;
    }

    public Builder inboxCapacity(int inboxCapacity) {
      this.inboxCapacity = inboxCapacity;
      return this;
    }

    public Builder inboxBytes(long inboxBytes) {
      this.inboxBytes = inboxBytes;
      return this;
    }

    public Builder maxCommandBytes(int maxCommandBytes) {
      this.maxCommandBytes = maxCommandBytes;
      return this;
    }

    public Builder snapshotEvery(long snapshotEvery) {
      this.snapshotEvery = snapshotEvery;
      return this;
    }

    public Builder trailingEntries(long trailingEntries) {
      this.trailingEntries = trailingEntries;
      return this;
    }

    /** See {@link NodeOptions#snapshotEveryBytes()}. In bytes, at least 1; default 64 MiB. */
    public Builder snapshotEveryBytes(long snapshotEveryBytes) {
      this.snapshotEveryBytes = snapshotEveryBytes;
      return this;
    }

    /** See {@link NodeOptions#trailingBytes()}. In bytes, at least 0; default 16 MiB. */
    public Builder trailingBytes(long trailingBytes) {
      this.trailingBytes = trailingBytes;
      return this;
    }

    /** See {@link NodeOptions#applyThreads()}. */
    public Builder applyThreads(int applyThreads) {
      this.applyThreads = applyThreads;
      return this;
    }

    /** See {@link NodeOptions#sleepAfterTicks()}. */
    public Builder sleepAfterTicks(int sleepAfterTicks) {
      this.sleepAfterTicks = sleepAfterTicks;
      return this;
    }

    /** See {@link NodeOptions#balanceLeaders()}. */
    public Builder balanceLeaders(boolean balanceLeaders) {
      this.balanceLeaders = balanceLeaders;
      return this;
    }

    /** See {@link NodeOptions#diskStallTicks()}. */
    public Builder diskStallTicks(int diskStallTicks) {
      this.diskStallTicks = diskStallTicks;
      return this;
    }

    /** See {@link NodeOptions#maxInflightAppends()}. */
    public Builder maxInflightAppends(int maxInflightAppends) {
      this.maxInflightAppends = maxInflightAppends;
      return this;
    }

    /** See {@link NodeOptions#checkpointBytesPerSecond()}. */
    public Builder checkpointBytesPerSecond(long checkpointBytesPerSecond) {
      this.checkpointBytesPerSecond = checkpointBytesPerSecond;
      return this;
    }

    /** See {@link NodeOptions#repair()}. */
    public Builder repair(boolean repair) {
      this.repair = repair;
      return this;
    }

    /** See {@link NodeOptions#scrubBytesPerSecond()}. */
    public Builder scrubBytesPerSecond(long scrubBytesPerSecond) {
      this.scrubBytesPerSecond = scrubBytesPerSecond;
      return this;
    }

    /** See {@link NodeOptions#maxInflightBytes()}. */
    public Builder maxInflightBytes(long maxInflightBytes) {
      this.maxInflightBytes = maxInflightBytes;
      return this;
    }

    public Builder loops(int loops) {
      this.loops = loops;
      return this;
    }

    public Builder logOnLoop(boolean logOnLoop) {
      this.logOnLoop = logOnLoop;
      return this;
    }

    public Builder applyOnLoop(boolean applyOnLoop) {
      this.applyOnLoop = applyOnLoop;
      return this;
    }

    public Builder seed(long seed) {
      this.seed = seed;
      return this;
    }

    public Builder preVote(boolean preVote) {
      this.preVote = preVote;
      return this;
    }

    public Builder checkQuorum(boolean checkQuorum) {
      this.checkQuorum = checkQuorum;
      return this;
    }

    public Builder maxBytesPerAppend(int maxBytesPerAppend) {
      this.maxBytesPerAppend = maxBytesPerAppend;
      return this;
    }

    public Builder maxUncommittedBytes(long maxUncommittedBytes) {
      this.maxUncommittedBytes = maxUncommittedBytes;
      return this;
    }

    public Builder entryCacheBytes(long entryCacheBytes) {
      this.entryCacheBytes = entryCacheBytes;
      return this;
    }

    /**
     * The settings.
     *
     * @throws IllegalArgumentException naming the option, its value and the limit that it breaks
     */
    public NodeOptions build() {
      return new NodeOptions(
          tick,
          electionTicks,
          heartbeatTicks,
          requestTimeout,
          inboxCapacity,
          inboxBytes,
          maxCommandBytes,
          snapshotEvery,
          trailingEntries,
          loops,
          logOnLoop,
          applyOnLoop,
          seed,
          preVote,
          checkQuorum,
          maxBytesPerAppend,
          maxUncommittedBytes,
          entryCacheBytes,
          snapshotEveryBytes,
          trailingBytes,
          applyThreads,
          sleepAfterTicks,
          balanceLeaders,
          diskStallTicks,
          maxInflightAppends,
          maxInflightBytes,
          checkpointBytesPerSecond,
          repair,
          scrubBytesPerSecond,
          strict,
          stateCheckInterval,
          automaticSkipsPerMinute,
          earlyStateCheckInterval,
          zone,
          leaderZones,
          extras);
    }
  }
}
