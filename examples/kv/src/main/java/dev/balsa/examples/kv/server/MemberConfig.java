// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.auth.AuthConfig;
import dev.balsa.examples.kv.server.membership.Url;
import dev.balsa.examples.kv.settings.ServerOptions;
import dev.balsa.examples.kv.tls.TlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * All that a member is told when it starts; checked as a whole.
 *
 * @param cluster who it is, among whom
 * @param dataDirectory where it keeps its data
 * @param listenClientUrls where it listens for clients
 * @param advertiseClientUrls where clients are told to find it
 * @param listenPeerUrl where it listens for other members
 * @param listenMetricsUrls where it listens for monitoring, beside the client URLs
 * @param tls which of these have TLS
 * @param isJoining whether the cluster exists already, and has been told of this member
 * @param isClusterStated whether somebody has said who they are; if not, a directory that has data
 *     is taken as it is
 * @param heartbeat between a leader's heartbeats
 * @param election how long a follower waits for a leader
 * @param snapshotCount after how many entries a snapshot is taken
 * @param segmentBytes how large the files of the log are
 * @param quotaBytes how large the store may grow
 * @param watchProgress how long a watch that wants to be told of progress hears nothing
 * @param autoCompaction how much of the past is kept
 * @param corruptionCheck how often members compare their states, at most; zero for never
 * @param tokenLife how long the token is good that a user gets for a password; zero for as long as
 *     that is his password
 * @param snapshotBytes after how many bytes of entries a snapshot is taken
 * @param catchupEntries how many entries below a snapshot stay in the log
 * @param auth how tokens are issued and passwords hashed
 * @param options its limits, feature gates and further listeners
 */
public record MemberConfig(
    InitialCluster cluster,
    Path dataDirectory,
    List<String> listenClientUrls,
    List<String> advertiseClientUrls,
    String listenPeerUrl,
    List<String> listenMetricsUrls,
    TlsConfig tls,
    boolean isJoining,
    boolean isClusterStated,
    Duration heartbeat,
    Duration election,
    long snapshotCount,
    int segmentBytes,
    long quotaBytes,
    Duration watchProgress,
    AutoCompaction autoCompaction,
    Duration corruptionCheck,
    Duration tokenLife,
    long snapshotBytes,
    long catchupEntries,
    AuthConfig auth,
    ServerOptions options) {
  /** How many bytes of entries stay in the log below a snapshot. */
  long trailingBytes() {
    return snapshotBytes / 4;
  }

  /** The hosts in this member's URLs. */
  List<String> hosts() {
    return Stream.of(
            advertiseClientUrls,
            listenClientUrls,
            listenMetricsUrls,
            options.httpUrls(),
            List.of(listenPeerUrl),
            cluster.peerUrls().getOrDefault(name(), List.of()))
        .flatMap(List::stream)
        .filter(url -> url.startsWith("http"))
        .map(url -> Url.parse(url).host())
        .distinct()
        .toList();
  }

  /** Its name. */
  String name() {
    return cluster.self();
  }

  /** How long a request may take: an ordinary time, and two elections. */
  Duration requestTimeout() {
    return Duration.ofSeconds(5).plus(election.multipliedBy(2));
  }
}
