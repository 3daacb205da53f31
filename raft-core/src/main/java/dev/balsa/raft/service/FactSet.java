// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.service.codec.Encoding;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Facts by their names, which are stored. An empty value stands for none. Immutable.
 *
 * @param values in the order in which they are encoded
 */
@NullMarked
record FactSet(SortedMap<String, String> values) {
  static final FactSet NONE = new FactSet(new TreeMap<>());

  static final String ENGINE = "SQL engine";
  static final String ZONE = "time zone";
  static final String WEEK = "week";

  /** Only in a statement: the member's rows can depend on its {@link #ZONE}. */
  static final String USES_ZONE = "uses time zone";

  private static final String RELEASE = "release ";

  FactSet {
    values = Collections.unmodifiableSortedMap(values);
  }

  /** The name of the fact that is the release of this application version. */
  static String release(int version) {
    return RELEASE + version;
  }

  static boolean isRelease(String name) {
    return name.startsWith(RELEASE);
  }

  String get(String name) {
    return values.getOrDefault(name, "");
  }

  FactSet with(String name, String value) {
    SortedMap<String, String> changed = new TreeMap<>(values);
    changed.put(name, value);
    changed.remove(name, "");
    return new FactSet(changed);
  }

  /** Whether members with these two values of a fact compute the same, as far as is known. */
  static boolean fit(String name, String one, String other) {
    if (one.isEmpty() || other.isEmpty() || one.equals(other)) {
      return true;
    } else if (isRelease(name)) {
      return ReleaseId.parse(one).fits(ReleaseId.parse(other));
    }
    try {
      // A zone can have several names.
      return name.equals(ZONE) && ZoneId.of(one).getRules().equals(ZoneId.of(other).getRules());
    } catch (DateTimeException unknownHere) {
      return false;
    }
  }

  /** For people, as in "the time zone Europe/Berlin". */
  String describe(String name) {
    return isRelease(name)
        ? "the release " + ReleaseId.parse(get(name)).hash()
        : "the %s %s".formatted(name, get(name).replaceAll("\\p{Cc}", "?"));
  }

  byte[] encode() {
    return Encoding.bytes(
        out -> {
          for (Map.Entry<String, String> fact : values.entrySet()) {
            Encoding.writeString(fact.getKey(), out);
            Encoding.writeString(fact.getValue(), out);
          }
        });
  }

  static FactSet decode(byte[] bytes) throws IOException {
    SortedMap<String, String> values = new TreeMap<>();
    for (var in = new DataInputStream(new ByteArrayInputStream(bytes)); in.available() > 0; ) {
      values.put(Encoding.readString(in), Encoding.readString(in));
    }
    return new FactSet(values);
  }
}
