// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftHost;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * The packaged source trees that the compatibility tests compare. Those tests are named {@code
 * *IT}, so {@code mvn verify} leaves them out and needs no git history. {@code .ci/compatibility}
 * builds the releases and runs them.
 */
enum Build {
  RELEASE_8B1A292("8b1a292", 0),
  RELEASE_C2F0D16D("c2f0d16", 1),
  RELEASE_1A2188A8("1a2188a", 2),
  RELEASE_D34FCF15("d34fcf1", 3),
  RELEASE_9230B7E9("9230b7e", 4),
  RELEASE_792C0118("792c011", 5),
  CURRENT("", RaftHost.supportedFeatureLevel());

  /** For {@code @MethodSource}. */
  static final String RELEASES = "dev.balsa.examples.kv.e2e.Build#releases";

  /** For {@code @MethodSource}: the releases with sessions, durable machines and deletion. */
  static final String RELEASES_SINCE_LEVEL_1 =
      "dev.balsa.examples.kv.e2e.Build#releasesSinceLevel1";

  /** For {@code @MethodSource}: the releases with shards and the integrations. */
  static final String RELEASES_SINCE_LEVEL_2 =
      "dev.balsa.examples.kv.e2e.Build#releasesSinceLevel2";

  /** For {@code @MethodSource}: the releases with the preset, skips, recovery and backups. */
  static final String RELEASES_SINCE_LEVEL_3 =
      "dev.balsa.examples.kv.e2e.Build#releasesSinceLevel3";

  /** For {@code @MethodSource}: the releases with migrations, automatic skips and service ids. */
  static final String RELEASES_SINCE_LEVEL_4 =
      "dev.balsa.examples.kv.e2e.Build#releasesSinceLevel4";

  /** For {@code @MethodSource}: the releases with ordered sessions and migration hashes. */
  static final String RELEASES_SINCE_LEVEL_5 =
      "dev.balsa.examples.kv.e2e.Build#releasesSinceLevel5";

  private final String directory;
  private final int featureLevel;

  Build(String directory, int featureLevel) {
    this.directory = directory;
    this.featureLevel = featureLevel;
  }

  static Stream<Build> releases() {
    return Stream.of(values()).filter(build -> build != CURRENT);
  }

  static Stream<Build> releasesSinceLevel1() {
    return releases().filter(release -> release.featureLevel >= 1);
  }

  static Stream<Build> releasesSinceLevel2() {
    return releases().filter(release -> release.featureLevel >= 2);
  }

  static Stream<Build> releasesSinceLevel3() {
    return releases().filter(release -> release.featureLevel >= 3);
  }

  static Stream<Build> releasesSinceLevel4() {
    return releases().filter(release -> release.featureLevel >= 4);
  }

  static Stream<Build> releasesSinceLevel5() {
    return releases().filter(release -> release.featureLevel >= 5);
  }

  /**
   * The releases that a rolling upgrade starts from, out of those given and the newest. Upgrades
   * are slow, so all but the oldest and newest release need {@code .ci/compatibility --extended}.
   */
  static Stream<Build> upgradeSources(Build... older) {
    return Stream.concat(Stream.of(older), Stream.of(newestRelease()))
        .distinct()
        .filter(Build::isCheckedInFull);
  }

  private static Build newestRelease() {
    return Collections.max(releases().toList());
  }

  /**
   * Whether this run includes the rolling upgrades from this release, and the rollbacks of running
   * members to it. The working tree opens the data of every release in every run.
   */
  boolean isCheckedInFull() {
    return Boolean.getBoolean("balsa.extended")
        || this == RELEASE_8B1A292
        || this == newestRelease();
  }

  /** The highest level that this build supports, which a cluster that it founds reaches. */
  int featureLevel() {
    return featureLevel;
  }

  Path root() {
    if (this == CURRENT) {
      return Project.root();
    }
    String released = System.getProperty("balsa.released");
    assertThat(released).as("-Dbalsa.released; run this test with .ci/compatibility").isNotNull();
    return Path.of(released, directory);
  }

  /** The command that starts a key-value member. */
  List<String> member() {
    return List.of(root().resolve("examples/kv/src/test/bin/member").toString());
  }

  /** Runs a {@code balsa-kv} subcommand to its end. */
  Shell.Output run(String... arguments) {
    return Shell.run(Stream.concat(member().stream(), Stream.of(arguments)).toArray(String[]::new));
  }

  /** The command that runs a class of these tests on this build's libraries. */
  String[] program(Class<?> main, String... arguments) {
    return ProgramJvm.command(
        jars("examples/kv"), List.of(testClasses()), main.getName(), arguments);
  }

  static Path testClasses() {
    return Project.root().resolve("examples/kv/target/test-classes");
  }

  /** The command that starts a member of this build's ledger. */
  String[] ledger(String... arguments) {
    return ProgramJvm.command(
        jars("examples/ledger"), List.of(), "dev.balsa.examples.ledger.LedgerMember", arguments);
  }

  private String jars(String module) {
    Path target = root().resolve(module).resolve("target");
    return target + "/main/*" + File.pathSeparator + target + "/lib/*";
  }

  /** The jar of a module of {@code examples/integrations}, then those that its tests need. */
  List<Path> integration(String name) throws IOException {
    Path target = root().resolve("examples/integrations").resolve(name).resolve("target");
    Path directory = Files.isDirectory(target.resolve("main")) ? target.resolve("main") : target;
    List<Path> jars = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      files
          .filter(file -> file.getFileName().toString().matches("balsa-.*(\\d|SNAPSHOT)\\.jar"))
          .forEach(jars::add);
    }
    assertThat(jars).as("jars in %s; 'mvn clean' removes old ones", directory).hasSize(1);
    if (name.equals("remote")) {
      jars.addAll(libraries()); // its jar contains its other dependencies
      return jars;
    }
    String dependencies = Files.readString(target.resolve("class-path.txt")).strip();
    Stream.of(dependencies.split(File.pathSeparator)).map(Path::of).forEach(jars::add);
    return jars;
  }

  /** The jars of the libraries, the simulator and the checker, and of their dependencies. */
  List<Path> libraries() throws IOException {
    return jarsOf("maelstrom/simulator");
  }

  /** The jar of a module that has a script, and those of its dependencies. */
  List<Path> jarsOf(String module) throws IOException {
    List<Path> jars = new ArrayList<>();
    for (String name : List.of("main", "lib")) {
      try (Stream<Path> files =
          Files.list(root().resolve(module).resolve("target").resolve(name))) {
        files.filter(file -> file.toString().endsWith(".jar")).sorted().forEach(jars::add);
      }
    }
    return jars;
  }
}
