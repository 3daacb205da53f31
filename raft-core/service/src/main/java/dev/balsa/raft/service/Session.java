// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.RejectedException.Reason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A client session: numbers its commands, retries them, and acknowledges their results, so that
 * each is applied at most once. Commands that are in flight together may be applied in any order.
 *
 * <p><b>Threads.</b> Safe for any thread.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public final class Session<C, R> {
  private final TypedClient<C, R> client;
  private final long id;
  private final NavigableSet<Long> inFlight = new TreeSet<>();
  private long lastSequence;

  /** The group's limit at the latest result. It may have been raised since. */
  private int maxUnacknowledged = Integer.MAX_VALUE;

  /** Whether the group has rejected a command at a limit since this session was last idle. */
  private boolean hasReachedLimit;

  Session(TypedClient<C, R> client, long id) {
    this.client = client;
    this.id = id;
  }

  /**
   * The id, which the group never issues again. It is not a secret. Pass it to a remote client for
   * {@link TypedClient#proposeInSession}, or use {@link #propose}, but not both.
   */
  public long id() {
    return id;
  }

  /**
   * Applies a command at most once. The outcome is unknown only if the retry time ran out, the
   * session ended meanwhile, all of the client's members stopped, {@code inboxCapacity} delays were
   * pending on the member, or a retry could not read the stored result. Calling this again is then
   * a new command.
   */
  public CompletableFuture<Applied<R>> propose(C command) {
    long sequence;
    long acknowledged;
    synchronized (this) {
      // The group rejects a command only after replicating it. Under overload, those would take
      // the links' whole capacity, and keep the session at its limit.
      if (hasReachedLimit && lastSequence + 1 - inFlight.first() >= maxUnacknowledged) {
        return CompletableFuture.failedFuture(
            RejectedException.atLimit(
                "maxUnacknowledged",
                "session %s has reached maxUnacknowledged=%s; wait for earlier commands, or raise the limit"
                    .formatted(id, maxUnacknowledged)));
      }
      sequence = ++lastSequence;
      inFlight.add(sequence);
      acknowledged = inFlight.first() - 1;
    }
    CompletableFuture<Applied<R>> call;
    try {
      call = client.proposeInSession(id, sequence, acknowledged, command);
    } catch (RuntimeException | Error e) {
      onEnded(sequence, null, e);
      throw e;
    }
    // A second future, so that the caller's next command already acknowledges this one.
    CompletableFuture<Applied<R>> result = call.newIncompleteFuture();
    var unused =
        call.whenComplete(
            (applied, failure) -> {
              onEnded(sequence, applied, failure);
              if (failure == null) {
                result.complete(applied);
              } else {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  private synchronized void onEnded(
      long sequence, @Nullable Applied<R> applied, @Nullable Throwable failure) {
    inFlight.remove(sequence);
    if (applied != null && applied.clock != null) {
      maxUnacknowledged = applied.clock.limits().maxUnacknowledged;
    }
    boolean isAtLimit =
        failure instanceof RejectedException e && e.reason() == Reason.LIMIT_REACHED;
    hasReachedLimit = !inFlight.isEmpty() && (hasReachedLimit || isAtLimit);
  }

  /** As {@link TypedClient#closeSession}. Commands still in flight may be rejected. */
  public CompletableFuture<@Nullable Void> close() {
    return client.closeSession(id);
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
      if (sharePercent < 1 || sharePercent > 100) {
        throw new IllegalArgumentException("sharePercent must be 1 to 100, but is " + sharePercent);
      }
    }

    /** An owner whose id is the first 8 bytes of the name's SHA-256. */
    public static Owner of(String name, int sharePercent, boolean isBound) {
      byte[] hash = SessionTable.newSha256().digest(name.getBytes(StandardCharsets.UTF_8));
      return new Owner(ByteBuffer.wrap(hash).getLong(), sharePercent, isBound);
    }

    /** Its part of a limit, rounded down, but at least 1. */
    long shareOf(long limit) {
      return Math.max(1, limit / 100 * sharePercent + limit % 100 * sharePercent / 100);
    }
  }
}
