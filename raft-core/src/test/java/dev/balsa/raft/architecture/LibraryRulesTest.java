// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import java.net.URLConnection;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;

/**
 * The rules for the host and the services. The algorithm's own are in its {@code ArchitectureTest}.
 */
@AnalyzeClasses(
    packages = "dev.balsa.raft",
    importOptions = {ImportOption.DoNotIncludeTests.class, ImportOption.DoNotIncludeJars.class})
@ArchTag("slow")
class LibraryRulesTest {
  private static final String ROOT = "dev.balsa.raft";

  @ArchTest static final ArchRule spi = mayUseOnly(".spi..", "", ".message..", ".model..");

  @ArchTest
  static final ArchRule backup =
      mayUseOnly(".backup..", ".spi..", ".util..", ".lease..", ".digest..", ".model..");

  @ArchTest
  static final ArchRule theServiceLayerHasNoPackageCycle =
      slices()
          .matching(ROOT + ".(**)")
          .that(
              DescribedPredicate.describe(
                  "are in the service layer",
                  slice -> slice.getNamePart(1).matches("(service|shard|diagnosis|placement).*")))
          .should()
          .beFreeOfCycles()
          // The API's Codec makes the codecs that implement it.
          .ignoreDependency(
              JavaClass.Predicates.resideInAPackage(ROOT + ".service.codec"),
              JavaClass.Predicates.belongToAnyOf(Codec.class, Since.class));

  @ArchTest
  static final ArchRule theSessionTableKnowsNoClient = ServiceSet.TABLE.mayUseOnly(ServiceSet.API);

  @ArchTest
  static final ArchRule theHostUsesOnlyThePublicAlgorithmAndQuorum =
      noClasses()
          .that()
          .resideInAPackage(ROOT + ".node..")
          .should()
          .dependOnClassesThat(
              JavaClass.Predicates.resideInAnyPackage(
                      ROOT + ".engine..",
                      ROOT + ".log..",
                      ROOT + ".tracker..",
                      ROOT + ".membership..",
                      ROOT + ".quorum..")
                  // An immutable value. With it, the host counts majorities as the core does.
                  .and(DescribedPredicate.not(JavaClass.Predicates.type(Quorum.class))));

  @ArchTest
  static final ArchRule onlyOnePackageMakesThreadsAndReadsTheClock =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".node.threads..")
          .should()
          .accessTargetWhere(accessOf("java.lang.System", "nanoTime|currentTimeMillis"))
          .orShould()
          .accessTargetWhere(accessOf("java.lang.Thread", "<init>|start|sleep|of.*"))
          .orShould()
          .accessTargetWhere(accessOf("java.util.concurrent.Executors", ".*"))
          .orShould()
          .accessTargetWhere(accessOf("java.util.concurrent.locks.LockSupport", "park.*"))
          .orShould()
          .accessTargetWhere(
              accessOf("java.time.(Instant|LocalDateTime|ZonedDateTime|Clock)", "now|system.*"));

  /** On two cores the default executor starts a thread for each task. */
  @ArchTest
  static final ArchRule nothingUsesTheDefaultExecutorOfFutures =
      noClasses()
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "a future's method without an executor",
                  access ->
                      access.getTargetOwner().isAssignableTo(CompletionStage.class)
                          && (access.getName().matches("orTimeout|completeOnTimeout")
                              || (access.getName().endsWith("Async")
                                  && !takesAnExecutor(access)))));

  private static boolean takesAnExecutor(JavaAccess<?> access) {
    return access instanceof JavaMethodCall call
        && call.getTarget().getRawParameterTypes().stream()
            .anyMatch(type -> type.isEquivalentTo(Executor.class));
  }

  @ArchTest
  static final ArchRule noPublicMethodIsAGetter =
      noMethods()
          .that()
          .arePublic()
          // The JDK names the methods of these.
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(TrustManager.class)
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(ClassLoader.class)
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(URLConnection.class)
          .should()
          .haveNameMatching("get[A-Z].*");

  /** The packages are named by what follows the root package. */
  private static ArchRule mayUseOnly(String from, String... others) {
    String[] allowed =
        Stream.concat(
                Stream.of(ROOT + from, "java..", "javax.net.ssl..", "org.jspecify.."),
                Stream.of(others).map(name -> ROOT + name))
            .toArray(String[]::new);
    return classes()
        .that()
        .resideInAPackage(ROOT + from)
        .should()
        .onlyDependOnClassesThat(
            JavaClass.Predicates.resideInAnyPackage(allowed)
                .or(
                    DescribedPredicate.describe(
                        "primitives", used -> used.getPackageName().isEmpty())));
  }

  private static DescribedPredicate<JavaAccess<?>> accessOf(String owner, String member) {
    return DescribedPredicate.describe(
        owner + "." + member,
        access ->
            access.getTargetOwner().getFullName().matches(owner)
                && access.getName().matches(member));
  }
}
