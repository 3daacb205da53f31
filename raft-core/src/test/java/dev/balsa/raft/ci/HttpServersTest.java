// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.ci;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The JDK's HTTP server leaves Nagle's algorithm on, and offers no way to inspect its sockets. */
@Tag("slow")
class HttpServersTest {
  @Test
  void everyServerTurnsOffNaglesAlgorithmFirst() throws IOException {
    Path root = ScenarioTags.root();
    Matcher modules =
        Pattern.compile("<module>(.*)</module>").matcher(Files.readString(root.resolve("pom.xml")));
    int servers = 0;
    while (modules.find()) {
      for (Path file : sourcesIn(root.resolve(modules.group(1)).resolve("src/main"))) {
        String source = Files.readString(file);
        int creation = source.indexOf("HttpServer.create(");
        if (creation >= 0) {
          servers++;
          assertThat(source.substring(0, creation))
              .as("%s", file)
              .contains("\"sun.net.httpserver.nodelay\", \"true\"");
        }
      }
    }
    assertThat(servers).isGreaterThanOrEqualTo(4);
  }

  private static List<Path> sourcesIn(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    }
  }
}
