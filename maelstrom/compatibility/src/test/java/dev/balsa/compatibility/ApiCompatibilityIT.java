// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.JavadocLikePackageFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiHasAccessModifier;
import japicmp.model.JApiMethod;
import japicmp.model.JApiParameter;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The packages that the newest release exports are still there, binary and source compatible, apart
 * from the {@link AcceptedBreaks}.
 */
class ApiCompatibilityIT {
  static Stream<Arguments> artifacts() {
    return Build.live()
        .flatMap(
            release ->
                Stream.of(
                        "raft-algorithm",
                        "raft-core",
                        "raft-storage-wal",
                        "raft-transport-netty",
                        "simulator",
                        "checker")
                    .map(artifact -> Arguments.of(release, artifact)));
  }

  @ParameterizedTest
  @MethodSource("artifacts")
  void exportedPackagesAreCompatible(Build release, String artifact) throws IOException {
    Path released = jar(release, artifact);
    Path current = jar(Build.CURRENT, artifact);
    assertThat(module(current).name()).isEqualTo(module(released).name());
    Set<String> exported = exports(released);
    Set<String> closed = new TreeSet<>(exported);
    closed.removeAll(exports(current));
    assertThat(closed.stream().map(name -> name + ": " + AcceptedBreaks.NOT_EXPORTED))
        .as("packages that %s no longer exports", artifact)
        .isSubsetOf(AcceptedBreaks.read().all());
    exported.removeAll(closed);

    assertCompatible(
        compare(released, release.libraries(), current, Build.CURRENT.libraries(), exported),
        exported,
        artifact,
        release);
  }

  /** Unlike a pinned file, the release cannot be pinned again to make this pass. */
  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void releasedLevelsKeepTheirFeatures(Build release) {
    int level = release.featureLevel();
    // A gate is deleted once every supported release has its feature.
    assertThat(PinnedBytes.features(Build.CURRENT, level))
        .as("the features up to level %s; a new feature needs a new level", level)
        .isNotEmpty()
        .isSubsetOf(PinnedBytes.features(release, level));
  }

  static Stream<Arguments> integrations() {
    return Stream.of("remote", "jdbc", "rocksdb", "micrometer", "spring-boot-starter", "server")
        .map(name -> Arguments.of(Build.newestRelease(), name));
  }

  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void maelstromNodeIsCompatible(Build release) throws IOException {
    assertPackageIsCompatible(
        "dev.balsa.raft.maelstrom",
        release,
        release.jarsOf("maelstrom/node"),
        Build.CURRENT.jarsOf("maelstrom/node"));
  }

  /** An integration has no module descriptor. Its API is one package. */
  @ParameterizedTest
  @MethodSource("integrations")
  void integrationsAreCompatible(Build release, String name) throws IOException {
    List<Path> released = release.integration(name);
    List<Path> current = Build.CURRENT.integration(name);
    // These tests do not depend on Spring, so its types come from the release's class path.
    released.stream()
        .filter(jar -> jar.getFileName().toString().startsWith("spring-"))
        .forEach(current::add);
    assertPackageIsCompatible(
        "dev.balsa." + name.replace("-boot-starter", ""), release, released, current);
  }

  /** The first jar of each class path holds the package. */
  private static void assertPackageIsCompatible(
      String name, Build release, List<Path> released, List<Path> current) throws IOException {
    Set<String> api = Set.of(name);
    assertThat(module(current.get(0)).name()).isEqualTo(module(released.get(0)).name());
    assertCompatible(
        compare(released.get(0), released, current.get(0), current, api), api, name, release);
  }

  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void springPropertiesRemain(Build release) throws IOException {
    assertThat(properties(Build.CURRENT)).containsAll(properties(release)).contains("balsa.id");
  }

  private static List<String> properties(Build build) throws IOException {
    String metadata =
        entry(build, "spring-boot-starter", "META-INF/spring-configuration-metadata.json");
    return Pattern.compile("\"name\": *\"([^\"]+)\"")
        .matcher(metadata)
        .results()
        .map(name -> name.group(1))
        .toList();
  }

  /** Clients in other languages are generated from this file. */
  @ParameterizedTest
  @MethodSource("dev.balsa.compatibility.Build#live")
  void theRemoteProtocolKeepsItsCallsAndFields(Build release) throws IOException {
    assertThat(declarations(Build.CURRENT))
        .containsAll(declarations(release))
        .contains("message Request: int64 shard = 2");
  }

  /** Each statement of the schema, after the blocks that it is in. */
  private static List<String> declarations(Build build) throws IOException {
    String schema = entry(build, "remote", "balsa_remote.proto").replaceAll("//.*", "");
    List<String> blocks = new ArrayList<>();
    List<String> all = new ArrayList<>();
    Matcher token = Pattern.compile("([^{};]*)([{};])").matcher(schema);
    while (token.find()) {
      String text = token.group(1).strip().replaceAll("\\s+", " ");
      switch (token.group(2)) {
        case "{" -> blocks.add(text);
        case "}" -> blocks.remove(blocks.size() - 1);
        default -> all.add(String.join(", ", blocks) + ": " + text);
      }
    }
    return all;
  }

