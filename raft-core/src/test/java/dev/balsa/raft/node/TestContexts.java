// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport;

/** Creates the context of a host for tests of its parts. */
public final class TestContexts {
  private TestContexts() {}

  /** Has no machine directory, one background thread, and the newest feature level. */
  public static HostContext of(
      NanoClock clock,
      LogEngine storage,
      Transport transport,
      NodeOptions options,
      NodeListener listener) {
    return new HostContext(
        clock,
        storage,
        transport,
        options,
        listener,
        null,
        false,
        false,
        1,
        HostSettings.FEATURE_LEVEL);
  }
}
