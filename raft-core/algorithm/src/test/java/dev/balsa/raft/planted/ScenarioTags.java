// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.planted;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Which test classes carry the tag of which scenario, read from the sources of all modules. */
public final class ScenarioTags {
  /** JUnit's, or jqwik's by its whole name, where a class has both. */
  private static final Pattern TAG =
      Pattern.compile("@(?:net\\.jqwik\\.api\\.)?Tag\\(\"([A-Z]-?\\d+)\"\\)");

  private static final List<String> MODULES =
      List.of("raft-core", "raft-storage-wal", "raft-transport-netty", "maelstrom", "examples");

  private ScenarioTags() {}

  /** The project's root, wherever below it the test runs. */
  public static Path root() {
    Path at = Path.of("").toAbsolutePath();
    while (!Files.exists(at.resolve("raft-core/pom.xml"))) {
      at = at.getParent();
    }
    return at;
  }

  /** The files of a module's main sources. Those of raft-core include the algorithm's. */
  public static Stream<Path> mainSources(Path module) throws IOException {
    List<String> parts = module.endsWith("raft-core") ? List.of("algorithm", "") : List.of("");
    List<Path> sources = new ArrayList<>();
    for (String part : parts) {
      try (Stream<Path> files = Files.walk(module.resolve(part).resolve("src/main/java"))) {
        files.filter(Files::isRegularFile).forEach(sources::add);
      }
    }
    return sources.stream();
  }

  /** The names of the classes with each tag, sorted. */
  public static Map<String, TreeSet<String>> classesByTag() {
    return classesByTag(MODULES.stream().map(root()::resolve).toList());
  }

  static Map<String, TreeSet<String>> classesByTag(List<Path> modules) {
    Map<String, TreeSet<String>> found = new TreeMap<>();
    modules.forEach(module -> addTagsBelow(module, found));
    return found;
  }

  private static void addTagsBelow(Path directory, Map<String, TreeSet<String>> found) {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        String path = entry.toString().replace('\\', '/');
        if (path.contains("src/test/java") && path.endsWith(".java")) {
          addTags(entry, found);
        } else if (Files.isDirectory(entry) && !isOutput(entry)) {
          addTagsBelow(entry, found);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Other modules build and run tests meanwhile, so the files in these come and go. */
  private static boolean isOutput(Path directory) {
    return directory.endsWith("target") || directory.getFileName().toString().startsWith(".");
  }

  private static void addTags(Path file, Map<String, TreeSet<String>> found) {
    try {
      Matcher tags = TAG.matcher(Files.readString(file));
      while (tags.find()) {
        found.computeIfAbsent(tags.group(1), tag -> new TreeSet<>()).add(className(file));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String className(Path file) {
    String path = file.toString().replace('\\', '/');
    String relative = path.substring(path.indexOf("src/test/java/") + "src/test/java/".length());
    return relative.substring(0, relative.length() - ".java".length()).replace('/', '.');
  }
}
