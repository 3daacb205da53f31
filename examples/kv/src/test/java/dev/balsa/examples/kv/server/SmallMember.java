// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.server.memory.MemoryBudget;

/** Starts a member whose memory limits a test can reach cheaply. */
public final class SmallMember {
  private SmallMember() {}

  public static KvMember start(MemberConfig config) throws StartException {
    return KvMember.start(config, new MemoryBudget(32 << 20, 32 << 20, 1_024));
  }
}
