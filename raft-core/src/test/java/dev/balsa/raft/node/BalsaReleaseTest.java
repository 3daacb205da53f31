// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BalsaReleaseTest {
  @Test
  void printsTheLineThatTheBuildHasWritten() {
    String line = "0.1.0-SNAPSHOT preview 13 commit 0123456789ab";
    assertThat(BalsaRelease.parse(line))
        .isEqualTo(new BalsaRelease("0.1.0-SNAPSHOT", "13", "0123456789ab"))
        .hasToString(line);
  }

  @Test
  void namesEachCommitOfMixedJarsOnce(@TempDir Path root) throws IOException {
    List<URL> jars = new ArrayList<>();
    for (String commit : List.of("bbb", "aaa", "bbb")) {
      Path jar = root.resolve("jar" + jars.size());
      Path file = Files.createDirectories(jar.resolve("META-INF")).resolve("balsa-release.txt");
      Files.writeString(file, "1.0 preview 13 commit " + commit);
      jars.add(jar.toUri().toURL());
    }
    try (var mixed = new URLClassLoader(jars.toArray(URL[]::new), null);
        var none = new URLClassLoader(new URL[0], null)) {
      assertThat(BalsaRelease.read(mixed)).hasToString("1.0 preview 13 commit aaa+bbb");
      assertThat(BalsaRelease.read(none)).hasToString("(not packaged)");
    }
  }

  @Test
  void isUnknownWithoutThatLine() {
    assertThat(BalsaRelease.parse(""))
        .isEqualTo(new BalsaRelease("unknown", "unknown", "unknown"))
        .hasToString("(not packaged)");
  }
}
