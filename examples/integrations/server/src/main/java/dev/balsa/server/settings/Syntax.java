// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import dev.balsa.raft.util.Quantities;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** How the value of a setting is written. */
@NullMarked
public enum Syntax {
  TEXT,
  FLAG,
  INT,
  LONG,
  DURATION,
  SIZE,
  RATE,
  ADDRESSES,
  NAMES,
  IDS;

  /** Only after a port: other white space is part of the text from which the cluster id is made. */
  private static final Pattern AFTER_ADDRESS = Pattern.compile("(?<=:\\d{1,5})[\\h\\v;\"']+");

  /** The quotes and brackets around a list, but not the brackets of an IPv6 address. */
  private static final Pattern PUNCTUATION =
      Pattern.compile("^(?:[\\h\\v\"'{]|\\[(?![^=\\[]*]\\s*:))+|[\\h\\v\"';}\\]]+$");

  boolean isList() {
    return this == ADDRESSES || this == NAMES || this == IDS;
  }

  Object parse(String text) {
    return switch (this) {
      case TEXT -> parseText(text);
      case FLAG -> isOn(text);
      case INT -> parseInt(text);
      case LONG -> Quantities.parseLong(text);
      case DURATION -> Quantities.parseDuration(text);
      case SIZE -> Quantities.parseBytes(text);
      case RATE -> Quantities.parseBytes(text.replaceFirst("/s\\b", ""));
      case ADDRESSES -> addresses(List.of(text.split(",", -1)));
      case NAMES -> items(Stream.of(text.split(",", -1)));
      case IDS ->
          items(Stream.of(text.split("[,;\\s]", -1))).stream().map(Quantities::parseLong).toList();
    };
  }

  private static String parseText(String text) {
    if (text.matches("[\"'].*|.*\"")) {
      throw new IllegalArgumentException(text + " has an unmatched quote; remove it");
    }
    return text;
  }

  private static int parseInt(String text) {
    long value = Quantities.parseLong(text);
    if (value != (int) value) {
      throw new IllegalArgumentException(
          "'" + text + "' is too large; the limit is " + Integer.MAX_VALUE);
    }
    return (int) value;
  }

  private static List<String> items(Stream<String> texts) {
    return texts
        .map(item -> PUNCTUATION.matcher(item).replaceAll("").strip())
        .filter(item -> !item.isEmpty())
        .toList();
  }

  /** Splits the items of a comma-separated list further, at blanks and semicolons. */
  public static List<String> addresses(List<String> items) {
    return items(items.stream().flatMap(AFTER_ADDRESS::splitAsStream));
  }

  /** Null if blank. A properties file, unlike YAML, keeps quotes. */
  public static @Nullable String unquoted(@Nullable String text) {
    String plain = Objects.toString(text, "").strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
    return plain.isBlank() ? null : plain.strip();
  }

  public static boolean isOn(String text) {
    return switch (Objects.toString(unquoted(text), "").toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on", "1" -> true;
      case "false", "no", "off", "0" -> false;
      default -> throw new IllegalArgumentException("'" + text + "' is neither true nor false");
    };
  }
}
