// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.EntryId;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Asks any member for intact copies of entries whose data is corrupt at the sender. Hosts exchange
 * it; a {@code RawNode} ignores it.
 *
 * @param route sender and receiver
 * @param term the sender's term
 * @param entries at most {@link #MAX_ENTRIES}, the most urgent first
 */
@NullMarked
public record RepairRequest(Route route, long term, List<EntryId> entries) implements Message {
  /** How many entries one request may name. */
  public static final int MAX_ENTRIES = 1_024;

  /** Checks the number of entries. */
  public RepairRequest {
    if (entries.size() > MAX_ENTRIES) {
      throw new IllegalArgumentException(
          "a repair request names " + entries.size() + " entries; at most " + MAX_ENTRIES);
    }
    entries = List.copyOf(entries);
  }

  @Override
  public MessageType type() {
    return MessageType.REPAIR_REQUEST;
  }
}
