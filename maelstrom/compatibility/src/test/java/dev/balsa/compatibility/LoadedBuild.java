// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Runs programs on a build's libraries inside this JVM, with one class loader for each build. It is
 * for programs that only read and write files, and close them.
 *
 * <p><b>Threads.</b> It replaces {@code System.out} during a run, so no other thread may print.
 */
final class LoadedBuild {
  private static final Map<Build, ClassLoader> LOADERS = new EnumMap<>(Build.class);

  private LoadedBuild() {}

  /** Calls the main method of a class of these tests, and returns what it has printed. */
  static String run(Build build, Class<?> program, String... arguments) {
    ClassLoader loader = LOADERS.computeIfAbsent(build, LoadedBuild::newLoader);
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream original = System.out;
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      var main = loader.loadClass(program.getName()).getMethod("main", String[].class);
      main.setAccessible(true);
      main.invoke(null, (Object) arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "%s %s failed on %s".formatted(program.getSimpleName(), List.of(arguments), build), e);
    } finally {
      System.setOut(original);
    }
    return printed.toString(UTF_8);
  }

  private static ClassLoader newLoader(Build build) {
    if (!build.isRelease()) {
      return LoadedBuild.class.getClassLoader();
    }
    try {
      List<URL> classPath = new ArrayList<>(List.of(Build.testClasses().toUri().toURL()));
      for (Path jar : build.jarsOf("examples/kv")) {
        classPath.add(jar.toUri().toURL());
      }
      // With the default parent, every build would get the working tree's classes.
      return new URLClassLoader(
          build.name(), classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
