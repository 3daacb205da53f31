// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Dependencies point one way: {@code netty > {flow, wire > proto, tls > address > support}}. */
@Tag("slow")
class LayersTest {
  private static final String ROOT = "dev.balsa.raft.netty";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrl(NettyTransport.class.getProtectionDomain().getCodeSource().getLocation());

  @Test
  void layersUseOnlyTheLayersBelow() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .ensureAllClassesAreContainedInArchitecture()
        .layer("netty")
        .definedBy(ROOT)
        .layer("wire")
        .definedBy(ROOT + ".wire")
        .layer("flow")
        .definedBy(ROOT + ".flow")
        .layer("address")
        .definedBy(ROOT + ".address")
        .layer("support")
        .definedBy(ROOT + ".support")
        .layer("tls")
        .definedBy(ROOT + ".tls")
        .optionalLayer("proto")
        .definedBy(ROOT + ".proto..")
        .whereLayer("netty")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("wire")
        .mayOnlyAccessLayers("proto")
        .whereLayer("address")
        .mayOnlyAccessLayers("support")
        .whereLayer("flow")
        .mayNotAccessAnyLayer()
        .whereLayer("support")
        .mayNotAccessAnyLayer()
        .whereLayer("tls")
        .mayOnlyAccessLayers("address")
        .check(CLASSES);
  }

  @Test
  void packagesFormNoCycle() {
    slices().matching("dev.balsa.raft.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
