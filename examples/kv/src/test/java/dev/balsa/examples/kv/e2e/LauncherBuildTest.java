// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When a launcher uses what {@code mvn install} has built. In this checkout {@code java} prints its
 * arguments and {@code mvn} fails.
 */
@Tag("slow")
@EnabledOnOs({OS.LINUX, OS.MAC})
class LauncherBuildTest {
  private static final String ADMIN = "examples/integrations/admin";
  private static final String ADMIN_SCRIPT = ADMIN + "/bin/balsa-admin";
  private static final String WAL = "raft-storage-wal";
  private static final String WAL_SCRIPT = WAL + "/bin/wal";
  private static final String SOURCE = "raft-core/algorithm/src/main/A.java";
  private static final List<String> LIBRARIES =
      List.of(
          "examples/integrations/remote",
          "raft-core/algorithm",
          "raft-core",
          "raft-transport-netty");

  private static final Instant CLONED = Instant.parse("2020-01-01T00:00:00Z");
  private static final Instant STARTED = CLONED.plusSeconds(50);
  private static final Instant COMPILED = CLONED.plusSeconds(100);
  private static final Instant PACKAGED = CLONED.plusSeconds(200);

  @TempDir private Path root;

  @BeforeEach
  void createInstalledCheckout() throws IOException {
    for (String name : List.of(ADMIN_SCRIPT, WAL_SCRIPT, "examples/kv/bin/lib.sh")) {
      Files.copy(Project.root().resolve(name), file(name));
    }
    Files.writeString(file("jdk/release"), "JAVA_VERSION=\"25\"\n");
    program("java", "echo \"$@\"");
    program("mvn", "exit 1");
    Files.writeString(file("pom.xml"), "<version>1</version>\n");
    for (String module : Stream.concat(Stream.of(ADMIN, WAL), LIBRARIES.stream()).toList()) {
      for (String name : List.of("pom.xml", "src/main/A.java", "src/test/A.java")) {
        Files.createFile(file(module + "/" + name));
      }
    }
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        Files.setLastModifiedTime(path, FileTime.from(CLONED));
      }
    }
    for (String module : LIBRARIES) {
      write(module + "/target/library-1.jar", "", COMPILED);
    }
    for (String module : List.of(ADMIN, WAL)) {
      write(module + "/target/started", "", STARTED);
      write(module + "/target/main/tool-1.jar", "first", COMPILED);
      write(module + "/target/lib/raft-core-1.jar", "", COMPILED);
      // The checkout's path resembles Balsa's folder in a Maven repository.
      write(
          module + "/target/packaged.txt",
          "/home/zoe/dev/balsa/raft-core/target/raft-core-1.jar:/m2/org/slf4j/api/2.0/api-2.0.jar",
          PACKAGED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {ADMIN_SCRIPT, WAL_SCRIPT})
  void runsWhatMavenHasBuilt(String script) {
    Shell.Output output = run(script).succeeds();

    assertThat(output.err()).isEmpty();
    assertThat(output.out()).contains("target/run/*");
    assertThat(root.resolve(script).resolveSibling("../target/run/raft-core-1.jar")).exists();
  }

  @ParameterizedTest
  @CsvSource({
    "raft-core/bin/explore, raft-core/algorithm, explorer/Explore",
    "raft-storage-wal/bin/exhaust, raft-storage-wal, wal/exhaust/Exhaust"
  })
  void aToolOfTestClassesBuildsOnlyIfTheyAreOutdated(String script, String module, String main)
      throws IOException {
    Files.copy(Project.root().resolve(script), file(script));
    write("raft-core/algorithm/target/classes/dev/balsa/raft/RawNode.class", "", COMPILED);
    write("raft-core/target/classes/A.class", "", COMPILED);
    write(WAL + "/target/classes/A.class", "", COMPILED);
    write(WAL + "/target/exhaust-lib/library.jar", "", COMPILED);
    write(module + "/target/test-classes/dev/balsa/raft/" + main + ".class", "", COMPILED);
    assertThat(run(script).succeeds().err()).isEmpty();

    write(module + "/src/test/A.java", "changed", Instant.now().plusSeconds(60));
    assertThat(run(script).fails(1).err()).contains("the build failed");
  }

  @Test
  void leavesOutALibraryThatTheBuildNoLongerLists() throws IOException {
    write(ADMIN + "/target/lib/api-1.0.jar", "", CLONED);
    write(ADMIN + "/target/lib/api-2.0.jar", "", COMPILED);

    run(ADMIN_SCRIPT).succeeds();

    assertThat(root.resolve(ADMIN + "/target/run/api-2.0.jar")).exists();
    assertThat(root.resolve(ADMIN + "/target/run/api-1.0.jar")).doesNotExist();
  }

  @Test
  void takesTheJarsOfALaterInstall() throws IOException {
    run(ADMIN_SCRIPT).succeeds();
    write(SOURCE, "changed", PACKAGED.plusSeconds(1));
    write(ADMIN + "/target/started", "", PACKAGED.plusSeconds(2));
    write("raft-core/algorithm/target/library-1.jar", "", PACKAGED.plusSeconds(2));
    write(ADMIN + "/target/main/tool-1.jar", "second", PACKAGED.plusSeconds(3));
    write(ADMIN + "/target/packaged.txt", "", PACKAGED.plusSeconds(4));

    run(ADMIN_SCRIPT).succeeds();

    assertThat(root.resolve(ADMIN + "/target/run/tool-1.jar")).hasContent("second");
  }

  @ParameterizedTest
  @ValueSource(strings = {SOURCE, "pom.xml"})
  void buildsAfterAChange(String changed) throws IOException {
    Files.setLastModifiedTime(file(changed), FileTime.from(PACKAGED.plusSeconds(1)));
    assertBuilds();
  }

  @Test
  void buildsAfterAChangeDuringMavensBuild() throws IOException {
    write(SOURCE, "changed", COMPILED.plusSeconds(1));
    assertBuilds();
  }

  /** A directory changes when a source in it is deleted. */
  @ParameterizedTest
  @ValueSource(strings = {SOURCE, "raft-core/algorithm/src/main", "raft-core/algorithm/pom.xml"})
  void buildsAfterAChangeBetweenTheBuildsStartAndTheJar(String changed) throws IOException {
    Files.setLastModifiedTime(file(changed), FileTime.from(STARTED.plusSeconds(1)));
    assertBuilds();
  }

  @Test
  void buildsIfTheBuildUsedAnOutdatedJar() throws IOException {
    write("raft-core/algorithm/target/library-1.jar", "", CLONED.minusSeconds(1));
    assertBuilds();
  }

  @Test
  void buildsIfMavenDidNotFinish() throws IOException {
    Files.delete(file(ADMIN + "/target/packaged.txt"));
    assertBuilds();
  }

  @Test
  void buildsIfAModuleCameFromTheLocalRepository() throws IOException {
    write(ADMIN + "/target/packaged.txt", "/m2/dev/balsa/raft-core/1/raft-core-1.jar", PACKAGED);
    assertBuilds();
  }

  @Test
  void buildsAgainIfAPomChangesDuringItsOwnBuild() throws IOException {
    Files.delete(file(ADMIN + "/target/packaged.txt"));
    program("mvn", "sleep 1; touch pom.xml " + ADMIN + "/target/packaged.txt");
    run(ADMIN_SCRIPT).succeeds();

    program("mvn", "exit 1");
    assertBuilds();
  }

  private void assertBuilds() {
    assertThat(run(ADMIN_SCRIPT).fails(1).err()).contains("building " + ADMIN, "the build failed");
  }

  private Shell.Output run(String script) {
    String path = "PATH=" + root.resolve("jdk/bin") + ":" + System.getenv("PATH");
    return Shell.in(root, "env", "JAVA_HOME=" + root.resolve("jdk"), path, "bash", script, "help");
  }

  private Path file(String name) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    return file;
  }

  private void write(String name, String content, Instant time) throws IOException {
    Files.setLastModifiedTime(Files.writeString(file(name), content), FileTime.from(time));
  }

  private void program(String name, String body) throws IOException {
    Path file = Files.writeString(file("jdk/bin/" + name), "#!/bin/sh\n" + body + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }
}
