// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import org.jspecify.annotations.NullMarked;

/**
 * A built-in typed state machine whose own {@code apply} can be made to throw. Any other fails when
 * it states the result, which the library never skips automatically.
 */
@NullMarked
public interface ApplyHook {
  /** Sets what to run at the end of each {@code apply}. */
  void afterEachCommand(Runnable hook);
}
