// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.NodeOptions;
import org.jspecify.annotations.NullMarked;

/**
 * Decides for which typed groups this host asks for strict mode.
 *
 * <p>A new cluster is strict. Strict mode changes what commands do, so a group that has run without
 * it changes only on the user's word, and a later group takes the mode of the groups that this host
 * has run. If they differ, it is strict.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class ClusterMode {
  private final boolean isAllowed;
  private final boolean isAdopted;
  private volatile boolean hasStrictGroup;
  private volatile boolean hasOtherGroup;
  private volatile boolean hasStoredGroup;

  ClusterMode(NodeOptions options) {
    this.isAllowed = options.strict();
    this.isAdopted = options.strict() && options.adoptStrictMode();
  }

  /**
   * What one group has recorded.
   *
   * @param isNew whether it has no state, or only data that no group has had
   * @param hasMoreToRecord whether it has recorded nothing, and has settings other than the mode
   */
  public record Group(
      boolean isNew, boolean isStrict, boolean isRecorded, boolean hasMoreToRecord) {}

  /** Notes the mode of one of this host's groups, and returns whether to ask for strict mode. */
  public boolean onGroup(Group group) {
    boolean isNew = group.isNew();
    // The flags are shared by all loops, so each is written only once.
    if (group.isStrict()) {
      if (!hasStrictGroup) {
        hasStrictGroup = true;
      }
    } else if (!isNew && !hasOtherGroup) {
      hasOtherGroup = true;
    }
    if (isAdopted || !isAllowed || group.isRecorded()) {
      return isAdopted;
    }
    // A group with nothing else to record, such as the catalog of a conversion to shards, can wait
    // until a stored group has shown the cluster's mode.
    boolean waits = hasStoredGroup && !group.hasMoreToRecord();
    // A group that had to take commands before a founder arrived has recorded nothing yet.
    return hasStrictGroup || (isNew && !hasOtherGroup && !waits);
  }

  /** Notes that this host stores an established group that has not started. */
  public void onStoredGroup() {
    hasStoredGroup = true;
  }

  /** Whether a group that is created now will be strict, as far as this host decides that. */
  public boolean isStrictForNewGroups() {
    return isAdopted || (isAllowed && (hasStrictGroup || !hasOtherGroup));
  }
}
