// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import org.jspecify.annotations.NullMarked;

/**
 * The committed entry at which a replica has stopped applying. See {@link RaftNode#haltedEntry}.
 * Both texts are one line: control characters are escaped, and they are cut to {@link
 * #MAX_TEXT_LENGTH} characters.
 *
 * @param index the entry's log index, for {@link RaftNode#skipEntry}
 * @param term the entry's term
 * @param command the {@code toString} of the decoded command, or the entry's first bytes in hex
 * @param failure the exception with its causes, or why the entry was not tried
 * @param isPromised whether this replica has promised never to apply the entry, so that corrected
 *     code would not apply it either
 */
@NullMarked
public record HaltedEntry(
    long index, long term, String command, String failure, boolean isPromised) {
  /** The limit of each text, in characters. */
  public static final int MAX_TEXT_LENGTH = 1024;

  /** How much of a group a halt concerns. */
  public enum Scope {
    /**
     * The peers are being asked, or the entry is being skipped. Lasts one to three election
     * timeouts, during which clients wait.
     */
    UNKNOWN,
    /** A peer has applied the entry, or too few peers answer. Another member may serve. */
    REPLICA,
    /** No member that can be reached has applied it. Requests are refused as {@code HALTED}. */
    GROUP
  }

  /** Escapes and cuts the texts. */
  public HaltedEntry {
    command = printable(command);
    failure = printable(failure);
  }

  private static String printable(String text) {
    StringBuilder out = new StringBuilder();
    for (int at = 0; at < text.length() && out.length() <= MAX_TEXT_LENGTH; at++) {
      char c = text.charAt(at);
      switch (Character.getType(c)) {
        case Character.CONTROL,
            Character.FORMAT,
            Character.LINE_SEPARATOR,
            Character.PARAGRAPH_SEPARATOR,
            Character.SURROGATE ->
            out.append("\\u%04x".formatted((int) c));
        default -> out.append(c);
      }
    }
    return out.length() <= MAX_TEXT_LENGTH
        ? out.toString()
        : out.substring(0, MAX_TEXT_LENGTH - 3) + "...";
  }
}
