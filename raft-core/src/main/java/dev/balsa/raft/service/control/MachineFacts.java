// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.control;

import dev.balsa.raft.model.Membership;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Internal: what a machine's results depend on besides the log, such as its release and its SQL
 * engine, and what the group has recorded of that. All bytes are opaque to the host.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface MachineFacts {
  /** How this member's facts compare with the recorded ones. */
  enum State {
    RECORDED,
    /** It runs with other facts, which the group may want to record. */
    CHANGED,
    /** The group has not recorded them for its application version. */
    MISSING
  }

  /**
   * What the members' statements agree on.
   *
   * @param entry the command that records it; null if that is nothing new
   * @param conflict why no command should run yet; empty unless no majority has the same facts
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Agreement(byte @Nullable [] entry, String conflict) {}

  /**
   * Makes the machine stop at facts that are not its own. Called before it is opened.
   *
   * @param accepted the value of {@code node.accept-release}
   * @param onRefusal gets what differs, before the machine throws
   */
  void enforce(String accepted, Consumer<String> onRefusal);

  /** In a log that ends at this index. Facts from before a restore count as missing. */
  State state(long lastIndex);

  /** The index at which recorded facts were last replaced by others; 0 if they never were. */
  long changedAt();

  /** This member's facts at this application version. */
  byte[] statement(int version);

  /** Decides on the statements of these members, by id, for the version in use. */
  Agreement agree(Map<Long, byte[]> statements, Membership members, long lastIndex);

  /** Names the members whose statements do not fit the others'; empty if all do. */
  String differences(Map<Long, byte[]> statements);

  /** The command that records this member's release for a raise; null if it has none. */
  byte @Nullable [] entryBeforeRaise(int version);
}
