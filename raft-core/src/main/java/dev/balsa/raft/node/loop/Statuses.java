// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Adds what only the host knows to the core's {@link Status}. */
@NullMarked
final class Statuses {
  private Statuses() {}

  static Status withSnapshotFailures(Status status, int failures) {
    return failures == 0
        ? status
        : copy(
            status,
            status.role(),
            status.leader(),
            status.transferee(),
            status.progress(),
            failures,
            "");
  }

  static Status withConflict(Status status, String conflict) {
    return conflict.isEmpty()
        ? status
        : copy(
            status,
            status.role(),
            status.leader(),
            status.transferee(),
            status.progress(),
            status.snapshotFailures(),
            conflict);
  }

  /** A member that has stopped or failed does not lead, and no longer knows who does. */
  static Status stopped(Status status) {
    RoleType role = RoleType.FOLLOWER;
    return copy(status, role, 0, 0, List.of(), status.snapshotFailures(), "");
  }

  private static Status copy(
      Status status,
      RoleType role,
      long leader,
      long transferee,
      List<Status.PeerProgress> progress,
      int snapshotFailures,
      String conflict) {
    return new Status(
        status.self(),
        status.group(),
        role,
        leader,
        status.hardState(),
        status.last(),
        status.durableIndex(),
        status.appliedIndex(),
        status.firstIndex(),
        status.snapshotIndex(),
        status.storageFull(),
        status.diskStalled(),
        transferee,
        status.membership(),
        progress,
        snapshotFailures,
        conflict);
  }
}
