// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.release.Builds;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class KeepCommandTest {
  @TempDir Path directory;
  private Build shop;

  @BeforeEach
  void compile(@TempDir Path sources) throws IOException {
    try (Builds builds = new Builds(sources)) {
      shop = builds.compile("public class Shop { void runPreviousRelease() {} }");
    }
  }

  private String keep(int status, String version, Path jar, Path folder) {
    StringWriter out = new StringWriter();
    String[] command = {"keep-release", version, jar.toString(), "--into", folder.toString()};
    assertThat(Invocation.run(new StringReader(""), out, out, command)).isEqualTo(status);
    return out.toString();
  }

  private Path jar(Build build) throws IOException {
    return Files.write(directory.resolve("shop.jar"), build.zip());
  }

  @Test
  void keepsTheJarOrTheReleaseThatItCarries() throws IOException {
    Path kept = directory.resolve("previous.release");
    assertThat(keep(0, "1", jar(shop), directory))
        .containsPattern("kept the release \\p{XDigit}{16} of version 1")
        .contains(kept + "; commit that file");
    byte[] first = Files.readAllBytes(kept);

    Path second = jar(shop.with("new.txt", "").with("previous.release", first));
    assertThat(keep(0, "1", second, directory)).contains("is not raised yet");
    assertThat(kept).hasBinaryContent(first);
    assertThat(keep(0, "2", second, directory)).doesNotContain("is not raised yet");
    assertThat(Files.readAllBytes(kept)).isNotEqualTo(first);
  }

  @Test
  void refusesBadInputAndWritesNothing() throws IOException {
    assertThat(keep(2, "1", jar(shop), directory.resolve("missing"))).contains("--into");
    assertThat(keep(2, "0", jar(shop), directory)).contains("the version must be from 1");
    assertThat(keep(2, "1", jar(Build.EMPTY.with("a.txt", "")), directory))
        .contains("has no JdbcMachine or RocksMachine");
    assertThat(keep(1, "1", directory.resolve("missing.jar"), directory))
        .contains("cannot keep", "missing.jar");
    assertThat(directory.toFile().list()).containsExactly("shop.jar");
  }
}
