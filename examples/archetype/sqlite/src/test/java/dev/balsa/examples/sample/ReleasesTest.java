// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static dev.balsa.examples.sample.GeneratedProject.DB;
import static dev.balsa.examples.sample.GeneratedProject.MACHINE;
import static dev.balsa.examples.sample.GeneratedProject.MAIN;
import static dev.balsa.examples.sample.GeneratedProject.SIMULATION;
import static dev.balsa.examples.sample.GeneratedProject.sqlOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link Releases} on the sample. It is no template. */
@Tag("slow")
class ReleasesTest {
  @TempDir Path temporary;
  private GeneratedProject project;

  /** A project with a source copy lacks the calls for a kept release, and names its version. */
  @BeforeEach
  void generate() throws IOException {
    project = new GeneratedProject(temporary);
    project.edit(MACHINE, "runPreviousRelease();", "");
    project.edit(MACHINE, ".withPreviousRelease(PROTOCOL)", "");
    project.edit(
        SIMULATION, "Test {", "Test {\r\n  private static final int OLDEST_DEPLOYED_VERSION = 1;");
    project.edit(
        SIMULATION,
        ".commands())",
        ".commands())\r\n        .fromVersion(OLDEST_DEPLOYED_VERSION)");
  }

  /** The releases of the manual, with one between them that changes only Java. */
  @Test
  void aChainOfReleasesNeedsNoGuardsAndItsCopiesCanBeDeleted() throws Exception {
    project.edit(MACHINE, "public final class", "final class");
    project.edit(MACHINE, "public InventoryMachine()", "InventoryMachine()");
    run("freeze 1");
    assertThat(project.read(MACHINE))
        .contains(
            """
                super(SqlDatabase.sqlite(), PROTOCOL.commands(), PROTOCOL.results(), SQL_FILES.schema());
                runUntil(2, new com.example.v1.InventoryMachine());
            """
                .replace("\n", "\r\n"));
    project.countShippedUnits();
    run("freeze 2");
    project.edit(MAIN + "InventoryApi.java", "ofMinutes(15)", "ofMinutes(30)");
    assertThat(run("freeze 3")).contains("V4__NAME.sql");
    project.write(DB + "migration/V4__limit_reserved.sql", sqlOf("5-reference/releases.md"));
    assertThat(project.read(SIMULATION))
        .containsOnlyOnce("upgradeFrom")
        .contains("com.example.v3.");
    project.runTest("InventorySimulationTest", "passesTheQuickSearch");

    assertRefused("delete 2", "the copy of version 1 is older");
    run("delete 1");
    assertThat(project.read(MAIN + "v2/InventoryMachine.java")).contains("runsFrom(2);");
    run("delete 2");
    run("delete 3");
    assertThat(project.read(MACHINE)).contains("runsFrom(4);").doesNotContain("runUntil(");
    assertThat(project.read(SIMULATION)).contains("VERSION = 4;").doesNotContain("upgradeFrom");
    assertThat(project.contents().keySet())
        .noneMatch(file -> file.toString().matches(".*\\bv\\d\\b.*"));

    run("freeze 4");
    assertThat(project.read(MAIN + "v4/InventoryMachine.java"))
        .contains("runsFrom(4);", "\"db/v4\"");
    project.runTest("InventoryMachineTest", "aReservationSurvivesARestartAndShipsOnce", "close");
  }

  @Test
  void onlyTheCopiedClassesAreRenamed() throws IOException {
    String helper =
        """
        package com.example%1$s.rules;
        import static com.example%1$s.InventoryApi.*;
        import com.example%1$s.*;
        import com.example.library.Money;
        import com.examples.Shared;
        record Prices(com.example%1$s.InventoryApi.Stock stock) {
          static final String STORED = "com.example.InventoryApi in db/migration, é";
        }
        """;
    project.write(MAIN + "rules/Prices.java", helper.formatted(""));
    project.write(
        "src/main/java/com/examples/Shared.java", "package com.examples; public class Shared {}");
    project.write("src/main/resources/com/example/rules/prices.txt", "7");

    assertThat(run("freeze 1")).contains("outside the package: com.examples.Shared");

    assertThat(project.read(MAIN + "v1/rules/Prices.java"))
        .endsWith(helper.formatted(".v1").replace("\n", "\r\n"));
    assertThat(project.read("src/main/resources/com/example/v1/rules/prices.txt")).isEqualTo("7");
  }

  @Test
  void anEditedCopyIsFoundUntilItIsAccepted() throws IOException {
    run("freeze 1");
    project.edit(MAIN + "v1/InventoryApi.java", "\r\n", "\n");
    new Releases(project.root).requireUnchangedCopies();

    project.edit(MAIN + "v1/InventoryApi.java", "ofMinutes(15)", "ofMinutes(30)");
    Files.move(
        project.root.resolve(DB + "v1/V1__tables.sql"),
        project.root.resolve(DB + "v1/V2__new.sql"));
    for (String command : List.of("freeze 2", "delete 1")) {
      assertRefused(command, "v1/InventoryApi.java", "v1/V1__tables.sql", "v1/V2__new.sql");
    }
    run("accept 1");
    new Releases(project.root).requireUnchangedCopies();

    project.write(MAIN + "v1/.notes", "no checksum covers a hidden file");
    assertThat(run("delete 1")).contains("Kept ", ".notes");
    assertThat(project.root.resolve(MAIN + "v1").toFile().list()).containsExactly(".notes");
  }

  @Test
  void aRefusalChangesNothing() throws IOException {
    assertRefused("freeze", "freeze VERSION");
    assertRefused("delete 1", "version 1 has no copy");
    assertRefusedWith(DB + "migration/V2__early.sql", "", "supports version 2, not 1");
    assertRefusedWith(MAIN + "v1/Own.java", "package com.example.v1;", "is needed for the copy");
    assertRefusedWith(MAIN + "Broken.java", "class {", "Broken.java:1");
    assertRefusedWith(MAIN + "Moved.java", "package other;", "not in the folder of its package");
    assertRefusedWith(
        MAIN + "Other.java",
        project.read(MACHINE).replace("InventoryMachine", "Other"),
        "one class must");

    run("freeze 1");
    assertRefused("freeze 1", "version 1 is already frozen");
    project.write(MAIN + "User.java", "package com.example; import com.example.v1.InventoryApi;");
    assertRefused("delete 1", "User.java still uses com.example.v1");
    project.edit(MACHINE, "SQL_FILES.latestVersion()", "VERSION");
    assertRefused("freeze 2", "must return a number");
    project.edit(MACHINE, "\"db/migration\"", "FOLDER");
    assertRefused("freeze 2", "string literal");
  }

  private void assertRefusedWith(String file, String text, String message) throws IOException {
    project.write(file, text);
    assertRefused("freeze 1", message);
    Files.delete(project.root.resolve(file));
  }

  private void assertRefused(String command, String... message) throws IOException {
    Map<Path, String> before = project.contents();
    assertThatThrownBy(() -> run(command))
        .isInstanceOf(Releases.Refusal.class)
        .hasMessageContainingAll(message);
    assertThat(project.contents()).isEqualTo(before);
  }

  private String run(String command) throws IOException {
    return String.join("\n", new Releases(project.root).run(command.split(" ", -1)));
  }
}
