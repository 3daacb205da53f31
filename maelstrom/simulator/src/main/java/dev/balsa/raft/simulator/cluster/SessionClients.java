// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import static dev.balsa.raft.model.GatedFeature.SESSION_ALLOWANCE;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Clients of a shard that use idempotency keys and sessions, repeat their calls at any replica, and
 * change the limits. They hold the library to the promises in docs/3-build/typed-commands.md.
 */
@NullMarked
final class SessionClients {
  private static final long SECOND = 1_000_000_000;
  private static final int SESSIONS = 3;

  /** Long enough for an entry to expire with a time to live of one second. */
  private static final long EXPIRY_NANOS = 4 * SECOND;

  /** Enough for short ticks, and more than {@link #FLOODED_BYTES} hold. */
  private static final int KEYS_PER_FLOOD = 400;

  private static final long FLOODED_BYTES = 44_000;

  private final World<?> world;
  private final ShardSafety safety;
  private final ShardHistory history;
  private final SeededRandom chance;
  private final List<ShardReplica> replicas;
  private final OrderedClients ordered;
  private final List<OpenSession> sessions = new ArrayList<>();
  private final Set<Long> sessionIds = new TreeSet<>();

  /** The lowest time to live that may be current; 0 until one has been set. */
  private long ttlNanos;

  /** The lowest of the changes whose outcome is not known. They may be applied at any time. */
  private long unknownTtlNanos = Long.MAX_VALUE;

  /** What was last used after this moment cannot have expired. */
  private long expiredUpTo;

  private long keepsLimitsUntil;
  private boolean isChangingLimits;
  private boolean mayReachLimits;
  private boolean isTestingExpiry;
  private boolean hasSeenExpiry;

  /** The caller of all requests since the flood of keys; null if there was none. */
  private Session.@Nullable Owner flooder;

  SessionClients(
      World<?> world,
      ShardSafety safety,
      ShardHistory history,
      SeededRandom chance,
      List<ShardReplica> replicas) {
    this.world = world;
    this.safety = safety;
    this.history = history;
    this.chance = chance;
    this.replicas = replicas;
    this.ordered = new OrderedClients(safety, history, chance.fork("ordered sessions", 0));
  }

  private long now() {
    return world.scheduler().now();
  }

  void callAt(ShardReplica at) {
    if (ttlNanos == 0 || chance.oneIn(60)) {
      maybeChangeLimits(at);
    } else if (chance.oneIn(12)) {
      for (int i = chance.below(4); i >= 0 && at.run() != null; i--) {
        new ManagedCommand().call(at);
      }
    } else if (chance.oneIn(2)) {
      new Key().call(at);
    } else if (sessions.size() < SESSIONS) {
      open(at);
    } else {
      OpenSession session = sessions.get(chance.below(sessions.size()));
      if (chance.oneIn(15)) {
        session.abandon(at);
      } else {
        session.next(at);
      }
    }
    ordered.maybeCallAt(at);
  }

  /** None, a short one, or one that is longer than most times to live. */
  private Duration drawRetryTime() {
    return Duration.ofMillis(chance.oneIn(4) ? 0 : chance.logUniform(100, 8_000));
  }

  private TypedClient<Long, Long> client(ShardReplica at) {
    var client = Objects.requireNonNull(at.run()).client().withRetryTime(drawRetryTime());
    return flooder == null ? client : client.onBehalfOf(flooder);
  }

  /** Makes a call after this delay, at any replica that then runs. */
  private void later(long delayNanos, Consumer<ShardReplica> call) {
    world.schedule(
        delayNanos,
        () -> {
          ShardReplica at = replicas.get(chance.below(replicas.size()));
          if (world.isOpen() && at.run() != null) {
            call.accept(at);
          }
        });
  }

  /** Often just short of the time to live, where an early expiry shows. */
  private long drawPause() {
    return chance.oneIn(2)
        ? chance.between(ttlNanos * 7 / 8, ttlNanos)
        : chance.logUniform(100_000, 2 * ttlNanos);
  }

