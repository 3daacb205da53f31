// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.control.TypedControl;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The replicated settings of a typed group. They change at a log index, so every member applies a
 * command under the same ones. Immutable.
 *
 * <p>The leader logs a change once all members state it, so a group with data records none while a
 * member is down. In a new group, commands wait for the settings for up to ten election timeouts,
 * and a majority then decides.
 *
 * @param isRecorded whether the log has stated any settings. From then on {@code apply} can
 *     {@linkplain RejectedException#of reject} a command
 * @param isStrict whether strict mode is on, as it is in a new cluster. It is never turned off
 * @param schemaSteps the {@linkplain TypedMachine#schemaFingerprints fingerprints} of the schema
 *     that the members have agreed on
 * @param featureLevel the feature level that the log has stated. It is 0 for the entries of an
 *     older release that logged none. It never falls
 * @param keepsSqlConversions whether the group had rows before it became strict. It then binds and
 *     reads SQL values as it did outside strict mode, so that those rows keep their meaning
 */
@NullMarked
public record GroupSettings(
    boolean isRecorded,
    boolean isStrict,
    List<Long> schemaSteps,
    int featureLevel,
    boolean keepsSqlConversions) {
  /** The settings of a group that has recorded none. */
  public static final GroupSettings NONE = new GroupSettings(false, false, List.of());

  /** The settings as applied on this member; {@link #NONE} if its machine is not typed. */
  public static GroupSettings of(RaftNode<?> member) {
    return TypedControl.find(member).orElse(null) instanceof Control control
        ? control.settings.current()
        : NONE;
  }

  /** Settings without a recorded feature level. */
  public GroupSettings(boolean isRecorded, boolean isStrict, List<Long> schemaSteps) {
    this(isRecorded, isStrict, schemaSteps, 0);
  }

  /** Settings of a group that keeps no earlier conversions. */
  public GroupSettings(
      boolean isRecorded, boolean isStrict, List<Long> schemaSteps, int featureLevel) {
    this(isRecorded, isStrict, schemaSteps, featureLevel, false);
  }

  /** Copies the list. */
  public GroupSettings {
    schemaSteps = List.copyOf(schemaSteps);
  }
}
