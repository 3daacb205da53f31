// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Decides what a client may do. It is asked for each request; if it throws, the request is denied.
 *
 * <p><b>Threads.</b> Runs on the server's network threads, and must not block.
 */
@NullMarked
@FunctionalInterface
public interface Authorizer {
  /** The default: every client may send commands and queries, and nothing else. */
  Authorizer NO_ADMINS = admins(Set.of());

  /** Every client may do everything. Without TLS, that is anyone who reaches the port. */
  Authorizer ALLOW_ALL = (caller, action, group) -> true;

  /** The kinds of request. More may be added. */
  enum Action {
    /** Propose a command, or open or close a session. */
    COMMAND,
    /** Run a query. */
    QUERY,
    /**
     * List hosts, groups, members and repairs. The notices show other callers' names and addresses.
     */
    INSPECT,
    /**
     * Change membership, leadership, placement or versions; take a snapshot; check, replace or
     * restart a replica; see or skip a halted command; take a backup or run SQL, which reveal the
     * whole state; restore a lost shard.
     */
    ADMINISTER
  }

  /**
   * Whether the request may run.
   *
   * @param group the group or shard; 0 if the request concerns a whole sharded service
   */
  boolean allows(Caller caller, Action action, long group);

  /** As {@link #NO_ADMINS}, but certificates with these common names may do everything. */
  static Authorizer admins(Set<String> commonNames) {
    Set<String> names = Set.copyOf(commonNames);
    return (caller, action, group) ->
        action == Action.COMMAND
            || action == Action.QUERY
            || caller.commonName().filter(names::contains).isPresent();
  }
}
