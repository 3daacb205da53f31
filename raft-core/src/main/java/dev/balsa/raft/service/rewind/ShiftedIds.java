// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.LoggedCommand.Result;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Warns that changed results may be ids. Balsa cannot know what a value means, so it looks for the
 * most telling example: a value that is gone from a result, and occurs in a later command.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class ShiftedIds {
  private static final Pattern VALUE = Pattern.compile("[\\p{L}\\p{N}_-]{1,64}");
  private static final int MAX_VALUES = 10_000;
  private static final int MAX_TEXT_LENGTH = 200;

  private final Map<String, String> changesByOldValue = new HashMap<>();
  private @Nullable String example;
  private boolean hasFoundUse;

  /** Whether {@link #onCommand} can still improve the example. */
  boolean isSearching() {
    return !hasFoundUse && !changesByOldValue.isEmpty();
  }

  /** To be called in the log's order, and before {@link #onChanged} for the same command. */
  void onCommand(LoggedCommand command) {
    if (isSearching()) {
      valuesOf(command.text())
          .filter(changesByOldValue::containsKey)
          .findFirst()
          .ifPresent(value -> onUse(command, value));
    }
  }

  private void onUse(LoggedCommand command, String value) {
    hasFoundUse = true;
    example =
        "%s, but %s still names %s"
            .formatted(changesByOldValue.get(value), describe(command), value);
  }

  void onChanged(LoggedCommand command, Result then, Result now) {
    if (hasFoundUse || changesByOldValue.size() >= MAX_VALUES) {
      return;
    }
    String change =
        "%s had %s, and has now %s".formatted(describe(command), shorten(then), shorten(now));
    example = example == null ? change : example;
    Set<String> kept = valuesOf(now.text()).collect(Collectors.toSet());
    valuesOf(then.text())
        .filter(value -> !kept.contains(value))
        .limit(MAX_VALUES - changesByOldValue.size())
        .forEach(value -> changesByOldValue.put(value, change));
  }

  /** Empty if no command returns another result. */
  Optional<String> warning() {
    return Optional.ofNullable(example)
        .map(
            "warning: changed results may be ids. A later command that names such an id now acts on another row, even if its own result is the same. For example, %s. Check this before you restore"
                ::formatted);
  }

  private static Stream<String> valuesOf(String text) {
    return VALUE.matcher(text).results().map(MatchResult::group);
  }

  private static String describe(LoggedCommand command) {
    // The line of the history has the client's text in a printable form.
    String line = command.toString();
    String text = line.substring(line.lastIndexOf('\t') + 1);
    return "index %s (%s)".formatted(command.index(), shorten(text));
  }

  private static String shorten(Object value) {
    String text = value.toString();
    return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "...";
  }
}
