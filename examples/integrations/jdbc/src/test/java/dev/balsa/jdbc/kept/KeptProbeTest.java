// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.release.Builds;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.springframework.boot.loader.launch.JarLauncher;

/**
 * A probe runs in a deployed class path, and as its kept release in the next build, each in a JVM
 * of its own. Both must see the same, although the next build has changed all that it may.
 */
@Tag("slow")
class KeptProbeTest {
  private static final String PROBE =
      """
      import dev.balsa.raft.service.release.KeptRelease;
      import java.net.*;
      import java.util.*;
      import java.util.concurrent.Callable;
      public class Shop {
        void runPreviousRelease() {}
        public static void main(String[] arguments) throws Exception {
          KeptRelease release = new KeptRelease(Shop.class);
          Object shop = release.hasPrevious()
              ? release.newMachine(java.nio.file.Path.of(arguments[0])) : new Shop();
          System.out.println("release " + release.idAt(1).hash());
          System.out.println(KeptRelease.call(shop, shop::toString));
        }
        public String toString() {
          List<String> seen = new ArrayList<>();
          ClassLoader loader = Thread.currentThread().getContextClassLoader();
          for (String name : List.of("com.example.Rule", "com.example.Added", "shop.api.Fees",
              "org.large.Table", "com.google.numbers.Numbers", "org.added.Plugin")) {
            seen.add(name + " " + attempt(() -> {
              Class<?> type = Class.forName(name, true, loader);
              return type.getConstructor().newInstance() + " " + type.getPackage().getImplementationVersion();
            }));
          }
          for (String path : List.of("fees.txt", "added.txt", "a b/c+%20.txt", "META-INF/orm.xml",
              "application.properties", "previous.release")) {
            seen.add(path + " " + attempt(() -> text(loader.getResource(path))));
            loader.resources(path).forEach(url -> seen.add("  " + attempt(() -> text(url))));
          }
          seen.add("folder " + attempt(() -> {
            JarURLConnection jar = (JarURLConnection) loader.getResource("db/").openConnection();
            return jar.getJarFile().stream().map(Object::toString)
                .filter(name -> name.startsWith("db/V")).sorted().toList();
          }));
          seen.add("providers " + attempt(() -> ServiceLoader.load(Runnable.class).stream()
              .map(each -> each.get().toString()).toList()));
          return String.join("\\n", seen);
        }
        static String text(URL url) throws Exception {
          try (var in = new URL(url.toString()).openStream()) {
            return url.getProtocol() + ":" + new String(in.readAllBytes());
          }
        }
        static Object attempt(Callable<Object> step) {
          try {
            return step.call();
          } catch (Exception e) {
            return e.getClass().getSimpleName();
          }
        }
      }
      """;

  private static final String PROVIDERS = "META-INF/services/java.lang.Runnable";

  enum Layout {
    CLASS_PATH,
    MANIFEST,
    SHADED,
    SPRING_BOOT
  }

  @TempDir Path directory;
  private Builds builds;

  @ParameterizedTest
  @EnumSource
  void theKeptReleaseSeesWhatTheDeployedJarsDid(Layout layout) throws Exception {
    builds = new Builds(directory);
    String deployed = install(layout, "1", jars("old", Build.EMPTY));
    String expected = run(layout, deployed);
    assertThat(expected)
        .contains("shop.api.Fees old", "Added ClassNotFoundException", "folder [db/V1.sql]")
        .contains("providers [old, table, old]", "com.example.Rule old")
        .doesNotContain("new");

    Build added =
        type("com.example", "Added", "new")
            .with("added.txt", "new")
            .with("db/V2.sql", "new")
            .plus(builds.kept(1, deployed));
    Map<String, Build> next = jars("new", added);
    next.put("plugin-1.jar", provider("org.added", "Plugin", "new"));
    assertThat(run(layout, install(layout, "2", next))).isEqualTo(expected);
  }

  private Build type(String inPackage, String name, String text) {

    return builds.compile(
        "package %s; public class %s implements Runnable { public void run() {} public String toString() { return \"%s\"; } }"
            .formatted(inPackage, name, text));
  }

  private Build provider(String inPackage, String name, String text) {
    return type(inPackage, name, text)
        .with(PROVIDERS, inPackage + "." + name + "\n")
        .with("fees.txt", name + " " + text);
  }

