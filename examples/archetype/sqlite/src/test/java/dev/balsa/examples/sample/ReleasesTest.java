// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** Runs {@link Releases} on the sample, with CRLF and a space in its path. It is no template. */
@Tag("slow")
class ReleasesTest {
  private static final String MAIN = "src/main/java/com/example/";
  private static final String MACHINE = MAIN + "InventoryMachine.java";
  private static final String SIMULATION = "src/test/java/com/example/InventorySimulationTest.java";
  private static final String UNIT_TEST = "src/test/java/com/example/InventoryMachineTest.java";
  private static final String DB = "src/main/resources/db/";

  @TempDir Path temporary;
  private Path project;

  @BeforeEach
  void generate() throws IOException {
    project = temporary.resolve("my project");
    Path sample = Path.of("src/test/java/dev/balsa/examples/sample");
    for (String file : List.of(MAIN + "InventoryApi.java", MACHINE, SIMULATION, UNIT_TEST)) {
      String text = Files.readString(sample.resolve(file.replaceAll(".*/Inventory", "Sample")));
      write(
          file,
          text.replace("dev.balsa.examples.sample", "com.example").replace("Sample", "Inventory"));
    }
    String schema = "migration/V1__tables.sql";
    write(DB + schema, Files.readString(Path.of("src/test/resources/db", schema)));
  }

  /** The releases of docs/3-build/versions.md, with one between them that changes only Java. */
  @Test
  void aChainOfReleasesNeedsNoGuardsAndItsCopiesCanBeDeleted() throws Exception {
    String[] sql =
        Files.readString(Path.of("../../../docs/3-build/versions.md")).split("```sql", -1);
    edit(MACHINE, "public final class", "final class");
    edit(MACHINE, "public InventoryMachine()", "InventoryMachine()");
    run("freeze 1");
    assertThat(read(MACHINE))
        .contains(
            """
                super(SqlDatabase.sqlite(), PROTOCOL.commands(), PROTOCOL.results(), SQL_FILES.schema());
                runUntil(2, new com.example.v1.InventoryMachine());
            """
                .replace("\n", "\r\n"));
    write(DB + "migration/V2__count_shipped.sql", sql[1].split("```", -1)[0]);
    String unguarded =
        """
        update("UPDATE stock SET on_hand = on_hand - ?1, shipped = shipped + ?1 WHERE item = ?2",
            reservation.quantity(), reservation.item());
        """;
    write(
        MACHINE,
        read(MACHINE).replaceFirst("update\\(\\s+\"UPDATE stock SET on_hand[^;]+;", unguarded));
    assertThat(read(MACHINE)).contains("shipped + ?1");
    run("freeze 2");
    edit(MAIN + "InventoryApi.java", "ofMinutes(15)", "ofMinutes(30)");
    assertThat(run("freeze 3")).contains("V4__NAME.sql");
    write(DB + "migration/V4__limit_reserved.sql", sql[2].split("```", -1)[0]);
    assertThat(read(SIMULATION)).containsOnlyOnce("upgradeFrom").contains("com.example.v3.");
    runTest("InventorySimulationTest", "passesTheQuickSearch");

    assertRefused("delete 2", "the copy of version 1 is older");
    run("delete 1");
    assertThat(read(MAIN + "v2/InventoryMachine.java")).contains("runsFrom(2);");
    run("delete 2");
    run("delete 3");
    assertThat(read(MACHINE)).contains("runsFrom(4);").doesNotContain("runUntil(");
    assertThat(read(SIMULATION)).contains("VERSION = 4;").doesNotContain("upgradeFrom");
    assertThat(contents().keySet()).noneMatch(file -> file.toString().matches(".*\\bv\\d\\b.*"));

    run("freeze 4");
    assertThat(read(MAIN + "v4/InventoryMachine.java")).contains("runsFrom(4);", "\"db/v4\"");
    runTest("InventoryMachineTest", "aReservationSurvivesARestartAndShipsOnce", "close");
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
    write(MAIN + "rules/Prices.java", helper.formatted(""));
    write("src/main/java/com/examples/Shared.java", "package com.examples; public class Shared {}");
    write("src/main/resources/com/example/rules/prices.txt", "7");

    assertThat(run("freeze 1")).contains("outside the package: com.examples.Shared");

    assertThat(read(MAIN + "v1/rules/Prices.java"))
        .endsWith(helper.formatted(".v1").replace("\n", "\r\n"));
    assertThat(read("src/main/resources/com/example/v1/rules/prices.txt")).isEqualTo("7");
  }

