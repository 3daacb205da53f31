// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.GeneratedServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** The sources of a release's SQLite archetype, which are stored beside their service's data. */
final class GeneratedProject {
  static final String PACKAGE = "dev/balsa/examples/sample/";

  private static final String TEMPLATES = "examples/archetype/sqlite/src/test/";
  private static final String SCHEMA = "db/migration/V1__tables.sql";

  private final Build release;
  private final Path folder;

  GeneratedProject(Build release, Path home) {
    this.release = release;
    folder = home.resolve(GeneratedServer.PROJECT);
  }

  Path folder() {
    return folder;
  }

  /** Writes the release's Java files and its schema. */
  void generate() throws IOException {
    for (String name : List.of("SampleApi.java", "SampleMachine.java")) {
      copyTemplate("java/" + PACKAGE + name, folder.resolve(name));
    }
    copyTemplate("resources/" + SCHEMA, folder.resolve(SCHEMA));
  }

  private void copyTemplate(String name, Path file) throws IOException {
    Files.createDirectories(file.getParent());
    String template = release.commit() + ":" + TEMPLATES + name;
    Process git = new ProcessBuilder("git", "show", template).redirectOutput(file.toFile()).start();
    assertThat(git.onExit().join().exitValue()).as("git show %s", template).isZero();
  }

  /** Makes the machine multiply each restocked quantity by this Java expression. */
  void scaleRestocksBy(String factor) throws IOException {
    Path machine = folder.resolve("SampleMachine.java");
    String sum = "onHand() + quantity";
    Files.writeString(machine, Files.readString(machine).replace(sum, sum + " * " + factor));
  }

  void addMigration(int version) throws IOException {
    Files.writeString(
        folder.resolve("db/migration/V%d__add_note.sql".formatted(version)),
        "ALTER TABLE stock ADD COLUMN note_%d TEXT;\n".formatted(version));
  }

  /** Restocks a new item, checks which version has run, and stores the answers. */
  static void restock(ServiceMember member, Answers answers, String item, int expectedVersion) {
    int onHand = 10 * expectedVersion;
    // Stored first, so that it is checked first. A repeated call would restore a lost command.
    answers.put("on-hand " + item, "" + onHand);
    answers.record(
        member, "call %1$s Restock %1$s 10".formatted(item), ".*onHand=%d,.*".formatted(onHand));
  }

  /** Compiles the sources against this build, and starts the members on it. */
  void startAll(Build build, List<ServiceMember> members) throws IOException {
    compile(build);
    start(build, members);
  }

  void compile(Build build, Path... libraries) throws IOException {
    StringJoiner jars = new StringJoiner(File.pathSeparator).add(build.classPath("jdbc", "server"));
    Stream.of(libraries).forEach(library -> jars.add(library.toString()));
    compile(folder, jars.toString());
  }

  /** Puts the classes beside the sources. */
  static void compile(Path folder, String jars) throws IOException {
    List<String> javac = new ArrayList<>(List.of("-proc:none", "-cp", jars, "-d", "" + folder));
    try (Stream<Path> files = Files.walk(folder)) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(javac::add);
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, javac.toArray(String[]::new)))
        .as("javac against %s", jars)
        .isZero();
  }

  void start(Build build, List<ServiceMember> members) throws IOException {
    String jars = build.classPath("jdbc", "server");
    for (ServiceMember member : members) {
      member.start(
          build,
          GeneratedServer.class,
          () ->
              ProgramJvm.command(
                  jars, List.of(Build.testClasses()), GeneratedServer.class.getName()),
          member.arguments());
    }
    members.forEach(member -> ShardService.await(member, "level", "" + release.liftedLevel()));
  }
}
