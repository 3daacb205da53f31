// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import dev.balsa.raft.spi.StateMachine.Snapshot;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets the test kit compare two machines as a state check does. A typed machine's {@code
 * CheckControl} implements it.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
public interface BindingState {
  /** Writes the hash of {@code state()}; null unless {@code requireEqualState()} is in effect. */
  @Nullable Snapshot bindingHash();
}
