// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a build of Balsa, for example in a service's own metrics or {@code --version}. A part
 * that the build has not recorded is {@code unknown}. If Balsa's jars differ in a part, it has all
 * their values, joined by {@code +}. Immutable.
 *
 * <p>Each jar records its release in {@code META-INF/balsa-release.txt}. If you merge Balsa's jars
 * into one, keep one copy of that file, or the release is shown as {@code (not packaged)}.
 *
 * @param version the Maven version, which all previews share
 * @param preview the preview's number
 * @param commit the first 12 digits of the git commit
 */
@NullMarked
public record BalsaRelease(String version, String preview, String commit) {
  private static final String UNKNOWN = "unknown";

  /** The line that the execution {@code record-release} in the root POM writes. */
  private static final Pattern LINE = Pattern.compile("(\\S+) preview (\\S+) commit (\\S+)\\s*");

  /** The one that is running. */
  public static final BalsaRelease CURRENT = read(BalsaRelease.class.getClassLoader());

  /** The file is absent if the classes were never packaged, or a user's build has dropped it. */
  static BalsaRelease read(@Nullable ClassLoader loader) {
    List<BalsaRelease> jars = new ArrayList<>();
    try {
      ClassLoader source = loader == null ? ClassLoader.getSystemClassLoader() : loader;
      for (URL file : Collections.list(source.getResources("META-INF/balsa-release.txt"))) {
        try (InputStream in = file.openStream()) {
          jars.add(parse(new String(in.readAllBytes(), StandardCharsets.UTF_8)));
        }
      }
    } catch (IOException e) {
      return parse(""); // no reason to fail a start
    }
    return new BalsaRelease(
        join(jars, BalsaRelease::version),
        join(jars, BalsaRelease::preview),
        join(jars, BalsaRelease::commit));
  }

  private static String join(List<BalsaRelease> jars, Function<BalsaRelease, String> part) {
    return jars.stream()
        .map(part)
        .distinct()
        .sorted()
        .reduce((a, b) -> a + "+" + b)
        .orElse(UNKNOWN);
  }

  static BalsaRelease parse(String line) {
    Matcher parts = LINE.matcher(line);
    return parts.matches()
        ? new BalsaRelease(parts.group(1), parts.group(2), parts.group(3))
        : new BalsaRelease(UNKNOWN, UNKNOWN, UNKNOWN);
  }

  /** Such as {@code 0.1.0-SNAPSHOT preview 13 commit 0123456789ab}, or {@code (not packaged)}. */
  @Override
  public String toString() {
    return version.equals(UNKNOWN)
        ? "(not packaged)"
        : version + " preview " + preview + " commit " + commit;
  }
}
