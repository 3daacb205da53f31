// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Project;
import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.raft.node.RaftHost;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The releases and the working tree. {@code .ci/compatibility} builds the newest release. */
enum Build {
  RELEASE_8B1A292("8b1a292", 0),
  RELEASE_C2F0D16D("c2f0d16", 1),
  RELEASE_1A2188A8("1a2188a", 2),
  RELEASE_D34FCF15("d34fcf1", 3),
  RELEASE_9230B7E9("9230b7e", 4),
  RELEASE_792C0118("792c011", 5),
  RELEASE_7E802C14("7e802c1", 6),
  RELEASE_895D22F3("895d22f", 7),
  RELEASE_339CF3B4("339cf3b", 7),
  RELEASE_9A140618("9a14061", 7),
  RELEASE_310E9850("310e985", 8),
  RELEASE_16D01CFD("16d01cf", 8),
  RELEASE_FFD1AF3B("ffd1af3", 8),
  RELEASE_327828EA("327828e", 8),
  RELEASE_EC34E159("ec34e15", 9),

  /** The working tree, in processes that a test can kill. */
  CURRENT("", RaftHost.supportedFeatureLevel()),

  /** The working tree, inside the test's JVM. A start costs far less, but every stop is orderly. */
  THIS_JVM("", RaftHost.supportedFeatureLevel());

  /** The working tree lifts an older group to this level. */
  static final int LOWEST_LEVEL = 8;

  /** Large jars that no program needs, and that every start would open. */
  private static final Pattern UNUSED_JARS =
      Pattern.compile(
          "assertj|byte-buddy|hibernate|jdbi|jooq|jqwik|junit|mybatis|spring|vertx|jetcd|bc|japicmp|.*-tests");

  private final String commit;
  private final int featureLevel;

  Build(String commit, int featureLevel) {
    this.commit = commit;
    this.featureLevel = featureLevel;
  }

  /** Oldest first. */
  static List<Build> releases() {
    return Stream.of(values()).filter(Build::isRelease).toList();
  }

  static Build newestRelease() {
    return releases().get(releases().size() - 1);
  }

  /** The releases that run beside the working tree. Of the others, only the data is left. */
  static Stream<Build> live() {
    return Stream.of(newestRelease());
  }

  boolean isRelease() {
    return !commit.isEmpty();
  }

  /** The first seven digits of a release's commit. */
  String commit() {
    return commit;
  }

  /** The highest level that this build supports, which a cluster that it founds reaches. */
  int featureLevel() {
    return featureLevel;
  }

  /** The level at which the working tree runs this release's groups: it lifts the older ones. */
  int liftedLevel() {
    return Math.max(featureLevel, LOWEST_LEVEL);
  }

  private Path root() {
    return isRelease() ? Project.root().resolve("target/released").resolve(commit) : Project.root();
  }

  /** The text of a release's README, its manual and its examples' pages. */
  String manual() throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.walk(root())) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        text.append(Files.readString(page)).append('\n');
      }
    }
    return text.toString();
  }

  /** A file of the module that holds these tests. */
  static Path ownFile(String name) {
    return Project.root().resolve("maelstrom/compatibility").resolve(name);
  }

  static Path testClasses() {
    return ownFile("target/test-classes");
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
  String[] program(Class<?> main, String... arguments) throws IOException {
    return ProgramJvm.command(
        join(jarsOf("examples/kv")), List.of(testClasses()), main.getName(), arguments);
  }

  /** The same on this build's {@code balsa-server}. */
  String[] serverProgram(Class<?> main) throws IOException {
    return ProgramJvm.command(classPath("server"), List.of(testClasses()), main.getName());
  }

  /** The command that runs a class of a module that has a script. */
  String[] command(String module, String main, String... arguments) throws IOException {
    return ProgramJvm.command(join(jarsOf(module)), List.of(), main, arguments);
  }

  /** The class path of a program that uses these modules of {@code examples/integrations}. */
  String classPath(String... integrations) throws IOException {
    List<Path> jars = new ArrayList<>();
    for (String name : integrations) {
      jars.addAll(integration(name));
    }
    jars.removeIf(jar -> UNUSED_JARS.matcher(jar.getFileName().toString()).lookingAt());
    return join(jars);
  }

  private static String join(List<Path> jars) {
    return jars.stream()
        .distinct()
        .map(Path::toString)
        .collect(Collectors.joining(File.pathSeparator));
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
    Path list = isRelease() ? target.resolve("class-path.txt") : ownFile("target/class-path.txt");
    String dependencies = Files.readString(list).strip();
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
