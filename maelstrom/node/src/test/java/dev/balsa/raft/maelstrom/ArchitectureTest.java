// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import dev.balsa.raft.architecture.PackageRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ArchitectureTest extends PackageRules {
  private static final JavaClasses CLASSES = moduleOf(Main.class);

  ArchitectureTest() {
    super(CLASSES);
  }

  @Test
  void layersDependDownward() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .ensureAllClassesAreContainedInArchitecture()
        .layer("example")
        .definedBy("dev.balsa.raft.maelstrom.example")
        .layer("node")
        .definedBy("dev.balsa.raft.maelstrom")
        .layer("machine")
        .definedBy("dev.balsa.raft.maelstrom.machine")
        .layer("transport")
        .definedBy("dev.balsa.raft.maelstrom.transport")
        .layer("disk")
        .definedBy("dev.balsa.raft.maelstrom.disk")
        .layer("wire")
        .definedBy("dev.balsa.raft.maelstrom.wire")
        .whereLayer("node")
        .mayOnlyBeAccessedByLayers("example")
        .whereLayer("wire")
        .mayOnlyBeAccessedByLayers("node", "machine", "transport", "disk")
        .whereLayer("transport")
        .mayOnlyBeAccessedByLayers("node")
        .whereLayer("disk")
        .mayOnlyBeAccessedByLayers("node")
        .whereLayer("example")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("machine")
        .mayOnlyBeAccessedByLayers("node")
        .check(CLASSES);
  }
}
