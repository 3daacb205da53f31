// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.examples.kv.e2e.Project;
import dev.balsa.examples.kv.e2e.Shell;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/**
 * Command lines for the JVMs of the compatibility tests. These live for seconds, and would spend
 * half of their CPU time on loading and compiling classes.
 *
 * <p>The first JVMs on a set of jars list the classes that they load, and later ones map those from
 * a class-data (CDS) archive. All test JVMs share the archives, which {@code .ci/compatibility}
 * deletes before a run. A JVM ignores an archive whose jars have changed.
 */
final class ProgramJvm {
  /** An archive costs about as much as it saves in this many starts. */
  private static final int STARTS_WITHOUT_ARCHIVE = 6;

  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private static final List<String> OPTIONS =
      List.of(
          "-XX:+UseSerialGC",
          "-XX:-UsePerfData",
          "-XX:TieredStopAtLevel=1",
          "-XX:CompileThresholdScaling=5",
          // The tests read the standard output, so the JVM's warnings must not go there.
          "-Xlog:disable",
          "-XX:+DisplayVMOutputToStderr",
          "-Dio.netty.jfr.enabled=false",
          "--enable-native-access=ALL-UNNAMED");

  private ProgramJvm() {}

  /** The command that runs a class on these jars, followed by these directories of classes. */
  static String[] command(String jars, List<Path> directories, String main, String... arguments) {
    List<String> classPath = new ArrayList<>(List.of(jars));
    directories.forEach(directory -> classPath.add(directory.toString()));
    List<String> command = new ArrayList<>(List.of(JAVA));
    command.addAll(OPTIONS);
    try {
      command.add(sharingOption(jars));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath), main));
    command.addAll(List.of(arguments));
    return command.toArray(String[]::new);
  }

  private static String sharingOption(String jars) throws IOException {
    String name = UUID.nameUUIDFromBytes(jars.getBytes(UTF_8)).toString();
    Path directory = Project.root().resolve("target/class-data").resolve(name);
    Path lists = Files.createDirectories(directory.resolve("lists"));
    List<File> recorded = List.of(lists.toFile().listFiles());
    if (recorded.size() < STARTS_WITHOUT_ARCHIVE) {
      return "-XX:DumpLoadedClassList=" + Files.createTempFile(lists, "classes", ".txt");
    }
    Path archive = directory.resolve("classes.jsa");
    if (directory.resolve("claimed").toFile().createNewFile()) {
      File longest = Collections.max(recorded, Comparator.comparingLong(File::length));
      dump(jars, Files.readString(longest.toPath()), archive);
    }
    return Files.exists(archive) ? "-XX:SharedArchiveFile=" + archive : "-Xshare:auto";
  }

  private static void dump(String jars, String classes, Path archive) throws IOException {
    // The JVM that wrote the list may still run or have been killed, in the middle of a line.
    Path list = archive.resolveSibling("classes.txt");
    Files.writeString(list, classes.substring(0, classes.lastIndexOf('\n') + 1));
    Path partial = archive.resolveSibling("partial.jsa");
    Shell.Output output =
        Shell.run(
            JAVA,
            "-Xshare:dump",
            "-XX:+UseSerialGC",
            "-XX:SharedClassListFile=" + list,
            "-XX:SharedArchiveFile=" + partial,
            "-cp",
            jars);
    if (output.exit() == 0) {
      Files.move(partial, archive, StandardCopyOption.ATOMIC_MOVE);
    } else {
      System.out.println("JVMs will start more slowly, without a class-data archive: " + output);
    }
  }
}
