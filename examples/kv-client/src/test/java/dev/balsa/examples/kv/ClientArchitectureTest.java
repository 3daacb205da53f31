// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.raft.architecture.PackageRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stubs and the launcher know a member only by its flags and its API. */
@Tag("slow")
class ClientArchitectureTest extends PackageRules {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(location -> !location.contains("/kv/proto/"))
          .importUrl(LocalCluster.class.getProtectionDomain().getCodeSource().getLocation());

  ClientArchitectureTest() {
    super(CLASSES);
  }

  @Test
  void usesNoneOfTheLibraries() {
    noClasses().should().dependOnClassesThat().resideInAPackage("dev.balsa.raft..").check(CLASSES);
  }
}
