// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import com.google.gson.GsonBuilder;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Rows, printed as aligned columns or as a JSON array of objects. */
@NullMarked
final class Table {
  /** Characters that could start a line, control a terminal or reorder text. */
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");

  /** A longer cell shifts only its own line, so that one huge value does not pad all rows. */
  private static final int MAX_WIDTH = 200;

  private final List<String> columns;
  private final List<Map<String, @Nullable Object>> rows = new ArrayList<>();

  Table(String... columns) {
    this.columns = List.of(columns);
  }

  /** Adds a row, with null for what is not known. */
  Table add(@Nullable Object... cells) {
    Map<String, @Nullable Object> row = new LinkedHashMap<>();
    for (int i = 0; i < cells.length; i++) {
      row.put(columns.get(i), cells[i]);
    }
    rows.add(row);
    return this;
  }

  void printJson(PrintWriter out) {
    out.println(
        escape(new GsonBuilder().serializeNulls().disableHtmlEscaping().create().toJson(rows)));
  }

  void print(PrintWriter out) {
    List<List<String>> lines = new ArrayList<>();
    lines.add(columns.stream().map(name -> escape(name.toUpperCase(Locale.ROOT))).toList());
    rows.forEach(row -> lines.add(columns.stream().map(name -> text(row.get(name))).toList()));
    int[] widths = new int[columns.size()];
    lines.forEach(line -> Arrays.setAll(widths, i -> Math.max(widths[i], line.get(i).length())));
    for (List<String> line : lines) {
      StringBuilder padded = new StringBuilder();
      for (int i = 0; i < widths.length; i++) {
        int padding = Math.max(0, Math.min(widths[i], MAX_WIDTH) - line.get(i).length());
        padded.append(line.get(i)).append(" ".repeat(padding + 2));
      }
      out.println(padded.toString().stripTrailing());
    }
  }

  private static String text(@Nullable Object cell) {
    String text =
        cell instanceof List<?> list
            ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
            : Objects.toString(cell, "");
    return text.isEmpty() ? "-" : escape(text);
  }

  /** Replaces unprintable characters with their JSON escapes. */
  static String escape(String text) {
    return UNPRINTABLE
        .matcher(text)
        .replaceAll(
            found ->
                found
                    .group()
                    .chars()
                    .mapToObj(unit -> String.format(Locale.ROOT, "\\\\u%04x", unit))
                    .collect(Collectors.joining()));
  }
}
