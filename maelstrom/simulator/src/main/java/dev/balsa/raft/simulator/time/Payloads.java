// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.time;

import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.StateMachine;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Renders commands and results for reports: as text if they are text, otherwise in hex. */
@NullMarked
public final class Payloads {
  private static final int MAX_BYTES = 48;

  /** Longer text is cut off. */
  public static final int MAX_CHARACTERS = 200;

  /** A long run of one of the characters with which the simulator fills long strings. */
  private static final Pattern REPEATED = Pattern.compile("(?=(.))(?:x{20,}|\\x{1F600}{20,})");

  private Payloads() {}

  /** One bounded line for a value, which may be a byte array. */
  public static String describe(@Nullable Object value) {
    if (!(value instanceof byte[] bytes)) {
      return line(String.valueOf(value));
    }
    String text = new String(bytes, StandardCharsets.UTF_8);
    if (text.chars().noneMatch(c -> c == 0xfffd || (Character.isISOControl(c) && c != '\n'))) {
      return '"' + line(text) + '"';
    }
    String hex = "0x" + HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, MAX_BYTES));
    return bytes.length <= MAX_BYTES ? hex : hex + "... (" + bytes.length + " bytes)";
  }

  /** A log entry of this machine: the decoded command if it is typed, or else its bytes. */
  public static String describeEntry(StateMachine<?> machine, byte[] entry) {
    SkipControl typed = TypedControl.find(machine).map(TypedControl::skipper).orElse(null);
    return typed == null
        ? describe(entry)
        : line(Objects.requireNonNullElse(typed.describe(entry), "a control entry"));
  }

  private static String line(String text) {
    return line(text, MAX_CHARACTERS);
  }

  /** One line, cut off after so many characters. */
  public static String line(String text, int maxCharacters) {
    String bounded = text.length() <= maxCharacters ? text : shorten(text, maxCharacters);
    return bounded.replace("\n", "\\n").replace('\r', '?').replace('\033', '?');
  }

  /** Counts repeated characters first, so that one long string does not hide later components. */
  private static String shorten(String text, int maxCharacters) {
    String counted = REPEATED.matcher(text).replaceAll(Payloads::count);
    int end = Math.min(counted.length(), maxCharacters);
    if (Character.isHighSurrogate(counted.charAt(end - 1))) {
      end--;
    }
    return counted.substring(0, end) + "... (" + text.length() + " characters)";
  }

  private static String count(MatchResult run) {
    int times = run.group().length() / run.group(1).length();
    return "$1{" + times + " times}";
  }
}
