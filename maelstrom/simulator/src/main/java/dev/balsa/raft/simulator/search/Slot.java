// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** A record's simple name, and one of its components. The component is empty for a whole value. */
@NullMarked
public record Slot(String owner, String component) {
  private static final Pattern WORD_START = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])|_");

  /**
   * How well another slot's name fits: 2 for the same name or for {@code orderId} and {@code
   * Order.id}, 1 for a common word or a value without a name, and otherwise 0.
   */
  int similarity(Slot other) {
    List<String> own = words(component);
    List<String> theirs = words(other.component);
    if (own.equals(theirs) || own.equals(other.allWords()) || allWords().equals(theirs)) {
      return 2;
    }
    return theirs.isEmpty() || own.stream().anyMatch(other.allWords()::contains) ? 1 : 0;
  }

  /** Whether the name suggests a number that identifies something, and so has no size. */
  public boolean isIdentifier() {
    List<String> own = words(component);
    return !own.isEmpty() && List.of("id", "token", "key").contains(own.get(own.size() - 1));
  }

  private List<String> allWords() {
    return words(owner + "_" + component);
  }

  /** In lower case, and without the ending of a plural. */
  private static List<String> words(String name) {
    return WORD_START
        .splitAsStream(name)
        .map(word -> word.toLowerCase(Locale.ROOT).replaceFirst("s$", ""))
        .filter(word -> !word.isEmpty())
        .toList();
  }

  @Override
  public String toString() {
    return component.isEmpty() ? owner : owner + "." + component;
  }
}
