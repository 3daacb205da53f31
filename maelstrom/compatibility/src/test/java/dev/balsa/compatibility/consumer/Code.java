// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

/**
 * The variant of the sharded service that a host runs. Older releases stored their data with fewer
 * of its parts.
 *
 * @param version the highest application version
 * @param hasMigrations whether each version from 2 on has a migration
 * @param skipsPerMinute the limit of automatic skips
 * @param editedShard a SQLite shard whose first migration has another text, or 0
 */
public record Code(
    int version, boolean hasPreset, boolean hasMigrations, int skipsPerMinute, long editedShard) {
  public static final Code WITHOUT_PRESET = new Code(2, false, false, 0, 0);
  public static final Code WITHOUT_MIGRATIONS = new Code(2, true, false, 0, 0);

  /** With migrations and automatic skips. */
  public static Code of(int version) {
    return new Code(version, true, true, 100, 0);
  }

  public Code withoutSkips() {
    return new Code(version, hasPreset, hasMigrations, 0, editedShard);
  }

  public Code editing(long shard) {
    return new Code(version, hasPreset, hasMigrations, skipsPerMinute, shard);
  }

  /** As one argument of a program. */
  public String text() {
    return "%s,%s,%s,%s,%s"
        .formatted(version, hasPreset, hasMigrations, skipsPerMinute, editedShard);
  }

  static Code parse(String text) {
    String[] parts = text.split(",", -1);
    return new Code(
        Integer.parseInt(parts[0]),
        Boolean.parseBoolean(parts[1]),
        Boolean.parseBoolean(parts[2]),
        Integer.parseInt(parts[3]),
        Long.parseLong(parts[4]));
  }
}
