// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Splits the user's SQL, well enough to quote or recognize a statement. */
@NullMarked
final class SqlScript {
  private static final Pattern TOKEN =
      Pattern.compile("(?s)(--[^\\n]*|/\\*.*?\\*/)|'[^']*'|\"[^\"]*\"|.");

  private SqlScript() {}

  /** Each on one line, and without comments. A trigger's body is split too. */
  static List<String> statements(List<String> scripts) {
    List<String> statements = new ArrayList<>();
    for (String script : scripts) {
      StringBuilder text = new StringBuilder();
      for (Matcher token = TOKEN.matcher(script + "\n;"); token.find(); ) {
        if (token.group().equals(";")) {
          statements.add(text.toString().strip().replaceAll("\\s+", " "));
          text.setLength(0);
        } else {
          text.append(token.group(1) == null ? token.group() : " ");
        }
      }
    }
    statements.removeIf(String::isEmpty);
    return statements;
  }
}
