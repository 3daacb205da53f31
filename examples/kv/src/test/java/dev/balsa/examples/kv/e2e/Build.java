// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The two packaged source trees that the compatibility tests compare. Those tests are named {@code
 * *IT}, so {@code mvn verify} leaves them out and needs no git history. {@code .ci/compatibility}
 * builds the release and runs them.
 */
enum Build {
  RELEASED,
  CURRENT;

  Path root() {
    if (this == CURRENT) {
      return Project.root();
    }
    String released = System.getProperty("balsa.released");
    assertThat(released).as("-Dbalsa.released; run this test with .ci/compatibility").isNotNull();
    return Path.of(released);
  }

  /** The command that starts a key-value member. */
  List<String> member() {
    return List.of(root().resolve("examples/kv/src/test/bin/member").toString());
  }

  /** Runs a {@code balsa-kv} subcommand to its end. */
  Shell.Output run(String... arguments) {
    return Shell.run(Stream.concat(member().stream(), Stream.of(arguments)).toArray(String[]::new));
  }

  /** The jars of the libraries, the simulator and the checker, and of their dependencies. */
  List<Path> libraries() throws IOException {
    List<Path> jars = new ArrayList<>();
    for (String directory : List.of("main", "lib")) {
      try (Stream<Path> files =
          Files.list(root().resolve("maelstrom/simulator/target").resolve(directory))) {
        files.filter(file -> file.toString().endsWith(".jar")).sorted().forEach(jars::add);
      }
    }
    return jars;
  }
}
