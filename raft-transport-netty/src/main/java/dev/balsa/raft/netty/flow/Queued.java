// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.flow;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.model.Entry;
import org.jspecify.annotations.NullMarked;

/** A message that waits to be sent, with an estimate of its size. */
@NullMarked
public record Queued(long group, Message message, int bytes) {
  /** What a queued message is taken to cost beyond its payloads, in bytes. */
  private static final int OVERHEAD_BYTES = 128;

  public Queued(long group, Message message) {
    this(group, message, sizeOf(message));
  }

  private static int sizeOf(Message message) {
    long bytes = OVERHEAD_BYTES;
    if (message instanceof AppendEntries append) {
      for (int i = 0; i < append.entries().size(); i++) {
        Entry entry = append.entries().get(i);
        bytes += entry.bytes();
      }
    } else if (message instanceof RepairResponse response) {
      bytes += response.entries().stream().mapToLong(Entry::bytes).sum();
    } else if (message instanceof Propose propose) {
      for (byte[] payload : propose.payloads()) {
        bytes += Entry.OVERHEAD_BYTES + payload.length;
      }
    }
    return (int) Math.min(Integer.MAX_VALUE, bytes);
  }
}
