// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Holds the first violation of a run. Noted rather than thrown: checkers are called from within the
 * host, which would catch what they throw and take it for a failure of its own.
 */
public final class Verdict {
  /**
   * A property that did not hold.
   *
   * @param property which
   * @param detail the facts
   */
  public record Violation(Property property, String detail) {
    @Override
    public String toString() {
      return property + ": " + detail;
    }
  }

  private static final String IN_FULL = "\n  in full: ";
  private static final int SUMMARY_LINES = 25;

  public static final String NO_STACK_TRACE =
      "\n    the JVM omitted the stack trace; run again with -XX:-OmitStackTraceInFastThrow";

  /** What compiled code may throw as a preallocated exception, without message or stack trace. */
  private static final Set<Class<?>> FAST_THROWS =
      Set.of(
          NullPointerException.class,
          ArithmeticException.class,
          ArrayIndexOutOfBoundsException.class,
          ArrayStoreException.class,
          ClassCastException.class);

  private final BiConsumer<Property, String> sink;
  private Violation first;

  public Verdict() {
    this((property, detail) -> {});
  }

  /** One that also passes its first violation on. */
  public Verdict(BiConsumer<Property, String> sink) {
    this.sink = sink;
  }

  /** Notes a violation; only the first one counts. */
  public void violated(Property property, String detail) {
    if (first == null) {
      first = new Violation(property, detail);
      sink.accept(property, detail);
    }
  }

  /** The exception and its stack trace. If it came from user code, that comes first. */
  public static String describe(Throwable failure) {
    String origin = "";
    String command = "";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String frames = isFastThrow(cause) ? NO_STACK_TRACE : userFrames(cause);
      origin = frames.isEmpty() ? origin : cause + frames + IN_FULL;
      for (Throwable note : cause.getSuppressed()) {
        command = note instanceof Command ? "applying " + note.getMessage() + " threw " : command;
      }
    }
    return command + origin + stackTrace(failure);
  }

  /**
   * The start of a violation's text, without repeated causes and with no stack frames but those of
   * the user's code.
   */
  public static String summary(String violation) {
    int userFramesEnd = Math.max(0, violation.indexOf(IN_FULL));
    StringBuilder text = new StringBuilder(violation.substring(0, userFramesEnd));
    for (String line : violation.substring(userFramesEnd).lines().toList()) {
      String message = line.replaceFirst("^  (in full:|caused by) [^ ]+", "");
      boolean isRepeated = !message.equals(line) && text.indexOf(message) >= 0;
      if (!line.isEmpty() && !line.startsWith("    at ") && !isRepeated) {
        text.append(text.isEmpty() ? "" : "\n").append(line);
      }
    }
    List<String> lines = text.toString().lines().toList();
    return lines.size() <= SUMMARY_LINES
        ? text.toString()
        : String.join("\n", lines.subList(0, SUMMARY_LINES)) + "\n...";
  }

  /** As {@link #summary}, and without the exceptions that wrap one of the user's code. */
  public static String userSummary(String violation) {
    int userFramesEnd = violation.indexOf(IN_FULL);
    return userFramesEnd < 0
        ? summary(violation)
        : violation
            .substring(0, userFramesEnd)
            .lines()
            .limit(SUMMARY_LINES)
            .collect(Collectors.joining("\n"));
  }

  /** Attached to an exception of the user's code, to name the command that caused it. */
  public static final class Command extends Exception {
    private static final long serialVersionUID = 1;

    public Command(String text) {
      super(text, null, false, false);
    }
  }

  private static boolean isFastThrow(Throwable failure) {
    return FAST_THROWS.contains(failure.getClass()) && failure.getStackTrace().length == 0;
  }

  /** Stops at the simulator's own frames, below which lie those of the test that runs it. */
  private static String userFrames(Throwable failure) {
    StringBuilder text = new StringBuilder();
    for (StackTraceElement frame : failure.getStackTrace()) {
      if (frame.getClassName().startsWith("dev.balsa.raft.simulator.")) {
        break;
      }
      if (!frame
          .getClassName()
          .matches("(java|jdk|sun|dev\\.balsa\\.raft|org\\.(assertj|junit))\\..*")) {
        text.append("\n    at ").append(frame);
      }
    }
    return text.toString();
  }

  private static String stackTrace(Throwable failure) {
    StringBuilder text = new StringBuilder(failure.toString());
    for (StackTraceElement element : failure.getStackTrace()) {
      text.append("\n    at ").append(element);
    }
    if (failure.getCause() != null) {
      text.append("\n  caused by ").append(stackTrace(failure.getCause()));
    }
    return text.toString();
  }

  /** The first violation, null if there is none so far. */
  public Violation violation() {
    return first;
  }

  /** The failure, followed by its causes. */
  public static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
  }
}
