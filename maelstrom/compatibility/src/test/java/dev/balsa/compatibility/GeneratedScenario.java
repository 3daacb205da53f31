// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.GeneratedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/**
 * Two members of the service that the release's SQLite archetype generates. Its sources are stored
 * with its data, so every later build also compiles and runs the release's program.
 */
final class GeneratedScenario implements Scenario {
  private static final String TEMPLATES = "examples/archetype/sqlite/src/test/";
  private static final List<String> SOURCES = List.of("SampleApi.java", "SampleMachine.java");
  private static final String SCHEMA = "db/migration/V1__tables.sql";

  private final Build release;
  private final Path home;
  private final Path project;
  private final List<ServiceMember> members;
  private final ServiceMember first;
  private final Answers answers;

  GeneratedScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.release = release;
    this.home = home;
    project = home.resolve(GeneratedServer.PROJECT);
    members = ServiceMember.cluster(home, addresses);
    first = members.get(0);
    answers = new Answers(home.resolve("answers.txt"));
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    if (round == 1) {
      for (String source : SOURCES) {
        copyTemplate("java/dev/balsa/examples/sample/", source);
      }
      copyTemplate("resources/", SCHEMA);
    }
    startAll(writer);
    String item = "item-" + round;
    answers.record(first, "call restock-%s Restock %s 10".formatted(round, item), ".*onHand=10.*");
    first.call("snapshot");
    answers.record(first, "call reserve-%s Reserve %s 3".formatted(round, item), ".*quantity=3]");
    answers.record(first, "call too-many-%s Reserve %s 8".formatted(round, item), "out-of-stock");
    answers.record(members.get(1), "ask GetStock " + item, ".*onHand=10, reserved=3]");
    ShardService.order(first, "backup " + backupOf(round));
    close();
  }

  private void copyTemplate(String folder, String name) throws IOException {
    Path file = project.resolve(name);
    Files.createDirectories(file.getParent());
    String template = release.commit() + ":" + TEMPLATES + folder + name;
    Process git = new ProcessBuilder("git", "show", template).redirectOutput(file.toFile()).start();
    assertThat(git.onExit().join().exitValue()).as("git show %s", template).isZero();
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    startAll(reader);
    members.forEach(answers::verify);
    assertThat(first.call("backup-level " + backupOf(round)))
        .isEqualTo("" + release.featureLevel());
  }

  private Path backupOf(int round) {
    return home.resolve("backup-" + round + ".tar.gz");
  }

  private void startAll(Build build) throws IOException {
    close();
    String jars = build.classPath("jdbc", "server");
    List<String> javac = new ArrayList<>(List.of("-proc:none", "-cp", jars, "-d", "" + project));
    SOURCES.forEach(source -> javac.add(project.resolve(source).toString()));
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, javac.toArray(String[]::new)))
        .as("javac against %s", build)
        .isZero();
    for (ServiceMember member : members) {
      member.start(
          build,
          GeneratedServer.class,
          () ->
              ProgramJvm.command(
                  jars, List.of(Build.testClasses()), GeneratedServer.class.getName()),
          member.arguments());
    }
    members.forEach(member -> ShardService.await(member, "level", "" + release.featureLevel()));
  }

  @Override
  public void close() {
    members.forEach(ServiceMember::kill);
  }
}
