// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@link RepairRequest}. The host stores the entries; a {@code RawNode} looks only at
 * the snapshot.
 *
 * @param route sender and receiver
 * @param term the sender's term
 * @param entries those of the requested entries that the sender has intact, up to a size limit
 * @param snapshot the sender's snapshot, which may be fetched instead; null if it has none to serve
 */
@NullMarked
public record RepairResponse(
    Route route, long term, List<Entry> entries, @Nullable SnapshotMetadata snapshot)
    implements Message {
  @Override
  public MessageType type() {
    return MessageType.REPAIR_RESPONSE;
  }
}
