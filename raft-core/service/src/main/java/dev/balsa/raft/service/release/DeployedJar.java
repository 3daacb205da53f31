// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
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

  /** A class file holds the names of the methods that it calls. */
  private static final Pattern CALL = Pattern.compile("runPreviousRelease|runUntil|runsFrom");

  private static final Pattern BASE =
      Pattern.compile("dev/balsa/(jdbc/JdbcMachine|rocksdb/RocksMachine)");

  /** Such as com/example/, or io/github/name/. */
  private static final Pattern DOMAIN =
      Pattern.compile("^((?:dev/balsa|[^/]+/github|[^/]+)/(?:[^/]+/)?).*");

  final ReleaseContent content;
  final List<String> modules = new ArrayList<>();

  /** The jar's own previous release. */
  final byte @Nullable [] carried;

  private DeployedJar(Map<String, ReleaseContent> jars, ReleaseContent content, String machine)
      throws IOException {
    this.content = content;
    this.carried =
        jars.values().stream()
            .map(jar -> jar.files.get(ReleaseFile.NAME))
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    jars.values().forEach(jar -> jar.files.remove(ReleaseFile.NAME));
    for (Map.Entry<String, ReleaseContent> jar : jars.entrySet()) {
      ReleaseContent module = jar.getValue();
      if (!module.equals(content) && !module.below(domainOf(machine)).isEmpty()) {
        modules.add(jar.getKey());
        for (Map.Entry<String, byte[]> file : module.files.entrySet()) {
          content.put(ReleaseFile.MODULES + file.getKey(), file.getValue());
        }
      }
    }
  }

  static DeployedJar read(Path path) throws IOException {
    Map<String, ReleaseContent> jars = new LinkedHashMap<>();
    try (JarFile jar = new JarFile(path.toFile(), /* verify= */ false)) {
      boolean isBoot = jar.stream().anyMatch(entry -> entry.getName().startsWith(BOOT_CLASSES));
      jars.put(
          String.valueOf(path.getFileName()), ReleaseContent.of(jar, isBoot ? BOOT_CLASSES : ""));
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().matches("BOOT-INF/lib/.+\\.jar")) {
          maybeAdd(jars, entry.getName(), ReleaseContent.of(jar.getInputStream(entry)));
        }
      }
      for (String name : classPathOf(jar.getManifest())) {
        if (Files.isRegularFile(path.resolveSibling(name))) {
          maybeAdd(jars, name, ReleaseContent.of(Files.newInputStream(path.resolveSibling(name))));
        }
      }
    }
    // A release that has only a source copy, or no earlier release, may lack any such call.
    for (Pattern sign : List.of(CALL, BASE)) {
      for (ReleaseContent jar : jars.values()) {
        for (Map.Entry<String, byte[]> file : jar.files.entrySet()) {
          if (file.getKey().endsWith(".class")
              && sign.matcher(new String(file.getValue(), ISO_8859_1)).find()) {
            return new DeployedJar(jars, jar, file.getKey());
          }
        }
      }
    }
    throw new IllegalArgumentException(
        path + " has no JdbcMachine or RocksMachine; pass the jar that has the machine's class");
  }

  private static List<String> classPathOf(@Nullable Manifest manifest) {
    String names = manifest == null ? null : manifest.getMainAttributes().getValue("Class-Path");
    return Stream.of(Objects.toString(names, "").split(" "))
        .filter(name -> name.endsWith(".jar"))
        .toList();
  }

  private static void maybeAdd(Map<String, ReleaseContent> jars, String name, ReleaseContent jar) {
    // Both releases must share Balsa's classes.
    if (jar.files.keySet().stream().noneMatch(path -> path.endsWith(".class") && isShared(path))) {
      jars.put(name, jar);
    }
  }

  private static boolean isShared(String path) {
    return !path.startsWith("META-INF/") && ReleaseContent.isLibrary(path);
  }

  /** The folder of the team's packages, for a class file's path. */
  static String domainOf(String path) {
    return DOMAIN.matcher(path).replaceFirst("$1");
  }
}
