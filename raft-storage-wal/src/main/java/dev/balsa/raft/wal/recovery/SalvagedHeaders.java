// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.BlockHeader;
import dev.balsa.raft.wal.format.BlockType;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.segment.FormerClusters;
import dev.balsa.raft.wal.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the headers of all segments, and rebuilds a corrupt one from the blocks in its file and the
 * identity in the other headers or in the end file.
 */
@NullMarked
final class SalvagedHeaders {
  private static final int MIN_SECTOR_BYTES = 512;

  /** Covers the header, a small head and the first batch with the largest sectors. */
  private static final int PROBE_BYTES = 512 << 10;

  /**
   * A segment file.
   *
   * @param header null if not even the layout is known. A rebuilt one has no digest and no boot
   *     epoch, and no identity unless another header is intact
   * @param problem null if the header is intact
   */
  record Found(
      Path path,
      @Nullable SegmentHeader header,
      int mask,
      boolean isRebuilt,
      @Nullable String problem) {}

  private SalvagedHeaders() {}

  /** All segment files, oldest first. */
  static List<Found> read(WalConfig config, @Nullable DurableEnd end) throws IOException {
    List<Found> found = new ArrayList<>();
    SegmentHeader intact = null;
    for (String name : config.fileSystem().list(config.directory())) {
      if (Segment.isSegmentName(name)) {
        Found one = readOne(config, config.directory().resolve(name));
        found.add(one);
        intact = one.header == null ? intact : one.header;
      }
    }
    for (int i = 0; i < found.size(); i++) {
      if (found.get(i).header == null) {
        found.set(i, rebuild(config, found.get(i).path, intact, found, end));
      }
    }
    return found;
  }

  private static long number(Path path) {
    return Segment.number(path.getFileName().toString());
  }

  private static Found readOne(WalConfig config, Path path) throws IOException {
    try (StorageFile file = config.fileSystem().openForReading(path)) {
      ByteBuffer bytes = ByteBuffer.allocate(SegmentHeader.READ_BYTES);
      SegmentScanner.load(file, bytes, 0, MIN_SECTOR_BYTES);
      String problem = SegmentHeader.correctBit(bytes) ? "one bit of the header is flipped" : null;
      long stated = SegmentHeader.statedBytes(bytes);
      SegmentHeader header = SegmentHeader.read(bytes, path, stated, new Checksums());
      if (stated != file.size()) {
        problem = "the file has " + file.size() + " bytes instead of " + stated;
      }
      if (header.number() == number(path)) {
        return new Found(path, header, header.mask(), false, problem);
      }
    } catch (WalException e) {
      if (!e.isDamage()) {
        throw e;
      }
    }
    return new Found(path, null, 0, false, null);
  }

  private static Found rebuild(
      WalConfig config,
      Path path,
      @Nullable SegmentHeader intact,
      List<Found> others,
      @Nullable DurableEnd end)
      throws IOException {
    ByteBuffer bytes;
    long size;
    try (StorageFile file = config.fileSystem().openForReading(path)) {
      size = file.size();
      bytes = ByteBuffer.allocate((int) Math.min(size, PROBE_BYTES));
      SegmentScanner.load(file, bytes, 0, MIN_SECTOR_BYTES);
    }
    SegmentHeader copy = end == null ? null : end.segment();
    // An offline recovery by a release that ignores the end file changes only the cluster id.
    if (copy != null
        && copy.number() == number(path)
        && copy.segmentBytes() == size
        && !FormerClusters.read(config).contains(copy.clusterId())
        && holdsBatchOf(copy, bytes)) {
      return new Found(path, copy, copy.mask(), false, "the header is corrupt");
    }
    Found found = fromFirstBlock(path, bytes, size, intact);
    for (int i = 0; found.header == null && i < others.size(); i++) {
      SegmentHeader header = nextTo(others.get(i), number(path), size);
      if (header != null && holdsBatchOf(header, bytes)) {
        found = new Found(path, header, others.get(i).mask, true, "the header is corrupt");
      }
    }
    return found;
  }

  /** The layout that a segment would have beside this one; null if they are not neighbors. */
  private static @Nullable SegmentHeader nextTo(Found other, long number, long size) {
    SegmentHeader known = other.header;
    if (known == null
        || other.isRebuilt
        || Math.abs(known.number() - number) != 1
        || size % known.sectorBytes() != 0
        || size > Integer.MAX_VALUE) {
      return null;
    }
    long first = known.number() < number ? known.endPosition() : known.firstPosition() - size;
    return first < 0 ? null : layout(known, known.sectorBytes(), number, size, first);
  }

