// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A member's limits, feature gates and further listeners.
 *
 * @param limits what clients may ask for
 * @param keepAlive the pings on gRPC connections
 * @param http what the client port serves over HTTP
 * @param gates the feature gates that are on
 * @param httpUrls if there are any, HTTP is served there and the client URLs serve only gRPC
 * @param morePeerUrls where it listens for members besides the first peer URL
 * @param forceNewCluster whether its log becomes that of a new one-member cluster
 * @param revisionBump by how much the first start after a forced recovery raises the revision
 * @param autoRepair whether it repairs corrupt or lost data instead of stopping
 * @param scrubBytesPerSecond how fast it verifies its files in the background; 0 for never
 * @param maxLoopStall how long its event loop may be blocked until liveness fails; zero for ever
 * @param replaceAfter how long a voter may be silent until a learner replaces it; zero for ever
 */
@NullMarked
public record ServerOptions(
    Limits limits,
    KeepAlive keepAlive,
    HttpOptions http,
    Set<FeatureGate> gates,
    List<String> httpUrls,
    List<String> morePeerUrls,
    boolean forceNewCluster,
    long revisionBump,
    boolean autoRepair,
    long scrubBytesPerSecond,
    Duration maxLoopStall,
    Duration replaceAfter) {
  /**
   * How far a restore or a forced recovery raises the revision. It is a constant because each
   * member restores alone. It exceeds a day of 10,000 writes per second.
   */
  public static final long DEFAULT_REVISION_BUMP = 1_000_000_000;

  /** The options of a member without flags. */
  public static final ServerOptions DEFAULTS =
      new OptionFlags().check(List.of(), List.of(), warning -> {});

  /**
   * HTTP/2 pings. Zero disables each.
   *
   * @param minTime clients that ping more often are disconnected
   * @param interval the member pings a connection that has been silent this long
   * @param timeout and closes it after this long without an answer
   */
  public record KeepAlive(Duration minTime, Duration interval, Duration timeout) {}
}
