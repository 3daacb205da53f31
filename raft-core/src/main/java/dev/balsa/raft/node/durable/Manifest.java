// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotDigest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Describes a checkpoint. Its files are transferred as one sequence of bytes, in this order.
 *
 * <p>The constructor refuses what a peer must not be able to make this member store.
 *
 * @param snapshot the last entry that the checkpoint includes
 * @param senderTerm the sender's term when it knew that entry to be committed
 * @param files ascending by name
 */
@NullMarked
record Manifest(SnapshotMetadata snapshot, long senderTerm, List<Manifest.Item> files) {
  static final int MAX_BYTES = 16 << 20;
  static final int MAX_FILES = 100_000;
  static final int MAX_NAME_LENGTH = 512;

  /** In place of a digest: the payload is a manifest, not an ordinary snapshot. */
  static final long READY = 0x42616c73614d616eL;

  /** In place of a digest: the checkpoint is being made, and there is no payload. */
  static final long PENDING = 0x42616c736150656eL;

  private static final int VERSION = 1;
  private static final int HASH_BYTES = 32;
  private static final Pattern FORBIDDEN = Pattern.compile("[\\\\:\\p{Cntrl}]");

  /** One file; its name is relative, with '/' as the separator. */
  record Item(String name, long size, String sha256) {}

  Manifest {
    // The receiver compares only the sender's term with its own, and the core throws at a later
    // one.
    if (snapshot.id().term() > senderTerm) {
      throw new IllegalArgumentException(
          "its last entry " + snapshot.id() + " is later than the sender's term " + senderTerm);
    }
    requireCount(files.size());
    files = List.copyOf(files);
    String previous = "";
    long total = 0;
    for (Item file : files) {
      requireConfined(file.name());
      if (file.name().compareTo(previous) <= 0) {
        throw new IllegalArgumentException("the file " + file.name() + " is out of order");
      }
      if (file.size() < 0 || file.size() > Long.MAX_VALUE - total) {
        throw new IllegalArgumentException(
            "the file " + file.name() + " has an impossible size, " + file.size() + " bytes");
      }
      total += file.size();
      previous = file.name();
    }
  }

  static void requireCount(int count) {
    if (count < 0 || count > MAX_FILES) {
      throw new IllegalArgumentException(
          "it has " + count + " files and the limit is " + MAX_FILES + "; use larger files");
    }
  }

  /** A name is resolved against the staging directory, and must not lead out of it. */
  private static void requireConfined(String name) {
    boolean isValid = name.length() <= MAX_NAME_LENGTH && !FORBIDDEN.matcher(name).find();
    for (String part : name.split("/", -1)) {
      // Windows drops trailing dots and spaces, so ".. " is the parent too.
      isValid &= !part.replace('.', ' ').isBlank();
    }
    if (!isValid) {
      String shown = name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
      throw new IllegalArgumentException(
          "the file name \""
              + shown.replaceAll("\\p{Cntrl}", "?")
              + "\" is not allowed; use a relative path of at most "
              + MAX_NAME_LENGTH
              + " characters without '..', '\\', ':' or control characters");
    }
  }

  /** Where each file begins in the sequence; the last element is the total size. */
  long[] offsets() {
    long[] offsets = new long[files.size() + 1];
    for (int i = 0; i < files.size(); i++) {
      offsets[i + 1] = offsets[i] + files.get(i).size();
    }
    return offsets;
  }

  static void requireSize(long bytes) throws IOException {
    if (bytes > MAX_BYTES) {
      throw new IOException(
          "the checkpoint's manifest has "
              + bytes
              + " bytes and the limit is "
              + MAX_BYTES
              + "; use fewer files or shorter names");
    }
  }

  byte[] encode() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(VERSION);
    out.writeLong(senderTerm);
    for (EntryId id : List.of(snapshot.id(), snapshot.membership().id())) {
      out.writeLong(id.term());
      out.writeLong(id.index());
    }
    byte[] membership = MembershipCodec.encode(snapshot.membership());
    out.writeInt(membership.length);
    out.write(membership);
    out.writeInt(files.size());
    for (Item file : files) {
      out.writeUTF(file.name());
      out.writeLong(file.size());
      out.write(HexFormat.of().parseHex(file.sha256()));
    }
    out.writeLong(SnapshotDigest.of(bytes.toByteArray()));
    requireSize(bytes.size());
    return bytes.toByteArray();
  }

  /** The checksum that an encoded manifest ends with; it identifies the checkpoint. */
  static long digestOf(byte[] encoded) {
    return ByteBuffer.wrap(encoded).getLong(encoded.length - Long.BYTES);
  }

  static Manifest decode(byte[] bytes) throws IOException {
    int length = bytes.length - Long.BYTES;
    if (length < 0 || SnapshotDigest.of(Arrays.copyOf(bytes, length)) != digestOf(bytes)) {
      throw new IOException("the checkpoint's manifest is corrupt");
    }
    try {
      return read(new DataInputStream(new ByteArrayInputStream(bytes, 0, length)));
    } catch (IOException | RuntimeException e) {
      String why = e instanceof EOFException ? "it is truncated" : e.getMessage();
      throw new IOException("the checkpoint's manifest is invalid: " + why, e);
    }
  }

  private static Manifest read(DataInputStream in) throws IOException {
    int version = in.readInt();
    if (version != VERSION) {
      throw new IOException("it has version " + version + "; upgrade this member");
    }
    long senderTerm = in.readLong();
    EntryId id = new EntryId(in.readLong(), in.readLong());
    EntryId membershipId = new EntryId(in.readLong(), in.readLong());
    // readNBytes allocates for the bytes that are there, not for the stated length.
    Membership membership = MembershipCodec.decode(membershipId, in.readNBytes(in.readInt()));
    int count = in.readInt();
    requireCount(count);
    List<Item> files = new ArrayList<>();
    byte[] hash = new byte[HASH_BYTES];
    for (int i = 0; i < count; i++) {
      String name = in.readUTF();
      long size = in.readLong();
      in.readFully(hash);
      files.add(new Item(name, size, HexFormat.of().formatHex(hash)));
    }
    return new Manifest(new SnapshotMetadata(id, membership), senderTerm, files);
  }
}