  /** Whether both blocks of a batch confirm the position, sector size and mask of this header. */
  private static boolean holdsBatchOf(SegmentHeader header, ByteBuffer bytes) {
    Checksums checksums = new Checksums();
    BlockHeader block = new BlockHeader();
    BlockHeader trailer = new BlockHeader();
    int sector = header.sectorBytes();
    long first = header.firstPosition();
    for (int at = sector; at + sector <= bytes.limit(); at += sector) {
      if (block.parse(bytes, at, header.mask(), first + at, checksums) == BlockHeader.Verdict.VALID
          && block.type == BlockType.BATCH) {
        long last = at + batchBytes(block, sector) - sector;
        if (last + sector <= bytes.limit()
            && trailer.parse(bytes, (int) last, header.mask(), first + last, checksums)
                == BlockHeader.Verdict.VALID
            && trailer.isTrailerOf(block)) {
          return true;
        }
      }
    }
    return false;
  }

  private static SegmentHeader layout(
      @Nullable SegmentHeader owner, int sector, long number, long size, long firstPosition) {
    return new SegmentHeader(
        sector,
        owner == null ? 0 : owner.clusterId(),
        owner == null ? 0 : owner.memberId(),
        owner == null ? 0 : owner.incarnation(),
        number,
        (int) size,
        firstPosition,
        0,
        0,
        1,
        2 * sector);
  }

  private static Found fromFirstBlock(
      Path path, ByteBuffer bytes, long size, @Nullable SegmentHeader intact) {
    Checksums checksums = new Checksums();
    BlockHeader block = new BlockHeader();
    BlockHeader trailer = new BlockHeader();
    for (int at = MIN_SECTOR_BYTES;
        at + MIN_SECTOR_BYTES <= bytes.limit();
        at += MIN_SECTOR_BYTES) {
      int mask = intact == null ? BlockHeader.impliedMask(bytes, at, checksums) : intact.mask();
      long position = BlockHeader.statedPosition(bytes, at);
      if (block.parse(bytes, at, mask, position, checksums) != BlockHeader.Verdict.VALID) {
        continue;
      }
      if (intact == null && block.type != BlockType.BATCH) {
        continue;
      }
      // This block decides: any further on may be left from an earlier use of the file.
      long first = position - at;
      int sector = sectorBytes(block, at, first, number(path));
      if (sector == 0 || first < 0 || size % sector != 0 || size > Integer.MAX_VALUE) {
        break;
      }
      long last = at + batchBytes(block, sector) - sector;
      // A mask that one block implies passes that block's checksum in any case.
      boolean isConfirmed =
          intact != null
              || (last + sector <= bytes.limit()
                  && trailer.parse(bytes, (int) last, mask, first + last, checksums)
                      == BlockHeader.Verdict.VALID);
      if (!isConfirmed) {
        break;
      }
      SegmentHeader header = layout(intact, sector, number(path), size, first);
      return new Found(path, header, mask, true, "the header is corrupt");
    }
    return new Found(path, null, 0, false, "the header is corrupt and cannot be rebuilt");
  }

  /** The sector size that a segment's first intact block implies; 0 if it implies none. */
  private static int sectorBytes(BlockHeader block, int offset, long firstPosition, long number) {
    // Only a head was written when nothing of its own segment was durable.
    boolean isHead = block.syncedUpTo <= firstPosition;
    // The first segment's head is empty, and the first start's BOOT record follows it.
    boolean isFirstBoot = number == 1 && block.group == 0 && block.index == 1 && block.term == 0;
    for (int sector = MIN_SECTOR_BYTES; SegmentHeader.isSector(sector); sector *= 2) {
      boolean fits =
          block.type == BlockType.BATCH
              ? (isHead && offset == sector) || (isFirstBoot && offset == 3 * sector)
              : isHead && block.type == BlockType.TRAILER && offset == batchBytes(block, sector);
      if (fits) {
        return sector;
      }
    }
    return 0;
  }

  private static long batchBytes(BlockHeader block, int sector) {
    return BatchBuffer.batchBytes((long) block.dataBytes + block.recordBytes, sector);
  }
}
