// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.testkit;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Gives every jqwik property the seed in {@code -Dproperty.seed}, which Balsa's build sets. jqwik
 * has no such option. Without the value, as in a project that uses the published test jar, jqwik
 * draws its own seeds.
 */
public final class FixedSeeds implements AroundPropertyHook {
  /** Called by the service loader. */
  public FixedSeeds() {}

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    String seed = System.getProperty("property.seed", "");
    if (!seed.isEmpty() && context.attributes().seed().isEmpty()) {
      context.attributes().setSeed(seed);
    }
    return property.execute();
  }
}
