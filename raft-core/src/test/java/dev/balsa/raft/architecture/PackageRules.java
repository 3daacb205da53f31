// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The package rules for an application of the library. Its module extends this class. */
public abstract class PackageRules {
  private static final List<String> LIBRARIES =
      List.of("raft-core/algorithm", "raft-core", "raft-storage-wal", "raft-transport-netty");
  private static final Pattern EXPORT = Pattern.compile("exports ([\\w.]+)(?: to([^;]+))?;");

  private final JavaClasses classes;

  protected PackageRules(JavaClasses classes) {
    this.classes = classes;
  }

  /** The main classes of the module that has this class, without generated protobuf code. */
  protected static JavaClasses moduleOf(Class<?> mainClass) {
    String generated = "/" + mainClass.getPackageName().replace('.', '/') + "/proto/";
    return new ClassFileImporter()
        .withImportOption(location -> !location.contains(generated))
        .importUrl(mainClass.getProtectionDomain().getCodeSource().getLocation());
  }

  @Test
  protected void packagesHaveNoCycles() {
    slices().matching("dev.balsa.(**)").should().beFreeOfCycles().check(classes);
  }

  /** Applications run on the class path, where the compiler does not enforce exports. */
  @Test
  protected void usesOnlyExportedPackagesOfTheLibrary() throws IOException {
    Set<String> exported = new HashSet<>();
    for (String library : LIBRARIES) {
      Path descriptor = ScenarioTags.root().resolve(library + "/src/main/java/module-info.java");
      EXPORT
          .matcher(Files.readString(descriptor))
          .results()
          .filter(export -> export.group(2) == null || namesThisModule(export.group(2)))
          .forEach(export -> exported.add(export.group(1)));
    }

    noClasses()
        .should()
        .dependOnClassesThat(
            describe(
                "are internal to the library",
                (JavaClass used) -> {
                  JavaClass type = used.getBaseComponentType();
                  return type.getName().startsWith("dev.balsa.raft.")
                      // These share the prefix, but are applications themselves.
                      && !type.getName().startsWith("dev.balsa.raft.harness.")
                      && !type.getName().startsWith("dev.balsa.raft.maelstrom.")
                      && !classes.contain(type.getName())
                      && !exported.contains(type.getPackageName());
                }))
        .check(classes);
  }

  /** An integration's module has the name of its root package. */
  private boolean namesThisModule(String targets) {
    Set<String> modules = Set.of(targets.strip().split("[,\\s]+"));
    return classes.stream().anyMatch(type -> modules.contains(type.getPackageName()));
  }
}
