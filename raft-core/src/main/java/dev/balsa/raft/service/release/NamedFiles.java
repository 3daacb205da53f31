// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.jar.JarFile;
import org.jspecify.annotations.NullMarked;

/**
 * The resources that a release's code names. A build stamp or a settings file counts toward the
 * hash only if it is one of them.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
final class NamedFiles {
  /** A shorter start of a computed name, such as META-INF/, would match unrelated files. */
  private static final int MIN_PREFIX_CHARS = 10;

  private static final List<String> PACKAGE_GETTERS =
      List.of("getImplementationVersion", "getSpecificationVersion", "getImplementationTitle");

  private final Set<String> paths = new HashSet<>();
  private final Set<String> prefixes = new HashSet<>();
  private final Set<Jar> manifestReaders = new HashSet<>();
  private final Set<Jar> packageReaders = new HashSet<>();

  /** A resource's path, for a literal such as {@code classpath:/fees.csv}. */
  static String withoutScheme(String literal) {
    String path = literal.substring(literal.startsWith("classpath") ? literal.indexOf(':') + 1 : 0);
    return path.substring(path.startsWith("/") ? 1 : 0);
  }

  void add(String path) {
    paths.add(path);
  }

  void onCode(Jar jar, List<String> texts) {
    if (PACKAGE_GETTERS.stream().anyMatch(texts::contains)) {
      packageReaders.add(jar);
    }
  }

  /** Notes the fixed start of a name that the code concatenates or formats. */
  void onLiteral(Jar jar, String literal) {
    int end = literal.replace('%', '\1').indexOf('\1'); // javac's mark for an operand of +
    String prefix = end >= 0 ? literal.substring(0, end) : literal;
    if (literal.equals(JarFile.MANIFEST_NAME)) {
      manifestReaders.add(jar);
    } else if (prefix.length() >= MIN_PREFIX_CHARS
        && (end >= 0 || prefix.endsWith("/") || prefix.endsWith("-"))
        && !prefix.startsWith("META-INF/maven/")) {
      prefixes.add(prefix);
    }
  }

  boolean has(String path) {
    return paths.contains(path) || prefixes.stream().anyMatch(path::startsWith);
  }

  /** Whether the code of this jar can read this attribute of its manifest. */
  boolean hasAttribute(Jar jar, String name) {
    // The Class-Path names Balsa's jars with their versions.
    return (manifestReaders.contains(jar) && !name.equals("Class-Path"))
        || (packageReaders.contains(jar) && name.matches("(Implementation|Specification)-.*"));
  }
}
