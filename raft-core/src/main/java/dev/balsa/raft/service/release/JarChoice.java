// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.service.release.ReleaseFile.Role;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.ZipEntry;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses which jars of a release are copied, and which are only pinned by their hashes.
 *
 * <p>A jar that is not copied runs in the new release's class loader, and so links to the new
 * release's classes. It would not recognize a copy's classes, such as its annotations. So no such
 * jar may link to a copy.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
final class JarChoice {
  /** Unpacked. It decides only the size of the file, which teams commit. */
  private static final int MAX_COPIED_BYTES = 1 << 20;

  private final Reach release;
  private final Map<Jar, Set<Jar>> links = new HashMap<>();
  private final Set<Jar> copied = new HashSet<>();
  private final Set<Jar> ofArguments;

  /** The jars with these names are copied whatever their size. */
  JarChoice(Reach release, List<String> names) throws IOException {
    this.release = release;
    // Also those that the walk does not reach, because they may be found by scanning.
    release.classPath.jars.stream().filter(release::isOfTeam).forEach(copied::add);
    ofArguments = linkedFrom(release.jarsOfArguments());
    for (String name : names) {
      copied.addAll(requireCopiable(name));
    }
    Set<Jar> roots = new HashSet<>(release.jars.keySet());
    for (Jar jar : List.copyOf(copied)) {
      roots.addAll(linksOf(jar));
    }
    Set<Jar> libraries = linkedFrom(roots);
    libraries.removeAll(ofArguments);
    for (int before = 0; before != copied.size(); ) {
      before = copied.size();
      for (Jar jar : libraries) {
        if (!jar.isFolder() && !Collections.disjoint(linksOf(jar), copied)) {
          copied.add(jar);
        }
      }
    }
    Set<Jar> shared =
        linkedFrom(
            libraries.stream()
                .filter(jar -> !release.jars.containsKey(jar) || !isSmall(jar))
                .toList());
    libraries.stream().filter(jar -> !shared.contains(jar)).forEach(copied::add);
  }

  private List<Jar> requireCopiable(String fileName) {
    String name = Jar.artifactOf(fileName);
    List<Jar> found = release.jars.keySet().stream().filter(jar -> jar.name.equals(name)).toList();
    if (found.isEmpty()) {
      throw new IllegalArgumentException(
          "cannot copy %s, because the release has only the jars %s"
              .formatted(fileName, release.jars.keySet()));
    } else if (!Collections.disjoint(found, ofArguments)) {
      throw new IllegalArgumentException(
          "cannot copy %s, because an argument of the machine's constructor needs it, which the new release passes. Keep the library's version for now, and create that object in the constructor"
              .formatted(fileName));
    }
    return found;
  }

  /** The JVM loads a native library into one class loader only. */
  private static boolean isSmall(Jar jar) {
    return jar.entries.values().stream().mapToLong(ZipEntry::getSize).sum() <= MAX_COPIED_BYTES
        && jar.entries.keySet().stream()
            .noneMatch(path -> path.matches(".*\\.(so|dll|dylib|jnilib)"));
  }

  /** These jars and all that they link to, without the copies. */
  private Set<Jar> linkedFrom(Collection<Jar> roots) throws IOException {
    Set<Jar> found = new HashSet<>();
    for (Deque<Jar> next = new ArrayDeque<>(roots); !next.isEmpty(); ) {
      Jar jar = next.remove();
      if (!copied.contains(jar) && found.add(jar)) {
        next.addAll(linksOf(jar));
      }
    }
    return found;
  }

  /** Unlike the start, the keep has time to read every class of a large library. */
  private Set<Jar> linksOf(Jar jar) throws IOException {
    Set<Jar> targets = links.get(jar);
    if (targets == null) {
      Set<String> types = new HashSet<>();
      for (String path : jar.classes().toList()) {
        ClassFile file = ClassFile.parse(jar.read(path));
        types.addAll(file == null ? List.of() : file.namedClasses());
      }
      // Its own class loader would give it the new release's file.
      targets = new HashSet<>(release.readersOfOwn.contains(jar) ? Set.of(release.own) : Set.of());
      for (String type : types) {
        List<Jar> owners = release.classPath.having(type + ".class");
        if (!owners.isEmpty() && !SharedCode.isOfJdk(type + ".class")) {
          targets.add(owners.get(0));
        }
      }
      links.put(jar, targets);
    }
    return targets;
  }

  Role roleOf(Jar jar) {
    if (copied.contains(jar)) {
      return jar.equals(release.own) ? Role.MACHINE : Role.COPY;
    } else if (!release.jars.containsKey(jar)) {
      return Role.OTHER;
    }
    return ofArguments.contains(jar) ? Role.ARGUMENT : Role.PINNED;
  }
}
