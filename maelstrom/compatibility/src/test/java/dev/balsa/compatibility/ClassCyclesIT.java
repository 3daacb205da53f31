// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/**
 * Limits how many top-level classes all depend on each other, because a reader must understand
 * those together. It is here because this module has the jars of all published modules.
 */
class ClassCyclesIT {
  private static final int LIMIT = 16;

  /**
   * The simulator's worlds own their scenarios, which act on the world. Lower this, never raise it.
   */
  private static final int SIMULATOR_LIMIT = 20;

  /** The algorithm's roles share one state, and the sealed Message permits all its types. */
  private static final Pattern EXEMPT =
      Pattern.compile("dev/balsa/raft/(engine|message)/.*|.*/(shaded|proto)/.*");

  private static final Pattern IN_DESCRIPTOR = Pattern.compile("L(dev/balsa/[\\w/]+)");

  @Test
  void noCycleIsLarge() throws IOException {
    Set<Path> jars = new LinkedHashSet<>(Build.CURRENT.libraries());
    for (String name :
        List.of(
            "remote", "admin", "jdbc", "rocksdb", "micrometer", "spring-boot-starter", "server")) {
      jars.add(Build.CURRENT.integration(name).getFirst());
    }
    Map<String, Set<String>> uses = new TreeMap<>();
    for (Path jar : jars) {
      read(jar, uses);
    }
    assertThat(uses)
        .containsKeys(
            "dev/balsa/raft/RawNode", "dev/balsa/raft/service/Codec", "dev/balsa/jdbc/JdbcMachine");

    Map<String, Set<String>> reach = new TreeMap<>();
    uses.keySet().forEach(name -> reach.put(name, reachable(name, uses)));
    reach.forEach(
        (name, reached) ->
            assertThat(
                    reached.stream().filter(to -> reach.getOrDefault(to, Set.of()).contains(name)))
                .as("the cycle of %s", name)
                .hasSizeLessThanOrEqualTo(name.contains("/simulator/") ? SIMULATOR_LIMIT : LIMIT));
  }

  private static void read(Path jar, Map<String, Set<String>> uses) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        String name = entry.getName();
        if (name.matches("dev/balsa/.*\\.class") && !EXEMPT.matcher(name).matches()) {
          Set<String> used = uses.computeIfAbsent(topLevel(name), _ -> new HashSet<>());
          ClassModel type = ClassFile.of().parse(zip.getInputStream(entry).readAllBytes());
          for (PoolEntry constant : type.constantPool()) {
            if (constant instanceof ClassEntry other) {
              used.add(topLevel(other.asInternalName()));
            } else if (constant instanceof Utf8Entry text) {
              IN_DESCRIPTOR.matcher(text).results().forEach(match -> used.add(match.group(1)));
            }
          }
        }
      }
    }
  }

  private static Set<String> reachable(String from, Map<String, Set<String>> uses) {
    Set<String> reached = new HashSet<>(Set.of(from));
    Deque<String> open = new ArrayDeque<>(reached);
    while (!open.isEmpty()) {
      uses.getOrDefault(open.pop(), Set.of()).stream().filter(reached::add).forEach(open::push);
    }
    return reached;
  }

  private static String topLevel(String name) {
    return name.replaceFirst("[$.].*", "");
  }
}
