// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a typed machine's log. It keeps its index when others are removed, because commands
 * often use an earlier one's index as an id.
 *
 * @param draw how the generator made the command; null for other entries
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // compared by index
public record LogEntry(long index, byte[] bytes, @Nullable Draw<?> draw) {
  /** Format 1 and kind 0: a command without a key or session. See session-format.md. */
  private static final short PLAIN = 0x0100;

  /** What an entry means to the user. */
  public enum Kind {
    COMMAND,
    TIME,
    OTHER
  }

  public static byte[] plain(byte[] command) {
    return ByteBuffer.allocate(Short.BYTES + command.length).putShort(PLAIN).put(command).array();
  }

  /** Whether the group refuses this command, because the copy that runs now cannot decode it. */
  public static boolean isRefusedForCopy(TypedControl control, byte[] command) {
    return control.earlierReleases().stream()
        .map(copy -> TypedControl.find(((TypedMachine<?, ?>) copy)).orElseThrow())
        .anyMatch(copy -> control.version() <= copy.supportedVersion() && !copy.canDecode(command));
  }

  boolean isPlain() {
    return ByteBuffer.wrap(bytes).getShort() == PLAIN;
  }

  public Kind kind(TypedControl control) {
    if (isPlain()) {
      return Kind.COMMAND;
    }
    var skipper = control.skipper();
    String text = skipper.describe(bytes);
    if (text == null || control.migrationControl().isMigration(bytes)) {
      return Kind.OTHER;
    }
    return text.equals(skipper.describe(control.timeEntry(0, 0))) ? Kind.TIME : Kind.COMMAND;
  }
}
