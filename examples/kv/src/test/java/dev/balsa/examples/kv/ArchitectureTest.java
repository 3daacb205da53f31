// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import dev.balsa.raft.architecture.PackageRules;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The layers of the key-value server: commands and tools on top, then {@code server}, its
 * subpackages, and the replicated state at the bottom.
 */
@Tag("slow")
class ArchitectureTest extends PackageRules {
  private static final String ROOT = "dev.balsa.examples.kv.";
  private static final String SERVER = ROOT + "server.";
  private static final JavaClasses CLASSES = moduleOf(Main.class);

  /** Each package below the server, and those that it may use besides generated code. */
  private static final Map<String, List<String>> BASE_LAYERS =
      Map.of(
          "tls", List.of(),
          "settings", List.of(),
          "watch", List.of("machine", "store"),
          "lease", List.of("machine", "store"),
          "machine", List.of("auth", "store"),
          "auth", List.of("store"),
          "store", List.of());

  /** Each subpackage of the server, and the other subpackages that it may use. */
  private static final Map<String, List<String>> SERVER_LAYERS =
      Map.of(
          "http", List.of("connection", "grpc", "memory", "request"),
          "connection", List.of("grpc", "memory", "request"),
          "lock", List.of("grpc", "memory", "request"),
          "grpc", List.of("memory", "request"),
          "membership", List.of("request"),
          "corruption", List.of("request"),
          "memory", List.of(),
          "request", List.of());

  ArchitectureTest() {
    super(CLASSES);
  }

  @Test
  void baseLayersDependDownward() {
    checkLayers(ROOT, BASE_LAYERS);
  }

  @Test
  void serverLayersDependDownward() {
    checkLayers(SERVER, SERVER_LAYERS);
  }

  @Test
  void everySubpackageOfTheServerHasALayer() {
    classes()
        .that()
        .resideInAPackage(SERVER + "*..")
        .should()
        .resideInAnyPackage(packages(SERVER, SERVER_LAYERS.keySet().stream()))
        .check(CLASSES);
  }

  @Test
  void serverDoesNotDependOnCommandsOrTools() {
    String[] allowed =
        packages(
            ROOT, Stream.concat(BASE_LAYERS.keySet().stream(), Stream.of("server..", "proto..")));
    noClasses()
        .that()
        .resideInAPackage(SERVER + ".")
        .should()
        .dependOnClassesThat(resideInAPackage(ROOT + ".").and(not(resideInAnyPackage(allowed))))
        .check(CLASSES);
  }

  /** Within the prefix, each layer uses only itself, the listed layers and generated code. */
  private static void checkLayers(String prefix, Map<String, List<String>> layers) {
    layers.forEach(
        (layer, lower) -> {
          String[] allowed =
              packages(prefix, Stream.concat(lower.stream(), Stream.of(layer, "proto..")));
          noClasses()
              .that()
              .resideInAPackage(prefix + layer)
              .should()
              .dependOnClassesThat(
                  resideInAPackage(prefix + ".").and(not(resideInAnyPackage(allowed))))
              .check(CLASSES);
        });
  }

  private static String[] packages(String prefix, Stream<String> names) {
    return names.map(name -> prefix + name).toArray(String[]::new);
  }
}
