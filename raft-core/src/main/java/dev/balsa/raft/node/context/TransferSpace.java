// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The disk space that the running checkpoint transfers of one host have yet to fill.
 *
 * <p><b>Threads.</b> Any. Only {@link #reserve} blocks.
 */
@NullMarked
public final class TransferSpace {
  /** One transfer. */
  public interface Claim {
    /** How many bytes it will still write. Called on any thread. */
    long unwrittenBytes();
  }

  private final Set<Claim> claims = ConcurrentHashMap.newKeySet();

  /**
   * Admits a transfer into a directory, until it is released or has nothing left to write.
   *
   * @throws IOException if it does not fit beside the transfers that are running
   */
  public synchronized void reserve(Claim claim, Path directory) throws IOException {
    claims.removeIf(other -> other.unwrittenBytes() == 0);
    // Summed first: bytes that are written in between then count twice, rather than not at all.
    long reserved = reservedBytes();
    long free = DataFiles.usableBytes(directory);
    long needed = claim.unwrittenBytes();
    // The log may be on this disk, and transfers that cannot all end would only fill it.
    if (needed > free - reserved) {
      throw new Shortage(
          needed - (free - reserved),
          "the checkpoint needs "
              + needed
              + " more bytes in "
              + directory
              + ", where "
              + free
              + " are free and other transfers need "
              + reserved
              + "; free disk space");
    }
    claims.add(claim);
  }

  /** Ends a transfer's reservation, if it has one. */
  public void release(Claim claim) {
    claims.remove(claim);
  }

  /** How many bytes the admitted transfers will still write. */
  public long reservedBytes() {
    return claims.stream().mapToLong(Claim::unwrittenBytes).sum();
  }

  /** A checkpoint that does not fit on the disk. */
  public static final class Shortage extends IOException {
    private static final long serialVersionUID = 1;

    public final long missingBytes;

    public Shortage(long missingBytes, String message) {
      super(message);
      this.missingBytes = missingBytes;
    }
  }

  /**
   * Says what is missing to do something with a checkpoint. Without a positive number, it gives
   * none.
   */
  public static String describe(long missingBytes, String verb) {
    return missingBytes > 0
        ? "the disk lacks at least %s bytes to %s a checkpoint".formatted(missingBytes, verb)
        : "no disk space to %s a checkpoint".formatted(verb);
  }
}
