// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.CallTrace;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A command that was encoded at its call, so that it can be proposed later. */
@SuppressWarnings("ArrayRecordComponent") // never compared
@NullMarked
record Encoded<C>(
    C command, Codec<C> codec, byte[] payload, int requiredVersion, @Nullable CallTrace trace) {
  Encoded(C command, Codec<C> codec, byte[] payload, int requiredVersion) {
    this(command, codec, payload, requiredVersion, null);
  }

  Encoded<C> with(@Nullable CallTrace started) {
    return started == null
        ? this
        : new Encoded<>(command, codec, payload, requiredVersion, started);
  }
}
