// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * How far one step of installing a snapshot is.
 *
 * <p><b>Threads.</b> Any. The fields are only displayed, so they need not change together.
 */
@NullMarked
public final class SnapshotProgress {
  /** What is being done, such as "loading the snapshot at index 7"; empty if nothing is. */
  private volatile String step = "";

  public volatile long bytes;

  /** 0 while the size is unknown. */
  public volatile long totalBytes;

  public void begin(String verb, long index) {
    bytes = 0;
    totalBytes = 0;
    step = verb + " the snapshot at index " + index;
  }

  public void end() {
    step = "";
  }

  Optional<String> describe() {
    String now = step;
    String amount = totalBytes == 0 ? "" : ": " + bytes + " of " + totalBytes + " bytes";
    return now.isEmpty() ? Optional.empty() : Optional.of(now + amount);
  }
}
