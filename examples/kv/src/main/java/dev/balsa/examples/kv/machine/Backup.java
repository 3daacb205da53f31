// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import dev.balsa.examples.kv.store.StoreSnapshot;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * A store as a file: a mark, the revision, the length of the state; the state; zeros up to a whole
 * number of blocks; and the SHA-256 of everything before it. By that size stock clients know that a
 * digest is there.
 *
 * <p>Neither written nor read as a whole: a store may be larger than what memory is left.
 */
public final class Backup {
  /** "BALSAKV1". */
  private static final long MARK = 0x42414c53414b5631L;

  private static final int HEAD_BYTES = 3 * Long.BYTES;
  private static final int BLOCK_BYTES = 512;
  private static final int DIGEST_BYTES = 32;
  private static final int COPY_BYTES = 1 << 16;

  private final MachineSnapshot state;
  private final long stateBytes;

  private Backup(MachineSnapshot state, long stateBytes) {
    this.state = state;
    this.stateBytes = stateBytes;
  }

  /** That of a state. Reads all of it, to know its size. */
  public static Backup of(MachineSnapshot snapshot) {
    MachineSnapshot state = snapshot.forAnotherCluster();
    return new Backup(state, state.size());
  }

  /** Whether a file begins as a backup does. */
  public static boolean isBackup(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] mark = in.readNBytes(Long.BYTES);
      return mark.length == Long.BYTES && ByteBuffer.wrap(mark).getLong() == MARK;
    }
  }

  /** How long the file is. */
  public long size() {
    return HEAD_BYTES + stateBytes + padding(stateBytes) + DIGEST_BYTES;
  }

  private static int padding(long stateBytes) {
    return Math.floorMod(-(HEAD_BYTES + stateBytes), BLOCK_BYTES);
  }

  /** Writes the file; the digest comes alone, after a flush. */
  public void writeTo(OutputStream out) throws IOException {
    MessageDigest digest = Sha256.newDigest();
    DataOutputStream file = new DataOutputStream(new DigestOutputStream(out, digest));
    file.writeLong(MARK);
    file.writeLong(state.contents().state().revision());
    file.writeLong(stateBytes);
    state.writeTo(file);
    file.write(new byte[padding(stateBytes)]);
    file.flush();
    out.write(digest.digest());
    out.flush();
  }

  /**
   * Copies the state out of such a file.
   *
   * @return the revision at which the store was
   * @throws IOException if it is none, or damaged: then what was written must not be used
   */
  public static long read(InputStream in, OutputStream state) throws IOException {
    MessageDigest digest = Sha256.newDigest();
    DataInputStream file = new DataInputStream(new DigestInputStream(in, digest));
    if (file.readLong() != MARK) {
      throw new IOException("it was not saved from this kind of cluster");
    }
    long revision = file.readLong();
    long stateBytes = file.readLong();
    byte[] buffer = new byte[COPY_BYTES];
    for (long left = stateBytes; left > 0; ) {
      int count = (int) Math.min(left, buffer.length);
      file.readFully(buffer, 0, count);
      state.write(buffer, 0, count);
      left -= count;
    }
    file.readFully(buffer, 0, padding(stateBytes));
    byte[] expected = digest.digest();
    if (!Arrays.equals(in.readNBytes(DIGEST_BYTES), expected) || in.read() >= 0) {
      throw new IOException("it is damaged: its digest is another one");
    }
    return revision;
  }

  /**
   * Copies the state out of a file that {@link #read} has verified, and compacts it at a later
   * revision. The keys need not fit in memory.
   */
  public static void copyCompactedAt(long laterRevision, Path file, OutputStream state)
      throws IOException {
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file), COPY_BYTES))) {
      in.skipNBytes(HEAD_BYTES);
      DataOutputStream out = new DataOutputStream(new BufferedOutputStream(state, COPY_BYTES));
      MachineSnapshot.writeNotes(MachineSnapshot.readNotes(in), out);
      StoreSnapshot.copyCompactedAt(laterRevision, in, out);
      out.flush();
    }
  }

  /**
   * Reads the state in such a file into memory.
   *
   * @throws IOException as {@link #read} does
   */
  public static MachineSnapshot load(Path file) throws IOException {
    // Verified first: a corrupt length must not be allocated.
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      read(in, OutputStream.nullOutputStream());
    }
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(HEAD_BYTES);
      KvMachine machine = new KvMachine(MachineListener.NONE);
      machine.restore(in);
      return machine.snapshot();
    }
  }
}
