// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.service.Codec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** The built-in ledger as a durable state machine with sessions. */
@NullMarked
public class DurableLedger extends StoredMachine<byte[]> implements SessionService.TypedLedger {

  private static final String CLIENT = "client/";

  public DurableLedger() {
    super(Codec.BYTES);
  }

  /** A client's row is its count and its last command. */
  @Override
  protected Long apply(byte[] command, long index) {
    String key = CLIENT + ByteBuffer.wrap(command).getLong();
    long count = entryOf(pending.getOrDefault(key, store().get(key))).count() + 1;
    pending.put(
        key, ByteBuffer.allocate(Long.BYTES + command.length).putLong(count).put(command).array());
    afterCommand.run();
    return count;
  }

  private static Ledger.Entry entryOf(byte[] row) {
    ByteBuffer fields = ByteBuffer.wrap(row);
    return row.length == 0
        ? new Ledger.Entry(0, 0)
        : new Ledger.Entry(fields.getLong(2 * Long.BYTES), fields.getLong(0));
  }

  @Override
  public Ledger.Entry entry(long client) {
    return entryOf(store().get(CLIENT + client));
  }

  @Override
  public String describe() {
    // The session rows reach the store only with a commit.
    commitPending();
    StringBuilder text = new StringBuilder();
    store().rows(CLIENT).forEach((key, row) -> text.append(key + ": " + entryOf(row) + "\n"));
    readSessionRows(
        (key, row) -> {
          if (isReplicatedSessionRow(key)) {
            text.append(SESSION + HEX.formatHex(key) + ": " + HEX.formatHex(row) + "\n");
          }
        });
    return text.toString();
  }
}
