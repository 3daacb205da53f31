// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.RejectedException.Reason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A client session: numbers its commands, retries them, and acknowledges their results, so that
 * each is applied at most once. Commands that are in flight together may be applied in any order;
 * an {@link OrderedSession} keeps their order.
 *
 * <p><b>Threads.</b> Safe for any thread.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public final class Session<C, R> {
  private static final long MAX_WAITING_BYTES = 64L << 20;

  private final TypedClient<C, R> client;
  private final KeepAlive keepAlive;

  /** Replaced only while no call is open and none has run. */
  private volatile long id;

  /** A command that has run. A renewal carries it. */
  private volatile @Nullable Encoded<C> sample;

  private boolean isClosed;

  /** The calls that have a sequence number, by that number. */
  private final NavigableMap<Long, OpenCall> inFlight = new TreeMap<>();

  /** The calls that wait for a number, because an older call holds the window back. */
  private final Queue<OpenCall> waiting = new ArrayDeque<>();

  private long waitingBytes;
  private long lastSequence;

  /** The group's limit at the latest result. It may have changed since. */
  private int maxUnacknowledged;

  /** Whether the group has rejected a command at a limit since this session was last idle. */
  private boolean hasReachedLimit;

  /** Whether a thread is sending the calls that have waited. */
  private boolean isDraining;

  private final class OpenCall {
    final Encoded<C> command;

    /** How many calls were open when this one began. */
    final int openBefore;

    long sequence;
    long acknowledged;
    volatile @Nullable CompletableFuture<Applied<R>> result;

    OpenCall(Encoded<C> command, int openBefore) {
      this.command = command;
      this.openBefore = openBefore;
    }
  }

  Session(TypedClient<C, R> client, long id, int maxUnacknowledged, NanoClock clock) {
    this.keepAlive = new KeepAlive(new Renewal(), clock);
    this.client = client;
    this.id = id;
    this.maxUnacknowledged = maxUnacknowledged;
  }

  /**
   * The id, which the group never issues again. It is not a secret. Pass it to a remote client for
   * {@link TypedClient#proposeInSession}, or use {@link #propose}, but not both.
   */
  public long id() {
    return id;
  }

  /**
   * Keeps this session from expiring until it is closed, and returns it. It renews the session
   * three times per {@linkplain SessionLimits#timeToLive time to live}, with one to three log
   * entries each time. Calling it again has no effect.
   *
   * <p>The session can still expire if it cannot reach its group for two thirds of that time, or if
   * the time to live is lowered to less than a third at once. That is logged, and the next command
   * fails. Until the first command, a renewal changes the {@link #id}. So do not use this for a
   * session whose id you pass to {@link TypedClient#proposeInSession}.
   */
  public Session<C, R> keepAlive() {
    keepAlive.start();
    return this;
  }

  /** As {@link #propose}, with the result that the command {@linkplain Returns declares}. */
  public <T extends R> CompletableFuture<T> call(Returns<C, T> command) {
    return DeclaredResults.<C, R, T>call(command, this::propose);
  }

  /**
   * Applies a command at most once. The outcome is unknown only if the retry time ran out, the
   * session ended meanwhile, all of the client's members stopped, {@code inboxCapacity} delays were
   * pending on the member, or a retry could not read the stored result. Calling this again is then
   * a new command.
   *
   * <p>With fewer than {@code maxUnacknowledged} calls open, a call never fails for that limit. If
   * it is that far ahead of the oldest open call, it waits here; up to 64 MiB of commands can.
   */
  public CompletableFuture<Applied<R>> propose(C command) {
    Encoded<C> encoded;
    try {
      encoded = client.encode(command);
    } catch (RejectedException e) {
      return CompletableFuture.failedFuture(e);
    }
    // One call that is open on a blocked member keeps the window full.
    RefusedException stalled = isWindowFull() ? client.refusalIfStalled() : null;
    if (stalled != null) {
      return CompletableFuture.failedFuture(stalled);
    }
    OpenCall call;
    synchronized (this) {
      call = new OpenCall(encoded, inFlight.size() + waiting.size());
      if (isWindowFull()) {
        if (call.openBefore < maxUnacknowledged) {
          return enqueue(call);
        }
        // The group rejects a command only after replicating it. Under overload, those would take
        // the links' whole capacity, and keep the session at its limit.
        if (hasReachedLimit) {
          return CompletableFuture.failedFuture(
              RejectedException.atLimit(
                  "maxUnacknowledged",
                  "session %s has reached maxUnacknowledged=%s; wait for earlier commands, or raise the limit"
                      .formatted(id, maxUnacknowledged)));
        }
      }
      number(call);
    }
    return send(call);
  }

  private synchronized boolean isWindowFull() {
    return !inFlight.isEmpty() && lastSequence + 1 - inFlight.firstKey() >= maxUnacknowledged;
  }

  private CompletableFuture<Applied<R>> enqueue(OpenCall call) {
    if (waitingBytes >= MAX_WAITING_BYTES) {
      String why =
          "session %s holds %s bytes of commands behind a slow one, and the limit is %s; wait for earlier commands"
              .formatted(id, waitingBytes, MAX_WAITING_BYTES);
      return CompletableFuture.failedFuture(
          new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0, why)));
    }
    // Derived, so that it too refuses a wait that would deadlock.
    CompletableFuture<?> oldest = inFlight.firstEntry().getValue().result;
    CompletableFuture<Applied<R>> result =
        oldest == null ? new CompletableFuture<>() : oldest.newIncompleteFuture();
    call.result = result;
    addWaiting(call);
    return result;
  }

  private void addWaiting(OpenCall call) {
    waiting.add(call);
    waitingBytes += call.command.payload().length;
  }

  private void number(OpenCall call) {
    call.sequence = ++lastSequence;
    inFlight.put(call.sequence, call);
    call.acknowledged = inFlight.firstKey() - 1;
  }

  private CompletableFuture<Applied<R>> send(OpenCall call) {
    CompletableFuture<Applied<R>> sent;
    try {
      sent = client.proposeEncoded(id, call.sequence, call.acknowledged, call.command);
    } catch (RuntimeException | Error e) {
      sent = CompletableFuture.failedFuture(e); // from the user's supplier of members
    }
    // A second future, so that the caller's next command already acknowledges this one.
    CompletableFuture<Applied<R>> result =
        Objects.requireNonNullElseGet(call.result, sent::newIncompleteFuture);
    call.result = result;
    var _ =
        sent.whenComplete(
            (applied, failure) -> {
              boolean isOver = onEnded(call, applied, failure);
              sendWaiting();
              if (failure == null) {
                keepAlive.resume();
                result.complete(applied);
              } else if (isOver) {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  /** Returns false if the call now waits for another sequence number. */
  private synchronized boolean onEnded(
      OpenCall call, @Nullable Applied<R> applied, @Nullable Throwable failure) {
    inFlight.remove(call.sequence);
    if (sample == null && KeepAlive.hasDecoded(failure)) {
      sample = call.command;
    }
    if (applied != null && applied.clock != null) {
      maxUnacknowledged = applied.clock.limits().maxUnacknowledged;
    }
    boolean isAtLimit =
        failure instanceof RejectedException e && e.reason() == Reason.LIMIT_REACHED;
    hasReachedLimit = !inFlight.isEmpty() && (hasReachedLimit || isAtLimit);
    if (failure instanceof RejectedException e && e.window > 0) {
      maxUnacknowledged = e.window;
      // The limit was lowered. A rejection means that no attempt has run, so a new number is safe.
      if (call.openBefore < maxUnacknowledged) {
        addWaiting(call);
        return false;
      }
    }
    return true;
  }

  /** A loop and not a recursion, because each call may fail at once. */
  private void sendWaiting() {
    synchronized (this) {
      if (isDraining || waiting.isEmpty()) {
        return;
      }
      isDraining = true;
    }
    for (OpenCall call = pollWaiting(); call != null; call = pollWaiting()) {
      var _ = send(call);
    }
  }

  private synchronized @Nullable OpenCall pollWaiting() {
    if (waiting.isEmpty() || isWindowFull()) {
      isDraining = false;
      return null;
    }
    OpenCall call = waiting.remove();
    waitingBytes -= call.command.payload().length;
    number(call);
    return call;
  }

  /** As {@link TypedClient#closeSession}. Commands still in flight may be rejected. */
  public CompletableFuture<@Nullable Void> close() {
    synchronized (this) {
      isClosed = true;
    }
    keepAlive.stop();
    return client.closeSession(id);
  }

  private final class Renewal implements KeepAlive.Target {
    @Override
    public long id() {
      return id;
    }

    @Override
    public CompletableFuture<?> renew() {
      Encoded<C> command = sample;
      if (command == null) {
        return client.openSession().thenCompose(fresh -> client.closeSession(exchange(fresh.id)));
      }
      // The table notes the use, and then rejects a number so far beyond the window.
      return KeepAlive.expecting(
          Reason.LIMIT_REACHED,
          client.withRetryTime(Duration.ZERO).proposeEncoded(id, Long.MAX_VALUE, 0, command));
    }

    /** Returns the id that is left over. */
    private long exchange(long fresh) {
      synchronized (Session.this) {
        // A new session would not recognize a command that the old one has applied.
        if (isClosed || sample != null || !inFlight.isEmpty()) {
          return fresh;
        }
        long old = id;
        id = fresh;
        return old;
      }
    }

    @Override
    public CompletableFuture<Duration> timeToLive() {
      return client.timeToLive();
    }

    @Override
    public CompletableFuture<?> after(Duration pause) {
      return client.after(pause);
    }
  }

  /**
   * The caller that a {@linkplain TypedClient#onBehalfOf client acts for}. Immutable.
   *
   * @param id the same for a caller on every member
   * @param sharePercent how much of {@code maxSessions} and of {@code maxBytes} its sessions, their
   *     results and its idempotency keys may take; 1 to 100
   * @param isBound whether only this owner can use and close the sessions that it opens
   */
  public record Owner(long id, int sharePercent, boolean isBound) {
    /** Checks the share. */
    public Owner {
      var _ = new SessionOwner(id, sharePercent, isBound); // checks the share
    }

    /** An owner whose id is the first 8 bytes of the name's SHA-256. */
    public static Owner of(String name, int sharePercent, boolean isBound) {
      byte[] hash = Sha256.newDigest().digest(name.getBytes(StandardCharsets.UTF_8));
      return new Owner(ByteBuffer.wrap(hash).getLong(), sharePercent, isBound);
    }

    SessionOwner stored() {
      return new SessionOwner(id, sharePercent, isBound);
    }
  }
}
