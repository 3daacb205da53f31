// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tracker;

import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.state.StateSink;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * The forwarded proposals that a leader has received from one peer. It distinguishes a message that
 * later ones have overtaken from a duplicate.
 *
 * <p>Sequence numbers have gaps, because a message can hold many commands and a host may number its
 * reads with the same counter. So the window counts messages, and holds the highest numbers.
 */
@NullMarked
public final class ForwardWindow {
  /** A message is dropped if this many later ones arrived before it. At most 2 KiB per peer. */
  public static final int CAPACITY = 256;

  private static final long[] EMPTY = {};

  private long bootEpoch;

  /** The first {@code count} are in use, ascending, and all of {@code bootEpoch}. */
  private long[] sequences = EMPTY;

  private int count;

  /** An independent window with the same content. */
  public ForwardWindow copy() {
    ForwardWindow copy = new ForwardWindow();
    copy.bootEpoch = bootEpoch;
    copy.sequences = Arrays.copyOf(sequences, count);
    copy.count = count;
    return copy;
  }

  /** Records a message by its first request; returns whether it is certain to be new. */
  public boolean maybeAdd(RequestId request) {
    if (request.bootEpoch() < bootEpoch) {
      // The numbers of that run are forgotten, so this may be a duplicate.
      return false;
    }
    if (request.bootEpoch() > bootEpoch) {
      bootEpoch = request.bootEpoch();
      count = 0;
    }
    int found = Arrays.binarySearch(sequences, 0, count, request.sequence());
    if (found >= 0) {
      return false;
    }
    int position = -found - 1;
    if (count < CAPACITY) {
      insert(position, request.sequence());
      return true;
    }
    if (position == 0) {
      // It may have been received and evicted.
      return false;
    }
    System.arraycopy(sequences, 1, sequences, 0, position - 1);
    sequences[position - 1] = request.sequence();
    return true;
  }

  private void insert(int position, long sequence) {
    if (count == sequences.length) {
      sequences = Arrays.copyOf(sequences, Math.min(CAPACITY, 2 * count + 1));
    }
    System.arraycopy(sequences, position, sequences, position + 1, count - position);
    sequences[position] = sequence;
    count++;
  }

  void encodeState(StateSink sink) {
    sink.put(bootEpoch);
    sink.put(count);
    for (int i = 0; i < count; i++) {
      sink.put(sequences[i]);
    }
  }
}
