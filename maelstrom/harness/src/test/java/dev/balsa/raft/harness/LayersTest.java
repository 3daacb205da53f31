// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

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

/** Package dependencies point one way. */
@Tag("slow")
class LayersTest {
  private static final String ROOT = "dev.balsa.raft.harness";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(ROOT);

  /** From top to bottom; "" is the root package. A package may use only those after it. */
  private static final List<String> LAYERS =
      Stream.of(
              "",
              ".report",
              ".history",
              ".plan",
              ".nemesis",
              ".kv",
              ".process",
              ".service",
              ".network",
              ".workload",
              ".json")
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

  @Test
  void theKeyValueServerIsNotOnTheClassPath() {
    assertThat(LayersTest.class.getResource("/dev/balsa/examples/kv/probe/Probe.class"))
        .isNotNull();
    assertThat(LayersTest.class.getResource("/dev/balsa/examples/kv/Main.class")).isNull();
  }
}
