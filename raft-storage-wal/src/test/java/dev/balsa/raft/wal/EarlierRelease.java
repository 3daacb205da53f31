// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import dev.balsa.raft.wal.format.BlockHeader;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/** Turns a closed log into what a release without record copies and end file would have left. */
public final class EarlierRelease {
  /** Magic number, version 1 and type 2. */
  private static final long TRAILER = 0xBA15A106_0102_0000L;

  private EarlierRelease() {}

  public static void strip(SimulatedFileSystem disk, int sectorBytes) {
    for (Path file : disk.files()) {
      if (file.endsWith(DurableEnd.NAME)) {
        disk.remove(file);
      } else if (file.toString().endsWith(".wal")) {
        byte[] bytes = disk.bytes(file);
        for (int at = 0; at + sectorBytes <= bytes.length; at += sectorBytes) {
          if (ByteBuffer.wrap(bytes).getLong(at) == TRAILER) {
            Arrays.fill(bytes, at + BlockHeader.BYTES, at + sectorBytes, (byte) 0);
          }
        }
        disk.replace(file, bytes);
      }
    }
  }
}
