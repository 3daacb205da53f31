// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What lets the checker judge any service, in any world: it needs nothing, and the same history has
 * the same answer.
 */
@Tag("slow")
@Tag("slow")
class ArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.balsa.raft.checker");

  @Test
  void itDependsOnNothingButTheJdk() {
    classes()
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage("dev.balsa.raft.checker..", "java..", "org.jspecify.annotations")
        .check(CLASSES);
  }

  @Test
  void theRootUsesNoSubpackage() {
    noClasses()
        .that()
        .resideInAPackage("dev.balsa.raft.checker")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.balsa.raft.checker.*..")
        .check(CLASSES);
  }

  /** Together with the rule for the root, this excludes every package cycle. */
  @Test
  void subpackagesDoNotUseEachOther() {
    slices().matching("dev.balsa.raft.checker.(**)").should().notDependOnEachOther().check(CLASSES);
  }

  @Test
  void nobodyReadsAClockOrMakesThreadsOrDrawsLots() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "java\\.time\\..*|java\\.util\\.(Random|UUID|SplittableRandom|Timer)"
                + "|java\\.util\\.concurrent\\.(Executors|ThreadPoolExecutor|ForkJoinPool"
                + "|CompletableFuture|ThreadLocalRandom)|java\\.io\\.File.*|java\\.nio\\.file\\.Files")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "identityHashCode", Object.class)
        .orShould()
        .callMethod(Math.class, "random")
        .check(CLASSES);
  }
}
