// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.leadership.LeaderPin;
import dev.balsa.raft.node.reconfig.SelfRemoval;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import org.jspecify.annotations.NullMarked;

/** The parts of one group that its clients and its Ready handling work with. */
@NullMarked
record GroupParts<R>(
    GroupHandle group,
    GroupCore core,
    GroupApplier<R> applier,
    GroupSnapshots snapshots,
    SelfRemoval self,
    LeaderPin pin,
    GroupEventLog events) {}