  private void maybeChangeLimits(ShardReplica at) {
    if (isChangingLimits || now() < keepsLimitsUntil) {
      return;
    }
    int level = GroupSettings.of(Objects.requireNonNull(at.run()).node()).featureLevel();
    if (flooder == null && !mayReachLimits && SESSION_ALLOWANCE.isOn(level) && chance.oneIn(12)) {
      flooder = new Session.Owner(1, chance.oneIn(2) ? 100 : 85, false);
      SessionLimits small = SessionLimits.DEFAULT.withMaxBytes(FLOODED_BYTES);
      changeLimits(at, small.withTimeToLive(Duration.ofSeconds(2)), 2 * SECOND, this::flood);
      return;
    }
    long ttl = chance.oneIn(4) ? 16 * SECOND : SECOND << chance.below(2);
    SessionLimits limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofNanos(ttl));
    if (chance.oneIn(8)) {
      mayReachLimits = true;
      limits = limits.withMaxSessions(SESSIONS).withMaxUnacknowledged(2).withMaxBytes(2_000);
    }
    changeLimits(at, limits, ttl, ttl > 2 * SECOND ? this::lowerAfterLongTick : () -> {});
  }

  /**
   * Fills the table or the caller's share with keys, which must stop no session. Repeats that come
   * after the expiry then displace the rows of expired keys.
   */
  private void flood() {
    keepsLimitsUntil = now() + 4 * SECOND;
    for (int i = 0; i < KEYS_PER_FLOOD; i++) {
      later(chance.between(0, SECOND / 16), at -> new Key().call(at));
    }
  }

  /**
   * Lowers the time to live to one second while young keys look older than that, because a tick of
   * two seconds has just passed. Each key is repeated before its second ends.
   */
  private void lowerAfterLongTick() {
    // Ticks double from 1/8 s or more, so the first long one ends 3 to 4 s after the change.
    long lowersIn = 4 * SECOND + chance.between(0, SECOND / 4);
    keepsLimitsUntil = now() + lowersIn + SECOND;
    for (long age = SECOND / 4; age < SECOND; age += SECOND / 4) {
      later(
          lowersIn - age,
          at -> {
            Key key = new Key();
            key.call(at);
            later(SECOND * 31 / 32, key::call);
          });
    }
    SessionLimits limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofNanos(SECOND));
    later(lowersIn, at -> changeLimits(at, limits, SECOND, () -> {}));
  }

  private void changeLimits(ShardReplica at, SessionLimits limits, long ttl, Runnable onChanged) {
    long before = ttlNanos;
    isChangingLimits = true;
    setTtl(Math.min(ttlNanos, ttl));
    history.call(
        at,
        "time to live of " + ttl / SECOND + " s",
        () -> client(at).changeLimits(limits).thenApply(none -> ttl),
        (changed, failure) -> {
          isChangingLimits = false;
          if (changed != null) {
            setTtl(Math.min(ttl, unknownTtlNanos));
            onChanged.run();
          } else if (failure instanceof RefusedException) {
            setTtl(before);
          } else {
            unknownTtlNanos = Math.min(unknownTtlNanos, ttl);
          }
        });
  }

  /** Whether any time to live that may have been current since that moment has run out. */
  private boolean mayHaveExpired(long usedAt) {
    setTtl(ttlNanos);
    return usedAt <= expiredUpTo;
  }

  private void setTtl(long nanos) {
    expiredUpTo = ttlNanos == 0 ? 0 : Math.max(expiredUpTo, now() - ttlNanos);
    ttlNanos = nanos;
  }

  private void requireJustified(@Nullable Throwable failure, Predicate<Reason> isJustified) {
    if (failure instanceof RejectedException rejected) {
      Reason reason = rejected.reason();
      safety.require(
          isJustified.test(reason) || (reason == Reason.LIMIT_REACHED && mayReachLimits),
          Property.SESSIONS,
          "a call is rejected without cause: " + rejected.getMessage());
    }
  }

  /** A command in the session that the member opens and replaces by itself. */
  private final class ManagedCommand {
    private final long command = safety.newCommand(this::onApplied);
    private boolean isApplied;

    private void onApplied() {
      safety.require(!isApplied, Property.SESSIONS, "execute runs command " + command + " twice");
      isApplied = true;
    }

    void call(ShardReplica at) {
      var handle = Objects.requireNonNull(at.run()).handle().withRetryTime(drawRetryTime());
      history.write(
          at,
          command,
          " by execute",
          () -> handle.execute(command),
          (applied, failure) -> requireJustified(failure, reason -> false));
    }
  }

  /** An idempotency key, which is mostly repeated with its command and sometimes with another. */
  private final class Key {
    private final long command = safety.newCommand(this::onApplied);
    private final long firstCalledAt = now();
    private boolean isApplied;
    private boolean isShared;

    private void onApplied() {
      safety.require(
          !isApplied || mayHaveExpired(firstCalledAt),
          Property.SESSIONS,
          "key " + command + " runs again within its time to live");
      isApplied = true;
    }

    void call(ShardReplica at) {
      long calledAt = now();
      boolean isOther = chance.oneIn(20);
      isShared |= isOther;
      long sent = isOther ? safety.newCommand(this::onApplied) : command;
      history.write(
          at,
          sent,
          " with key " + command,
          () -> client(at).proposeOnce("key " + command, sent),
          (applied, failure) ->
              requireJustified(
                  failure,
                  reason ->
                      switch (reason) {
                        case COMMAND_MISMATCH -> isShared;
                        case LIMIT_REACHED -> flooder != null;
                        case SESSION_EXPIRED ->
                            mayHaveExpired(isApplied ? firstCalledAt : calledAt);
                        default -> false;
                      }));
      if (chance.oneIn(2)) {
        later(drawPause(), this::call);
      }
    }
  }

  private void open(ShardReplica at) {
    long calledAt = now();

    history.call(
        at,
        "open a session",
        () -> client(at).openSession().thenApply(session -> new OpenSession(session, at, calledAt)),
        (opened, failure) -> {
          requireJustified(failure, reason -> false);
          if (opened != null) {
            safety.require(
                sessionIds.add(opened.id), Property.SESSIONS, "a session id is issued twice");
            sessions.add(opened);
          }
        });
  }

  /** Used either through its {@link Session} object, or with the numbers of a remote client. */
  private final class OpenSession {
    private final Session<Long, Long> session;
    private final long id;
    private final ShardReplica home;
    private final ShardReplica.@Nullable Run homeRun;
    private final boolean isRemote = chance.oneIn(2);
    private long usedAt;
    private long lastSequence;

    /** The highest acknowledgement that was sent, and that is known to be applied. */
    private long sentAcknowledged;

    private long appliedAcknowledged;
    private boolean mayBeClosed;

    /** Whether it is known to be closed or expired. */
    private boolean isGone;

    OpenSession(Session<Long, Long> session, ShardReplica home, long usedAt) {
      this.session = session;
      this.id = session.id();
      this.home = home;
      this.homeRun = home.run();
      this.usedAt = usedAt;
    }

    /** Closes it, or leaves it alone until it is about to expire. */
    void abandon(ShardReplica at) {
      sessions.remove(this);
      later(drawPause(), this::next);
      if (chance.oneIn(2)) {
        mayBeClosed = true;
        history.call(
            at,
            "close session " + id,
            () -> client(at).closeSession(id).thenApply(none -> id),
            (closed, failure) -> isGone |= closed != null);
      }
    }

    void next(ShardReplica at) {
      if (isRemote) {
        sentAcknowledged = Math.max(sentAcknowledged, lastSequence - chance.below(6));
        new Command(++lastSequence, sentAcknowledged).call(at);
      } else if (homeRun != null && homeRun.equals(home.run())) {
        for (int i = chance.below(3); i >= 0 && home.run() != null; i--) {
          new Command(++lastSequence, 0).call(home);
        }
      } else {
        sessions.remove(this);
      }
    }

    private final class Command {
      private final long command = safety.newCommand(this::onApplied);
      private final long firstCalledAt = now();
      private final long sequence;
      private final long acknowledged;
      private boolean isApplied;

      Command(long sequence, long acknowledged) {
        this.sequence = sequence;
        this.acknowledged = acknowledged;
      }

      private void onApplied() {
        safety.require(
            !isApplied && !isGone && sequence > appliedAcknowledged,
            Property.SESSIONS,
            "command "
                + command
                + " of session "
                + id
                + " runs twice, after its acknowledgement, or after the session's end");
        isApplied = true;
        appliedAcknowledged = Math.max(appliedAcknowledged, acknowledged);
        usedAt = Math.max(usedAt, firstCalledAt);
      }

      void call(ShardReplica at) {
        history.write(
            at,
            command,
            " in session " + id + " as " + sequence,
            () ->
                isRemote
                    ? client(at).proposeInSession(id, sequence, acknowledged, command)
                    : session.propose(command),
            (applied, failure) -> requireJustified(failure, this::onRejected));
        if (isRemote && chance.oneIn(2)) {
          later(chance.oneIn(4) ? drawPause() : chance.logUniform(100_000, SECOND), this::call);
        }
      }

      /** Returns whether the reason can be true. */
      private boolean onRejected(Reason reason) {
        if (reason != Reason.SESSION_EXPIRED) {
          return reason == Reason.ALREADY_ACKNOWLEDGED && sequence <= sentAcknowledged;
        }
        isGone = true;
        sessions.remove(OpenSession.this);
        return mayBeClosed || mayHaveExpired(usedAt);
      }
    }
  }

  /**
   * Uses a new key and a new session, and again after a silence in which both must expire. Returns
   * whether they have; otherwise the test is repeated.
   */
  boolean advanceExpiryTest() {
    ShardReplica at = replicas.get(chance.below(replicas.size()));
    if (!hasSeenExpiry && !isTestingExpiry && history.isComplete() && at.run() != null) {
      SessionLimits limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofNanos(SECOND));
      changeLimits(at, limits, SECOND, () -> isTestingExpiry = true);
    } else if (isTestingExpiry && history.isComplete() && at.run() != null) {
      isTestingExpiry = false;
      testExpiry(at, client(at), Objects.requireNonNull(at.run()).node());
    }
    return hasSeenExpiry;
  }

  private void testExpiry(ShardReplica at, TypedClient<Long, Long> client, RaftNode<?> node) {
    long command = safety.newCommand(() -> {});
    String key = "key " + command;
    history.write(
        at,
        command,
        " to expire",
        () -> client.proposeOnce(key, command),
        (applied, failure) -> {});
    history.call(
        at,
        "let a session expire",
        () ->
            client
                .openSession()
                .thenCompose(
                    session ->
                        node.after(Duration.ofNanos(EXPIRY_NANOS)).thenApply(none -> session.id())),
        (session, failure) -> {
          if (session != null) {
            requireExpired(at, client, command, session);
          }
        });
  }

  private void requireExpired(
      ShardReplica at, TypedClient<Long, Long> client, long command, long session) {
    long late = safety.newCommand();
    at.member.afterwards(
        () ->
            history.write(
                at,
                command,
                " after its expiry",
                () -> client.proposeOnce("key " + command, command),
                (again, failure) -> {
                  if (again != null && !again.isDuplicate()) {
                    at.member.afterwards(
                        () ->
                            history.write(
                                at,
                                late,
                                " in an expired session",
                                () -> client.proposeInSession(session, 1, 0, late),
                                (applied, rejection) ->
                                    hasSeenExpiry = rejection instanceof RejectedException));
                  }
                }));
  }
}
