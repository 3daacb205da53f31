// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.platform.commons.support.ReflectionSupport;

/** The sample as the project "inventory", with CRLF and a space in its path. It is no template. */
final class GeneratedProject {
  static final String MAIN = "src/main/java/com/example/";
  static final String MACHINE = MAIN + "InventoryMachine.java";
  static final String SIMULATION = "src/test/java/com/example/InventorySimulationTest.java";
  static final String UNIT_TEST = "src/test/java/com/example/InventoryMachineTest.java";
  static final String DB = "src/main/resources/db/";

  final Path root;

  GeneratedProject(Path parent) throws IOException {
    root = parent.resolve("my project");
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

  /** The first SQL block of a page of the manual. */
  static String sqlOf(String page) throws IOException {
    return Files.readString(Path.of("../../../docs", page))
        .split("```sql", -1)[1]
        .split("```", -1)[0];
  }

  /** Makes the edits for release 2 that docs/3-build/versions.md shows. */
  void countShippedUnits() throws IOException {
    write(DB + "migration/V2__count_shipped.sql", sqlOf("3-build/versions.md"));
    String unguarded =
        """
        update("UPDATE stock SET on_hand = on_hand - ?1, shipped = shipped + ?1 WHERE item = ?2",
            reservation.quantity(), reservation.item());
        """;
    write(
        MACHINE,
        read(MACHINE).replaceFirst("update\\(\\s+\"UPDATE stock SET on_hand[^;]+;", unguarded));
    assertThat(read(MACHINE)).contains("shipped + ?1");
  }

  /** Compiles the Java files below this folder, and returns the folder of their classes. */
  Path compile(String sources) throws IOException {
    Path classes = Files.createTempDirectory(root.getParent(), "classes");
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", classes.toString()));
    try (Stream<Path> files = Files.walk(root.resolve(sources))) {
      files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(arguments::add);
    }
    var compiler = ToolProvider.getSystemJavaCompiler();
    assertThat(compiler.run(null, null, null, arguments.toArray(String[]::new))).isZero();
    return classes;
  }

  /** The class path of the project's tests. */
  URLClassLoader load() throws IOException {
    URL[] path = {
      compile("src").toUri().toURL(), root.resolve("src/main/resources").toUri().toURL()
    };
    return new URLClassLoader(path, getClass().getClassLoader());
  }

  /** Calls these methods on one instance of a test class. */
  void runTest(String name, String... methods) throws Exception {
    try (URLClassLoader loader = load()) {
      Object test = ReflectionSupport.newInstance(loader.loadClass("com.example." + name));
      for (String method : methods) {
        ReflectionSupport.invokeMethod(test.getClass().getDeclaredMethod(method), test);
      }
    }
  }

  Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        contents.put(root.relativize(file), Files.readString(file));
      }
    }
    return contents;
  }

  String read(String file) throws IOException {
    return Files.readString(root.resolve(file));
  }

  void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text.replaceAll("\\R", "\r\n"));
  }

  void edit(String file, String from, String to) throws IOException {
    assertThat(read(file)).contains(from);
    Files.writeString(root.resolve(file), read(file).replace(from, to));
  }
}
