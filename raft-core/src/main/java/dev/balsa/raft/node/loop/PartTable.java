// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupPart;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A group's parts in their order, and which of them are subscribed. Each hook is called on the
 * subscribed parts that implement it. A set of parts is a bit mask of their positions.
 *
 * <p><b>Threads.</b> The loop's alone.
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

  private static final long ALL = -1;

  private final GroupPart[] parts;
  private final long hasWork;
  private final long beforeInputs;
  private final long intercept;
  private final long onMessage;
  private final long beforeTick;
  private final long dueTick;
  private final long takeOutgoing;
  private final long onStatus;
  private final long afterIteration;
  private long subscribed = ALL;

  /** The parts that have not seen the latest status. */
  private long lacksStatus;

  /** Null stands for a part that this group does not have. */
  PartTable(@Nullable GroupPart... all) {
    parts = Arrays.stream(all).filter(Objects::nonNull).toArray(GroupPart[]::new);
    if (parts.length >= Long.SIZE) {
      throw new IllegalArgumentException("a group has at most 63 parts, not " + parts.length);
    }
    hasWork = implementing(parts, "hasWork");
    beforeInputs = implementing(parts, "beforeInputs");
    intercept = implementing(parts, "intercept");
    onMessage = implementing(parts, "onMessage");
    beforeTick = implementing(parts, "beforeTick");
    dueTick = implementing(parts, "dueTick");
    takeOutgoing = implementing(parts, "takeOutgoing");
    onStatus = implementing(parts, "onStatus");
    afterIteration = implementing(parts, "afterIteration");
  }

  private static long implementing(GroupPart[] parts, String method) {
    long set = 0;
    for (int i = 0; i < parts.length; i++) {
      set |= DEFAULTS.get(parts[i].getClass()).contains(method) ? 0 : 1L << i;
    }
    return set;
  }

  private GroupPart first(long set) {
    return parts[Long.numberOfTrailingZeros(set)];
  }

  // ---------------------------------------------------------------- subscriptions

  /** The set of this part alone. */
  long setOf(GroupPart part) {
    return 1L << Arrays.asList(parts).indexOf(part);
  }

  boolean isSubscribed(long set) {
    return (subscribed & set) == set;
  }

  boolean areAllSubscribed() {
    return subscribed == ALL;
  }

  void subscribeAll() {
    subscribed = ALL;
  }

  /** Keeps only the subscribed parts that have work. */
  void unsubscribeIdle() {
    subscribed = withWork(subscribed);
  }

  /** Fails if a part has got work without an event that subscribes it. For assertions. */
  boolean checkUnsubscribedAreIdle() {
    long forgotten = withWork(~subscribed);
    if (forgotten != 0) {
      throw new AssertionError(first(forgotten).getClass() + " has work, but is not subscribed");
    }
    return true;
  }

  private long withWork(long candidates) {
    long found = 0;
    for (long set = candidates & hasWork; set != 0; set &= set - 1) {
      found |= first(set).hasWork() ? Long.lowestOneBit(set) : 0;
    }
    return found;
  }

  // ---------------------------------------------------------------- for the subscribed parts

  void beforeInputs() {
    for (long set = subscribed & beforeInputs; set != 0; set &= set - 1) {
      first(set).beforeInputs();
    }
  }

  boolean intercept(Message message) {
    for (long set = subscribed & intercept; set != 0; set &= set - 1) {
      if (first(set).intercept(message)) {
        return true;
      }
    }
    return false;
  }

  void onMessage(Message message) {
    for (long set = subscribed & onMessage; set != 0; set &= set - 1) {
      first(set).onMessage(message);
    }
  }

  void beforeTick() {
    for (long set = subscribed & beforeTick; set != 0; set &= set - 1) {
      first(set).beforeTick();
    }
  }

  long dueTick() {
    long due = GroupPart.NEVER;
    for (long set = subscribed & dueTick; set != 0; set &= set - 1) {
      due = Math.min(due, first(set).dueTick());
    }
    return due;
  }

  boolean takeOutgoing(Message message) {
    for (long set = subscribed & takeOutgoing; set != 0; set &= set - 1) {
      if (first(set).takeOutgoing(message)) {
        return true;
      }
    }
    return false;
  }

  /** A part that missed a new status gets the latest one when it is subscribed again. */
  void onStatus(Status status, boolean isNew) {
    lacksStatus |= isNew ? onStatus : 0;
    long due = subscribed & lacksStatus;
    lacksStatus &= ~due;
    for (long set = due; set != 0; set &= set - 1) {
      first(set).onStatus(status);
    }
  }

  void afterIteration() {
    for (long set = subscribed & afterIteration; set != 0; set &= set - 1) {
      first(set).afterIteration();
    }
  }

  // ---------------------------------------------------------------- for all parts

  void onTick(long now) {
    for (GroupPart part : parts) {
      part.onTick(now);
    }
  }

  void onSoftState(SoftState before, SoftState now) {
    for (GroupPart part : parts) {
      part.onSoftState(before, now);
    }
  }

  void stop() {
    for (int i = parts.length - 1; i >= 0; i--) {
      parts[i].stop();
    }
  }
}
