// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/**
 * The hash of a shaded jar leaves out Balsa's files by their names. With a new name, an upgrade of
 * Balsa alone would look like a new release of the team's code.
 */
class ShadedFilesIT {
  @Test
  void balsasJarsHaveNoNewFileOutsideItsPackages() throws IOException {
    assertThat(looseFilesOf(Build.CURRENT))
        .contains("balsa_remote.proto")
        .isSubsetOf(looseFilesOf(Build.newestRelease()));
  }

  private static Set<String> looseFilesOf(Build build) throws IOException {
    Set<Path> jars = new TreeSet<>(build.jarsOf("examples/kv"));
    jars.removeIf(jar -> !jar.getFileName().toString().startsWith("raft-"));
    for (String name : Set.of("remote", "server", "jdbc", "rocksdb", "micrometer")) {
      jars.add(build.integration(name).getFirst());
    }
    Set<String> files = new TreeSet<>();
    for (Path jar : jars) {
      try (ZipFile zip = new ZipFile(jar.toFile())) {
        zip.stream()
            .map(ZipEntry::getName)
            .filter(name -> !name.matches("dev/balsa/.*|META-INF/.*|.*/"))
            .forEach(files::add);
      }
    }
    return files;
  }
}
