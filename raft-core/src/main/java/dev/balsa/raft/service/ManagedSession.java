// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.load.SessionWindow;
import dev.balsa.raft.load.SessionWindow.Numbered;
import dev.balsa.raft.load.SessionWindow.Numbers;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.control.TypedControl;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The session behind {@link TypedGroup#execute}, which all handles of a member share. It is opened
 * on demand, and replaced when the group no longer has it. Commands beyond its window wait here.
 *
 * <p><b>Threads.</b> Any. Nothing is proposed, and no caller's future completes, under the lock.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
final class ManagedSession<C, R> implements Control.NodeSession {
  private static final long MAX_WAITING_BYTES = 64L << 20;
  private static final int COMMAND_OVERHEAD_BYTES = 256;
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);
  private static final Duration IDLE = Duration.ofSeconds(2);

  /** A call without retries must still get its turn. */
  private static final Duration MIN_WAIT = Duration.ofSeconds(5);

  final RunningNode<Applied<R>> node;
  private final TypedClient<C, R> client;

  private final SessionWindow<Command> window;

  /** The session of the calls with a long retry time; null in that session. */
  private final @Nullable ManagedSession<C, R> patient;

  private long waitingBytes;

  /** Whether the session table holds results that no later command has acknowledged. */
  private boolean holdsResults;

  private long lastEndNanos;
  private boolean isOpening;
  private boolean isDraining;

  /** Pending while there is work, so that an idle member has no timer. */
  private CompletableFuture<?> nextSweep = CompletableFuture.completedFuture(true);

  private final class Command {
    final Encoded<C> encoded;
    final Duration retryTime;
    final CompletableFuture<Applied<R>> result;
    final long startNanos = node.clock().nanoTime();

    Command(Encoded<C> encoded, Duration retryTime, CompletableFuture<Applied<R>> result) {
      this.encoded = encoded;
      this.retryTime = retryTime;
      this.result = result;
    }

    long bytes() {
      return (long) COMMAND_OVERHEAD_BYTES + encoded.payload().length;
    }

    boolean isOverdue(long nowNanos) {
      return nowNanos - startNanos > Math.max(retryTime.toNanos(), MIN_WAIT.toNanos());
    }

    void refuseAsOverdue() {
      long millis = Duration.ofNanos(node.clock().nanoTime() - startNanos).toMillis();
      result.completeExceptionally(
          refusal(
              Refusal.Reason.TIMED_OUT,
              "the command has waited %s ms for a session or for earlier commands; check that the group has a leader, and retry"
                  .formatted(millis)));
    }

    TypedClient<C, R> clientForTimeLeft() {
      Duration left = retryTime.minusNanos(node.clock().nanoTime() - startNanos);
      return client.withTimeLeft(left.isNegative() ? Duration.ZERO : left);
    }
  }

  ManagedSession(Codec<C> commands, RaftNode<Applied<R>> node) {
    this(TypedClient.of(commands, node).uncounted(), node);
  }

  ManagedSession(TypedClient<C, R> client, RaftNode<Applied<R>> node) {
    this.node = RunningNode.of(node);
    this.client = client;
    this.window = new SessionWindow<>(client.source.isPatient());
    // An import gets a session of its own, so that ordinary calls do not wait for its window.
    this.patient =
        client.source.isPatient()
            ? null
            : new ManagedSession<>(
                client.withRetryTime(Duration.ofDays(1)).withTimeLeft(client.retryTime), node);
  }

  /** The session of a member, which its machine keeps. */
  static <C, R> ManagedSession<C, R> of(RaftNode<Applied<R>> node) {
    if (TypedControl.find(node).orElse(null) instanceof Control control) {
      return on(control, node);
    }
    throw new RejectedException(
        Reason.INVALID_COMMAND,
        "execute needs a typed state machine, or one that forwards machineControl() to it");
  }

  /** That of the machine with this control. */
  @SuppressWarnings("unchecked") // each command brings the codec of the client that has sent it
  static <C, R> ManagedSession<C, R> on(Control control, RaftNode<Applied<R>> node) {
    Codec<C> commands = (Codec<C>) control.commands();
    return (ManagedSession<C, R>)
        Objects.requireNonNull(
            control.managedSession.updateAndGet(
                old ->
                    old != null && old.node().equals(node)
                        ? old
                        : new ManagedSession<>(commands, node)));
  }

  CompletableFuture<Applied<R>> execute(TypedClient<C, R> caller, C command) {
    if (patient != null && caller.source.isPatient()) {
      return patient.execute(caller, command);
    }
    CompletableFuture<Applied<R>> result;
    CallTrace trace = null;
    try {
      Encoded<C> encoded = caller.encode(command);
      trace = TypedClient.maybeTrace(node, encoded);
      result = admit(encoded.with(trace), caller.retryTime);
    } catch (RaftException e) {
      return CallTrace.endWith(trace, counted(CompletableFuture.failedFuture(e)));
    }
    CompletableFuture<Applied<R>> counted = CallTrace.endWith(trace, counted(result));
    drain();
    return counted;
  }

  /**
   * Here and not by the client, so that the wait for a turn counts, and the session's calls do not.
   */
  private CompletableFuture<Applied<R>> counted(CompletableFuture<Applied<R>> call) {
    return node.calls().track(node.group(), Calls.Kind.COMMAND, call);
  }

  private CompletableFuture<Applied<R>> admit(Encoded<C> encoded, Duration retryTime) {
    // The queue moves and times out on the apply thread, so a call in it might never end.
    if (node.condition().has(Limit.APPLY_BEHIND)) {
      String why = "this member's state machine is blocked or far behind; use another member";
      throw new RefusedException(
          new Refusal(Refusal.Reason.NOT_LEADER, node.status().leader(), why));
    }
    Command command;
    Runnable armSweep;
    boolean isQueued;
    synchronized (this) {
      if (waitingBytes >= MAX_WAITING_BYTES) {
        window.onCallLost(node.clock().nanoTime());
        throw refusal(
            Refusal.Reason.OVERLOADED,
            "%s commands of %s bytes wait on this member, and the limit is %s bytes; wait for earlier commands"
                .formatted(window.waiting(), waitingBytes, MAX_WAITING_BYTES));
      }
      armSweep = maybeScheduleSweep();
      // Derived from the node's future, so that it too refuses a wait that would deadlock.
      command = new Command(encoded, retryTime, nextSweep.newIncompleteFuture());
      isQueued = window.offer(command, command.startNanos);
      waitingBytes += isQueued ? command.bytes() : 0;
    }
    armSweep.run();
    if (!isQueued) {
      throw shed();
    }
    return command.result;
  }

  /** A loop and not a recursion, because each step may fail at once. */
  private void drain() {
    synchronized (this) {
      if (isDraining) {
        return;
      }
      isDraining = true;
    }
    for (Runnable step = nextStep(); step != null; step = nextStep()) {
      step.run();
    }
  }

  private synchronized @Nullable Runnable nextStep() {
    Command first = window.first();
    // Also here, because the sweep comes only once a second, and not at all after a stop.
    if (first != null && first.isOverdue(node.clock().nanoTime()) && !isOpening) {
      window.remove(first);
      window.onCallLost(node.clock().nanoTime());
      waitingBytes -= first.bytes();
      return first::refuseAsOverdue;
    }
    if (first != null && !isOpening && window.session() == null) {
      isOpening = true;
      return () -> open(first);
    }
    Numbered<Command> next = window.next();
    if (next == null) {
      isDraining = false;
      return null;
    }
    waitingBytes -= next.command().bytes();
    long acknowledged = next.session().acknowledged();
    holdsResults = next.sequence() - acknowledged > 1;
    return () -> send(next, acknowledged);
  }

  /** If this fails, only {@code first} does. The next command tries again, in its own time. */
  private void open(Command first) {
    var _ =
        Call.guarded(() -> first.clientForTimeLeft().openSession())
            .whenComplete(
                (opened, failure) -> {
                  synchronized (this) {
                    isOpening = false;
                    if (failure == null) {
                      window.onOpened(opened.id(), 0);
                    } else if (window.remove(first)) {
                      waitingBytes -= first.bytes();
                    }
                  }
                  if (failure != null) {
                    first.result.completeExceptionally(asRefusal(RaftException.from(failure)));
                  }
                  drain();
                });
  }

  /** Whatever became of the session, the command itself has not run. */
  private static RaftException asRefusal(RaftException ofOpening) {
    return ofOpening.mayHaveEffect()
        ? refusal(Refusal.Reason.TIMED_OUT, "the group has not confirmed a new session; retry")
        : ofOpening;
  }

  private void send(Numbered<Command> numbered, long acknowledged) {
    Command command = numbered.command();
    CompletableFuture<Applied<R>> sent =
        Call.guarded(
            () ->
                command
                    .clientForTimeLeft()
                    .proposeEncoded(
                        numbered.session().id, numbered.sequence(), acknowledged, command.encoded));
    var _ =
        sent.whenComplete(
            (applied, failure) -> {
              onEnded(numbered, applied);
              if (failure instanceof RefusedException refused
                  && refused.isSustainedOverload()
                  && refused.code().equals(RefusedException.APPLY_BACKLOG)) {
                takeShed().forEach(queued -> queued.result.completeExceptionally(refused));
              }
              // A rejection says that no attempt has run. After an unknown outcome, a new number
              // could apply the command twice.
              boolean isRequeued =
                  failure instanceof RejectedException rejection
                      && maybeRequeue(numbered, numbered.sequence() - acknowledged, rejection);
              drain();
              if (failure == null) {
                command.result.complete(applied);
              } else if (!isRequeued) {
                command.result.completeExceptionally(failure);
              }
            });
  }

  private synchronized List<Command> takeShed() {
    List<Command> shed = window.onSustainedOverload();
    shed.forEach(command -> waitingBytes -= command.bytes());
    return shed;
  }

  private synchronized void onEnded(Numbered<Command> numbered, @Nullable Applied<R> applied) {
    numbered.session().release(numbered.sequence());
    lastEndNanos = node.clock().nanoTime();
    if (applied != null) {
      window.onServed(
          applied.clock == null ? 0 : applied.clock.limits().maxUnacknowledged, lastEndNanos);
    }
  }

  /** {@code distance} is how far the command's number was above the acknowledged one. */
  private synchronized boolean maybeRequeue(
      Numbered<Command> numbered, long distance, RejectedException rejection) {
    if (isSessionLost(rejection.reason())) {
      window.forget(numbered.session());
    } else if (rejection.reason() == Reason.LIMIT_REACHED && distance > 1) {
      // This session's own results may be the cause, and a later number acknowledges them.
      window.onLimitReached(distance);
    } else {
      return false;
    }
    window.putBack(numbered.command());
    waitingBytes += numbered.command().bytes();
    return true;
  }

  /** The last two mean that another client has used the session, so its numbers are unreliable. */
  private static boolean isSessionLost(Reason reason) {
    return reason == Reason.SESSION_EXPIRED
        || reason == Reason.ALREADY_ACKNOWLEDGED
        || reason == Reason.COMMAND_MISMATCH;
  }

  /** Returns what is left to do outside the lock, because the timer may have fired by then. */
  private Runnable maybeScheduleSweep() {
    if (!nextSweep.isDone()) {
      return () -> {};
    }
    CompletableFuture<?> timer = node.afterInternal(SWEEP_INTERVAL);
    nextSweep = timer;
    return () -> {
      var _ = timer.thenRun(this::sweep);
    };
  }

  /** Refuses the commands that have waited for too long, and frees the results of a burst. */
  private void sweep() {
    long now = node.clock().nanoTime();
    List<Command> overdue;
    List<Command> shed;
    Numbers idle = null;
    Runnable armSweep = () -> {};
    synchronized (this) {
      overdue = window.removeIf(command -> command.isOverdue(now));
      if (!overdue.isEmpty()) {
        window.onCallLost(now);
      }
      shed = window.update(now);
      waitingBytes -=
          Stream.concat(overdue.stream(), shed.stream()).mapToLong(Command::bytes).sum();
      Numbers session = window.session();
      boolean isBusy = window.waiting() > 0 || (session != null && !session.isIdle());
      if (isBusy || now - lastEndNanos < IDLE.toNanos()) {
        armSweep = maybeScheduleSweep();
      } else if (session != null && holdsResults) {
        // Only a later command acknowledges results, so they would stay for the time to live.
        idle = session;
        window.forget(session);
      }
    }
    armSweep.run();
    if (idle != null) {
      var _ = client.closeSession(idle.id);
    }
    overdue.forEach(Command::refuseAsOverdue);
    if (!shed.isEmpty()) {
      RefusedException refusal = shed(); // one for all, because this occupies the apply thread
      shed.forEach(command -> command.result.completeExceptionally(refusal));
    }
  }

  private static RefusedException shed() {
    return new RefusedException(
        new Refusal(Refusal.Reason.OVERLOADED, 0, SessionWindow.SHED), true);
  }

  private static RefusedException refusal(Refusal.Reason reason, String detail) {
    return new RefusedException(new Refusal(reason, 0, detail));
  }

  @Override
  public RaftNode<?> node() {
    return node;
  }
}
