// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import dev.balsa.examples.kv.proto.ClusterNotes;
import dev.balsa.examples.kv.store.Lease;
import dev.balsa.examples.kv.store.StoreSnapshot;
import dev.balsa.raft.spi.StateMachine;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * All that a machine holds at one moment. Equal states have equal bytes, on whatever member.
 *
 * @param notes what is said of the members, and who may use the store
 * @param contents the store
 */
public record MachineSnapshot(ClusterNotes notes, StoreSnapshot contents)
    implements StateMachine.Snapshot {
  /** The version of the format. */
  public static final int FORMAT = 4;

  /** Begins a snapshot: "BKV" and the version. */
  private static final int MAGIC = 0x424b5600 | FORMAT;

  /**
   * Begins one without accounts. A program that knows only this version must refuse the others: it
   * would pass over the accounts, and serve everybody.
   */
  private static final int MAGIC_WITHOUT_ACCOUNTS = 0x424b5603;

  private static final int BUFFER_BYTES = 1 << 16;

  /** Larger notes are not read back. */
  public static final int MAX_NOTES_BYTES = 1 << 24;

  /**
   * The same store for another cluster: without a word of this one's members, and with leases that
   * begin anew, since their lives are told apart by this one's log. Its users are the same, but who
   * finds the backup must not be able to sign tokens for this cluster.
   */
  public MachineSnapshot forAnotherCluster() {
    ClusterNotes.Builder kept = ClusterNotes.newBuilder();
    if (notes.hasAccounts()) {
      kept.setAccounts(notes.getAccounts().toBuilder().clearTokenKey());
    }
    return new MachineSnapshot(
        kept.build(),
        new StoreSnapshot(
            contents.state(), contents.leases().stream().map(Lease::forAnotherLog).toList()));
  }

  /** The same keys at a later revision, without the history before it. */
  public MachineSnapshot compactedAt(long revision) {
    return new MachineSnapshot(
        notes, new StoreSnapshot(contents.state().compactedAt(revision), contents.leases()));
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
    writeNotes(notes, data);
    contents.writeTo(data);
    data.flush();
  }

  static void writeNotes(ClusterNotes notes, DataOutputStream data) throws IOException {
    data.writeInt(notes.hasAccounts() ? MAGIC : MAGIC_WITHOUT_ACCOUNTS);
    data.writeInt(notes.getSerializedSize());
    notes.writeTo(data);
  }

  /** How many bytes are written. Reads all of it. */
  public long size() {
    long[] size = new long[1];
    OutputStream counting =
        new OutputStream() {
          @Override
          public void write(int b) {
            size[0]++;
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            size[0] += length;
          }
        };
    readAll(counting);
    return size[0];
  }

  private void readAll(OutputStream out) {
    try {
      writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("nothing was written anywhere", e);
    }
  }

  /** Tells two states apart. Reads all of it. */
  public int hash() {
    CRC32C crc = new CRC32C();
    readAll(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
    return (int) crc.getValue();
  }

  /**
   * Reads the first part of what {@link #writeTo} has written; the store follows.
   *
   * @throws IOException if it is something else
   */
  static ClusterNotes readNotes(DataInputStream in) throws IOException {
    int magic = in.readInt();
    if (magic != MAGIC && magic != MAGIC_WITHOUT_ACCOUNTS) {
      throw new IOException(
          "not a snapshot of this version of the key-value service: it begins with "
              + Integer.toHexString(magic));
    }
    int length = in.readInt();
    if (length < 0 || length > MAX_NOTES_BYTES) {
      throw new IOException("a snapshot whose members are described in " + length + " bytes");
    }
    return ClusterNotes.parseFrom(in.readNBytes(length));
  }
}
