// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Says by a file's path whether it belongs to the JDK, to Balsa or to what Balsa depends on. */
@NullMarked
final class SharedCode {
  /** A jar that has this file and other code is shaded. */
  static final String BALSA = "dev/balsa/raft/service/TypedMachine.class";

  private static final String VERSIONS = "META-INF/versions/";

  /** Both releases use one log and one database, so they must have one copy of these. */
  private static final List<String> SHARED =
      List.of(
          "dev/balsa/raft/",
          "dev/balsa/jdbc/",
          "dev/balsa/rocksdb/",
          "dev/balsa/remote/",
          "dev/balsa/server/",
          "dev/balsa/spring/",
          "dev/balsa/admin/",
          "dev/balsa/micrometer/",
          "dev/balsa/opentelemetry/",
          "org/slf4j/",
          "org/jspecify/",
          "org/sqlite/",
          "org/h2/",
          "org/rocksdb/",
          "org/springframework/boot/loader/",
          "balsa_remote.proto",
          "grpc_health.proto",
          "sqlite-jdbc.properties",
          "librocksdbjni-",
          "HISTORY-JAVA.md");

  private static final String GOOGLE = "com/google/";

  private static final List<String> DEPENDENCIES =
      List.of(
          "io/netty/",
          "io/grpc/",
          "io/perfmark/",
          "io/micrometer/",
          "io/prometheus/",
          "io/opentelemetry/",
          "org/HdrHistogram/",
          "org/LatencyUtils/",
          "org/codehaus/mojo/",
          "google/",
          "android/annotation/",
          "javax/annotation/");

  @SuppressWarnings("ReferenceEquality") // class loaders have no other identity
  private static final Set<String> JDK_PACKAGES =
      ModuleLayer.boot().modules().stream()
          .filter(
              module ->
                  module.getClassLoader() == null
                      || module.getClassLoader() == ClassLoader.getPlatformClassLoader())
          .flatMap(module -> module.getPackages().stream())
          .map(name -> name.replace('.', '/'))
          .collect(Collectors.toUnmodifiableSet());

  private SharedCode() {}

  /** Whether the file is part of no release. The answer is the same on every JDK. */
  static boolean isShared(String path) {
    String base = withoutVersion(path);
    for (String prefix : SHARED) {
      if (base.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the JVM takes this file from the JDK, even if a jar has it too. */
  static boolean isOfJdk(String path) {
    return path.endsWith(".class")
        && JDK_PACKAGES.contains(path.substring(0, Math.max(0, path.lastIndexOf('/'))));
  }

  /**
   * The dependency of Balsa that a file of a shaded jar may come from, such as {@code io.netty};
   * otherwise empty. Each counts as a jar of its own, so that an upgrade of Balsa changes only a
   * release that uses it.
   */
  static String dependencyOf(String path) {
    String base = withoutVersion(path);
    int end = base.startsWith(GOOGLE) ? base.indexOf('/', GOOGLE.length()) : -1;
    for (String prefix : DEPENDENCIES) {
      end = base.startsWith(prefix) ? prefix.length() - 1 : end;
    }
    return end < 0 ? "" : base.substring(0, end).replace('/', '.');
  }

  /** Whether {@link #dependencyOf} returns this name for some files. */
  static boolean isDependency(String name) {
    return dependencyOf(name.replace('.', '/') + "/").equals(name);
  }

  /** The path under which a multi-release jar serves this entry. */
  static String withoutVersion(String path) {
    return path.startsWith(VERSIONS)
        ? path.substring(path.indexOf('/', VERSIONS.length()) + 1)
        : path;
  }

  /**
   * The folder of a team's packages, such as {@code com/example/}, for one of its class files. It
   * is a guess, so it may only add code to what is kept, read or refused.
   */
  static String domainOf(String path) {
    return path.replaceFirst("^((?:dev/balsa|[^/]+/github|[^/]+)/(?:[^/]+/)?).*", "$1");
  }
}
