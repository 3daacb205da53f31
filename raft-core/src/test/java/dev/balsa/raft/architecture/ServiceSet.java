// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import java.util.EnumSet;
import java.util.Set;

/**
 * The four sets of classes in {@code dev.balsa.raft.service}, which ARCHITECTURE.md describes. They
 * share one package, because a split would make internal members public. A nested class is in the
 * set of its outer class, unless it is named itself.
 */
enum ServiceSet {
  TABLE(
      """
      ExpiryTimer FactSet Fingerprint Holdings KeyQueue KeyTimes Operation RecentRows RowBytes
      SessionExpiry SessionLimits SessionOwner SessionRows SessionTable StoredKeys TickBudget
      """),
  CLIENT(
      """
      Call Encoded KeepAlive KeyedAttempts LocalChannel ManagedSession OrderedQueue OrderedSession
      Session TypedClient TypedGroup
      """),
  API(
      """
      Applied Checked Checks Codec Control DeclaredResults DecodeCheck GroupSettings Migration Migrations
      RecordedSettings RejectedException Returns ShapeGate Skips SupervisedReplay Timed
      TypedDurableStateMachine TypedMachine TypedStateMachine Versioned
      """);

  private static final String PACKAGE = "dev.balsa.raft.service";

  @SuppressWarnings("ImmutableEnumChecker") // from Set.of
  private final Set<String> names;

  ServiceSet(String names) {
    this.names = Set.of(names.strip().split("\\s+"));
  }

  /** Also forbids the use of a class that is in no set, which could hide a forbidden one. */
  ArchRule mayUseOnly(ServiceSet... others) {
    Set<ServiceSet> allowed = EnumSet.of(this, others);
    return noClasses()
        .that(DescribedPredicate.describe("are in the set " + this, this::contains))
        .should()
        .dependOnClassesThat(
            DescribedPredicate.describe(
                "ServiceSet does not list in " + allowed,
                used ->
                    used.getBaseComponentType().getPackageName().equals(PACKAGE)
                        && allowed.stream().noneMatch(set -> set.contains(used))));
  }

  private boolean contains(JavaClass type) {
    String name = type.getBaseComponentType().getName().replace(PACKAGE + ".", "");
    return names.contains(name.replaceFirst("\\$.*", ""));
  }
}
