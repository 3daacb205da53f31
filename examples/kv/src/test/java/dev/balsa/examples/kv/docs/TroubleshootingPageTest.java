// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The messages in {@code examples/kv/docs/troubleshooting.md} are ones that the code produces. */
class TroubleshootingPageTest {
  private static final Pattern STRING_LITERAL =
      Pattern.compile("(?<!')\"(?:[^\"\\\\\\n]++|\\\\.)*+\"");

  @Test
  void eachQuotedMessageIsInAStringLiteral() throws IOException {
    String literals =
        STRING_LITERAL
            .matcher(
                Manual.sources(
                    "examples/kv",
                    "examples/kv-client",
                    "raft-core/algorithm",
                    "raft-core",
                    "raft-storage-wal",
                    "raft-transport-netty"))
            .results()
            .map(MatchResult::group)
            .collect(Collectors.joining("\n"));
    List<String> quoted =
        Manual.rows("examples/kv/docs/troubleshooting.md").stream()
            .flatMap(row -> row.code(0).stream())
            .flatMap(message -> Stream.of(message.split(" \\.\\.\\. ")))
            .toList();
    assertThat(quoted)
        .hasSizeGreaterThan(30)
        .filteredOn(part -> !literals.contains(part))
        .as("messages that are in no source file")
        .isEmpty();
  }
}
