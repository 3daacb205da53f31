// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.GeneratedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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

  /** Writes the release's Java files and its schema into these subfolders. */
  void generate(String sources, String resources) throws IOException {
    for (String name : List.of("SampleApi.java", "SampleMachine.java")) {
      copyTemplate("java/" + PACKAGE + name, folder.resolve(sources).resolve(name));
    }
    copyTemplate("resources/" + SCHEMA, folder.resolve(resources).resolve(SCHEMA));
  }

  private void copyTemplate(String name, Path file) throws IOException {
    Files.createDirectories(file.getParent());
    String template = release.commit() + ":" + TEMPLATES + name;
    Process git = new ProcessBuilder("git", "show", template).redirectOutput(file.toFile()).start();
    assertThat(git.onExit().join().exitValue()).as("git show %s", template).isZero();
  }

  /** Edits the sources, so that this version multiplies each restocked quantity by its number. */
  static void writeVersion(int version, Path sources, Path resources) throws IOException {
    Path machine = sources.resolve("SampleMachine.java");
    Files.writeString(
        machine,
        Files.readString(machine)
            .replaceFirst("(onHand\\(\\) \\+ quantity).*;", "$1 * " + version + ";"));
    Files.writeString(
        resources.resolve("db/migration/V%d__add_note.sql".formatted(version)),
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

  void compile(Build build) throws IOException {
    String jars = build.classPath("jdbc", "server");
    List<String> javac = new ArrayList<>(List.of("-proc:none", "-cp", jars, "-d", "" + folder));
    try (Stream<Path> files = Files.walk(folder)) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(javac::add);
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, javac.toArray(String[]::new)))
        .as("javac against %s", build)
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
