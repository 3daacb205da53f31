// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Checks that Windows can store the files of a checkpoint that another system made. */
@NullMarked
final class WindowsNames {
  /** Beyond what {@link Manifest} refuses everywhere. */
  private static final Pattern RESERVED =
      Pattern.compile(
          "(?i)[<>\"|?*]|[. ](/|$)|(^|/)(CON|CONIN\\$|CONOUT\\$|PRN|AUX|NUL|(COM|LPT)[1-9¹²³]) *([./]|$)");

  private WindowsNames() {}

  /** Otherwise a file would go to a device, change its name, or merge with another file. */
  static void requireValid(List<String> names) throws IOException {
    Map<String, String> seen = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String name : names) {
      if (RESERVED.matcher(name).find()) {
        throw new IOException(
            "Windows cannot store the checkpoint's file \""
                + name
                + "\"; use no device name such as NUL, no trailing dot or space, and none of <>\"|?*");
      }
      for (int end = name.length(); end > 0; end = name.lastIndexOf('/', end - 1)) {
        String path = name.substring(0, end);
        String other = seen.putIfAbsent(path, path);
        if (other != null && !other.equals(path)) {
          throw new IOException(
              "Windows cannot store both \"%s\" and \"%s\" of the checkpoint; use names that differ in more than case"
                  .formatted(other, path));
        }
      }
    }
  }
}
