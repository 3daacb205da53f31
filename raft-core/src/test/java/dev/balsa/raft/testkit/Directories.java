// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Copies a member's directory, as an operator might. */
public final class Directories {
  private Directories() {}

  /** The target must not exist yet. */
  public static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
