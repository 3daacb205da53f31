// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/** The Dockerfile without a container engine: its files below a directory, and its entry point. */
record Image(Path root) {
  static List<String> instructions(String name) throws IOException {
    return Files.readAllLines(Path.of("deploy/Dockerfile")).stream()
        .filter(line -> line.startsWith(name + " "))
        .map(line -> line.substring(name.length() + 1))
        .toList();
  }

  static Image build(Path root) throws IOException {
    for (String copy : instructions("COPY")) {
      String[] paths = copy.split(" /", 2);
      Path target = Files.createDirectories(root.resolve(paths[1]));
      try (Stream<Path> files = Files.walk(Path.of(paths[0]))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Files.copy(file, target.resolve(file.getFileName()), COPY_ATTRIBUTES);
        }
      }
    }
    return new Image(root);
  }

  List<String> entryPoint() throws IOException {
    List<String> words = new Yaml().load(instructions("ENTRYPOINT").get(0));
    return words.stream().map(word -> word.startsWith("/") ? root + word : word).toList();
  }

  /** A program in the directory that the image adds to its PATH. */
  String program(String name) throws IOException {
    return root + instructions("ENV").get(0).replaceAll("PATH=|:.*", "") + "/" + name;
  }
}
