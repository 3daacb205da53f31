// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.Collection;
import java.util.Map;

/**
 * The house as docs/6-internals/ARCHITECTURE.md draws it: arrows one way, and a core without side
 * effects.
 */
@AnalyzeClasses(packages = "dev.balsa.raft", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ArchitectureTest {
  private static final String ROOT = "dev.balsa.raft";
  private static final String[] PURE = {
    ROOT,
    ROOT + ".lease..",
    ROOT + ".model..",
    ROOT + ".message..",
    ROOT + ".quorum..",
    ROOT + ".state..",
    ROOT + ".tracker..",
    ROOT + ".membership..",
    ROOT + ".log..",
    ROOT + ".engine..",
    ROOT + ".hosted..",
    ROOT + ".trace.."
  };

  // ---------------------------------------------------------------- purity

  @ArchTest
  static final ArchRule theCoreUsesNoThreadClockIoOrLogging =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.util.concurrent..",
              "java.io..",
              "java.net..",
              "java.nio.file..",
              "java.nio.channels..",
              "java.time..",
              "java.lang.ref..",
              "java.security..",
              "java.util.logging..",
              "java.lang.System.Logger",
              "org.slf4j..")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.lang.Thread")
          .orShould()
          .dependOnClassesThat()
          .haveFullyQualifiedName("java.lang.ThreadLocal");

  @ArchTest
  static final ArchRule theCoreHasNoChanceButItsSeededGenerator =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat()
          .resideInAPackage("java.util.random..")
          .orShould()
          .dependOnClassesThat()
          .haveNameMatching("java\\.util\\.(.*Random|UUID)")
          .orShould()
          .callMethod(Math.class, "random");

  @ArchTest
  static final ArchRule theCoreReadsNoClock =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .accessTargetWhere(
              accessOf("java.lang.System", "nanoTime|currentTimeMillis|identityHashCode|out|err"));

  @ArchTest
  static final ArchRule theCoreUsesNoCollectionWhoseOrderDiffersFromRunToRun =
      noClasses()
          .that()
          .resideInAnyPackage(PURE)
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              "java\\.util\\.((Linked|Identity|Weak)?HashMap|(Linked)?HashSet|Hashtable)")
          .orShould()
          .accessTargetWhere(accessOf("java.util.(Set|Map)", "of|ofEntries|copyOf"))
          .orShould()
          .accessTargetWhere(
              accessOf("java.util.stream.Collectors", "to.*Set|to.*Map|grouping.*|partitioning.*"))
          .orShould()
          .accessTargetWhere(accessOf("java.util.*", "parallel.*"));

  @ArchTest
  static final ArchRule theCoreHasNoStaticStateThatChanges =
      fields()
          .that()
          .areDeclaredInClassesThat()
          .resideInAnyPackage(PURE)
          .and()
          .areStatic()
          .should()
          .beFinal()
          .andShould()
          .notHaveRawType(JavaClass.Predicates.assignableTo(Collection.class))
          .andShould()
          .notHaveRawType(JavaClass.Predicates.assignableTo(Map.class));

  // ---------------------------------------------------------------- layers

  private static ArchRule mayUseOnly(String from, String... lower) {
    String[] allowed = new String[lower.length + 3];
    allowed[0] = packageOf(from);
    allowed[1] = "java..";
    allowed[2] = "org.jspecify..";
    for (int i = 0; i < lower.length; i++) {
      allowed[i + 3] = packageOf(lower[i]);
    }
    return classes()
        .that()
        .resideInAPackage(packageOf(from))
        .should()
        .onlyDependOnClassesThat(
            JavaClass.Predicates.resideInAnyPackage(allowed)
                .or(
                    DescribedPredicate.describe(
                        "primitives", used -> used.getPackageName().isEmpty())));
  }

  /** The empty name is the root itself, without what is below it. */
  private static String packageOf(String name) {
    return name.isEmpty() ? ROOT : ROOT + "." + name + "..";
  }

  /** But for Ready, the core's one output, which holds messages. */
  @ArchTest static final ArchRule model = mayUseOnly("model", "message", "lease");

  @ArchTest
  static final ArchRule onlyReadyHoldsMessages =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".model..")
          .and()
          .doNotHaveSimpleName("Ready")
          .should()
          .dependOnClassesThat()
          .resideInAPackage(ROOT + ".message..");

  @ArchTest static final ArchRule lease = mayUseOnly("lease");
  @ArchTest static final ArchRule message = mayUseOnly("message", "model");
  @ArchTest static final ArchRule quorum = mayUseOnly("quorum", "message", "model");

  @ArchTest static final ArchRule state = mayUseOnly("state", "message", "model", "lease");

  @ArchTest static final ArchRule trace = mayUseOnly("trace", "message", "model");

  @ArchTest
  static final ArchRule tracker =
      mayUseOnly("tracker", "quorum", "state", "message", "model", "lease");

  @ArchTest
  static final ArchRule membership =
      mayUseOnly("membership", "quorum", "state", "message", "model", "lease");

  @ArchTest static final ArchRule log = mayUseOnly("log", "quorum", "state", "message", "model");

  @ArchTest
  static final ArchRule engine =
      mayUseOnly(
          "engine",
          "log",
          "tracker",
          "membership",
          "quorum",
          "state",
          "trace",
          "message",
          "model",
          "lease");

  @ArchTest
  static final ArchRule hosted =
      mayUseOnly("hosted", "", "engine", "log", "state", "trace", "message", "model");

  @ArchTest
  static final ArchRule root =
      mayUseOnly(
          "",
          "engine",
          "log",
          "tracker",
          "membership",
          "quorum",
          "state",
          "trace",
          "message",
          "model",
          "lease");

  private static DescribedPredicate<JavaAccess<?>> accessOf(String owner, String member) {
    return DescribedPredicate.describe(
        owner + "." + member,
        access ->
            access.getTargetOwner().getFullName().matches(owner)
                && access.getName().matches(member));
  }
}
