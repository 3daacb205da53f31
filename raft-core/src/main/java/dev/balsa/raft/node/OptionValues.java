// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.spi.InvalidOptionException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The values of {@link NodeOptions}, with their defaults and limits. A builder changes its own
 * instance, and the options that it builds keep a copy that nothing changes.
 */
@NullMarked
final class OptionValues implements Cloneable {
  private static final String NO_LEADER_ZONE = "none";
  private static final int MAX_SKIPS_PER_MINUTE = 1_000;
  private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

  Duration tick = Duration.ofMillis(100);
  int electionTicks = 10;
  int heartbeatTicks = 1;
  Duration requestTimeout = Duration.ofSeconds(5);
  int inboxCapacity = 16_384;
  long inboxBytes = 64L << 20;
  int maxCommandBytes = 4 << 20;
  long snapshotEvery = 100_000;
  long trailingEntries = 10_000;
  int loops = 1;
  boolean logOnLoop;
  boolean applyOnLoop;
  long seed = 1;
  boolean preVote = true;
  boolean checkQuorum = true;
  int maxBytesPerAppend = 1 << 20;
  long maxUncommittedBytes = 64L << 20;
  long entryCacheBytes = 64L << 20;
  long snapshotEveryBytes = 64L << 20;
  long trailingBytes = 16L << 20;
  int applyThreads = 1;
  int sleepAfterTicks = 20;
  boolean balanceLeaders;
  int diskStallTicks = -1;
  int maxInflightAppends = 512;
  long maxInflightBytes = 16L << 20;
  long checkpointBytesPerSecond;
  boolean repair = true;
  long scrubBytesPerSecond = 1L << 20;
  boolean strict = true;
  Duration stateCheckInterval = Duration.ofHours(6);
  Duration earlyStateCheckInterval = Duration.ofMinutes(1);
  int automaticSkipsPerMinute;
  String zone = "";
  List<String> leaderZones = List.of();
  Duration slowThreshold = Duration.ofMillis(100);
  Duration maxQueryTime = Duration.ZERO;
  long maxQueryRows;
  Duration maxReportTime = Duration.ofMinutes(5);
  Duration replaceAfter = Duration.ZERO;
  String acceptRelease = "";
  boolean checkRelease = true;
  boolean refuseWhenOdd = true;
  boolean adoptStrictMode;
  @Nullable CallTracer tracer;

  OptionValues copy() {
    try {
      return (OptionValues) clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  /** Checks the limits, and normalizes the names of zones. */
  void validate() {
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
    Objects.requireNonNull(slowThreshold, "slowThreshold");
    require(
        slowThreshold.compareTo(Duration.ofMillis(1)) >= 0
            && slowThreshold.compareTo(MAX_TIMEOUT) <= 0,
        "slowThreshold",
        "slowThreshold must be 1 ms to 365 days (slowThreshold=" + slowThreshold + ")");
    requireTimeLimit("maxQueryTime", maxQueryTime);
    requireTimeLimit("maxReportTime", maxReportTime);
    require(
        maxQueryRows >= 0,
        "maxQueryRows",
        "maxQueryRows must be positive, or 0 for no limit (maxQueryRows=" + maxQueryRows + ")");
    require(
        acceptRelease.matches("([0-9a-f]{16})?"),
        "acceptRelease",
        "acceptRelease must be the 16 hexadecimal digits that the refused start has printed (acceptRelease=%s)"
            .formatted(acceptRelease));
    requireInterval("replaceAfter", replaceAfter);
    if (!replaceAfter.isZero()) {
      // A replaced member that was only cut off still campaigns, and must not depose the leader.
      require(
          preVote && checkQuorum,
          "replaceAfter",
          "replaceAfter needs preVote and checkQuorum; turn both on, or set replaceAfter to 0");
      // An election can take two timeouts, during which healthy members are silent too.
      Duration least = tick.multipliedBy(3L * electionTicks);
      requireAtLeast("replaceAfter", replaceAfter, "3 election timeouts", least);
    }
  }

  private static void requireTimeLimit(String name, Duration limit) {
    Objects.requireNonNull(limit, name);
    require(
        !limit.isNegative() && limit.compareTo(MAX_TIMEOUT) <= 0,
        name,
        "%s must be up to 365 days, or 0 for no limit (%s=%s)".formatted(name, name, limit));
  }

  /** In lower case, because two spellings of one zone would make a group look zone-safe. */
  private static String zoneName(String option, String given) {
    try {
      return Member.of(1, "").withZone(given.toLowerCase(Locale.ROOT)).zone().orElse("");
    } catch (IllegalArgumentException e) {
      throw new InvalidOptionException(option, String.valueOf(e.getMessage()));
    }
  }

  private static void requireInterval(String option, Duration value) {
    Objects.requireNonNull(value, option);
    require(
        !value.isNegative() && value.compareTo(MAX_TIMEOUT) <= 0,
        option,
        option + " must be 0 (never) to 365 days (" + option + "=" + value + ")");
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

  /** All values by their names. By reflection, so that a new option cannot be forgotten. */
  SortedMap<String, @Nullable Object> byName() {
    SortedMap<String, @Nullable Object> all = new TreeMap<>();
    for (Field field : OptionValues.class.getDeclaredFields()) {
      try {
        if (!Modifier.isStatic(field.getModifiers())) {
          all.put(field.getName(), field.get(this));
        }
      } catch (IllegalAccessException e) {
        throw new LinkageError("a class can read its own fields", e);
      }
    }
    return all;
  }
}
