// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.GeneratedServer;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.raft.service.release.ReleaseFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import org.jspecify.annotations.NullMarked;

/**
 * A member of a generated service at version 1, and the deployed jar of version 2, which keeps that
 * of version 1. Both were compiled against the release, and no later build compiles them again.
 *
 * <p>Version 2 doubles each restocked quantity, so an answer shows which code has run. From preview
 * 15 on, that rule is in a second jar, so the kept release must have a copy of it.
 */
@NullMarked
final class KeptScenario implements Scenario {
  private static final String RULES_JAR = "rules.jar";

  private final Path home;
  private final GeneratedProject project;
  private final ServiceMember member;
  private final Answers answers;

  KeptScenario(Build release, Path home, List<String> addresses) throws IOException {
    this.home = home;
    project = new GeneratedProject(release, home);
    member = ServiceMember.cluster(home, addresses).get(0);
    answers = new Answers(home.resolve("answers.txt"));
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    if (round == 1) {
      project.generate();
      project.scaleRestocksBy("rules.Rules.factor()");
      packageJars(writer, 1);
      restart(writer);
      restock("original", 1);
      close();
      keep(writer);
      project.addMigration(2);
      packageJars(writer, 2);
      Cluster.deleteTree(project.folder());
    }
    restart(writer);
    restock("in-the-checkpoint-" + round, 1);
    member.call("snapshot");
    restock("in-the-log-" + round, 1);
    close();
  }

  private Path jar() {
    return home.resolve(GeneratedServer.JAR);
  }

  /** The service's jar finds that of the rules through its manifest. */
  private void packageJars(Build build, int version) throws IOException {
    Path rules = Files.createDirectory(home.resolve("rules"));
    Files.writeString(
        rules.resolve("Rules.java"),
        "package rules; public class Rules { public static int factor() { return %s; } }"
            .formatted(version));
    GeneratedProject.compile(rules, "");
    pack(rules, home.resolve(RULES_JAR), "");
    Cluster.deleteTree(rules);
    project.compile(build, home.resolve(RULES_JAR));
    pack(project.folder(), jar(), "Class-Path: " + RULES_JAR + "\n");
  }

  private void pack(Path folder, Path jar, String attributes) throws IOException {
    Path manifest = Files.writeString(home.resolve("manifest.txt"), attributes);
    String[] arguments = {"-cfm", "" + jar, "" + manifest, "-C", "" + folder, "."};
    assertThat(ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, arguments))
        .isZero();
    Files.delete(manifest);
  }

  /** Keeps version 1 with the release's own tool. */
  private void keep(Build release) throws IOException {
    Shell.run(release.program(ReleaseFile.class, "1", "" + jar(), "" + project.folder()))
        .succeeds();
  }

  private void restock(String item, int expectedVersion) {
    GeneratedProject.restock(member, answers, item, expectedVersion);
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    restart(reader);
    answers.verify(member);
    assertThat(member.call("version")).isEqualTo("1");
  }

  @Override
  public void finishUpgrade() {
    checkRaise();
  }

  @Override
  public void finishRollback() {
    checkRaise();
  }

  /** The kept release runs until the raise, and the jar's own code after it. */
  private void checkRaise() {
    restock("before-the-raise", 1);
    ShardService.order(member, "raise 2");
    restock("after-the-raise", 2);
    answers.verify(member);
  }

  private void restart(Build build) throws IOException {
    close();
    project.start(build, List.of(member));
  }

  @Override
  public void close() {
    member.kill();
  }
}
