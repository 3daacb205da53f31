// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import dev.balsa.raft.health.CallTrace;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a member's lines need to know about a command. None of it enters the log.
 *
 * @param type the class of the command, by which its cost is measured
 * @param hasFullWindow whether its session holds further commands back
 * @param trace null unless its call is traced
 */
@NullMarked
public record Origin(
    Source source, Class<?> type, boolean hasFullWindow, @Nullable CallTrace trace) {
  /** A command that the member's own program proposes as bytes. */
  public static final Origin BYTES = new Origin(Source.Program.ORDINARY, byte[].class, false, null);

  /** For an entry of Balsa's own that must not overtake the commands of this source. */
  public static Origin behind(Source source) {
    return new Origin(source, Void.class, false, null);
  }

  public boolean isCommand() {
    return type != Void.class;
  }
}
