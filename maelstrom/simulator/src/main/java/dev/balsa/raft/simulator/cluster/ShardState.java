// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.simulator.check.Property;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The state of one run of a shard's replica: a count and a digest of all commands, each of which is
 * a unique number. A command's result is the count, and so its place in the history.
 */
@NullMarked
final class ShardState {
  static final int BYTES = 2 * Long.BYTES;

  private final ShardSafety safety;
  private final BooleanSupplier isAlive;
  private long count;
  private long digest;
  private boolean isStopped;

  /** What is applied once {@code isAlive} is false, during a crash, is not checked. */
  ShardState(ShardSafety safety, BooleanSupplier isAlive) {
    this.safety = safety;
    this.isAlive = isAlive;
  }

  /** The host has reported that it no longer uses this state. */
  void onStopped() {
    isStopped = true;
  }

  void requireRunning() {
    safety.require(
        !isStopped, Property.OUTCOMES, "a state machine is used after its group stopped");
  }

  long count() {
    requireRunning();
    return count;
  }

  long apply(long command, long index) {
    requireRunning();
    count++;
    digest = 31 * digest + command;
    if (isAlive.getAsBoolean()) {
      safety.onApplied(index, command, count, digest);
    }
    return count;
  }

  byte[] encode() {
    requireRunning();
    return ByteBuffer.allocate(BYTES).putLong(count).putLong(digest).array();
  }

  /** Ignores any padding. */
  void restore(byte[] bytes) {
    requireRunning();
    count = ByteBuffer.wrap(bytes).getLong(0);
    digest = ByteBuffer.wrap(bytes).getLong(Long.BYTES);
  }
}
