// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the release in a deployed jar: a plain one, a shaded one, or Spring Boot's.
 *
 * <p>The release is the jar that has the machine's class. The team's other <i>modules</i>, such as
 * one with the commands, are kept with it, so that the old code does not meet their new classes.
 */
@NullMarked
final class DeployedJar {
  private static final String BOOT_CLASSES = "BOOT-INF/classes/";

  private static final List<String> BASES =
      List.of("dev/balsa/jdbc/JdbcMachine.class", "dev/balsa/rocksdb/RocksMachine.class");

  /** Such as com/example/, or io/github/name/. */
  private static final Pattern DOMAIN =
      Pattern.compile("^((?:dev/balsa|[^/]+/github|[^/]+)/(?:[^/]+/)?).*");

  final ReleaseContent content;
  final List<String> modules = new ArrayList<>();

  /** The jar's own previous release. */
  @Nullable ReleaseFile carried;

  private final String domain;

  /** What the manifest's Class-Path names, but is not there. */
  private final List<String> missing = new ArrayList<>();

  private interface Zip {
    InputStream open() throws IOException;
  }

  DeployedJar(Path path) throws IOException {
    try (JarFile jar = new JarFile(path.toFile(), /* verify= */ false)) {
      boolean isBoot = jar.stream().anyMatch(entry -> entry.getName().startsWith(BOOT_CLASSES));
      byte[] main = ReleaseContent.of(jar, isBoot ? BOOT_CLASSES : "").toZip();
      Map<String, Zip> jars = new LinkedHashMap<>();
      jars.put(String.valueOf(path.getFileName()), () -> new ByteArrayInputStream(main));
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().matches("BOOT-INF/lib/.+\\.jar")) {
          jars.put(entry.getName(), () -> jar.getInputStream(entry));
        }
      }
      for (String name : classPathOf(jar.getManifest())) {
        if (Files.isRegularFile(path.resolveSibling(name))) {
          jars.put(name, () -> Files.newInputStream(path.resolveSibling(name)));
        } else {
          missing.add(name);
        }
      }
      // Libraries can be large, so only the team's jars are unpacked into memory.
      Map<String, Map<String, ClassHeader>> indexes = new LinkedHashMap<>();
      for (Map.Entry<String, Zip> each : jars.entrySet()) {
        indexes.put(each.getKey(), indexOf(each.getValue(), indexes.isEmpty()));
      }
      Map.Entry<String, String> machine = findMachine(indexes, path);
      domain = domainOf(machine.getValue());
      content = ReleaseContent.of(Objects.requireNonNull(jars.get(machine.getKey())).open());
      carried = takeRelease(content);
      for (Map.Entry<String, Map<String, ClassHeader>> index : indexes.entrySet()) {
        String name = index.getKey();
        if (!name.equals(machine.getKey())
            && index.getValue().keySet().stream().anyMatch(file -> file.startsWith(domain))) {
          modules.add(name);
          addModule(Objects.requireNonNull(jars.get(name)), machine.getValue());
        }
      }
    }
  }

  /** The files of a jar, by path. Empty for Balsa's jars, which both releases must share. */
  private static Map<String, ClassHeader> indexOf(Zip jar, boolean isMain) throws IOException {
    Map<String, ClassHeader> index = new TreeMap<>();
    try (ZipInputStream in = new ZipInputStream(jar.open())) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        String path = entry.getName();
        boolean isClass = path.endsWith(".class") && !path.startsWith("META-INF/");
        if (isClass && !isMain && ReleaseContent.isLibrary(path)) {
          return Map.of();
        }
        index.put(path, isClass ? ClassHeader.read(in, any -> {}) : ClassHeader.NONE);
      }
    }
    return index;
  }

  /** The first jar with a concrete machine, and its class file. The start hashes that jar too. */
  private static Map.Entry<String, String> findMachine(
      Map<String, Map<String, ClassHeader>> indexes, Path path) {
    Map<String, ClassHeader> all = new HashMap<>();
    indexes.values().forEach(index -> index.forEach(all::putIfAbsent));
    for (Map.Entry<String, Map<String, ClassHeader>> jar : indexes.entrySet()) {
      for (Map.Entry<String, ClassHeader> file : jar.getValue().entrySet()) {
        if (!file.getValue().isAbstract()
            && Stream.iterate(file.getValue(), Objects::nonNull, type -> all.get(type.parent()))
                .limit(all.size()) // jars that do not fit each other could form a cycle
                .anyMatch(type -> type.hasCall() || BASES.contains(type.parent()))) {
          return Map.entry(jar.getKey(), file.getKey());
        }
      }
    }
    throw new IllegalArgumentException(
        path + " has no JdbcMachine or RocksMachine; pass the jar that has the machine's class");
  }

  private static @Nullable ReleaseFile takeRelease(ReleaseContent jar) throws IOException {
    byte[] file = jar.files.remove(ReleaseFile.NAME);
    return file == null ? null : ReleaseFile.read(new ByteArrayInputStream(file));
  }

  private void addModule(Zip jar, String machine) throws IOException {
    ReleaseContent module = ReleaseContent.of(jar.open());
    ReleaseFile release = takeRelease(module);
    // Any other is that of another service, whose API this one uses.
    if (carried == null && release != null && release.content.files.containsKey(machine)) {
      carried = release;
    }
    for (Map.Entry<String, byte[]> file : module.files.entrySet()) {
      String path = file.getKey().replace(ReleaseFile.MODULES, "");
      content.put(ReleaseFile.MODULES + path, file.getValue());
    }
  }

  /** Without its module, the old code would run the new one, unlike the members that it meets. */
  void requireModules() {
    TreeSet<String> named = new TreeSet<>();
    content.files.forEach(
        (path, file) -> {
          if (path.endsWith(".class")) {
            var unused = ClassHeader.read(new ByteArrayInputStream(file), named::add);
          }
        });
    named.removeIf(
        path ->
            !path.startsWith(domain)
                || content.files.containsKey(path)
                || content.files.containsKey(ReleaseFile.MODULES + path));
    if (!missing.isEmpty() && !named.isEmpty()) {
      throw new IllegalArgumentException(
          "the release needs %s, and %s jars of its Class-Path are missing, such as %s; put the deployed ones beside the jar"
              .formatted(named.first(), missing.size(), missing.get(0)));
    }
  }

  private static List<String> classPathOf(@Nullable Manifest manifest) {
    String names = manifest == null ? null : manifest.getMainAttributes().getValue("Class-Path");
    return Stream.of(Objects.toString(names, "").split(" "))
        .filter(name -> name.endsWith(".jar"))
        .toList();
  }

  /** The folder of the team's packages, for a class file's path. */
  static String domainOf(String path) {
    return DOMAIN.matcher(path).replaceFirst("$1");
  }
}