  private static String entry(Build build, String integration, String name) throws IOException {
    try (ZipFile jar = new ZipFile(build.integration(integration).get(0).toFile())) {
      return new String(
          jar.getInputStream(jar.getEntry(name)).readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static void assertCompatible(
      List<JApiClass> compared, Set<String> exported, String artifact, Build release)
      throws IOException {
    List<JApiClass> types =
        compared.stream()
            .filter(type -> type.getChangeStatus() != JApiChangeStatus.NEW)
            .filter(type -> exported.contains(packageOf(type)) && !wasHidden(type))
            .filter(type -> !isInHiddenType(type.getOldClass().orElseThrow()))
            .toList();
    assertThat(types.stream().map(ApiCompatibilityIT::packageOf))
        .as("packages compared")
        .hasSameElementsAs(exported);
    List<String> found = types.stream().flatMap(type -> breaks(type).stream()).toList();
    List<String> accepted = AcceptedBreaks.read().in(exported);
    assertThat(found.stream().filter(change -> !accepted.contains(change)))
        .as(
            "incompatible changes in %s since %s; see 'Accepted breaks' in maelstrom/compatibility/README.md",
            artifact, release)
        .isEmpty();
    assertThat(accepted.stream().filter(change -> !found.contains(change)))
        .as("lines of accepted-breaks.txt that name no change since %s; delete them", release)
        .isEmpty();
  }

  private static List<JApiClass> compare(
      Path released,
      List<Path> releasedPath,
      Path current,
      List<Path> currentPath,
      Set<String> packages) {
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setNoAnnotations(true);
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.setOldClassPath(releasedPath.stream().map(Path::toString).toList());
    options.setNewClassPath(currentPath.stream().map(Path::toString).toList());
    packages.forEach(
        name -> options.getFilters().getIncludes().add(new JavadocLikePackageFilter(name, true)));
    return new JarArchiveComparator(options)
        .compare(
            new JApiCmpArchive(released.toFile(), "released"),
            new JApiCmpArchive(current.toFile(), "current"));
  }

  /** One line for each change of this type that can break a program. */
  private static List<String> breaks(JApiClass type) {
    String name = type.getFullyQualifiedName();
    List<String> lines = new ArrayList<>();
    add(lines, name, type);
    if (type.getChangeStatus() == JApiChangeStatus.REMOVED) {
      return lines; // that stands for its members too
    }
    add(lines, name + " superclass", type.getSuperclass());
    type.getInterfaces()
        .forEach(each -> add(lines, name + " implements " + each.getFullyQualifiedName(), each));
    type.getFields().stream()
        .filter(each -> !wasHidden(each))
        .forEach(each -> add(lines, name + "." + each.getName(), each));
    type.getConstructors().forEach(each -> addBehavior(lines, name, each));
    type.getMethods().forEach(each -> addBehavior(lines, name, each));
    return lines;
  }

  private static void addBehavior(List<String> lines, String type, JApiBehavior behavior) {
    if (wasHidden(behavior)) {
      return;
    }
    String name =
        behavior.getParameters().stream()
            .map(JApiParameter::getType)
            .collect(Collectors.joining(", ", type + "." + behavior.getName() + "(", ")"));
    add(lines, name, behavior);
    behavior.getParameters().forEach(parameter -> add(lines, name, parameter));
    if (behavior instanceof JApiMethod method) {
      add(lines, name, method.getReturnType());
    }
  }

  /** Whether this was private or package-private in the release, so that no program can use it. */
  private static boolean wasHidden(JApiHasAccessModifier element) {
    return element
        .getAccessModifier()
        .getOldModifier()
        .map(access -> access != AccessModifier.PUBLIC && access != AccessModifier.PROTECTED)
        .orElse(false);
  }

  /** An interface's nested types are public even if the interface is not. */
  private static boolean isInHiddenType(CtClass type) {
    try {
      CtClass outer = type.getDeclaringClass();
      return outer != null
          && ((outer.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0
              || isInHiddenType(outer));
    } catch (NotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void add(List<String> lines, String name, JApiCompatibility element) {
    element.getCompatibilityChanges().stream()
        .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
        // Existing implementations override such a method, so they never see the default.
        .filter(
            change -> change.getType() != JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT)
        .forEach(change -> lines.add(name + ": " + change.getType()));
  }

  private static String packageOf(JApiClass type) {
    String name = type.getFullyQualifiedName();
    return name.substring(0, Math.max(0, name.lastIndexOf('.')));
  }

  private static Path jar(Build build, String artifact) throws IOException {
    List<Path> jars =
        build.libraries().stream()
            .filter(jar -> jar.getFileName().toString().matches(artifact + "-\\d.*"))
            .toList();
    assertThat(jars)
        .as("jars of %s in %s; 'mvn clean' removes old ones", artifact, build)
        .hasSize(1);
    return jars.get(0);
  }

  private static ModuleDescriptor module(Path jar) {
    return ModuleFinder.of(jar).findAll().iterator().next().descriptor();
  }

  private static Set<String> exports(Path jar) {
    return module(jar).exports().stream()
        .filter(export -> !export.isQualified())
        .map(ModuleDescriptor.Exports::source)
        .collect(Collectors.toSet());
  }
}
