// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A summary of one group's log on this host.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param membership its latest configuration, which may be uncommitted
 * @param last its last entry; index 0 if it is empty
 * @param checksums one for each of up to 16 consecutive entries, backward from the requested index.
 *     Each covers the term and the data. The list ends at the first entry that is compacted or
 *     cannot be read
 */
@NullMarked
public record StoredLog(Membership membership, EntryId last, List<Long> checksums) {}
