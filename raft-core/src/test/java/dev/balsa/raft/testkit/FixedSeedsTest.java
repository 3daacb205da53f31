// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** The test jar that this module builds must register the hook for the other modules. */
class FixedSeedsTest {
  private static final String SEED = System.getProperty("property.seed", "");

  static final class AssertSeed implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) {
      assumeFalse(SEED.isEmpty(), "this run asks for random seeds");
      PropertyExecutionResult result = property.execute();
      assertThat(result.seed()).contains(SEED);
      return result;
    }
  }

  @Property(tries = 2)
  @AddLifecycleHook(AssertSeed.class)
  void aPropertyRunsWithTheSeedOfTheBuild(@ForAll long unused) {
    // Only the hook can see which seed was used.
  }
}
