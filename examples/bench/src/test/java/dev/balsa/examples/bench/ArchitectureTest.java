// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import dev.balsa.raft.architecture.PackageRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands and reports are on top, then one package per subject, then the results. */
@Tag("slow")
class ArchitectureTest extends PackageRules {
  private static final String ROOT = "dev.balsa.examples.bench";
  private static final JavaClasses CLASSES = moduleOf(Bench.class);

  ArchitectureTest() {
    super(CLASSES);
  }

  @Test
  void layersDependDownward() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .ensureAllClassesAreContainedInArchitecture()
        .layer("commands")
        .definedBy(ROOT)
        .layer("core")
        .definedBy(ROOT + ".core")
        .layer("day")
        .definedBy(ROOT + ".day")
        .layer("overload")
        .definedBy(ROOT + ".overload")
        .layer("http")
        .definedBy(ROOT + ".http")
        .layer("wal")
        .definedBy(ROOT + ".wal")
        .layer("library")
        .definedBy(ROOT + ".library")
        .layer("heap")
        .definedBy(ROOT + ".heap")
        .layer("grown")
        .definedBy(ROOT + ".grown")
        .layer("cluster")
        .definedBy(ROOT + ".cluster")
        .layer("measure")
        .definedBy(ROOT + ".measure")
        .whereLayer("core")
        .mayOnlyAccessLayers("measure")
        .whereLayer("day")
        .mayOnlyAccessLayers("measure")
        .whereLayer("overload")
        .mayOnlyAccessLayers("measure")
        .whereLayer("http")
        .mayOnlyAccessLayers("measure")
        .whereLayer("wal")
        .mayOnlyAccessLayers("measure")
        .whereLayer("heap")
        .mayOnlyAccessLayers("measure")
        .whereLayer("grown")
        .mayOnlyAccessLayers("measure")
        .whereLayer("library")
        .mayOnlyAccessLayers("cluster", "measure")
        .whereLayer("cluster")
        .mayOnlyAccessLayers("measure")
        .whereLayer("measure")
        .mayNotAccessAnyLayer()
        .check(CLASSES);
  }
}
