// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.query.ReportScope;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * States which version of the service a {@link TypedMachine} runs. A machine without this interface
 * runs version 1. A group starts at version 1, and {@code RaftNode.raiseApplicationVersion} raises
 * it once all members support more. Mark new commands with {@link Since}.
 */
@NullMarked
public interface Versioned {
  /** The highest version that this code runs, from 1. A constant; called on any thread. */
  int supportedVersion();

  /**
   * The version that the group uses at the command that is being applied. Check it before an
   * existing command, result or state behaves in a new way. Call it from the machine's own methods
   * or a query, and do not override it.
   */
  default int version() {
    ReportScope.requireOutside();
    return Control.of(this).appliedVersion;
  }

  /**
   * The migrations, at most one for each version; none by default. Each runs when the group is
   * raised to its version or past it, so until then this code must work with the old schema. A new
   * group runs them before its first command. A constant; called on any thread.
   */
  default List<Migration> migrations() {
    return List.of();
  }
}
