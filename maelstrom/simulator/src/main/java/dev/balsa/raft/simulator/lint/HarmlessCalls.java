// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import dev.balsa.raft.simulator.lint.ClassFile.Call;
import dev.balsa.raft.simulator.lint.ClassFile.Method;
import dev.balsa.raft.simulator.lint.ClassFile.Target;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Recognizes a {@link LocalInput} that the calling method does not depend on: its format needs no
 * locale, or it replaces the default.
 */
@NullMarked
final class HarmlessCalls {
  private static final Pattern CONVERSION = Pattern.compile("%[-#+ ,(<$.\\d]*[a-zA-Z]");

  /** Numbers, dates and upper case depend on the locale; %s and %x do not. */
  private static final Pattern LOCALIZED_CONVERSION =
      Pattern.compile("%[-#+ ,(<$.\\d]*[deEfgGtTSC]");

  /** A date pattern without names and weeks, such as yyyy-MM-dd. */
  private static final Pattern NUMERIC_DATE =
      Pattern.compile("(?!.*(MMM|ZZZZ))([yuMDdHhmsSnXxZ]|'[^']*'|[^a-zA-Z'])+");

  private HarmlessCalls() {}

  static boolean includes(Call call, Method caller) {
    if (takesFormat(call.target())) {
      List<String> formats = formatsOf(call, caller);
      return !formats.isEmpty()
          && formats.stream().noneMatch(format -> has(LOCALIZED_CONVERSION, format));
    }
    String parameters = call.target().descriptor();
    return switch (call.target().owner()) {
      case "java.time.format.DateTimeFormatter" ->
          calls(caller, "withLocale")
              || (call.target().name().equals("ofPattern") && followsNumericDate(call, caller));
      case "java.time.format.DateTimeFormatterBuilder" ->
          calls(caller, "withLocale")
              || !(calls(caller, "append.*Text|appendLocalized.*") || appendsNames(caller));
      case "java.text.SimpleDateFormat" ->
          parameters.contains("Locale") && calls(caller, "setTimeZone");
      case "java.util.Calendar", "java.util.GregorianCalendar" ->
          parameters.contains("TimeZone;Ljava/util/Locale")
              && calls(caller, "setTime|setTimeInMillis");
      case "java.util.Calendar$Builder" -> calls(caller, "setTimeZone");
      case "java.util.Scanner" -> calls(caller, "useLocale");
      default -> false;
    };
  }

  private static boolean calls(Method caller, String namePattern) {
    return caller.calls().stream().anyMatch(call -> call.target().name().matches(namePattern));
  }

  private static boolean appendsNames(Method caller) {
    return caller.calls().stream()
        .filter(call -> call.target().name().equals("appendPattern"))
        .anyMatch(call -> !followsNumericDate(call, caller));
  }

  private static boolean followsNumericDate(Call call, Method caller) {
    return call.stringsBefore() > 0
        && NUMERIC_DATE.matcher(caller.strings().get(call.stringsBefore() - 1)).matches();
  }

  private static boolean takesFormat(Target target) {
    return target.owner().matches("java\\.(lang\\.String|io\\.Print.*)")
        && target.name().matches("format|formatted|printf");
  }

  /**
   * Calls nest, so each takes the last format that no other has taken. If none is left, its format
   * is in a variable, and may be any of the method's.
   */
  private static List<String> formatsOf(Call call, Method caller) {
    Deque<String> open = new ArrayDeque<>();
    int loaded = 0;
    for (Call each : caller.calls()) {
      formatsIn(caller.strings().subList(loaded, each.stringsBefore())).forEach(open::push);
      loaded = each.stringsBefore();
      String format = takesFormat(each.target()) ? open.poll() : null;
      if (format != null && each.equals(call)) {
        return List.of(format);
      }
    }
    return formatsIn(caller.strings());
  }

  private static List<String> formatsIn(List<String> strings) {
    return strings.stream().filter(text -> has(CONVERSION, text)).toList();
  }

  private static boolean has(Pattern conversion, String format) {
    return conversion.matcher(format.replace("%%", "")).find();
  }
}
