// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Identifies a build of Balsa, for example in a service's own metrics or {@code --version}. A part
 * that the build has not recorded is {@code unknown}. Immutable.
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
  public static final BalsaRelease CURRENT = parse(read());

  /** The file is absent if the classes were never packaged, or a user's build has dropped it. */
  private static String read() {
    try (InputStream in = BalsaRelease.class.getResourceAsStream("/META-INF/balsa-release.txt")) {
      return in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return ""; // no reason to fail a start
    }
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
