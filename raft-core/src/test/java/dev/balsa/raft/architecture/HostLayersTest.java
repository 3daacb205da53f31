// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.node.context.GroupCore;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The layers of the host, as docs/6-internals/ARCHITECTURE.md lists them. */
@AnalyzeClasses(
    packages = "dev.balsa.raft",
    importOptions = {ImportOption.DoNotIncludeTests.class, ImportOption.DoNotIncludeJars.class})
@ArchTag("slow")
class HostLayersTest {
  private static final String NODE = "dev.balsa.raft.node";

  /** Each layer, followed by the layers that it may use besides the common ones. */
  private static final String[][] LAYERS = {
    {
      "host",
      "durable",
      "loop",
      "recovery",
      "repair",
      "stale",
      "leadership",
      "snapshot",
      "apply",
      "storage",
      "reconfig",
      "peers",
      "request"
    },
    {
      "loop",
      "halting",
      "recovery",
      "control",
      "repair",
      "stale",
      "durable",
      "leadership",
      "snapshot",
      "apply",
      "storage",
      "reconfig",
      "peers",
      "request",
      "admission"
    },
    {"halting", "leadership", "apply"},
    {"recovery", "control", "repair", "snapshot", "storage", "peers", "durable", "request"},
    {"repair", "stale", "snapshot", "storage", "peers", "durable"},
    {"stale", "storage", "peers"},
    {"leadership", "reconfig", "control", "peers", "request"},
    {"snapshot", "durable", "apply", "storage", "request"},
    {"apply", "durable", "request", "admission"},
    {"reconfig", "control", "peers", "request"},
    {"control"},
    {"storage"},
    {"peers", "durable"},
    {"durable"},
    {"request", "admission"},
    {"machine"},
    {"context"}
  };

  @ArchTest
  static void layersDependInOneDirection(JavaClasses classes) {
    LayeredArchitecture layers = layeredArchitecture().consideringOnlyDependenciesInLayers();
    Set<String> known = new TreeSet<>(Set.of(NODE, NODE + ".impl", NODE + ".threads"));
    for (String base : List.of("sched", "metrics", "admission")) {
      layers = layers.layer(base).definedBy(NODE + "." + base);
      layers = layers.whereLayer(base).mayOnlyAccessLayers("sched");
      known.add(NODE + "." + base);
    }
    for (String[] layer : LAYERS) {
      layers = layers.layer(layer[0]).definedBy(NODE + "." + layer[0]);
      known.add(NODE + "." + layer[0]);
    }
    for (String[] layer : LAYERS) {
      Set<String> allowed = new TreeSet<>(Set.of(layer));
      allowed.addAll(Set.of("context", "metrics", "sched"));
      if (!layer[0].equals("context")) {
        allowed.add("machine");
      }
      layers = layers.whereLayer(layer[0]).mayOnlyAccessLayers(allowed.toArray(String[]::new));
    }
    layers.check(classes);
    assertThat(
            classes.stream().map(JavaClass::getPackageName).filter(name -> name.startsWith(NODE)))
        .isSubsetOf(known);
  }

  /** The layers do use the public value types, such as NodeOptions, which cannot move. */
  @ArchTest
  static final ArchRule layersDoNotUseThePublicEntryPoints =
      noClasses()
          .that()
          .resideInAPackage(NODE + ".*")
          .and()
          .resideOutsideOfPackages(NODE + ".impl", NODE + ".threads")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(NODE + "\\.(RaftHost|RaftNode|impl\\.|threads\\.).*");

  /** The packages of the group's parts may use all of the host; the rest of the layer may not. */
  @ArchTest
  static final ArchRule onlyTheTypedPartsUseTheInsideOfAGroup =
      noClasses()
          .that()
          .resideInAPackage("dev.balsa.raft.(service|shard|diagnosis)..")
          .and()
          .resideOutsideOfPackage("dev.balsa.raft.service.(parts|check|polls|halting|rewind)")
          .should()
          .dependOnClassesThat(
              resideInAPackage(NODE + ".*")
                  .and(resideOutsideOfPackage(NODE + ".(impl|machine|context|metrics|loop)")));

  @ArchTest
  static final ArchRule theServiceLayerDoesNotUseTheInsideOfTheAlgorithm =
      noClasses()
          .that()
          .resideInAPackage("dev.balsa.raft.(service|shard|diagnosis)..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("dev.balsa.raft.(hosted|engine|log|tracker|membership|state)");

  @ArchTest
  static final ArchRule theHostDoesNotUseTheServiceLayer =
      noClasses()
          .that()
          .resideInAPackage(NODE + "..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("dev.balsa.raft.(service|shard|diagnosis)..");

  /** An input that bypassed GroupCore would find the core's time behind, and get no iteration. */
  @ArchTest
  static final ArchRule onlyGroupCoreUsesARunningRawNode =
      noClasses()
          .that()
          .resideInAPackage(NODE + "..")
          .and()
          .haveNameNotMatching(NODE + "\\.(context\\.GroupCore|host\\.(Group|Machine)Start)")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(HostedNode.class);

  /** GroupStart and MachineStart use it only until the group runs. */
  @ArchTest
  static final ArchRule onlyGroupCoreKeepsARawNode =
      fields()
          .that()
          .haveRawType(HostedNode.class)
          .and()
          .areDeclaredInClassesThat()
          .resideInAPackage(NODE + "..")
          .should()
          .beDeclaredIn(GroupCore.class)
          .andShould()
          .bePrivate();

  @ArchTest
  static final ArchRule groupCoreDoesNotHandOutItsRawNode =
      noMethods()
          .that()
          .areDeclaredIn(GroupCore.class)
          .and()
          .areNotPrivate()
          .should()
          .haveRawReturnType(HostedNode.class);

  @ArchTest
  static final ArchRule requestsDoNotKnowTheirGroup =
      noClasses()
          .that()
          .resideInAPackage(NODE + ".request")
          .should()
          .dependOnClassesThat()
          .haveSimpleName("GroupHandle");
}
