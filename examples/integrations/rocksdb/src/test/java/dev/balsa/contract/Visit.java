// SPDX-License-Identifier: Apache-2.0
package dev.balsa.contract;

import dev.balsa.raft.service.Codec;
import java.time.Duration;

/** Counts a visit, and keeps the user online for a while. The result is the user's count. */
public record Visit(String user, Duration stay) {
  public static final Codec<Visit> CODEC = Codec.of(Visit.class);
}
