// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What an operator should know of a replica, beyond its status.
 *
 * @param hasGivenUpRestore whether it goes on with a state that its program wanted replaced
 * @param timeLeadSeconds how far the replicated time is ahead of this host's wall clock, or 0
 * @param unencodable why its state cannot be encoded; null if nothing says so
 * @param fault its most severe one, if any
 * @param hasForeignReader see {@link DatabaseNotes#hasForeignReader}
 * @param outrunMembers those that answer this leader, but cannot catch up
 * @param replacement when this leader will replace its silent voters, or why it cannot; or empty
 * @param disk measures its host's disk, and may block
 * @param followerFaults by id, the members for which this leader lacks evidence of replication
 * @param isLoopIdle whether its event loop has begun no iteration for five election timeouts
 * @param isFetchStalled whether it waits for the bytes of a snapshot, and none arrive
 * @param engine see {@link DatabaseNotes#engine}
 */
@NullMarked
public record ReplicaNotes(
    boolean hasGivenUpRestore,
    long timeLeadSeconds,
    @Nullable UnencodableState unencodable,
    @Nullable StorageFault fault,
    boolean hasForeignReader,
    List<Long> outrunMembers,
    String replacement,
    Supplier<DiskUse> disk,
    Map<Long, FollowerFault> followerFaults,
    boolean isLoopIdle,
    boolean isFetchStalled,
    String engine) {}
