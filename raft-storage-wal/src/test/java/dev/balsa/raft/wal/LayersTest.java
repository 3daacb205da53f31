// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Dependencies point one way: {@code wal > {recovery > log, snapshot} > segment > format > fs}. */
@Tag("slow")
class LayersTest {
  private static final String ROOT = "dev.balsa.raft.wal";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrl(Wal.class.getProtectionDomain().getCodeSource().getLocation());

  private static final DescribedPredicate<JavaClass> INTERNAL =
      resideInAnyPackage(
          ROOT + ".recovery",
          ROOT + ".log",
          ROOT + ".snapshot",
          ROOT + ".segment",
          ROOT + ".format");

  /** Released types cannot leave the root package, so the layers below may use these two. */
  private static final DescribedPredicate<JavaClass> RELEASED =
      belongToAnyOf(WalConfig.class, WalException.class);

  @Test
  void layersUseOnlyTheLayersBelow() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .ensureAllClassesAreContainedInArchitecture()
        .layer("wal")
        .definedBy(ROOT, ROOT + ".engine")
        .layer("tool")
        .definedBy(ROOT + ".tool")
        .layer("recovery")
        .definedBy(ROOT + ".recovery")
        .layer("log")
        .definedBy(ROOT + ".log")
        .layer("snapshot")
        .definedBy(ROOT + ".snapshot")
        .layer("segment")
        .definedBy(ROOT + ".segment")
        .layer("format")
        .definedBy(ROOT + ".format")
        .layer("inspect")
        .definedBy(ROOT + ".inspect")
        .layer("sim")
        .definedBy(ROOT + ".sim")
        .layer("fs")
        .definedBy(ROOT + ".fs")
        .whereLayer("tool")
        .mayOnlyAccessLayers("wal", "inspect", "fs")
        .whereLayer("wal")
        .mayOnlyAccessLayers("recovery", "log", "snapshot", "segment", "format", "inspect", "fs")
        .whereLayer("recovery")
        .mayOnlyAccessLayers("log", "segment", "format", "inspect", "fs")
        .whereLayer("log")
        .mayOnlyAccessLayers("segment", "format", "fs")
        .whereLayer("snapshot")
        .mayOnlyAccessLayers("segment", "format", "inspect", "fs")
        .whereLayer("segment")
        .mayOnlyAccessLayers("format", "fs")
        .whereLayer("format")
        .mayOnlyAccessLayers("fs")
        .whereLayer("sim")
        .mayOnlyAccessLayers("fs")
        .whereLayer("inspect")
        .mayNotAccessAnyLayer()
        .whereLayer("fs")
        .mayNotAccessAnyLayer()
        .ignoreDependency(INTERNAL, RELEASED)
        .check(CLASSES);
  }

  @Test
  void packagesFormNoCycle() {
    slices()
        .matching("dev.balsa.raft.(**)")
        .should()
        .beFreeOfCycles()
        // The API makes its implementation.
        .ignoreDependency(resideInAnyPackage(ROOT + ".engine"), resideInAnyPackage(ROOT))
        .ignoreDependency(INTERNAL, RELEASED)
        .check(CLASSES);
  }
}
