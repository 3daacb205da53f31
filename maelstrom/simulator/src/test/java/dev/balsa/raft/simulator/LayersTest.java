// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Arrows point one way, as the package's page draws them. */
@Tag("slow")
class LayersTest {
  private static final String ROOT = "dev.balsa.raft.simulator";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(ROOT);

  /** From top to bottom; "" is the root package. A package may use only those after it. */
  private static final List<String> LAYERS =
      Stream.of(
              ".tool",
              ".kit",
              "",
              ".nemesis",
              ".mistake",
              ".sharded",
              ".story",
              ".fault",
              ".cluster",
              ".client",
              ".host",
              ".network",
              ".disk",
              ".derive",
              ".search",
              ".service",
              ".lint",
              ".coverage",
              ".check",
              ".time")
          .map(suffix -> ROOT + suffix)
          .toList();

  @Test
  void everyPackageIsALayerAndUsesOnlyLowerLayers() {
    assertThat(CLASSES.stream().map(JavaClass::getPackageName)).hasSameElementsAs(LAYERS);
    for (int i = 1; i < LAYERS.size(); i++) {
      noClasses()
          .that()
          .resideInAPackage(LAYERS.get(i))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(LAYERS.subList(0, i).toArray(String[]::new))
          .check(CLASSES);
    }
  }

  @Test
  void noPackageIsInACycleNotEvenTheRoot() {
    slices().matching("dev.balsa.raft.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
