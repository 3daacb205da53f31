// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * A command or a version raise in a stopped member's log. It may also be a command that was
 * rejected, or a retry that had no effect. Immutable.
 *
 * @param index its log index
 * @param time the time that the log states before it; empty unless the machine is {@code Timed}. It
 *     can be earlier than the replicated time if the members' clocks have been set back
 * @param status whether the group has committed or skipped it
 * @param request {@code key=K} or {@code session=S sequence=N}; empty if it has neither. Not
 *     escaped
 * @param text the command's {@code toString()}, or its first bytes if it does not decode. Not
 *     escaped
 * @param result how it ended; empty unless the log was replayed over a backup from before it
 */
@NullMarked
public record LoggedCommand(
    long index,
    Optional<Instant> time,
    Status status,
    String request,
    String text,
    Optional<Result> result) {
  private static final Pattern UNPRINTABLE =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");
  private static final DateTimeFormatter MILLISECONDS =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  /** What the member knew of a command when it stopped. */
  public enum Status {
    /** It is committed. */
    COMMITTED,
    /** The group has skipped it, so it had no effect. */
    SKIPPED,
    /** The member has not stored its commit or its skip. It may still have been acknowledged. */
    UNCONFIRMED
  }

  /**
   * How a command has ended.
   *
   * @param kind which way
   * @param text the result's {@code toString()}, or the reason. Not escaped
   */
  public record Result(Kind kind, String text) {
    /** The ways to end. More may be added. */
    public enum Kind {
      /** {@code apply} has returned a result. */
      RETURNED,
      /** {@code apply} or the database has rejected it. */
      REJECTED,
      /** It got the stored answer of an earlier attempt, whose index the text names. */
      RETRY,
      /** It was skipped, or a limit or its session has stopped it before {@code apply}. */
      NOT_RUN,
      /** It is a version raise, and the text names the version after it. */
      RAISE;

      private String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
      }
    }

    /** The kind in lower case, a space, and the text, which is escaped as in a command's line. */
    @Override
    public String toString() {
      return kind.label() + " " + escape(text);
    }
  }

  /** A command whose result is unknown. */
  public LoggedCommand(
      long index, Optional<Instant> time, Status status, String request, String text) {
    this(index, time, status, request, text, Optional.empty());
  }

  /** The same with this result. */
  public LoggedCommand with(Result known) {
    return new LoggedCommand(index, time, status, request, text, Optional.of(known));
  }

  /**
   * One line of JSON: an object with {@code index}, {@code time}, {@code status}, {@code request},
   * {@code command}, {@code outcome} and {@code result}. The values are strings, also the index,
   * which can need 64 bits; or null if they are missing.
   */
  public String toJson() {
    return "{\"index\":\"%s\",\"time\":%s,\"status\":\"%s\",\"request\":%s,\"command\":%s,\"outcome\":%s,\"result\":%s}"
        .formatted(
            index,
            time.map(MILLISECONDS::format).map(LoggedCommand::quote).orElse("null"),
            status.name().toLowerCase(Locale.ROOT),
            request.isEmpty() ? "null" : quote(request),
            quote(text),
            result.map(known -> quote(known.kind.label())).orElse("null"),
            result.map(known -> quote(known.text)).orElse("null"));
  }

  private static String quote(String text) {
    // JSON escapes UTF-16 units, not code points.
    String escaped =
        UNPRINTABLE
            .matcher(text.replace("\\", "\\\\").replace("\"", "\\\""))
            .replaceAll(
                found ->
                    found
                        .group()
                        .chars()
                        .mapToObj("\\\\u%04x"::formatted)
                        .collect(Collectors.joining()));
    return '"' + escaped + '"';
  }

  /**
   * One line with five columns, and a sixth for a known result, separated by tabs. Control
   * characters and backslashes are escaped, so that a client's text cannot forge a line or control
   * a terminal.
   */
  @Override
  public String toString() {
    return String.join(
            "\t",
            Long.toString(index),
            time.map(MILLISECONDS::format).orElse("-"),
            status.name().toLowerCase(Locale.ROOT),
            request.isEmpty() ? "-" : escape(request),
            escape(text))
        + result.map(known -> "\t" + known).orElse("");
  }

  private static String escape(String text) {
    return UNPRINTABLE
        .matcher(text.replace("\\", "\\\\"))
        .replaceAll(found -> "\\\\u%04x".formatted(found.group().codePointAt(0)));
  }
}
