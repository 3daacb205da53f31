// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * SQL as a list of tokens, without its comments. Words and quoted names are in upper case. An index
 * that is out of range reads as an empty token. Immutable.
 */
@NullMarked
public final class SqlText {
  public final String source;
  private final List<Token> tokens;

  private enum Kind {
    WORD,
    QUOTED_NAME,
    STRING,
    SYMBOL
  }

  private record Token(Kind kind, String value, int start, int end) {}

  private SqlText(String source, List<Token> tokens) {
    this.source = source;
    this.tokens = tokens;
  }

  /** Only H2 has {@code $$} strings, {@code //} and nested comments; only SQLite has [names]. */
  public static SqlText of(String source, boolean isH2) {
    List<Token> tokens = new ArrayList<>();
    for (int at = 0, end; at < source.length(); at = end) {
      char first = source.charAt(at);
      end = at + 1;
      if (source.startsWith("--", at) || (isH2 && source.startsWith("//", at))) {
        end = after(source, "\n", at);
      } else if (source.startsWith("/*", at)) {
        end = isH2 ? afterNestedComment(source, at) : after(source, "*/", at + 2);
      } else if (isH2 && source.startsWith("$$", at)) {
        end = after(source, "$$", at + 2);
        tokens.add(new Token(Kind.STRING, inner(source, at, end, 2), at, end));
      } else if (first == '\'' || first == '"' || first == '`' || (first == '[' && !isH2)) {
        String quote = first == '[' ? "]" : String.valueOf(first);
        end = after(source, quote, end);
        while (source.startsWith(quote, end)) {
          end = after(source, quote, end + 1);
        }
        String value = inner(source, at, end, 1).replace(quote + quote, quote);
        tokens.add(new Token(first == '\'' ? Kind.STRING : Kind.QUOTED_NAME, value, at, end));
      } else if (isWordPart(first)) {
        while (end < source.length() && isWordPart(source.charAt(end))) {
          end++;
        }
        tokens.add(new Token(Kind.WORD, upper(source.substring(at, end)), at, end));
      } else if (first > ' ') {
        tokens.add(new Token(Kind.SYMBOL, String.valueOf(first), at, end));
      }
    }
    return new SqlText(source, tokens);
  }

  private static boolean isWordPart(char c) {
    return c > 127 || c == '_' || c == '$' || Character.isLetterOrDigit(c);
  }

  private static String inner(String source, int start, int end, int quoteLength) {
    return start + 2 * quoteLength > end
        ? ""
        : upper(source.substring(start + quoteLength, end - quoteLength));
  }

  private static int after(String source, String mark, int from) {
    int found = source.indexOf(mark, from);
    return found < 0 ? source.length() : found + mark.length();
  }

  private static int afterNestedComment(String source, int start) {
    int at = start + 2;
    for (int depth = 1; depth > 0 && at < source.length(); ) {
      int change = source.startsWith("/*", at) ? 1 : source.startsWith("*/", at) ? -1 : 0;
      depth += change;
      at += change == 0 ? 1 : 2;
    }
    return at;
  }

  public static String upper(String text) {
    return text.toUpperCase(Locale.ROOT);
  }

