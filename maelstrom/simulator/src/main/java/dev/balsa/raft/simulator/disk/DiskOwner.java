// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.simulator.service.MachineOwner;
import java.util.List;

/** A member, as its disk sees it. */
public interface DiskOwner extends MachineOwner {
  long id();

  /** Whether the cluster could go on without it as well: only then its disk may be harmed. */
  boolean canBeSpared();

  /** Each holds a file open. */
  int snapshotsBeingSent();

  /** The indexes of this group's snapshots that it is sending. */
  List<Long> indexesBeingSent(long group);

  /** How many groups it may run beside the main one; each can have a snapshot file open. */
  int otherGroups();

  /** To be run at each write on behalf of this group's current run: it must not have stopped. */
  Runnable writeCheck(long group);

  /** Whether it runs with repair on. */
  boolean repairs();

  /** Its log was set aside, and it starts with an empty one and a new incarnation. */
  void onReplaced();
}
