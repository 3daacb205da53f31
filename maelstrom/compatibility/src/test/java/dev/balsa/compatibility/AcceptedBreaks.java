// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The incompatible changes in {@code accepted-breaks.txt}, and the rules for accepting one. */
@NullMarked
final class AcceptedBreaks {
  private static final String STEP = "CHANGELOG.md#";
  private static final String UNDOCUMENTED = "undocumented";

  /** The change of a package that a module has stopped exporting. */
  static final String NOT_EXPORTED = "NOT_EXPORTED";

  /**
   * The packages and types that a machine, a codec or a query handler can call. A kept jar is
   * stored data: it is linked against each later Balsa, and its team cannot edit it. Only the host
   * calls a {@code Transport}.
   */
  private static final Pattern CALLED_BY_KEPT_JARS =
      Pattern.compile(
          "dev\\.balsa\\.(jdbc|rocksdb|raft\\.service|raft\\.node\\.RaftException"
              + "|raft\\.spi(?!\\.Transport\\b)"
              + "|raft\\.model\\.MemberId|remote\\.(Protocol|QueryHandler))\\b.*");

  /** From each change, as the gate prints it, to its upgrade step. */
  private final Map<String, String> steps = new LinkedHashMap<>();

  AcceptedBreaks(List<String> lines) {
    for (String line : lines) {
      if (!line.isBlank() && !line.startsWith("#")) {
        String[] parts = line.split(" -> ", 2);
        steps.put(parts[0].strip(), parts.length == 2 ? parts[1].strip() : "");
      }
    }
  }

  static AcceptedBreaks read() throws IOException {
    return new AcceptedBreaks(Files.readAllLines(Build.ownFile("accepted-breaks.txt")));
  }

  Set<String> all() {
    return steps.keySet();
  }

  /** The accepted changes of the types in these packages. */
  List<String> in(Set<String> packages) {
    return steps.keySet().stream()
        .filter(change -> packages.contains(change.replaceFirst("\\.\\p{Upper}.*", "")))
        .toList();
  }

  /** One line for each change that may not be accepted, given the texts of these two documents. */
  List<String> violations(String changelog, String releasedManual) {
    List<String> found = new ArrayList<>();
    List<String> anchors = anchors(changelog);
    steps.forEach(
        (change, step) -> {
          if (CALLED_BY_KEPT_JARS.matcher(change).matches()) {
            found.add(change + ": a kept jar can call this, so restore it, even if it is empty");
          } else if (step.equals(UNDOCUMENTED)) {
            String name = simpleName(change);
            if (Pattern.compile("\\b" + Pattern.quote(name) + "\\b")
                .matcher(releasedManual)
                .find()) {
              found.add(change + ": the manual shows " + name + ", so it needs an upgrade step");
            }
          } else if (!step.startsWith(STEP)) {
            found.add(change + ": add ' -> " + STEP + "ANCHOR' or ' -> " + UNDOCUMENTED + "'");
          } else if (!anchors.contains(step.substring(STEP.length()))) {
            found.add(change + ": there is no heading " + step);
          }
        });
    return found;
  }

  /** The name that an affected program has in its source: the member's, or else the type's. */
  private static String simpleName(String change) {
    if (change.endsWith("METHOD_ADDED_TO_INTERFACE")) {
      return change.replaceFirst(".*?\\.(\\p{Upper}\\w*).*", "$1");
    }
    return change.replaceFirst("[(: ].*", "").replaceFirst(".*[.$]", "");
  }

  private static List<String> anchors(String page) {
    return page.replaceAll("(?ms)^```.*?^```", "")
        .lines()
        .filter(line -> line.matches("#+ .*"))
        .map(line -> line.replaceFirst("#+ ", "").strip().toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }
}