  public static String quote(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  public int size() {
    return tokens.size();
  }

  /** The keyword, unquoted name or symbol at this index; empty for anything in quotes. */
  public String word(int i) {
    return value(i, Kind.WORD, Kind.SYMBOL);
  }

  /** The word or quoted name at this index, or empty. */
  public String name(int i) {
    return value(i, Kind.WORD, Kind.QUOTED_NAME);
  }

  /** The content of the string literal at this index, or empty. */
  public String string(int i) {
    return value(i, Kind.STRING, Kind.STRING);
  }

  /** SQLite takes a string where it expects a name, and the reverse. */
  public String nameOrString(int i) {
    return name(i) + string(i);
  }

  private String value(int i, Kind one, Kind other) {
    Token token = i >= 0 && i < size() ? tokens.get(i) : null;
    return token != null && (token.kind == one || token.kind == other) ? token.value : "";
  }

  /** The name at this index in its original case, without quotes. */
  public String spelling(int i) {
    Token token = tokens.get(i);
    int quote = token.kind == Kind.WORD || token.kind == Kind.SYMBOL ? 0 : 1;
    return source.substring(start(i) + quote, end(i) - quote);
  }

  public int start(int i) {
    return tokens.get(i).start;
  }

  public int end(int i) {
    return tokens.get(i).end;
  }

  /** Whether these words stand at the index, in this order. */
  public boolean has(int i, String... words) {
    for (int k = 0; k < words.length; k++) {
      if (!word(i + k).equals(words[k])) {
        return false;
      }
    }
    return true;
  }

  public boolean isAny(int i, String... words) {
    return Arrays.asList(words).contains(word(i));
  }

  /** The first index of this sequence of words, or -1. */
  public int find(String... words) {
    for (int i = 0; i < size(); i++) {
      if (has(i, words)) {
        return i;
      }
    }
    return -1;
  }

  public boolean containsAny(String... words) {
    return Stream.of(words).anyMatch(word -> find(word) >= 0);
  }

  /** Whether any word or quoted name is this one, in any case. */
  public boolean mentions(String name) {
    String wanted = upper(name);
    return tokens.stream()
        .anyMatch(token -> token.kind != Kind.STRING && token.value.equals(wanted));
  }

  /** The name of the function that is called at this index, or empty. */
  public String call(int i) {
    boolean isTable =
        isAny(i - 1, "INTO", "TABLE", "VIEW", "REFERENCES", "WITH", "RECURSIVE")
            || has(i - 3, "IF", "NOT", "EXISTS")
            || (has(i - 1, "ON") && has(0, "CREATE") && (has(1, "INDEX") || has(2, "INDEX")));
    return has(i + 1, "(") && !isTable ? name(i) : "";
  }

  /** The index of the parenthesis that closes the one at {@code open}, or of the last token. */
  public int closing(int open) {
    int i = open;
    for (int depth = 1; depth > 0 && i < size() - 1; ) {
      i++;
      depth += has(i, "(") ? 1 : has(i, ")") ? -1 : 0;
    }
    return i;
  }

  /** The items of the list in the parentheses that begin at {@code open}. */
  public List<SqlText> items(int open) {
    List<SqlText> items = new ArrayList<>();
    int close = closing(open);
    for (int from = open + 1, i = from; i <= close; i++) {
      if (has(i, "(")) {
        i = closing(i);
      } else if (has(i, ",") || (i == close && i > from)) {
        items.add(slice(from, i));
        from = i + 1;
      }
    }
    return items;
  }

  public SqlText slice(int from, int to) {
    return new SqlText(source, tokens.subList(Math.min(from, to), to));
  }

  /**
   * The statements between semicolons. The body of a trigger stays in one piece. Must never change,
   * because each member splits logged migrations with it.
   */
  public List<SqlText> statements() {
    List<SqlText> statements = new ArrayList<>();
    boolean isInBody = false;
    for (int from = 0, i = 0; i <= size(); i++) {
      if (has(i, "BEGIN") && has(from, "CREATE") && slice(from, i).containsAny("TRIGGER")) {
        isInBody = true;
      } else if (has(i - 1, ";", "END")) {
        isInBody = false;
      } else if (i == size() || (has(i, ";") && !isInBody)) {
        if (i > from) {
          statements.add(slice(from, i));
        }
        from = i + 1;
      }
    }
    return statements;
  }

  /** The index of the object's name that begins here, after IF [NOT] EXISTS and a schema. */
  public int objectAt(int i) {
    int at = has(i, "IF", "NOT", "EXISTS") ? i + 3 : has(i, "IF", "EXISTS") ? i + 2 : i;
    return has(at + 1, ".") ? at + 2 : at;
  }

  /** The index of the keyword with which the first write begins, or -1 for a query. */
  public int writeAt() {
    for (int i = 0; i < size(); i++) {
      // These words are not reserved in both databases, and some are also functions.
      boolean canBegin = i == 0 || isAny(i - 1, "(", ")");
      if (canBegin
          && ((isAny(i, "INSERT", "REPLACE", "MERGE") && isAny(i + 1, "INTO", "OR", "IGNORE"))
              || (has(i, "DELETE") && (i == 0 || has(i + 1, "FROM")))
              || (has(i, "UPDATE") && slice(i, size()).containsAny("SET")))) {
        return i;
      }
    }
    return -1;
  }

  /** The table of the first write, or empty. */
  public String writtenTable() {
    int i = writeAt();
    if (i < 0) {
      return "";
    }
    i += has(i + 1, "OR") ? 3 : 1;
    return name(objectAt(isAny(i, "INTO", "FROM") ? i + 1 : i));
  }

  /** The text for a log: with {@code ?} for each string, blob and number, and without comments. */
  public String withoutLiterals() {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < size(); i++) {
      boolean isJoined = i > 0 && start(i) == end(i - 1);
      text.append(i == 0 || isJoined ? "" : " ");
      if (!mayBeLiteral(i)) {
        text.append(source, start(i), end(i));
      } else if (!isJoined || text.charAt(text.length() - 1) != '?') {
        text.append('?');
      }
    }
    return text.toString();
  }

  private boolean mayBeLiteral(int i) {
    return switch (tokens.get(i).kind) {
      case STRING -> true;
      case WORD -> isNumber(i) || (has(i, "X") && source.startsWith("'", end(i)));
      case SYMBOL -> has(i, ".") && (isNumber(i - 1) || isNumber(i + 1));
      // SQLite reads an unknown name in double quotes as a string, wherever a value may stand.
      case QUOTED_NAME ->
          source.charAt(start(i)) == '"'
              && !has(i + 1, ".")
              && !isAny(i - 1, ".", "AS", "INTO", "JOIN", "UPDATE")
              && !(has(i - 1, "FROM") && !has(i - 2, "DISTINCT"));
    };
  }

  private boolean isNumber(int i) {
    return !word(i).isEmpty() && Character.isDigit(word(i).charAt(0));
  }

  @Override
  public String toString() {
    return tokens.isEmpty() ? "" : source.substring(start(0), end(size() - 1));
  }
}
