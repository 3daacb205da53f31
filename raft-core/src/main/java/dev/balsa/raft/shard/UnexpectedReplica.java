// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A replica that a host stores although the catalog does not expect it there. It is stopped and
 * keeps its files until {@link Shards#discardReplica} or {@link Shards#reinstateReplica} is called.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param shard its group's id
 * @param host the host that stores it
 * @param founding the founding that its log belongs to
 * @param configuration the entry of its latest configuration
 * @param members the hosts in that configuration, ascending
 * @param last its last log entry
 * @param reason why it has not been deleted, as one line
 */
@NullMarked
public record UnexpectedReplica(
    long shard,
    long host,
    Founding founding,
    EntryId configuration,
    List<Long> members,
    EntryId last,
    String reason) {}
