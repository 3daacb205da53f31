// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import org.jspecify.annotations.NullMarked;

/** What the restore of one founder has done. */
@NullMarked
public enum RestoreResult {
  /** The directories now hold the backup's state. */
  RESTORED,
  /** The same restore had finished earlier. Nothing was changed, and later writes remain. */
  UNCHANGED,
  /** The restored cluster already runs. This host stays empty, and its peers will repair it. */
  LEFT_FOR_REPAIR
}
