// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Copies a member's directory, as an operator might. */
final class Directories {
  private Directories() {}

  static void copy(Path root, String from, String to) throws IOException {
    try (Stream<Path> files = Files.walk(root.resolve(from))) {
      for (Path file : files.toList()) {
        Files.copy(file, root.resolve(to).resolve(root.resolve(from).relativize(file)));
      }
    }
  }
}
