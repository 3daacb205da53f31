// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.ClusterCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * When {@code balsa-cluster} builds, and which jars it runs. In this checkout {@code java} prints
 * its arguments and {@code mvn} fails.
 */
@Tag("slow")
class ClusterScriptBuildTest {
  private static final String LAUNCHER = ClusterCommand.class.getName().replace('.', '/');

  @TempDir private Path root;

  @BeforeEach
  void createCheckout() throws IOException {
    for (String name : List.of("examples/kv/bin/balsa-cluster", "examples/kv/bin/lib.sh")) {
      Files.copy(Project.root().resolve(name), file(name));
    }
    Files.writeString(file("jdk/release"), "JAVA_VERSION=\"25\"\n");
    program("java", "echo \"$@\"");
    program("mvn", "exit 1");
    Files.createFile(file("pom.xml"));
    Files.createFile(file("examples/kv/target/run/built"));
  }

  @Test
  void onlyVerbsThatMayStartMembersRebuildAStaleBuild() throws IOException {
    jar("run", LAUNCHER);
    Files.setLastModifiedTime(file("examples/kv/target/run/built"), FileTime.fromMillis(0));
    for (String line : List.of("down", "--data-dir up kill 1", "status", "up --help")) {
      assertThat(run(line).succeeds().out()).as(line).contains("target/run/*", line);
    }
    for (String line : List.of("up", "--data-dir down", "restart 1", "-- down")) {
      assertThat(run(line).fails(1).err()).as(line).contains("the build failed");
    }
  }

  @Test
  void keptBuildWithoutTheLauncherIsNotUsedForIt() throws IOException {
    jar("run", "dev/balsa/examples/kv/Main");
    assertThat(run("down").fails(1).err()).contains("the build failed");
    jar("lib", LAUNCHER);
    assertThat(run("down").succeeds().out()).contains("target/main/*:");
  }

  private Shell.Output run(String words) {
    List<String> line = new ArrayList<>(List.of("env", "JAVA_HOME=" + root.resolve("jdk")));
    line.add("PATH=" + root.resolve("jdk/bin") + ":" + System.getenv("PATH"));
    line.addAll(List.of("bash", "examples/kv/bin/balsa-cluster"));
    line.addAll(List.of(words.split(" ", -1)));
    return Shell.in(root, line.toArray(String[]::new));
  }

  private Path file(String name) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    return file;
  }

  private void program(String name, String body) throws IOException {
    Path file = Files.writeString(file("jdk/bin/" + name), "#!/bin/sh\n" + body + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private void jar(String directory, String type) throws IOException {
    Path jar = file("examples/kv/target/" + directory + "/kv-client-1.jar");
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry(type + ".class"));
    }
  }
}
