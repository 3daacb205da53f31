// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a member has found when it tried the migrations of a raise. A catalog's member reports for
 * the shards of its host. Immutable.
 *
 * @param failure empty if nothing has failed
 * @param shards for each of those shards, whether it has migrations
 */
@NullMarked
public record TrialReport(String failure, Map<Long, Boolean> shards) {
  private static final int SHARD_BYTES = Long.BYTES + 1;

  /** Null while the host is starting its shards. */
  static @Nullable TrialReport of(TypedControl group, int version) {
    Map<Long, TypedControl> replicas = group.migrationControl().shards();
    if (replicas == null) {
      return null;
    }
    String failure = failureOf(group, version);
    Map<Long, Boolean> shards = new TreeMap<>();
    for (Map.Entry<Long, TypedControl> shard : replicas.entrySet()) {
      MigrationControl migrations = shard.getValue().migrationControl();
      shards.put(
          shard.getKey(),
          migrations != null && migrations.digest(version) != MigrationControl.NONE);
      String found = failureOf(shard.getValue(), version);
      if (failure.isEmpty() && !found.isEmpty()) {
        failure = "shard " + shard.getKey() + ": " + found;
      }
    }
    return new TrialReport(failure, shards);
  }

  private static String failureOf(TypedControl replica, int version) {
    // One that has no state yet may be about to receive tables that were imported.
    if (replica.settingsControl().isNewGroup()) {
      return "";
    }
    return Objects.toString(replica.migrationControl().trialFailure(version), "");
  }

  /** Whether this host lacks the migrations that the other has for one of their shards. */
  public boolean lacksMigrationsOf(TrialReport other) {
    return shards.entrySet().stream()
        .anyMatch(shard -> !shard.getValue() && other.shards.getOrDefault(shard.getKey(), false));
  }

  byte[] encode() {
    byte[] text = failure.getBytes(UTF_8);
    ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + shards.size() * SHARD_BYTES + text.length);
    out.putInt(shards.size());
    shards.forEach((id, migrates) -> out.putLong(id).put((byte) (migrates ? 1 : 0)));
    return out.put(text).array();
  }

  /** Null if the bytes are missing or malformed. */
  public static @Nullable TrialReport decode(byte @Nullable [] bytes) {
    if (bytes == null || bytes.length < Integer.BYTES) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / SHARD_BYTES) {
      return null;
    }
    Map<Long, Boolean> shards = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      shards.put(in.getLong(), in.get() != 0);
    }
    return new TrialReport(UTF_8.decode(in).toString(), shards);
  }
}
