// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * How far one step of installing a snapshot is.
 *
 * <p><b>Threads.</b> One writes at a time, and any reads. The fields need not change together.
 */
@NullMarked
public final class SnapshotProgress {
  /** What is being done, such as "loading the snapshot at index 7"; empty if nothing is. */
  private volatile String step = "";

  private volatile long bytes;

  /** The step that began last, and the most bytes that any attempt at it has reached. */
  private volatile String lastVerb = "";

  private volatile long lastIndex;
  private volatile long furthestBytes;
  private final AtomicLong advances = new AtomicLong();

  /** 0 while the size is unknown. */
  public volatile long totalBytes;

  public void begin(String verb, long index) {
    bytes = 0;
    totalBytes = 0;
    step = verb + " the snapshot at index " + index;
    if (index != lastIndex || !verb.equals(lastVerb)) {
      lastVerb = verb;
      lastIndex = index;
      furthestBytes = 0;
      advances.incrementAndGet();
    }
  }

  public void advanceTo(long positionBytes) {
    bytes = positionBytes;
    if (positionBytes > furthestBytes) {
      furthestBytes = positionBytes;
      advances.incrementAndGet();
    }
  }

  /** Does not grow while attempts repeat what an earlier one did, as on a disk that stays full. */
  long advances() {
    return advances.get();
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
