// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.release.ReleaseId;
import org.jspecify.annotations.NullMarked;

/** The release that a replica runs, and its application version. Immutable. */
@NullMarked
record RunningRelease(int version, ReleaseId id) {
  /** Of a replica that reports none. */
  static final RunningRelease NONE = new RunningRelease(0, ReleaseId.UNKNOWN);

  static RunningRelease of(ReplicaReport replica) {
    return replica.find(Evidence.RELEASE).orElse(NONE);
  }

  boolean fits(RunningRelease other) {
    return version == other.version && id.fits(other.id);
  }

  /** A replica that lags may be at an earlier version. */
  boolean differsFrom(RunningRelease other) {
    return version == other.version && !id.fits(other.id);
  }
}
