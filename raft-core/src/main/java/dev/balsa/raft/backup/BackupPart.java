// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import dev.balsa.raft.lease.LeaseReads;
import java.io.IOException;
import java.io.StringReader;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Describes one group's part of a backup. Immutable.
 *
 * @param group the group's id
 * @param clusterId the cluster that it was taken from
 * @param index the log index that the state stands for
 * @param takenAt the wall clock of the member that took it
 * @param featureLevel the group's feature level
 * @param applicationVersion the group's application version
 * @param leaseReads the group's lease settings
 * @param isDurable whether the files are a database's checkpoint, and not one snapshot
 * @param files the number of files, at most 100,000
 * @param bytes the sum of their sizes
 * @param shards only for a catalog: the shards that the backup must hold too, ascending
 * @param omitted only for a catalog: its shards that were left out on request, ascending
 * @param source whose data it is
 * @param foundingId the id of the group's founding, which differs between two restores of one
 *     backup; 0 if it is unknown, as in backups of earlier releases
 * @param lastEntries identifies the log entries up to {@code index}, so that a rewind can refuse a
 *     backup of another history; empty if they are unknown, as in backups of earlier releases
 */
@NullMarked
public record BackupPart(
    long group,
    long clusterId,
    long index,
    Instant takenAt,
    int featureLevel,
    int applicationVersion,
    LeaseReads leaseReads,
    boolean isDurable,
    int files,
    long bytes,
    Optional<List<Long>> shards,
    List<Long> omitted,
    Source source,
    long foundingId,
    String lastEntries) {
  /**
   * Whose data a part holds. An id is 0 if it is unknown, as in backups of earlier releases.
   *
   * @param service identifies the service: the origin of its catalog, or of its only group
   * @param origin identifies this group's data; see {@code Membership.originId}
   * @param isPermanent whether restores and forced recoveries keep the ids, as they do from feature
   *     level 4
   */
  public record Source(long service, long origin, boolean isPermanent) {
    /** That of a part without ids. */
    public static final Source UNKNOWN = new Source(0, 0, false);

    /** The service id in hexadecimal, or {@code unknown}. */
    public String serviceText() {
      return service == 0 ? "unknown" : "%016x".formatted(service);
    }
  }

  /** The name of the only file of a part that is not durable. */
  public static final String SNAPSHOT = "snapshot";

  private static final int MAX_FILES = 100_000;

  private static final Pattern LAST_ENTRIES = Pattern.compile("[ -~&&[^\\\\]]{0,4096}");

  /** Leaves the restored log room to grow. */
  private static final long MAX_INDEX = 1L << 62;

  /**
   * Checks the ranges.
   *
   * @throws IllegalArgumentException if a value is outside its range
   */
  public BackupPart {
    shards = shards.map(List::copyOf);
    omitted = List.copyOf(omitted);
    if (index < 0 || index > MAX_INDEX || featureLevel < 0 || applicationVersion < 1 || bytes < 0) {
      throw new IllegalArgumentException(
          "group %s has an impossible index %s, feature level %s, version %s or size %s"
              .formatted(group, index, featureLevel, applicationVersion, bytes));
    }
    if (isDurable ? files < 0 || files > MAX_FILES : files != 1) {
      throw new IllegalArgumentException(
          "group %s has %s files; a snapshot is 1, and a checkpoint has at most %s"
              .formatted(group, files, MAX_FILES));
    }
    if (!LAST_ENTRIES.matcher(lastEntries).matches()) {
      throw new IllegalArgumentException(
          "lastEntries must be at most 4,096 printable ASCII characters, without a backslash");
    }
  }

  /** The same with this source. */
  public BackupPart withSource(Source next) {
    return with(shards, omitted, next);
  }

  BackupPart with(Optional<List<Long>> shards, List<Long> omitted, Source source) {
    return new BackupPart(
        group,
        clusterId,
        index,
        takenAt,
        featureLevel,
        applicationVersion,
        leaseReads,
        isDurable,
        files,
        bytes,
        shards,
        omitted,
        source,
        foundingId,
        lastEntries);
  }

  String encode() {
    return """
        group=%s
        cluster=%s
        index=%s
        taken-at=%s
        feature-level=%s
        application-version=%s
        lease-nanos=%s
        lease-drift=%s
        durable=%s
        files=%s
        bytes=%s
        """
            .formatted(
                Long.toUnsignedString(group),
                Long.toHexString(clusterId),
                index,
                takenAt,
                featureLevel,
                applicationVersion,
                leaseReads.lengthNanos(),
                leaseReads.maxClockDrift(),
                isDurable,
                files,
                bytes)
        + shards.map(ids -> line("shards", ids)).orElse("")
        + (omitted.isEmpty() ? "" : line("omitted", omitted))
        + (foundingId == 0 ? "" : "founding=%x\n".formatted(foundingId))
        + (lastEntries.isEmpty() ? "" : "last-entries=" + lastEntries + "\n")
        + (source.equals(Source.UNKNOWN)
            ? ""
            : "service=%x\norigin=%x\npermanent=%s\n"
                .formatted(source.service, source.origin, source.isPermanent));
  }

  private static String line(String key, List<Long> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(",", key + "=", "\n"));
  }

  static BackupPart decode(String text) throws IOException {
    try {
      Properties values = new Properties();
      values.load(new StringReader(text));
      UnaryOperator<String> value = key -> values.getProperty(key, "");
      return new BackupPart(
          Long.parseUnsignedLong(value.apply("group")),
          Long.parseUnsignedLong(value.apply("cluster"), 16),
          Long.parseLong(value.apply("index")),
          Instant.parse(value.apply("taken-at")),
          Integer.parseInt(value.apply("feature-level")),
          Integer.parseInt(value.apply("application-version")),
          new LeaseReads(
              Long.parseLong(value.apply("lease-nanos")),
              Double.parseDouble(value.apply("lease-drift"))),
          Boolean.parseBoolean(value.apply("durable")),
          Integer.parseInt(value.apply("files")),
          Long.parseLong(value.apply("bytes")),
          Optional.ofNullable(values.getProperty("shards")).map(BackupPart::ids),
          ids(value.apply("omitted")),
          new Source(
              Long.parseUnsignedLong(values.getProperty("service", "0"), 16),
              Long.parseUnsignedLong(values.getProperty("origin", "0"), 16),
              Boolean.parseBoolean(value.apply("permanent"))),
          Long.parseUnsignedLong(values.getProperty("founding", "0"), 16),
          value.apply("last-entries"));
    } catch (IllegalArgumentException | DateTimeException e) {
      throw BackupException.corrupt(
          "a group's description is invalid (" + Layout.printable(e.getMessage()) + ")");
    }
  }

  private static List<Long> ids(String list) {
    return Pattern.compile(",")
        .splitAsStream(list)
        .filter(id -> !id.isEmpty())
        .map(Long::valueOf)
        .toList();
  }
}
