// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.context.GroupPart;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * A group's parts in their order, and for each frequent call the parts that implement it. Most
 * implement two or three, and calling the empty defaults would be a large share of an iteration.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
final class PartTable {
  /** The methods that a class leaves to their defaults. Without reflection data, all are called. */
  private static final ClassValue<Set<String>> DEFAULTS =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          return Arrays.stream(type.getMethods())
              .filter(method -> method.getDeclaringClass() == GroupPart.class)
              .map(Method::getName)
              .collect(Collectors.toUnmodifiableSet());
        }
      };

  final GroupPart[] all;
  final GroupPart[] beforeInputs;
  final GroupPart[] intercept;
  final GroupPart[] onMessage;
  final GroupPart[] beforeTick;
  final GroupPart[] dueTick;
  final GroupPart[] takeOutgoing;
  final GroupPart[] onStatus;
  final GroupPart[] afterIteration;

  /** Null stands for a part that this group does not have. */
  PartTable(GroupPart... parts) {
    all = Arrays.stream(parts).filter(Objects::nonNull).toArray(GroupPart[]::new);
    beforeInputs = implementing(all, "beforeInputs");
    intercept = implementing(all, "intercept");
    onMessage = implementing(all, "onMessage");
    beforeTick = implementing(all, "beforeTick");
    dueTick = implementing(all, "dueTick");
    takeOutgoing = implementing(all, "takeOutgoing");
    onStatus = implementing(all, "onStatus");
    afterIteration = implementing(all, "afterIteration");
  }

  private static GroupPart[] implementing(GroupPart[] parts, String method) {
    return Arrays.stream(parts)
        .filter(part -> !DEFAULTS.get(part.getClass()).contains(method))
        .toArray(GroupPart[]::new);
  }
}
