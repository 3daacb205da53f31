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
        .layer("lasting")
        .definedBy(ROOT + ".lasting")
        .layer("overload")
        .definedBy(ROOT + ".overload")
        .layer("http")
        .definedBy(ROOT + ".http")
        .layer("wal")
        .definedBy(ROOT + ".wal")
        .layer("library")
        .definedBy(ROOT + ".library")
        .layer("groups")
        .definedBy(ROOT + ".groups")
        .layer("heap")
        .definedBy(ROOT + ".heap")
        .layer("state")
        .definedBy(ROOT + ".state")
        .layer("grown")
        .definedBy(ROOT + ".grown")
        .layer("copy")
        .definedBy(ROOT + ".copy")
        .layer("cluster")
        .definedBy(ROOT + ".cluster")
        .layer("measure")
        .definedBy(ROOT + ".measure")
        .whereLayer("core")
        .mayOnlyAccessLayers("measure")
        .whereLayer("day")
        .mayOnlyAccessLayers("measure")
        .whereLayer("lasting")
        .mayOnlyAccessLayers("measure")
        .whereLayer("overload")
        .mayOnlyAccessLayers("measure")
        .whereLayer("http")
        .mayOnlyAccessLayers("lasting", "measure")
        .whereLayer("wal")
        .mayOnlyAccessLayers("measure")
        .whereLayer("groups")
        .mayOnlyAccessLayers("measure")
        .whereLayer("heap")
        .mayOnlyAccessLayers("measure")
        .whereLayer("state")
        .mayOnlyAccessLayers("measure")
        .whereLayer("grown")
        .mayOnlyAccessLayers("measure")
        .whereLayer("copy")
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
