// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What an operator should know of a replica, although it serves.
 *
 * @param hasGivenUpRestore whether it goes on with a state that its program wanted replaced
 * @param timeLeadSeconds how far the replicated time is ahead of this host's wall clock, or 0
 * @param unencodable why its state cannot be encoded; null if nothing says so
 */
@NullMarked
public record ReplicaNotes(
    boolean hasGivenUpRestore, long timeLeadSeconds, @Nullable UnencodableState unencodable) {}
