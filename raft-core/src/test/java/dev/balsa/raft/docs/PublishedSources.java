// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the sources of the modules that a release publishes, so none of them has to be built. */
final class PublishedSources {
  /** The package of {@code raft-core}'s test jar that users extend. */
  private static final String CONTRACTS = "dev.balsa.raft.contract";

  private static final Pattern PUBLIC_TYPE = Pattern.compile("(?m)^(@\\w+ )*public ");

  private final Map<String, String> sources = new TreeMap<>();
  private final Set<String> exportedPackages = new TreeSet<>();

  PublishedSources() throws IOException {
    Path root = ScenarioTags.root();
    List<String> modules =
        matches("<module>(.*)</module>", Files.readString(root.resolve("pom.xml")));
    for (String module : modules) {
      if (Files.readString(root.resolve(module + "/pom.xml")).contains("<release.skip>false<")) {
        Map<String, String> own = read(root.resolve(module + "/src/main/java"), "");
        exportedPackages.addAll(exports(root.resolve(module), own.keySet()));
        sources.putAll(own);
      }
    }
    exportedPackages.add(CONTRACTS);
    sources.putAll(read(root.resolve("raft-core/src/test/java"), CONTRACTS));
  }

  /** The text of each source file, by the qualified name of its type. */
  Map<String, String> sources() {
    return sources;
  }

  /** The public top-level types in the exported packages. */
  Set<String> exportedTypes() {
    Set<String> types = new TreeSet<>();
    sources.forEach(
        (name, text) -> {
          if (exportedPackages.contains(packageOf(name)) && PUBLIC_TYPE.matcher(text).find()) {
            types.add(name);
          }
        });
    return types;
  }

  /** A module without a descriptor exports only its topmost package. */
  private static List<String> exports(Path module, Set<String> types) throws IOException {
    Path descriptor = module.resolve("src/main/java/module-info.java");
    if (Files.exists(descriptor)) {
      return matches("exports\\s+([\\w.]+);", Files.readString(descriptor));
    }
    return types.stream()
        .map(PublishedSources::packageOf)
        .min(Comparator.comparingInt(String::length))
        .stream()
        .toList();
  }

  private static Map<String, String> read(Path root, String packageName) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    Path directory = root.resolve(packageName.replace('.', '/'));
    if (Files.isDirectory(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.toList()) {
          String name = root.relativize(file).toString().replace(File.separatorChar, '.');
          if (name.endsWith(".java") && !name.equals("module-info.java")) {
            texts.put(name.replaceFirst("\\.java$", ""), Files.readString(file));
          }
        }
      }
    }
    return texts;
  }

  private static String packageOf(String type) {
    return type.substring(0, type.lastIndexOf('.'));
  }

  /** The first group of each match. */
  static List<String> matches(String regex, String text) {
    List<String> found = new ArrayList<>();
    Pattern.compile(regex).matcher(text).results().forEach(match -> found.add(match.group(1)));
    return found;
  }
}
