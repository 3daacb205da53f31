// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares the answers of two releases, which have classes of their own. */
@NullMarked
public final class Answers {
  private Answers() {}

  /** Whether an old client sees no difference. A record may have gained or renamed components. */
  public static boolean agree(@Nullable Object old, @Nullable Object current) {
    if (Values.text(old).equals(Values.text(current))) {
      return true;
    }
    List<?> oldParts = partsOf(old);
    List<?> newParts = partsOf(current);
    if (old == null || current == null || oldParts == null || newParts == null) {
      return false;
    }
    boolean fits =
        old instanceof Record
            ? old.getClass().getSimpleName().equals(current.getClass().getSimpleName())
                && oldParts.size() <= newParts.size()
            : oldParts.size() == newParts.size();
    return fits
        && IntStream.range(0, oldParts.size())
            .allMatch(i -> agree(oldParts.get(i), newParts.get(i)));
  }

  private static @Nullable List<?> partsOf(@Nullable Object value) {
    return switch (value) {
      case Record record ->
          Arrays.stream(record.getClass().getRecordComponents())
              .map(each -> Optional.ofNullable(Values.component(record, each.getName())))
              .toList();
      case Optional<?> optional -> optional.stream().toList();
      case Map<?, ?> map -> partsOf(map.entrySet());
      case Map.Entry<?, ?> entry -> Arrays.asList(entry.getKey(), entry.getValue());
      case Set<?> set -> set.stream().sorted(Comparator.comparing(Values::text)).toList();
      case Collection<?> collection -> new ArrayList<>(collection);
      case null, default -> null;
    };
  }
}
