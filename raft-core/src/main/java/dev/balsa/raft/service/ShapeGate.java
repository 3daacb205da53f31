// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shapes;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a member from proposing a command that its peers cannot decode, which would stop them.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class ShapeGate {
  private final RecordedSettings settings;

  /** Attempts in order of arrival. Each has a read in flight, so the node's limits bound them. */
  private final Set<Runnable> waiting = new LinkedHashSet<>();

  /** Whether this member has applied all that was committed when it started. */
  private volatile boolean isCaughtUp;

  private boolean isDraining;
  private volatile Comparison last = new Comparison(Shape.OPAQUE, Shapes.NONE);

  ShapeGate(RecordedSettings settings) {
    this.settings = settings;
  }

  /**
   * Makes {@code attempt} only if the group has the command's version and its records. Without a
   * codec, only the version is checked.
   */
  static <R> Call.Attempt<R> guard(
      Call.Attempt<R> attempt, @Nullable Codec<?> codec, Object command, int requiredVersion) {
    Call.Attempt<R> gated =
        codec == null || DerivedCodecs.shapeOf(codec).kind() == Shape.Kind.OPAQUE
            ? attempt
            : ifRecorded(attempt, codec, command);
    return requiredVersion <= 1
        ? gated
        : new AtVersion<>(gated, command.getClass().getSimpleName(), requiredVersion);
  }

  private static <R> Call.Attempt<R> ifRecorded(
      Call.Attempt<R> attempt, Codec<?> codec, Object command) {
    return new Call.Attempt<>() {
      @Override
      public CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node) {
        if (!(TypedControl.find(node).orElse(null) instanceof Control control)
            || !control.settings.statesCommands()) {
          return attempt.make(node);
        }
        ShapeGate gate = control.gate;
        if (gate.isCaughtUp && gate.rejection(codec, command) == null) {
          return attempt.make(node);
        }
        return gate.afterCatchUp(
            node,
            () -> {
              RejectedException rejection = gate.rejection(codec, command);
              return rejection == null
                  ? attempt.make(node)
                  : CompletableFuture.completedFuture(Applied.rejected(rejection, 0, null));
            });
      }

      @Override
      public boolean renew(RejectedException rejection, long index, boolean maybeApplied) {
        return attempt.renew(rejection, index, maybeApplied);
      }
    };
  }

  /** The shapes may be in entries that this member has not applied yet. */
  private <T> CompletableFuture<T> afterCatchUp(
      RaftNode<?> node, Supplier<CompletableFuture<T>> next) {
    CompletableFuture<Long> index = node.readIndex();
    CompletableFuture<?> read = index.thenCompose(_ -> afterFirstPoll(node));
    CompletableFuture<Long> turn = index.newIncompleteFuture();
    CompletableFuture<T> result = turn.thenCompose(_ -> next.get());
    Runnable proceed = () -> turn.complete(0L);
    synchronized (this) {
      waiting.add(proceed);
    }
    var _ =
        read.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                drain();
              } else if (withdraw(proceed)) {
                turn.completeExceptionally(failure);
              }
            });
    return result;
  }

  /**
   * A new group may be about to record its shapes. Its leader holds all entries until then, so one
   * without any effect shows when the decision is applied.
   */
  private CompletableFuture<Boolean> afterFirstPoll(RaftNode<?> node) {
    if (!settings.isNewGroup()) {
      return CompletableFuture.completedFuture(true);
    }
    return afterHeldEntries(node);
  }

  private static CompletableFuture<Boolean> afterHeldEntries(RaftNode<?> node) {
    return RunningNode.of(node)
        .proposeChecked(CheckedEntry.repeatable(Operation.CODEC.encode(new Operation.Close(0))))
        .handle(
            (applied, failure) -> {
              if (failure != null) {
                // The user's command was not proposed, so its outcome is known.
                throw failure instanceof RefusedException refused
                    ? refused
                    : new RefusedException(
                        new Refusal(
                            Refusal.Reason.TIMED_OUT,
                            node.status().leader(),
                            "the new group has not recorded its settings yet; try again"));
              }
              return true;
            });
  }

  private synchronized boolean withdraw(Runnable attempt) {
    return waiting.remove(attempt);
  }

  /**
   * The gate opens only when none waits, so that a later command cannot overtake an earlier one.
   */
  private void drain() {
    synchronized (this) {
      if (isDraining) {
        return;
      }
      isDraining = true;
    }
    for (Runnable next = poll(); next != null; next = poll()) {
      next.run();
    }
  }

  private synchronized @Nullable Runnable poll() {
    Iterator<Runnable> all = waiting.iterator();
    if (!all.hasNext()) {
      isDraining = false;
      isCaughtUp = true;
      return null;
    }
    Runnable first = all.next();
    all.remove();
    return first;
  }

  @SuppressWarnings("ReferenceEquality") // comparing the trees is the cost that this avoids
  @Nullable RejectedException rejection(Codec<?> codec, Object command) {
    Shapes recorded = settings.shapes();
    Shape shape = DerivedCodecs.shapeOf(codec);
    Comparison known = last;
    if (known.recorded != recorded || (known.codec != shape && !known.codec.equals(shape))) {
      known = new Comparison(shape, recorded);
      last = known;
    }
    if (known.conflict != null) {
      return new RejectedException(
          Reason.INVALID_COMMAND,
          "the client's records do not match the group's: %s. Use the state machine's codec"
              .formatted(known.conflict));
    }
    String unknown =
        known.isSame
            ? null
            : DerivedCodecs.unrecorded(codec, command, recorded.commands(), recorded.version());
    return unknown == null
        ? null
        : new RejectedException(
            Reason.VERSION_TOO_LOW,
            "not all members are known to have %s; start all of them with the same records, then try again"
                .formatted(unknown));
  }

  /** Makes an attempt only if the group uses the application version that its command needs. */
  record AtVersion<R>(Call.Attempt<R> attempt, String commandType, int required)
      implements Call.Attempt<R> {
    @Override
    public CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node) {
      if (node.applicationVersion() >= required) {
        return attempt.make(node);
      }
      // This member may not have applied the raise yet.
      return node.readIndex()
          .thenCompose(index -> afterFirstRaise(node).thenApply(done -> index))
          .thenCompose(
              index ->
                  node.applicationVersion() >= required
                      ? attempt.make(node)
                      : CompletableFuture.completedFuture(rejected(node, index)));
    }

    private static CompletableFuture<Boolean> afterFirstRaise(RaftNode<?> node) {
      return TypedControl.find(node).orElse(null) instanceof Control control
              && control.migrations.awaitsFirstRaise()
          ? afterHeldEntries(node)
          : CompletableFuture.completedFuture(true);
    }

    private Applied<R> rejected(RaftNode<?> node, long index) {
      String why =
          "this %s needs application version %s, but group %s uses version %s; upgrade all members, then raise the version"
              .formatted(commandType, required, node.group(), node.applicationVersion());
      return Applied.rejected(
          new RejectedException(RejectedException.Reason.VERSION_TOO_LOW, why), index, null);
    }

    @Override
    public boolean renew(RejectedException rejection, long index, boolean maybeApplied) {
      return attempt.renew(rejection, index, maybeApplied);
    }
  }

  private static final class Comparison {
    final Shape codec;
    final Shapes recorded;
    final @Nullable String conflict;
    final boolean isSame;

    Comparison(Shape codec, Shapes recorded) {
      this.codec = codec;
      this.recorded = recorded;
      this.conflict = codec.conflictWith(recorded.commands(), recorded.version());
      this.isSame = codec.at(recorded.version()).equals(recorded.commands());
    }
  }
}
