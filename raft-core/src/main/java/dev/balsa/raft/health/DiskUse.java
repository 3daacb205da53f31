// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;

/**
 * The disk of a host's databases, in bytes. All are 0 without a database.
 *
 * @param free what the process can still write
 * @param databases their files, without their write-ahead logs
 * @param wals their write-ahead logs
 * @param needed the free space with which a catch-up, a backup or a large command fits
 */
@NullMarked
public record DiskUse(long free, long databases, long wals, long needed) {
  public static final DiskUse NONE = new DiskUse(0, 0, 0, 0);
}
