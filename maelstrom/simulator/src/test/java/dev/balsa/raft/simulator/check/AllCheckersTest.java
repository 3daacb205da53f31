// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A checker that is not told of something would find nothing wrong with it, for ever. */
@Tag("slow")
class AllCheckersTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackagesOf(Checkers.class);

  private static final Set<String> CALLED_BY_WORKLOADS =
      Set.of(
          "BoundedResources.onOpenFiles",
          "BoundedResources.onWaiting",
          "Configurations.onAcknowledged",
          "Replies.onEnded",
          "StateMachineSafety.onUndo");

  @Test
  void eachIsToldOfAllThatItLooksAt() {
    Set<String> wanted = new TreeSet<>();
    for (JavaClass checker : CLASSES) {
      if (checker.tryGetField("verdict").isPresent() && !checker.isEquivalentTo(Checkers.class)) {
        checker.getMethods().stream()
            .filter(method -> method.getName().startsWith("on"))
            .filter(method -> !method.getModifiers().contains(JavaModifier.PRIVATE))
            .forEach(method -> wanted.add(checker.getSimpleName() + "." + method.getName()));
      }
    }
    wanted.removeAll(CALLED_BY_WORKLOADS);
    Set<String> told =
        CLASSES.get(Checkers.class).getMethodCallsFromSelf().stream()
            .map(call -> call.getTargetOwner().getSimpleName() + "." + call.getName())
            .collect(Collectors.toSet());
    assertThat(wanted).hasSizeGreaterThan(15);
    assertThat(told).containsAll(wanted);
  }
}
