// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * A group uses an application version that this member's state machine does not support. It is
 * among the causes with which the member stops. Its data is kept for a newer program.
 */
@NullMarked
public final class UnsupportedVersionException extends IOException {
  private static final long serialVersionUID = 1;

  /** For a group at {@code version}, and a state machine that has only {@code supported}. */
  public UnsupportedVersionException(int version, int supported) {
    super(
        "the group uses application version %s, but this member supports only version %s; start this member with the newer version of the service. Its data is kept"
            .formatted(version, supported));
  }
}
