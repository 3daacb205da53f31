// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Arrays of proposals that were appended or sent together. In place of those that have ended there
 * is null.
 */
public final class Proposals {
  private Proposals() {}

  /** One that Java cannot make with its type. */
  @SuppressWarnings({"unchecked", "rawtypes"})
  public static <R> Proposal<R>[] array(int length) {
    return new Proposal[length];
  }

  /** Those that have not ended. */
  static <R> Proposal<R>[] open(Proposal<R>[] items) {
    return Arrays.stream(items).filter(Objects::nonNull).toArray(Proposals::array);
  }

  /**
   * Ends each whose own time is over by tick {@code now}; all of them if {@code latest} is.
   *
   * @return how many are left
   */
  static <R> int expire(Proposal<R>[] items, long latest, long now, Consumer<Proposal<R>> unknown) {
    int left = 0;
    for (int i = 0; i < items.length; i++) {
      Proposal<R> item = items[i];
      if (item != null && Math.min(item.deadline, latest) <= now) {
        items[i] = null;
        unknown.accept(item);
      } else if (item != null) {
        left++;
      }
    }
    return left;
  }

  /** Ends those that their callers can send again, and returns how many others are left. */
  static <R> int endRepeatable(Proposal<R>[] items, Consumer<Proposal<R>> unknown) {
    int left = 0;
    for (int i = 0; i < items.length; i++) {
      Proposal<R> item = items[i];
      if (item != null && item.isRepeatable) {
        items[i] = null;
        unknown.accept(item);
      } else if (item != null) {
        left++;
      }
    }
    return left;
  }
}
