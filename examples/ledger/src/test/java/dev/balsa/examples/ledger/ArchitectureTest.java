// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.balsa.raft.architecture.PackageRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ArchitectureTest extends PackageRules {
  ArchitectureTest() {
    super(moduleOf(Accounts.class));
  }

  @Test
  void onlyTheLauncherKnowsOfTheMigration() {
    String migration = ".*\\.(MigratingLedger|Migration|OldCatalog)\\b.*";
    var classes =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackagesOf(Ledger.class);
    noClasses()
        .that()
        .haveNameNotMatching(migration)
        .should()
        .dependOnClassesThat()
        .haveNameMatching(".*\\.(Migration|OldCatalog)\\b.*")
        .check(classes);
    noClasses()
        .that()
        .doNotBelongToAnyOf(LedgerMember.class, MigratingLedger.class)
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(MigratingLedger.class)
        .check(classes);
  }
}
