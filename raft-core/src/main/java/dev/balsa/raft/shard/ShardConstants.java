// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import org.jspecify.annotations.NullMarked;

/** Constants that the whole package uses. They are here so that no class needs the facade. */
@NullMarked
final class ShardConstants {
  /** The catalog's group id. Every shard id is below it. */
  static final long CATALOG_GROUP = 1_000_000_000_000_000_000L;

  /** The one logger name that operators configure for this package. */
  static final String LOGGER_NAME = "dev.balsa.raft.shard.Shards";

  private ShardConstants() {}
}
