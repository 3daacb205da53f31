// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The jars of a class path in their order, with an index of their files. Asking a class loader for
 * each name would take a Spring Boot application many seconds.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
final class ClassPath {
  final List<Jar> jars;

  private final Map<String, List<Jar>> owners = new HashMap<>();
  private final List<Jar> folders;
  private final Set<String> fileFolders = new HashSet<>();

  /** The entries for later JDKs in multi-release jars, by the path under which they are served. */
  private final Map<String, List<String>> versions = new HashMap<>();

  ClassPath(List<Jar> jars) {
    this.jars = List.copyOf(jars);
    folders = jars.stream().filter(Jar::isFolder).toList();
    for (Jar jar : jars) {
      for (String entry : jar.entries.keySet()) {
        String path = SharedCode.withoutVersion(entry);
        List<Jar> found = owners.computeIfAbsent(path, any -> new ArrayList<>(1));
        if (!found.contains(jar)) {
          found.add(jar);
        }
        if (!path.equals(entry)) {
          versions.computeIfAbsent(path, any -> new ArrayList<>(1)).add(entry);
        }
      }
    }
  }

  /** The jars that have this file on any JDK, in their order. */
  List<Jar> having(String path) {
    List<Jar> indexed = owners.getOrDefault(path, List.of());
    for (Jar folder : folders) {
      if (folder.has(path)) {
        return jars.stream().filter(jar -> indexed.contains(jar) || jar.has(path)).toList();
      }
    }
    return indexed;
  }

  /** False if no jar has a file directly in this folder, whose path ends in a slash. */
  boolean mayHaveFolder(String path) {
    if (fileFolders.isEmpty()) {
      owners
          .keySet()
          .forEach(each -> fileFolders.add(each.substring(0, each.lastIndexOf('/') + 1)));
    }
    return fileFolders.contains(path) || folders.stream().anyMatch(jar -> jar.hasFileIn(path));
  }

  /** The entries of a jar that some JDK serves under this path. */
  List<String> variantsOf(String path, Jar jar) {
    List<String> variants = new ArrayList<>(versions.getOrDefault(path, List.of()));
    variants.add(path);
    return variants.stream().distinct().filter(jar::has).toList();
  }
}
