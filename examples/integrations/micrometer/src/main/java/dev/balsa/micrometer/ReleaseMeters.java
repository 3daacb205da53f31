// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.control.TypedControl;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The info metric. Its application version is known once a group has started, and 0 before. */
@NullMarked
final class ReleaseMeters extends TaggedMeters {
  private final Supplier<Stream<RaftNode<?>>> nodes;
  private long supportedVersion;

  ReleaseMeters(MeterSet parent, Supplier<Stream<RaftNode<?>>> nodes) {
    super(parent, "supported_application_version");
    this.nodes = nodes;
  }

  @Override
  Set<Long> ids() {
    if (supportedVersion == 0) {
      supportedVersion =
          nodes
              .get()
              .mapToInt(
                  node -> TypedControl.find(node).map(TypedControl::supportedVersion).orElse(1))
              .min()
              .orElse(0);
    }
    return Set.of(supportedVersion);
  }

  @Override
  void register(MeterSet meters, long id) {
    BalsaRelease release = BalsaRelease.CURRENT;
    // Micrometer's Prometheus registry keeps the suffix only if it follows a dot.
    meters.gauge(
        "build.info",
        "Always 1; the tags say what this host runs",
        () -> 1,
        "version",
        release.version(),
        "preview",
        release.preview(),
        "commit",
        release.commit());
  }
}
