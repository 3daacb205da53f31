// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.query.ReportScope;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Gives a {@link TypedMachine} the replicated time, which is the same on every member and at every
 * replay.
 *
 * <p>A new leader polls the members' clocks before its first command, which costs a round trip, and
 * then every 10 s while there are commands or deadlines. In a new cluster, commands are refused
 * until all founders have started.
 *
 * <p>The time gains as much as a leader's monotonic clock runs fast. On a host from {@code
 * RaftHost.manualBuilder}, the wall clock is {@code NanoClock.epochMillis}.
 *
 * <p><b>Threads.</b> As the machine's {@code apply}.
 */
@NullMarked
public interface Timed {
  /**
   * When the leader appended the command that is being applied, in whole milliseconds. It never
   * goes back, and is {@link Instant#EPOCH} before the first time entry. Do not override it.
   *
   * <p>In a client's read it also includes the time since the last entry. Reads on different
   * members can then differ by about a second, and a read can pass a deadline shortly before {@link
   * #onTime} runs.
   *
   * @throws IllegalStateException in {@code importState}
   */
  default Instant now() {
    ReportScope.requireOutside();
    var control = Control.of(this);
    // Each member imports a snapshot of another time, so the replicas would differ.
    if (control.isImporting) {
      throw new IllegalStateException(
          "importState calls now(), which differs between the members; take the time from the state");
    }
    return Instant.ofEpochMilli(control.now());
  }

  /**
   * The earliest time at which {@link #onTime} has work; by default none. Derive it from the state,
   * pending writes included. It is called for each time entry, between commands and after each
   * batch, so keep it cheap.
   */
  default Optional<Instant> nextDeadline() throws Exception {
    return Optional.empty();
  }

  /**
   * Called on every member once the time has reached {@link #nextDeadline}, before any command with
   * that time. It changes the state as a command does, and must remove the deadlines that it
   * handles; one that stays due is called again for each time entry and command. An exception stops
   * the group.
   */
  default void onTime(Instant now) throws Exception {}
}
