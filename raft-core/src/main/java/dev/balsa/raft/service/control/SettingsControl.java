// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.control;

import dev.balsa.raft.model.Membership;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares what the members of a group state (strict mode, schema steps and record shapes) with
 * what its log has recorded. All bytes are opaque to the host. For any thread.
 */
@NullMarked
public interface SettingsControl {
  /** Whether the machine has no state and no settings, and has applied no command. */
  boolean isNewGroup();

  /** Notes that this member founds the group on data that no group has had. */
  void onImport();

  /** Whether {@link #onImport} was called, and the group has recorded no settings since. */
  boolean isNewImport();

  /** Whether the group has recorded any settings. */
  boolean isRecorded();

  /** Whether it has recorded strict mode. */
  boolean isStrict();

  /** Whether a database may have rows that were converted by the rules outside strict mode. */
  boolean hasOldRows();

  /** Whether this member states something other than the recorded settings. */
  boolean wantsChange(boolean strict);

  /** What this member states. */
  byte[] statement(boolean strict);

  /**
   * The command that records what all these statements agree on; null if that is nothing new.
   *
   * @param isComplete whether they are those of all members, and not only of a majority
   */
  byte @Nullable [] entry(
      Collection<byte[]> statements, boolean isComplete, boolean includesShapes);

  /**
   * If no shapes are recorded for the version in use: the members whose records conflict with those
   * of a majority of {@code members}, each with the majority's for {@link #checkShapes}.
   */
  Map<Long, byte[]> outliers(Map<Long, byte[]> statements, int members);

  /**
   * The same for those that conflict with a quorum of this configuration, in which learners do not
   * count. The host calls this one. The default counts all members alike.
   */
  default Map<Long, byte[]> outliers(Map<Long, byte[]> statements, Membership members) {
    return outliers(statements, members.members().size());
  }

  /** Whether the machine has applied no feature level as high as this one. */
  boolean lacksFeatureLevel(int level);

  /** The command that records a level for which {@link #lacksFeatureLevel} is true. */
  byte[] featureLevelEntry(int level);

  /** Whether any codec of this machine is derived from records. Constant. */
  boolean hasShapes();

  /** The recorded shapes, for another member's {@link #checkShapes}; null if there are none. */
  byte @Nullable [] recordedShapes();

  /** Whether this command records shapes. */
  boolean carriesShapes(byte[] command);

  /** Throws, naming the record, if this machine conflicts with the shapes in the command. */
  void checkShapes(byte[] command) throws IOException;
}