  @Test
  void anEditedCopyIsFoundUntilItIsAccepted() throws IOException {
    run("freeze 1");
    edit(MAIN + "v1/InventoryApi.java", "\r\n", "\n");
    new Releases(project).requireUnchangedCopies();

    edit(MAIN + "v1/InventoryApi.java", "ofMinutes(15)", "ofMinutes(30)");
    Files.move(project.resolve(DB + "v1/V1__tables.sql"), project.resolve(DB + "v1/V2__new.sql"));
    for (String command : List.of("freeze 2", "delete 1")) {
      assertRefused(command, "v1/InventoryApi.java", "v1/V1__tables.sql", "v1/V2__new.sql");
    }
    run("accept 1");
    new Releases(project).requireUnchangedCopies();

    write(MAIN + "v1/.notes", "no checksum covers a hidden file");
    assertThat(run("delete 1")).contains("Kept ", ".notes");
    assertThat(project.resolve(MAIN + "v1").toFile().list()).containsExactly(".notes");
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
        MAIN + "Other.java", read(MACHINE).replace("InventoryMachine", "Other"), "one class must");

    run("freeze 1");
    assertRefused("freeze 1", "version 1 is already frozen");
    write(MAIN + "User.java", "package com.example; import com.example.v1.InventoryApi;");
    assertRefused("delete 1", "User.java still uses com.example.v1");
    edit(MACHINE, "SQL_FILES.latestVersion()", "VERSION");
    assertRefused("freeze 2", "must return a number");
    edit(MACHINE, "\"db/migration\"", "FOLDER");
    assertRefused("freeze 2", "string literal");
  }

  private void assertRefusedWith(String file, String text, String message) throws IOException {
    write(file, text);
    assertRefused("freeze 1", message);
    Files.delete(project.resolve(file));
  }

  private void assertRefused(String command, String... message) throws IOException {
    Map<Path, String> before = contents();
    assertThatThrownBy(() -> run(command))
        .isInstanceOf(Releases.Refusal.class)
        .hasMessageContainingAll(message);
    assertThat(contents()).isEqualTo(before);
  }

  private void runTest(String name, String... methods) throws Exception {
    Path classes = Files.createTempDirectory(temporary, "classes");
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", classes.toString()));
    for (Path file : contents().keySet()) {
      if (file.toString().endsWith(".java")) {
        arguments.add(project.resolve(file).toString());
      }
    }
    var compiler = ToolProvider.getSystemJavaCompiler();
    assertThat(compiler.run(null, null, null, arguments.toArray(String[]::new))).isZero();
    URL[] path = {classes.toUri().toURL(), project.resolve("src/main/resources").toUri().toURL()};
    try (var loader = new URLClassLoader(path, getClass().getClassLoader())) {
      Object test = ReflectionSupport.newInstance(loader.loadClass("com.example." + name));
      for (String method : methods) {
        ReflectionSupport.invokeMethod(test.getClass().getDeclaredMethod(method), test);
      }
    }
  }

  private String run(String command) throws IOException {
    return String.join("\n", new Releases(project).run(command.split(" ", -1)));
  }

  private Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(project)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        contents.put(project.relativize(file), Files.readString(file));
      }
    }
    return contents;
  }

  private String read(String file) throws IOException {
    return Files.readString(project.resolve(file));
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(project.resolve(file).getParent());
    Files.writeString(project.resolve(file), text.replaceAll("\\R", "\r\n"));
  }

  private void edit(String file, String from, String to) throws IOException {
    assertThat(read(file)).contains(from);
    Files.writeString(project.resolve(file), read(file).replace(from, to));
  }
}
