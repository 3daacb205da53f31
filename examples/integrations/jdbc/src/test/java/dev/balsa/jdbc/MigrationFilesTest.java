// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.springframework.boot.loader.launch.JarLauncher;

class MigrationFilesTest {
  @TempDir Path directory;

  private Path write(String path, byte[] content) throws IOException {
    Path file = directory.resolve(path);
    Files.createDirectories(file.getParent());
    return Files.write(file, content);
  }

  private Path write(String path, String content) throws IOException {
    return write(path, content.getBytes(UTF_8));
  }

  private MigrationFiles load(String folder, String... roots) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (String root : roots) {
      urls.add(directory.resolve(root).toUri().toURL());
    }
    try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), null)) {
      Class<?>[] types = {Runnable.class};
      Object owner = Proxy.newProxyInstance(loader, types, (proxy, method, arguments) -> null);
      return MigrationFiles.load(owner.getClass(), folder);
    }
  }

  private void jar(String name, String source, String... options) {
    List<String> arguments =
        new ArrayList<>(List.of("-c", "-0", "-f", directory.resolve(name).toString()));
    arguments.addAll(List.of(options));
    arguments.addAll(List.of("-C", directory.resolve(source).toString(), "."));
    ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
    assertThat(tool.run(System.out, System.err, arguments.toArray(String[]::new))).isZero();
  }

  private static List<String> describe(MigrationFiles files) {
    return files.migrations().stream()
        .map(each -> each.version() + "=" + each.statements())
        .toList();
  }

  @Test
  void directoriesAndJarsGiveTheSameTextWhateverItsEncoding() throws IOException {
    write("my app/db/V1__tables.sql", "one");
    write("my app/db/V10__later.SQL", "\uFEFFa\r\nb\rc");
    write("my app/db/2030/V002.Sql", "\uFEFFé\r\n".getBytes(UTF_16LE));
    write("my app/db/README.md", "ignored");
    write("my app/db2/R__other_folder.sql", "ignored");
    write("library/db/V3__more.sql", "three");
    jar("my app.jar", "my app");

    for (MigrationFiles files :
        List.of(
            load("db", "my app", "library"),
            load("classpath:/db/", "my app.jar", "library"),
            load("db", "my app.jar", "library", "my app"))) {
      assertThat(files.schema()).containsExactly("one");
      assertThat(describe(files)).containsExactly("2=[é\n]", "3=[three]", "10=[a\nb\nc]");
      assertThat(files.latestVersion()).isEqualTo(10);
    }
    assertThat(load("db", "library").schema()).isEmpty();
  }

  @Test
  void placeholdersAndMigrationsThatCannotRunAreNamed() throws IOException {
    write("app/db/V1__tables.sql", "'${owner}' '$.path' '${owner}'");
    write("app/db/V9__rewritten.sql", "${flyway:user}");
    for (String name :
        List.of(
            "V2__Copy.class",
            "V2__Copy$1.class",
            "old/V3_1__Fix.class",
            "V6__load.sh",
            "V9__Old.class",
            "R__View.class",
            "Values.class")) {
      write("app/db/" + name, "");
    }
    jar("app.jar", "app");
    for (String root : List.of("app", "app.jar")) {
      try (CapturedLog output = new CapturedLog()) {
        assertThat(load("db", root).migrations().get(0).source().unsupported())
            .isEqualTo(Map.of(2, "V2__Copy.class", 4, "V3_1__Fix.class", 6, "V6__load.sh"));
        assertThat(output.text())
            .hasLineCount(6)
            .contains(
                "V1__tables.sql has the placeholders [${owner}]",
                "${flyway:user}",
                "V2__Copy.class",
                "R__View.class");
      }
    }
  }

  private Supplier<Scripted> release() throws IOException {
    MigrationFiles files = load("db", "app");
    return () ->
        new Scripted(
            SqlDatabase.sqlite(),
            List.of(files.schema()),
            files.migrations().toArray(Migration[]::new));
  }

  @Test
  void aRaisePastAJavaMigrationIsRefusedUntilItIsRewritten() throws IOException {
    write("app/db/V1__items.sql", "CREATE TABLE items (old TEXT)");
    try (var test = TestMachine.start(Codec.STRING, release())) {
      test.apply("INSERT INTO items VALUES ('tea')");
      write("app/db/V2__add.sql", "ALTER TABLE items ADD name TEXT");
      write("app/db/V3__Copy.class", "");
      write("app/db/V4__drop.sql", "ALTER TABLE items DROP old");
      test.restart(release());
      assertThatThrownBy(() -> test.raiseVersion(4)).hasMessageContaining("V3__Copy.class");
      test.raiseVersion(2);
      assertThatThrownBy(() -> test.raiseVersion(3)).hasMessageContaining("V3__Copy.class");

      write("app/db/V3__copy.sql", "UPDATE items SET name = old");
      test.restart(release());
      test.raiseVersion(4);
      assertThat(test.<List<String>>read(items -> items.rows("SELECT * FROM items")))
          .containsExactly("tea");
    }
  }

  @Test
  void aNewGroupIsRefusedUntilItsJavaMigrationIsGone() throws IOException {
    Path java = write("app/db/V2__Copy.class", "");
    write("app/db/V3__items.sql", "CREATE TABLE items (name TEXT)");
    assertThatThrownBy(() -> TestMachine.start(Codec.STRING, release()))
        .hasStackTraceContaining("V2__Copy.class is not SQL and would be skipped");
    Files.delete(java);
    try (var test = TestMachine.start(Codec.STRING, release())) {
      assertThat(test.apply("INSERT INTO items VALUES ('tea')")).isEqualTo(1);
      write("app/db/V4__add.sql", "ALTER TABLE items ADD size INT");
      test.restart(release());
      test.raiseVersion(4);
      assertThat(test.apply("UPDATE items SET size = 1")).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "V2_one_underscore.sql",
        "v3__small.sql",
        "V3.1__dotted.sql",
        "V3_1__dotted.sql",
        "V0__zero.sql",
        "V2147483648__large.sql",
        "V20300101120000__time.sql",
        "V02__duplicate.sql",
        "R__view.sql",
        "U2__undo.sql",
        "notes.SQL"
      })
  void anyOtherSqlFileIsRefused(String name) throws IOException {
    write("app/db/V2__login.sql", "text");
    write("app/db/inner/" + name, "text");
    jar("app.jar", "app");
    assertThatThrownBy(() -> load("db", "app")).hasMessageContaining(name);
    assertThatThrownBy(() -> load("db", "app.jar")).hasMessageContaining(name);
  }

  @Test
  void aFolderWithoutFilesAndInvalidTextAreRefused() throws IOException {
    write("app/db/README.md", "");
    for (String folder : List.of("db", "missing")) {
      assertThatThrownBy(() -> load(folder, "app")).hasMessageContaining("no SQL file");
    }
    for (byte[] content : List.of("'é'".getBytes(ISO_8859_1), "a".getBytes(UTF_16LE))) {
      write("app/db/V2__text.sql", content);
      assertThatThrownBy(() -> load("db", "app"))
          .hasMessageContaining("V2__text.sql is not valid UTF-8");
    }
    write("app/db/V2__text.sql", new byte[(16 << 20) + 1]);
    assertThatThrownBy(() -> load("db", "app")).hasMessageContaining("more than 16777216 bytes");
  }

  @Test
  void theManualsFilesGiveEachRowAnId() {
    Supplier<JdbcMachine<String, Long>> first =
        () -> new Scripted(SqlDatabase.sqlite(), List.of(FiledUsers.FILES.schema()));
    try (var test = TestMachine.start(Codec.STRING, first)) {
      test.apply("INSERT INTO users VALUES ('ann'), ('bob')");
      test.restart(FiledUsers::new);
      test.raiseVersion(2);
      List<String> ids = test.read(machine -> ((FiledUsers) machine).ids());
      assertThat(ids)
          .containsExactly(
              "00000000-0000-8000-8000-000000000001", "00000000-0000-8000-8000-000000000002");
      assertThat(UUID.fromString(ids.get(0)).version()).isEqualTo(8);
    }
  }

  /** The main class of the Spring Boot jar. */
  static final class Application {
    private Application() {}

    public static void main(String[] arguments) {
      MigrationFiles files = MigrationFiles.load(Application.class, "db/boot");
      files.migrations().forEach(each -> System.out.println(each.statements()));
      // The first load has closed the jars that it opened.
      System.out.println(MigrationFiles.load(Application.class, "db/boot").latestVersion());
    }
  }

  private static Path jarOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private void copyClass(Class<?> type) throws IOException {
    String path = type.getName().replace('.', '/') + ".class";
    try (var in = type.getResourceAsStream("/" + path)) {
      write("app/BOOT-INF/classes/" + path, in.readAllBytes());
    }
  }

  @Test
  @Tag("slow")
  void aSpringBootJarHasThemInItsClassesAndItsLibraries() throws Exception {
    write("app/BOOT-INF/classes/db/boot/V2__own.sql", "two");
    write("library/db/boot/inner/V3__library.sql", "three");
    Files.createDirectories(directory.resolve("app/BOOT-INF/lib"));
    jar("app/BOOT-INF/lib/library.jar", "library");
    copyClass(Application.class);
    copyClass(MigrationFiles.class);
    copyClass(SchemaMistakes.class);
    copyClass(Migration.class);
    copyClass(Migration.Source.class);
    Files.copy(jarOf(Logger.class), directory.resolve("app/BOOT-INF/lib/slf4j-api.jar"));
    copyClass(MigrationFiles.class.getDeclaredClasses()[0]);
    Path manifest = write("manifest", "Start-Class: " + Application.class.getName() + "\n");
    // The launcher takes the jar that holds its own class for the application.
    try (var from = FileSystems.newFileSystem(jarOf(JarLauncher.class));
        var files = Files.walk(from.getPath("/org"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        write("app" + file, Files.readAllBytes(file));
      }
    }
    jar("app.jar", "app", "-m", manifest.toString(), "-e", JarLauncher.class.getName());

    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    File output = directory.resolve("output").toFile();
    Process process =
        new ProcessBuilder(java, "-jar", directory.resolve("app.jar").toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectOutput(output)
            .start();
    try {
      assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(Files.readAllLines(output.toPath())).containsExactly("[two]", "[three]", "3");
  }
}
