// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The flags of etcd 3.4 to 3.7 that a member does not implement, and its own that have no effect.
 * Each is either ignored with one log line, or refused. A flag that affects security, durability or
 * which data is used must be refused. To implement one, declare a picocli option and delete it
 * here.
 *
 * <p>Names have no dashes in front and no {@code experimental-} prefix. A boolean ends in "?".
 */
@NullMarked
public final class EtcdFlags {
  /** The spellings of false. */
  private static final String FALSE = "(?i)false|f|0";

  /**
   * One flag.
   *
   * @param name such as {@code max-wals}
   * @param isBoolean whether it may be given without a value
   * @param harmless null if the flag is ignored; otherwise it is refused unless its value matches
   *     this regular expression, which covers etcd's default
   * @param reason why it is ignored or refused
   */
  public record Row(String name, boolean isBoolean, @Nullable String harmless, String reason) {}

  /** All of them. */
  public static final List<Row> ROWS =
      Stream.of(
              ignored(
                  "backend-batch-interval backend-batch-limit backend-bbolt-freelist-type"
                      + " bootstrap-defrag-threshold-megabytes compaction-batch-limit"
                      + " compaction-sleep-interval memory-mlock? stop-grpc-service-on-defrag?"
                      + " txn-mode-write-with-shared-buffer?",
                  "the store is in memory and has no bbolt file"),
              ignored("max-snapshots max-wals", "files are deleted once a snapshot replaces them"),
              ignored("next-cluster-version-compatible?", "feature levels govern upgrades"),
              ignored("pre-vote?", "pre-vote is always on"),
              ignored("require-all-founders?", "the first election always needs all founders"),
              ignored(
                  "initial-election-tick-advance? raft-read-timeout raft-write-timeout"
                      + " downgrade-check-time wait-cluster-ready-timeout",
                  "the member has no such timer"),
              ignored(
                  "socket-reuse-address? socket-reuse-port?",
                  "a port can be bound again at once, but not shared"),
              ignored(
                  "logger log-format log-output log-package-levels debug? enable-log-rotation?"
                      + " log-rotation-config-json warning-apply-duration"
                      + " warning-unary-request-duration",
                  "the log is plain text, is not rotated, and obeys --log-level and --log-outputs"),
              ignored("metrics", "the set of metrics is fixed"),
              ignored("enable-pprof?", "profile the JVM with Java Flight Recorder"),
              ignored(
                  "enable-distributed-tracing? distributed-tracing-address"
                      + " distributed-tracing-instance-id distributed-tracing-sampling-rate"
                      + " distributed-tracing-service-name",
                  "the member exports no traces"),
              ignored(
                  "enable-v2? enable-v2v3 v2-deprecation proxy-dial-timeout proxy-failure-wait"
                      + " proxy-read-timeout proxy-refresh-interval proxy-write-timeout",
                  "the v2 API and its proxy are not served"),
              ignored(
                  "discovery-fallback discovery-proxy discovery-srv-name discovery-dial-timeout"
                      + " discovery-request-timeout discovery-keepalive-time"
                      + " discovery-keepalive-timeout",
                  "discovery is not used"),
              refused(
                  "discovery discovery-srv discovery-token discovery-endpoints discovery-cacert"
                      + " discovery-cert discovery-key discovery-user discovery-password",
                  "",
                  "there is no discovery; list the members in --initial-cluster"),
              refused("discovery-insecure-transport?", "(?i)true|t|1", "there is no discovery"),
              refused("discovery-insecure-skip-tls-verify?", FALSE, "there is no discovery"),
              refused("wal-dir", "", "the log is kept in --data-dir; put that on the log's disk"),
              refused("unsafe-no-fsync?", FALSE, "every write is synced before it is acknowledged"),
              refused("proxy", "off", "the member would serve its own data; it cannot be a proxy"),
              refused("ca-file", "", "clients would not be verified; use --trusted-ca-file"),
              refused("peer-ca-file", "", "the file would not be read; use --peer-trusted-ca-file"))
          .flatMap(rows -> rows)
          .toList();

  private EtcdFlags() {}

  private static Stream<Row> ignored(String names, String reason) {
    return rows(names, null, reason);
  }

  private static Stream<Row> refused(String names, String harmless, String reason) {
    return rows(names, harmless, reason);
  }

  private static Stream<Row> rows(String names, @Nullable String harmless, String reason) {
    return Stream.of(names.split(" "))
        .map(name -> new Row(name.replace("?", ""), name.endsWith("?"), harmless, reason));
  }
}
