// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Arrows point one way, as the package's page draws them. */
class LayersTest {
  private static final String API = "dev.balsa.raft.simulator";
  private static final JavaClasses SIMULATOR =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(API);

  @Test
  void noPartNeedsOneThatNeedsIt() {
    slices().matching(API + ".(*)..").should().beFreeOfCycles().check(SIMULATOR);
  }

  @Test
  void partsKnowOfTheApiOnlyWhatAUserWritesTheirServiceWith() {
    noClasses()
        .that()
        .resideOutsideOfPackages(API, API + ".tool")
        .should()
        .dependOnClassesThat(
            resideInAPackage(API)
                .and(not(belongToAnyOf(Chance.class, Service.class, Call.class, Workload.class))))
        .check(SIMULATOR);
  }
}
