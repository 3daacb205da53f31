// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.json;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Names the usual reasons for which a text that a person or a script wrote is not JSON. */
@NullMarked
final class JsonMistakes {
  /** Strings match first, so that nothing inside one counts. */
  private static final Pattern TOKEN =
      Pattern.compile(
          """
          "(?:[^"\\\\]++|\\\\.)*+"?
          | (?<comma> ,\\s*+[}\\]] )
          | (?<comment> // | /\\* | \\# )
          | (?<quote> ['\u201c\u201d\u2018\u2019] )
          | (?<word> \\b(?:True|False|None|undefined)\\b )
          """,
          Pattern.COMMENTS | Pattern.DOTALL);

  private JsonMistakes() {}

  /** The first mistake in a text that the parser has refused, with its remedy. */
  static String describe(String json, IOException refusal) {
    if (String.valueOf(refusal.getMessage()).startsWith("Unpaired surrogate")) {
      return "a string has an unpaired surrogate; send valid Unicode";
    }
    for (Matcher token = TOKEN.matcher(json); token.find(); ) {
      if (token.group("comma") != null) {
        return "it has a trailing comma; remove the comma after the last element";
      } else if (token.group("comment") != null) {
        return "it has a comment, which JSON does not allow; remove it";
      } else if (token.group("quote") != null) {
        return "it has single or typographic quotes; put names and strings in plain double quotes";
      } else if (token.group("word") != null) {
        return "it has the word " + token.group() + "; write true, false or null";
      }
    }
    return "send one complete value, with names, strings and very long numbers in double quotes";
  }
}
