// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads the options of a run of the original Maelstrom, which prints them atop jepsen.log. */
@NullMarked
public final class JepsenLog {
  private static final int HEAD_BYTES = 1 << 20;

  /** A top-level entry of the printed map, whose value is a keyword or a list of keywords. */
  private static final Pattern OPTION =
      Pattern.compile(
          "(?m)^[ {]:(workload|consistency-models)\\s++(?::([\\w-]++)|[(\\[]([^)\\]]++))");

  private JepsenLog() {}

  /**
   * The workload and consistency models of the run that wrote {@code history}, named as in
   * results.json. Empty if no log of Maelstrom is beside it.
   */
  public static ObjectNode optionsBeside(Path history) throws IOException {
    ObjectNode options = Json.object();
    Path log = history.resolveSibling("jepsen.log");
    if (!history.endsWith("history.edn") || !Files.isRegularFile(log)) {
      return options;
    }
    String head;
    try (InputStream in = Files.newInputStream(log)) {
      head = new String(in.readNBytes(HEAD_BYTES), StandardCharsets.UTF_8);
    }
    // Other Jepsen tests use the same workload names for other rules.
    if (head.contains("maelstrom.")) {
      Matcher option = OPTION.matcher(head);
      while (option.find()) {
        String value = option.group(option.group(2) != null ? 2 : 3);
        options.put(option.group(1), value.replace(":", "").strip().replaceAll("[\\s,]+", ","));
      }
    }
    return options;
  }
}
