// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code member.state}: a {@link DirectoryState}, and how far a replacement of the log has
 * come. It is replaced by a rename, and holds two copies in different sectors, each a length, a
 * CRC32C and the fields in the order of {@link #encode}.
 *
 * @param member with the old incarnation until the stage is DONE
 * @param tombstones those to carry over; empty once the stage is DONE
 */
@NullMarked
public record StateFile(
    long clusterId,
    MemberId member,
    Stage stage,
    DirectoryState state,
    Map<Long, Tombstone> tombstones) {
  public static final String NAME = "member.state";

  private static final String UNFINISHED = NAME + ".new";
  private static final Logger LOG = LoggerFactory.getLogger(StateFile.class);
  private static final int VERSION = 1;
  private static final int REPLACEMENT = 1;
  private static final int UNREPAIRABLE = 2;
  private static final int PROVEN = 4;
  private static final int WAS_REFUSED = 8;

  /** UNREPAIRABLE is set only so that commit c2f0d16d, which asks for no proof, keeps the log. */
  private static final int ONLY_UNPROVEN = 16;

  private static final int WAS_OUTDATED = 32;
  private static final int RESTORING = 64;
  private static final int LACKS_LAST_WRITE = 128;

  private static final int HEADER_BYTES = 8;
  private static final int ALIGNMENT = 4_096;
  private static final int MAX_BYTES = 256 << 20;

  /** How far a replacement of the log has come. */
  public enum Stage {
    /** None is in progress. */
    DONE,
    /** The log files are the old ones, and some may have been renamed. */
    SETTING_ASIDE,
    /** The old files are renamed; a segment belongs to a new log that no peer has seen. */
    FORMATTING
  }

  /** Reports that neither copy is intact. */
  public static final class CorruptException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptException(Path file) {
      super(file + " is corrupt, so it is not known whether this directory was refused");
    }
  }

  /** The file of a log that is not being replaced. */
  public static StateFile of(LogIdentity identity, DirectoryState state) {
    return new StateFile(identity.clusterId(), identity.member(), Stage.DONE, state, Map.of());
  }

  /** The state of this log. A corrupt file counts as a refusal, because it may have held one. */
  public static DirectoryState stateOf(WalConfig config, LogIdentity identity) throws IOException {
    StateFile file;
    try {
      file = read(config);
    } catch (CorruptException e) {
      return DirectoryState.NEW
          .replacing(List.of())
          .refused(HandshakeRefusal.OLDER_COPY, String.valueOf(e.getMessage()))
          .needingProof(true);
    }
    if (file == null) {
      return DirectoryState.NEW;
    }
    if (file.stage != Stage.DONE) {
      return file.state.refused(
          HandshakeRefusal.OLDER_COPY,
          "this directory has lost its state, and its repair was interrupted");
    }
    boolean isOwn = file.member.equals(identity.member()) && file.clusterId == identity.clusterId();
    return isOwn ? file.state : DirectoryState.NEW;
  }

  /** Returns null if the file is absent or corrupt; {@link #stateOf} reports the latter. */
  public static @Nullable StateFile readIfIntact(WalConfig config) throws IOException {
    try {
      return read(config);
    } catch (CorruptException e) {
      return null;
    }
  }

  /** Returns null if there is no such file. */
  public static @Nullable StateFile read(WalConfig config) throws IOException {
    Path path = config.directory().resolve(NAME);
    if (!config.fileSystem().exists(path)) {
      return null;
    }
    ByteBuffer all;
    try (StorageFile file = config.fileSystem().openForReading(path)) {
      all = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
      for (int at = 0; at < all.capacity(); at += ALIGNMENT) {
        readBlock(path, file, all.slice(at, Math.min(ALIGNMENT, all.capacity() - at)), at);
      }
    }
    for (int start : new int[] {0, all.capacity() / 2}) {
      int space = all.capacity() - start - HEADER_BYTES;
      int length = space > 0 ? all.getInt(start) : 0;
      if (length > 0
          && length <= space
          && crc(all.array(), start + HEADER_BYTES, length) == all.getInt(start + 4)) {
        return decode(
            path,
            new DataInputStream(
                new ByteArrayInputStream(all.array(), start + HEADER_BYTES, length)));
      }
    }
    throw new CorruptException(path);
  }

  private static void readBlock(Path path, StorageFile file, ByteBuffer block, int offset)
      throws IOException {
    try {
      Damage.read(path, file, block, offset);
    } catch (WalException e) {
      // This copy fails its checksum, and the other may be readable.
      LOG.warn("{}", Damage.reason(e));
    }
  }

  /** Durable on return. */
  public void write(WalConfig config) throws IOException {
    byte[] body = encode();
    int half = (HEADER_BYTES + body.length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    ByteBuffer all = ByteBuffer.allocate(2 * half);
    for (int start : new int[] {0, half}) {
      all.position(start).putInt(body.length).putInt(crc(body, 0, body.length)).put(body);
    }
    FileSystem files = config.fileSystem();
    Path unfinished = config.directory().resolve(UNFINISHED);
    if (files.exists(unfinished)) {
      files.delete(unfinished);
    }
    try (StorageFile file = files.create(unfinished)) {
      file.writeFully(all.clear(), 0);
      file.force();
    }
    files.rename(unfinished, config.directory().resolve(NAME));
    files.syncDirectory(config.directory());
  }

  private static int crc(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }

  private byte[] encode() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(VERSION);
    out.writeLong(clusterId);
    out.writeLong(member.id());
    out.writeLong(member.incarnation());
    out.writeUTF(stage.name());
    HandshakeRefusal refusal = state.refusal();
    out.writeUTF(refusal == null ? "" : refusal.name());
    out.writeUTF(state.finding());
    out.writeByte(
        (state.isReplacement() ? REPLACEMENT : 0)
            | (state.isRepairable() ? 0 : UNREPAIRABLE)
            | (refusal == null || state.needsProof() ? 0 : PROVEN)
            | (state.wasRefused() ? WAS_REFUSED : 0)
            | (state.wasOutdated() ? WAS_OUTDATED : 0)
            | (state.isRestoring() ? RESTORING : 0)
            | (state.lacksLastWrite() ? LACKS_LAST_WRITE : 0)
            | (state.needsProof() && state.isRepairable() ? UNREPAIRABLE | ONLY_UNPROVEN : 0));
    out.writeInt(state.formerGroups().size());
    for (long group : state.formerGroups()) {
      out.writeLong(group);
    }
    out.writeInt(state.bootMarks().size());
    for (Map.Entry<Long, Long> start : state.bootMarks().entrySet()) {
      out.writeLong(start.getKey());
      out.writeLong(start.getValue());
    }
    out.writeInt(tombstones.size());
    for (Map.Entry<Long, Tombstone> deleted : tombstones.entrySet()) {
      out.writeLong(deleted.getKey());
      out.writeLong(deleted.getValue().term());
      out.writeLong(deleted.getValue().last().term());
      out.writeLong(deleted.getValue().last().index());
    }
    boolean hasWithdrawn = !state.withdrawnGroups().isEmpty() || !state.results().isEmpty();
    boolean usesLevelThree = !state.skips().isEmpty() || hasWithdrawn;
    // Commit c2f0d16d neither reads nor writes the rest.
    if (!state.supersededGroups().isEmpty() || usesLevelThree) {
      out.writeInt(state.supersededGroups().size());
      for (long group : state.supersededGroups()) {
        out.writeLong(group);
      }
    }
    // Only at feature level 3, which no release that would drop them can run.
    if (usesLevelThree) {
      out.writeInt(state.skips().size());
      for (DirectoryState.Skip skip : state.skips()) {
        out.writeLong(skip.group());
        out.writeLong(skip.entry().founding());
        out.writeLong(skip.entry().term());
        out.writeLong(skip.entry().index());
        out.writeBoolean(skip.isDecided());
      }
    }
    if (hasWithdrawn) {
      out.writeInt(state.withdrawnGroups().size());
      for (long group : state.withdrawnGroups()) {
        out.writeLong(group);
      }
    }
    for (DirectoryState.Results each : state.results()) {
      for (long field :
          List.of(
              each.group(),
              each.founding(),
              each.build(),
              each.first(),
              each.last(),
              each.hash())) {
        out.writeLong(field);
      }
    }
    return bytes.toByteArray();
  }

  private static StateFile decode(Path path, DataInputStream in) throws IOException {
    int version = in.readInt();
    if (version != VERSION) {
      throw new WalException(
          path
              + " is of version "
              + version
              + "; this program knows version "
              + VERSION
              + " only. Start the program that wrote it, or a newer one");
    }
    long clusterId = in.readLong();
    MemberId member = new MemberId(in.readLong(), in.readLong());
    Stage stage = Stage.valueOf(in.readUTF());
    String refusal = in.readUTF();
    String finding = in.readUTF();
    int flags = in.readByte();
    List<Long> groups = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      groups.add(in.readLong());
    }
    Map<Long, Long> marks = new TreeMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      marks.put(in.readLong(), in.readLong());
    }
    Map<Long, Tombstone> tombstones = new TreeMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      tombstones.put(
          in.readLong(), new Tombstone(in.readLong(), new EntryId(in.readLong(), in.readLong())));
    }
    List<Long> superseded = new ArrayList<>();
    for (int left = in.available() > 0 ? in.readInt() : 0; left > 0; left--) {
      superseded.add(in.readLong());
    }
    List<DirectoryState.Skip> skips = new ArrayList<>();
    for (int left = in.available() > 0 ? in.readInt() : 0; left > 0; left--) {
      long group = in.readLong();
      SkipId entry = new SkipId(in.readLong(), in.readLong(), in.readLong());
      skips.add(new DirectoryState.Skip(group, entry, in.readBoolean()));
    }
    List<Long> withdrawn = new ArrayList<>();
    for (int left = in.available() > 0 ? in.readInt() : 0; left > 0; left--) {
      withdrawn.add(in.readLong());
    }
    List<DirectoryState.Results> results = new ArrayList<>();
    while (in.available() > 0) {
      results.add(
          new DirectoryState.Results(
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readLong()));
    }
    DirectoryState state = DirectoryState.NEW.started(marks).superseded(superseded).skipping(skips);
    state = state.withdrawing(withdrawn, finding).withResults(results);
    state = (flags & WAS_OUTDATED) != 0 ? state.onceOutdated() : state;
    state = state.restoring((flags & RESTORING) != 0);
    state = (flags & LACKS_LAST_WRITE) != 0 ? state.lackingLastWrite() : state;
    state = (flags & WAS_REFUSED) != 0 ? state.onceRefused() : state;
    state = state.needingProof(!refusal.isEmpty() && (flags & PROVEN) == 0);
    state = (flags & REPLACEMENT) != 0 ? state.replacing(groups) : state;
    state = (flags & (UNREPAIRABLE | ONLY_UNPROVEN)) == UNREPAIRABLE ? state.unrepairable() : state;
    state = refusal.isEmpty() ? state : state.refused(HandshakeRefusal.valueOf(refusal), finding);
    return new StateFile(clusterId, member, stage, state, tombstones);
  }
}
