// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** For the {@code --version} of tools that do not depend on the core. */
@NullMarked
public final class JarReleases {
  private JarReleases() {}

  /** Each release that a jar of Balsa on the class path has. Safe for any thread. */
  public static String describe() {
    Set<String> releases = new TreeSet<>();
    ClassLoader loader = JarReleases.class.getClassLoader();
    try {
      for (URL file : Collections.list(loader.getResources("META-INF/balsa-release.txt"))) {
        try (InputStream in = file.openStream()) {
          releases.add(new String(in.readAllBytes(), StandardCharsets.UTF_8).strip());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return releases.isEmpty() ? "(not packaged)" : String.join(" + ", releases);
  }
}