  /** The application first. The large library is only pinned, and lies between two copies. */
  private Map<String, Build> jars(String text, Build added) {
    Map<String, Build> jars = new LinkedHashMap<>();
    jars.put(
        "shop.jar",
        builds
            .compile(PROBE)
            .plus(type("com.example", "Rule", text))
            .with("db/V1.sql", text)
            .with("a b/c+%20.txt", text)
            .with("application.properties", "fee=" + text)
            .with("META-INF/orm.xml", text)
            .with(JarFile.MANIFEST_NAME, "Implementation-Version: " + text + "\n")
            .plus(added));
    jars.put(
        "api-1." + text + ".jar",
        provider("shop.api", "Fees", text)
            .plus(type("shop.api", "Fees", text).movedTo("META-INF/versions/17/"))
            .plus(type("shop.api", "Fees", "base"))
            .with(
                JarFile.MANIFEST_NAME,
                "Multi-Release: true\nImplementation-Version: " + text + "\n"));
    jars.put(
        "large-1.jar", provider("org.large", "Table", "table").with("table", new byte[2 << 20]));
    jars.put("numbers-1." + text + ".jar", provider("com.google.numbers", "Numbers", text));
    return jars;
  }

  /** Writes the jars into a folder with an awkward name, and returns the class path. */
  private String install(Layout layout, String version, Map<String, Build> jars) throws Exception {
    Path folder = Files.createDirectory(directory.resolve("my app+" + version));
    Build main = jars.remove("shop.jar");
    String manifest = "Manifest-Version: 1.0\n" + text(main, JarFile.MANIFEST_NAME);
    List<String> classPath = new ArrayList<>(List.of(folder.resolve("shop.jar").toString()));
    if (layout == Layout.SPRING_BOOT) {
      return packBoot(main, manifest, jars, folder.resolve("shop.jar"));
    }
    for (Map.Entry<String, Build> jar : jars.entrySet()) {
      if (layout == Layout.SHADED) {
        String providers = text(main, PROVIDERS) + text(jar.getValue(), PROVIDERS);
        main = jar.getValue().plus(main).with(PROVIDERS, providers);
      } else {
        classPath.add(Files.write(folder.resolve(jar.getKey()), jar.getValue().zip()).toString());
      }
    }
    if (layout == Layout.SHADED) {
      String balsa = "dev/balsa/raft/service/TypedMachine.class";
      try (var in = TypedMachine.class.getResourceAsStream("/" + balsa)) {
        main = main.with(balsa, in.readAllBytes());
      }
      manifest += "Multi-Release: true\n";
    } else if (layout == Layout.MANIFEST) {
      manifest += "Class-Path: " + String.join("\n  ", jars.keySet()) + "\n";
      classPath = classPath.subList(0, 1);
    }
    Files.write(folder.resolve("shop.jar"), main.with(JarFile.MANIFEST_NAME, manifest).zip());
    return String.join(File.pathSeparator, classPath);
  }

  private String packBoot(Build main, String manifest, Map<String, Build> jars, Path target)
      throws Exception {
    Map<String, byte[]> classes = new LinkedHashMap<>(main.files());
    classes.keySet().removeIf(path -> path.startsWith("META-INF/"));
    Build boot = new Build(classes).movedTo("BOOT-INF/classes/").plus(main.only("META-INF/orm"));
    for (Map.Entry<String, Build> jar : jars.entrySet()) {
      boot = boot.with("BOOT-INF/lib/" + jar.getKey(), jar.getValue().zip());
    }
    try (var loader = FileSystems.newFileSystem(jarOf(JarLauncher.class));
        var files = Files.walk(loader.getPath("org"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        boot = boot.with(file.toString(), Files.readAllBytes(file));
      }
    }
    Path text =
        Files.writeString(
            directory.resolve("manifest"), manifest + "Start-Class: com.example.Shop\n");
    Path folder = builds.folder(boot);
    List<String> arguments =
        new ArrayList<>(List.of("-c", "-0", "-f", target.toString(), "-m", text.toString()));
    List<String> paths = new ArrayList<>(List.of("org", "META-INF", "BOOT-INF/classes"));
    jars.keySet().forEach(name -> paths.add("BOOT-INF/lib/" + name));
    paths.forEach(path -> arguments.addAll(List.of("-C", folder.toString(), path)));
    ToolProvider jar = ToolProvider.findFirst("jar").orElseThrow();
    assertThat(jar.run(System.out, System.err, arguments.toArray(String[]::new))).isZero();
    return target.toString();
  }

  private static String text(Build build, String path) {
    return new String(build.files().getOrDefault(path, new byte[0]), UTF_8);
  }

  private static Path jarOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private String run(Layout layout, String classPath) throws Exception {
    String balsa = jarOf(TypedMachine.class) + File.pathSeparator + jarOf(Logger.class);
    Path errors = directory.resolve("errors");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath + File.pathSeparator + balsa,
                layout == Layout.SPRING_BOOT ? JarLauncher.class.getName() : "com.example.Shop",
                directory.resolve("machines").toString())
            .redirectError(errors.toFile())
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    int status = process.waitFor();
    assertThat(status).withFailMessage("%s%s", output, Files.readString(errors)).isZero();
    return output;
  }
}
