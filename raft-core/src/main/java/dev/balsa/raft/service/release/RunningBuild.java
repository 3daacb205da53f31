// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import dev.balsa.raft.release.ReleaseId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The release of a machine's class in this process, and the loader of its previous release. All
 * shards and simulated members share one.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class RunningBuild {
  private static final ClassValue<RunningBuild> BUILDS =
      new ClassValue<>() {
        @Override
        protected RunningBuild computeValue(Class<?> machine) {
          try {
            return new RunningBuild(machine);
          } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
          }
        }
      };

  final ReleaseId id;

  /** Null in a first release, and in a kept one, which has lost its own previous release. */
  final @Nullable ReleaseFile previous;

  /** The lowest version at which the machine's own code runs. */
  final int firstVersion;

  private final Class<?> machine;
  private @Nullable KeptLoader loader;

  private RunningBuild(Class<?> machine) throws IOException {
    this.machine = machine;
    if (machine.getClassLoader() instanceof KeptLoader kept) {
      id = kept.file.id;
      previous = null;
      firstVersion = kept.file.firstVersion;
      return;
    }
    // Now, because a later deploy may overwrite the jars of the running process.
    try (OpenJars open = new OpenJars()) {
      Reach release = findRelease(open);
      id = release == null || isUnderTest(release.own) ? ReleaseId.UNKNOWN : JarHash.idOf(release);
      previous =
          release == null ? null : ReleaseFile.find(release.classPath, release.own, classFiles());
    }
    firstVersion = previous == null ? 1 : previous.version + 1;
  }

  static RunningBuild of(Class<?> machine) {
    return BUILDS.get(machine);
  }

  /** A test may start real members, which must not refuse the build tool's class folder. */
  private boolean isUnderTest(Jar own) {
    return own.isFolder()
        && own.location.matches(
            ".*/(target/(test-)?classes|build/classes|out/production|bin/main)/.*")
        && Stream.of("org/junit/jupiter/api/Test", "org/junit/Test", "org/testng/TestNG")
            .anyMatch(type -> machine.getClassLoader().getResource(type + ".class") != null);
  }

  /** A test's subclass, or a library's proxy, runs the kept release of its superclass. */
  private List<String> classFiles() {
    return Stream.<Class<?>>iterate(machine, Objects::nonNull, Class::getSuperclass)
        .filter(type -> !Modifier.isAbstract(type.getModifiers()))
        .map(type -> KeptRelease.pathOf(type.getName()))
        .toList();
  }

  /** Null if the machine is in no file that can be read. */
  private @Nullable Reach findRelease(OpenJars open) throws IOException {
    open.addAllOf(machine.getClassLoader());
    for (String path : classFiles()) {
      URL url = machine.getClassLoader().getResource(path);
      if (url != null) {
        open.addOwnerOf(url, path);
        String root = OpenJars.rootOf(url.toString(), path);
        ClassPath classPath = new ClassPath(open.jars);
        for (Jar own : classPath.having(path)) {
          if (own.location.startsWith(root)) {
            // The keep does not know which of a jar's machines runs, so both begin at all.
            List<String> machines = Reach.machinesIn(own, classPath);
            return new Reach(classPath, own, machines.isEmpty() ? List.of(path) : machines);
          }
        }
      }
    }
    return null;
  }

  /**
   * The loader of the previous release, which must exist.
   *
   * @param directory the host's machine directory, below which its jars are unpacked unless they
   *     already are; null for a tool or test
   */
  synchronized KeptLoader loader(@Nullable Path directory) throws IOException {
    ReleaseFile file = Objects.requireNonNull(previous);
    if (loader == null || !loader.hasFiles()) {
      Path folder =
          directory == null
              ? Files.createTempDirectory("balsa-release")
              : folderIn(directory, file);
      try (OpenJars open = new OpenJars()) {
        Reach next = Objects.requireNonNull(findRelease(open));
        loader = new KeptLoader(file, new KeptJars(file, next, folder), machine.getClassLoader());
      } finally {
        if (directory == null) {
          try (Stream<Path> paths = Files.walk(folder)) {
            paths.forEach(path -> path.toFile().deleteOnExit());
          }
        }
      }
    }
    return loader;
  }

  /** Deletes the copies of other builds, which unpack them again if they return. */
  private Path folderIn(Path directory, ReleaseFile file) throws IOException {
    Path parent =
        Files.createDirectories(directory.resolve("kept-release").resolve(machine.getName()));
    Path folder = parent.resolve(file.id.hash());
    try (Stream<Path> all = Files.list(parent)) {
      for (Path other : all.filter(each -> !each.equals(folder)).toList()) {
        DeployedBuild.deleteTree(other);
      }
    }
    return folder;
  }
}
