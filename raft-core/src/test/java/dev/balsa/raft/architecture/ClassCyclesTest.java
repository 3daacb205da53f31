// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Limits how many top-level classes all depend on each other, because a reader must understand
 * those together. The limits of {@code shard} and {@code service} are the sizes of their largest
 * cycles: lower them when a cycle shrinks, and do not raise them.
 */
@AnalyzeClasses(
    packages = "dev.balsa.raft",
    importOptions = {ImportOption.DoNotIncludeTests.class, ImportOption.DoNotIncludeJars.class})
@ArchTag("slow")
class ClassCyclesTest {
  @ArchTest
  static void noCycleOfTheHostIsLarge(JavaClasses classes) {
    assertCyclesAtMost(10, "dev.balsa.raft.node", classes);
  }

  @ArchTest
  static void noCycleOfShardGrows(JavaClasses classes) {
    assertCyclesAtMost(9, "dev.balsa.raft.shard", classes);
  }

  @ArchTest
  static void noCycleOfServiceGrows(JavaClasses classes) {
    assertCyclesAtMost(34, "dev.balsa.raft.service", classes);
  }

  /** Covers the package {@code root} and its subpackages. */
  private static void assertCyclesAtMost(int limit, String root, JavaClasses classes) {
    Map<String, Set<String>> uses = new TreeMap<>();
    for (JavaClass type : classes) {
      if (type.getName().startsWith(root + ".")) {
        Set<String> used = uses.computeIfAbsent(topLevel(type), name -> new TreeSet<>());
        type.getDirectDependenciesFromSelf().forEach(to -> used.add(topLevel(to.getTargetClass())));
      }
    }
    assertThat(uses).as("the classes of %s", root).isNotEmpty();
    Map<String, Set<String>> reach = new TreeMap<>();
    uses.keySet().forEach(name -> reach.put(name, reachable(name, uses)));
    reach.forEach(
        (name, reached) ->
            assertThat(
                    reached.stream().filter(to -> reach.getOrDefault(to, Set.of()).contains(name)))
                .as("the cycle of %s", name)
                .hasSizeLessThanOrEqualTo(limit));
  }

  private static Set<String> reachable(String from, Map<String, Set<String>> uses) {
    Set<String> reached = new TreeSet<>(Set.of(from));
    Deque<String> open = new ArrayDeque<>(reached);
    while (!open.isEmpty()) {
      uses.getOrDefault(open.pop(), Set.of()).stream().filter(reached::add).forEach(open::push);
    }
    return reached;
  }

  private static String topLevel(JavaClass type) {
    return type.getBaseComponentType().getName().replaceFirst("\\$.*", "");
  }
}
