// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Compiles the package {@code consumer} against a release, so that running it on the working tree
 * shows binary compatibility. Maven compiles the same sources against the working tree.
 */
final class ConsumerClasses {
  private static final Map<Build, Path> COMPILED = new EnumMap<>(Build.class);

  private ConsumerClasses() {}

  /** The command that runs on {@code build} a program that was compiled against {@code release}. */
  static synchronized String[] command(Build release, Build build, Class<?> program)
      throws IOException {
    if (!COMPILED.containsKey(release)) {
      COMPILED.put(release, compile(release));
    }
    return ProgramJvm.command(classPath(build), List.of(COMPILED.get(release)), program.getName());
  }

  private static String classPath(Build build) throws IOException {
    return build.classPath("jdbc", "rocksdb")
        + File.pathSeparator
        + build.integration("remote").get(0);
  }

  private static Path compile(Build release) throws IOException {
    Path classes = Files.createTempDirectory(Build.ownFile("target"), "consumer-");
    Path sources = Build.ownFile("src/test/java/dev/balsa/compatibility/consumer");
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-cp", classPath(release), "-d", classes.toString()));
    try (Stream<Path> files = Files.list(sources)) {
      files.forEach(file -> arguments.add(file.toString()));
    }
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(status).as("javac against %s: %s", release, errors.toString(UTF_8)).isZero();
    return classes;
  }
}
