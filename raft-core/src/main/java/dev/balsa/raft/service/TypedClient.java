// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.load.Origin;
import dev.balsa.raft.load.Overload;
import dev.balsa.raft.load.SessionWindow;
import dev.balsa.raft.load.Source;
import dev.balsa.raft.model.GatedFeature;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.Call.Route;
import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.control.TypedControl;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Proposes typed commands to a group whose state machine is a {@link TypedMachine}. Its results
 * also start the member's timer that expires sessions and keys. Clients need no closing.
 *
 * <p>A service normally uses a {@link TypedGroup} instead, which also reads.
 *
 * <p>Futures fail with {@link RefusedException} or {@link RejectedException} if no attempt of that
 * call was applied, and otherwise with {@link OutcomeUnknownException}. A command that does not
 * decode after encoding, or that the group's recorded shapes lack, is rejected before it is
 * proposed. So is one whose bytes the state machine's codec cannot read, or reads as another value.
 *
 * <p><b>Threads.</b> Safe for any thread. Futures complete as those of {@link RaftNode} do, so
 * their callbacks must not block.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public final class TypedClient<C, R> {
  private static final Duration DEFAULT_RETRY_TIME = Duration.ofSeconds(30);
  private static final Duration MAX_RETRY_TIME = Duration.ofDays(1);

  private final Codec<C> commands;
  private final @Nullable Route<R> route;

  /** Set instead of the route if each call looks its member up. */
  private final @Nullable Supplier<CompletableFuture<RaftNode<Applied<R>>>> lookup;

  final Duration retryTime;
  private final @Nullable SessionOwner owner;

  /** The state machine's codec, if it is to encode the commands in place of {@link #commands}. */
  private final @Nullable Codec<?> conversion;

  /** False if its user counts the calls in the host's metrics. */
  private final boolean isCounted;

  /** In whose line its commands wait. */
  final Source source;

  private TypedClient(
      Codec<C> commands,
      @Nullable Route<R> route,
      @Nullable Supplier<CompletableFuture<RaftNode<Applied<R>>>> lookup,
      Duration retryTime,
      @Nullable SessionOwner owner,
      @Nullable Codec<?> conversion,
      boolean isCounted,
      Source source) {
    this.source = source;
    this.isCounted = isCounted;
    this.conversion = conversion;
    this.owner = owner;
    this.lookup = lookup;
    this.commands = Objects.requireNonNull(commands, "commands");
    this.route = route;
    this.retryTime = retryTime;
  }

  /** A client of one member, which need not be the leader. */
  public static <C, R> TypedClient<C, R> of(Codec<C> commands, RaftNode<Applied<R>> member) {
    List<RaftNode<Applied<R>>> members = List.of(member);
    return ofMembers(commands, () -> members);
  }

  /**
   * A client for a port that has decoded its commands with {@code commands}. It encodes them with
   * the state machine's codec, unless they are of other classes than the machine's.
   */
  public static <C, R> TypedClient<C, R> forPort(Codec<C> commands, RaftNode<Applied<R>> member) {
    List<RaftNode<Applied<R>>> members = List.of(member);
    return new TypedClient<>(
        commands,
        new Route<>(() -> members),
        null,
        DEFAULT_RETRY_TIME,
        null,
        DecodeCheck.otherCodecOf(member, commands),
        true,
        Source.Program.ORDINARY);
  }

  /**
   * A client that moves to the next member after a failed attempt.
   *
   * @param members returns at least one member, all of the same group; called on any thread for
   *     each attempt, so that restarted members can be included
   */
  public static <C, R> TypedClient<C, R> ofMembers(
      Codec<C> commands, Supplier<List<RaftNode<Applied<R>>>> members) {
    return new TypedClient<>(
        commands,
        new Route<>(members),
        null,
        DEFAULT_RETRY_TIME,
        null,
        null,
        true,
        Source.Program.ORDINARY);
  }

  /**
   * A client whose member may not run yet, or may be replaced, as a shard's replica is.
   *
   * @param lookup called on the caller's thread for each call, which fails with the same cause if
   *     the future does
   */
  public static <C, R> TypedClient<C, R> ofLookup(
      Codec<C> commands, Supplier<CompletableFuture<RaftNode<Applied<R>>>> lookup) {
    return new TypedClient<>(
        commands, null, lookup, DEFAULT_RETRY_TIME, null, null, true, Source.Program.ORDINARY);
  }

  /**
   * A view of this client that retries for this long after a call's first failure; 0 (no retries)
   * to 1 day, by default 30 s. Pauses double from 20 ms to 1 s. The first and the last attempt can
   * each add a {@code requestTimeout}, and any wait for a slow state machine. A call that meets
   * {@linkplain RefusedException#isSustainedOverload sustained overload} fails at once, unless an
   * earlier attempt may have been applied. With more than 30 s, as for an import, calls wait in a
   * line of their own, and are not refused because the state machine is slow.
   */
  public TypedClient<C, R> withRetryTime(Duration time) {
    if (time.isNegative() || time.compareTo(MAX_RETRY_TIME) > 0) {
      throw new IllegalArgumentException("the retry time must be 0 to 1 day, but is " + time);
    }
    Source line = Overload.isPatient(time) ? Source.Program.PATIENT : Source.Program.ORDINARY;
    return new TypedClient<>(commands, route, lookup, time, owner, conversion, isCounted, line);
  }

  /** For a call that has used some of its retry time. It stays in the same line. */
  TypedClient<C, R> withTimeLeft(Duration time) {
    return new TypedClient<>(commands, route, lookup, time, owner, conversion, isCounted, source);
  }

  /** For the port, which counts its calls itself, and leaves retries to the remote client. */
  TypedClient<C, R> from(Source sender) {
    return new TypedClient<>(
        commands, route, lookup, Duration.ZERO, owner, conversion, false, sender);
  }

  TypedClient<C, R> uncounted() {
    return new TypedClient<>(commands, route, lookup, retryTime, owner, conversion, false, source);
  }

  /**
   * A view of this client for one caller of a service. The sessions that it opens and the keys that
   * it adds count toward the owner's share of the table.
   */
  public TypedClient<C, R> onBehalfOf(Session.Owner caller) {
    return new TypedClient<>(
        commands,
        route,
        lookup,
        retryTime,
        Objects.requireNonNull(caller, "caller").stored(),
        conversion,
        isCounted,
        source);
  }

  /**
   * As {@link TypedGroup#execute}, through the session of the member that this client uses at the
   * time of the call. All retries stay on that member, and count toward no caller's share.
   */
  public CompletableFuture<Applied<R>> execute(C command) {
    return Call.<RaftNode<Applied<R>>, Applied<R>>compose(
        Call.guarded(this::member),
        node -> Call.guarded(() -> ManagedSession.<C, R>of(node).execute(this, command)));
  }

  /** As {@link #execute}, with the result that the command {@linkplain Returns declares}. */
  public <T extends R> CompletableFuture<T> call(Returns<C, T> command) {
    return DeclaredResults.<C, R, T>call(command, this::execute);
  }

  /** Proposes a command as {@link RaftNode#propose} does: no retries and no deduplication. */
  public CompletableFuture<Applied<R>> propose(C command) {
    return submit(
        command,
        Duration.ZERO,
        Route::current,
        (encoded, first) ->
            attemptOf(new Operation.Plain(encoded.payload()), originOf(encoded, 0)));
  }

  /** As {@link #propose(Object)}, but fenced by term, as {@link RaftNode#proposeAsLeader} is. */
  public CompletableFuture<Applied<R>> proposeAsLeader(long term, C command) {
    return submit(
        command,
        Duration.ZERO,
        members -> members.leaderOf(term),
        (encoded, first) -> {
          byte[] entry = Operation.CODEC.encode(new Operation.Plain(encoded.payload()));
          Origin origin = originOf(encoded, 0);
          return node ->
              RunningNode.of(node)
                  .proposeChecked(new CheckedEntry(entry, false, OptionalLong.of(term)), origin);
        });
  }

  /**
   * Applies a command at most once per key, with retries. A repeat, on any member, returns the
   * first result; a different command with the same key is rejected. After the {@linkplain
   * SessionLimits#withTimeToLive time to live} the key is forgotten, and a repeat runs again. The
   * attempts of one call never do, however long one is delayed: if the key may have expired
   * meanwhile, the outcome is unknown, or the call is rejected if no attempt can have been applied.
   *
   * @param key 1 to 255 characters (by {@link String#length}), such as an HTTP {@code
   *     Idempotency-Key}. All clients of the group share the keys, so prefix an untrusted one with
   *     the caller's identity
   */
  public CompletableFuture<Applied<R>> proposeOnce(String key, C command) {
    return submit(
        command,
        retryTime,
        Route::current,
        (encoded, first) ->
            new KeyedAttempts<>(
                new Operation.Keyed(key, encoded.payload()), owner, originOf(encoded, 0), first));
  }

  /** As {@link #proposeOnce}, with the result that the command {@linkplain Returns declares}. */
  public <T extends R> CompletableFuture<T> call(String key, Returns<C, T> command) {
    return DeclaredResults.<C, R, T>call(command, untyped -> proposeOnce(key, untyped));
  }

  /**
   * Applies a command at most once per sequence number, with retries. For services whose remote
   * clients keep these numbers; a {@link Session} keeps them for you.
   *
   * @param session the {@linkplain Session#id() id} of a session of this group
   * @param sequence from 1; the same for each retry of a command
   * @param acknowledged the client will not ask again for this or any lower sequence number; 0 for
   *     none. Their results are dropped, and those that have not run never will
   */
  public CompletableFuture<Applied<R>> proposeInSession(
      long session, long sequence, long acknowledged, C command) {
    return submit(
        command,
        retryTime,
        Route::current,
        (encoded, first) ->
            attemptOf(
                new Operation.Sequenced(session, sequence, acknowledged, encoded.payload()),
                originOf(encoded, sequence - acknowledged)));
  }

  /** Opens a session, with retries. One that an earlier attempt opened is left to expire. */
  public CompletableFuture<Session<C, R>> openSession() {
    AtomicReference<NanoClock> clock = new AtomicReference<>();
    return start(
        first -> {
          clock.set(RunningNode.of(first).clock());
          return attemptOf(new Operation.Open(), Origin.BYTES);
        },
        retryTime,
        Route::current,
        applied ->
            new Session<>(
                this,
                applied.openedSession,
                windowAt(applied),
                Objects.requireNonNull(clock.get())));
  }

  /**
   * Opens a session whose commands are applied in the order of their calls, with retries. The
   * session gives up when its oldest command has had no result for the {@linkplain #withRetryTime
   * retry time}, or when none of this client's members runs.
   */
  public CompletableFuture<OrderedSession<C, Applied<R>>> openOrderedSession() {
    AtomicReference<RaftNode<?>> opener = new AtomicReference<>();
    return start(
        first -> {
          opener.set(first);
          return attemptOf(new Operation.Open(true), Origin.BYTES);
        },
        retryTime,
        Route::current,
        applied ->
            OrderedSession.over(
                new LocalChannel<>(
                    this,
                    applied.openedSession,
                    windowAt(applied),
                    Objects.requireNonNull(opener.get())),
                applied.openedSession,
                retryTime));
  }

  private static int windowAt(Applied<?> opened) {
    return Objects.requireNonNull(opened.clock).limits().maxUnacknowledged;
  }

  /** Drops a session and its results, with retries. Succeeds also if it is gone already. */
  public CompletableFuture<@Nullable Void> closeSession(long session) {
    return this.<@Nullable Void>start(
        first -> attemptOf(new Operation.Close(session), Origin.behind(source)),
        retryTime,
        Route::current,
        applied -> null);
  }

  /** See {@link Operation.RestampingLimits}. Keys leave the heap only at a level that reads it. */
  private static boolean needsExactBound(SessionLimits limits, RaftNode<?> node) {
    return limits.maxBytes >= SessionLimits.DATABASE_MAX_BYTES
        ? TypedControl.find(node).filter(TypedControl::keepsKeysInDatabase).isPresent()
        : limits.hasChosenDefaultBytes()
            && GatedFeature.KEYS_IN_DATABASE.isOn(node.status().membership().featureLevel());
  }

  /**
   * Replaces the group's limits, on all members at the same log index. Not retried, but safe to
   * repeat. Entries that exceed the new limits stay until they expire. A new time to live also
   * applies to existing sessions and keys.
   */
  public CompletableFuture<@Nullable Void> changeLimits(SessionLimits limits) {
    return this.<@Nullable Void>start(
        first -> {
          Objects.requireNonNull(limits, "the limits are null");
          boolean isExact = needsExactBound(limits, first);
          byte[] entry = Operation.CODEC.encode(new Operation.RestampingLimits(limits, isExact));
          return node -> RunningNode.of(node).proposeChecked(CheckedEntry.of(entry));
        },
        Duration.ZERO,
        Route::current,
        applied -> null);
  }

  /** Throws {@link RejectedException} if the command does not encode and decode. */
  Encoded<C> encode(C command) {
    try {
      Objects.requireNonNull(command, "the command is null");
      Encoded<C> converted = maybeConvert(command);
      return converted != null
          ? converted
          : new Encoded<>(
              command,
              commands,
              payload(commands, command, source),
              commands.requiredVersion(command));
    } catch (RuntimeException e) {
      throw invalid(e);
    }
  }

  private @Nullable Encoded<C> maybeConvert(C command) {
    if (conversion == null || !DerivedCodecs.mayEncode(conversion, command)) {
      return null;
    }
    @SuppressWarnings("unchecked") // a wrong type is caught below
    Codec<C> codec = (Codec<C>) conversion;
    try {
      int version = Math.max(codec.requiredVersion(command), commands.requiredVersion(command));
      return new Encoded<>(
          command, codec, payload(codec, command, Source.Program.ORDINARY), version);
    } catch (ClassCastException | UnsupportedOperationException e) {
      // The port has its own classes, or the machine's codec only reads. The bytes may still fit.
      return null;
    }
  }

  CompletableFuture<Applied<R>> proposeEncoded(
      long session, long sequence, long acknowledged, Encoded<C> command) {
    return submitEncoded(
        command,
        retryTime,
        Route::current,
        (encoded, first) ->
            attemptOf(
                new Operation.Sequenced(session, sequence, acknowledged, encoded.payload()),
                originOf(encoded, sequence - acknowledged)));
  }

  /** A session's timer, on the current member. Cancelling it removes it there. */
  CompletableFuture<?> after(Duration pause) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    CompletableFuture<Void> result =
        member()
            .thenCompose(
                node -> {
                  CompletableFuture<Void> delay = RunningNode.of(node).afterInternal(pause);
                  var unusedEnd = ended.thenRun(() -> delay.cancel(false));
                  return delay;
                });
    var _ = result.whenComplete((none, failure) -> ended.complete(true));
    return result;
  }

  /** As far as the current member has applied. */
  CompletableFuture<Duration> timeToLive() {
    return member()
        .thenApply(node -> SessionLimits.of(node).orElse(SessionLimits.DEFAULT).timeToLive());
  }

  /** The member that the next call would use. */
  CompletableFuture<RaftNode<Applied<R>>> member() {
    return route == null
        ? Objects.requireNonNull(lookup).get()
        : CompletableFuture.completedFuture(route.current());
  }

  /** For a call that would wait for the apply thread of a stalled member; otherwise null. */
  @Nullable RefusedException refusalIfStalled() {
    CompletableFuture<RaftNode<Applied<R>>> member = Call.guarded(this::member);
    if (!member.isDone()
        || member.isCompletedExceptionally()
        || !member.join().condition().has(Limit.APPLY_BEHIND)) {
      return null;
    }
    String why = "this member's state machine is blocked or far behind; use another member";
    return new RefusedException(
        new Refusal(Refusal.Reason.NOT_LEADER, member.join().status().leader(), why));
  }

  private static <C> byte[] payload(Codec<C> codec, C command, Source from) {
    byte[] payload = codec.encode(command);
    try {
      // In the log, it would stop every member.
      if (!from.hasDecoded(payload)) {
        codec.decode(payload);
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("the codec cannot decode what it encoded: " + e, e);
    }
    return payload;
  }

  /** {@code distance} is how far its sequence number is above the acknowledged one, or 0. */
  private Origin originOf(Encoded<C> encoded, long distance) {
    CallTrace trace = encoded.trace() == null ? source.trace() : encoded.trace();
    return new Origin(source, encoded.command().getClass(), SessionWindow.isFull(distance), trace);
  }

  private Call.Attempt<R> attemptOf(Operation operation, Origin origin) {
    if (operation instanceof Operation.Plain) {
      byte[] entry = Operation.CODEC.encode(operation);
      return node -> RunningNode.of(node).proposeChecked(CheckedEntry.of(entry), origin);
    }
    SessionOwner caller = owner;
    // A session's row names the owner that pays for it, so only a bound one must say who calls.
    Operation sent =
        caller != null && (caller.isBound() || operation instanceof Operation.Open)
            ? Operation.owned(caller, operation)
            : operation;
    byte[] entry = Operation.CODEC.encode(sent);
    return node -> RunningNode.of(node).proposeChecked(CheckedEntry.repeatable(entry), origin);
  }

  private CompletableFuture<Applied<R>> submit(
      C command,
      Duration retryFor,
      Function<Route<R>, RaftNode<Applied<R>>> choice,
      BiFunction<Encoded<C>, RaftNode<Applied<R>>, Call.Attempt<R>> request) {
    Encoded<C> encoded;
    try {
      encoded = encode(command);
    } catch (RejectedException e) {
      // Without a route, no host is known yet that could count it.
      CompletableFuture<Applied<R>> rejected = CompletableFuture.failedFuture(e);
      return route == null ? rejected : counted(route.current(), rejected);
    }
    return submitEncoded(encoded, retryFor, choice, request);
  }

  private CompletableFuture<Applied<R>> submitEncoded(
      Encoded<C> encoded,
      Duration retryFor,
      Function<Route<R>, RaftNode<Applied<R>>> choice,
      BiFunction<Encoded<C>, RaftNode<Applied<R>>, Call.Attempt<R>> request) {
    if (route == null) {
      return Call.<RaftNode<Applied<R>>, Applied<R>>compose(
          Objects.requireNonNull(lookup).get(),
          node -> of(commands, node).submitEncoded(encoded, retryFor, choice, request));
    }
    RaftNode<Applied<R>> first = choice.apply(route);
    CallTrace trace = isCounted && encoded.trace() == null ? maybeTrace(first, encoded) : null;
    Encoded<C> sent = encoded.with(trace);
    return CallTrace.endWith(
        trace,
        startOn(
            first,
            node ->
                ShapeGate.guard(
                    DecodeCheck.guard(request.apply(sent, node), sent),
                    sent.codec(),
                    sent.command(),
                    sent.requiredVersion()),
            retryFor,
            applied -> applied));
  }

  /** Begins the trace of a local call, under the current thread's span; null without a tracer. */
  static @Nullable CallTrace maybeTrace(RaftNode<?> node, Encoded<?> command) {
    return RunningNode.of(node)
        .calls()
        .maybeTrace(node.group(), Calls.Kind.COMMAND, command.command().getClass(), null);
  }

  private <T extends @Nullable Object> CompletableFuture<T> start(
      Function<RaftNode<Applied<R>>, Call.Attempt<R>> request,
      Duration retryFor,
      Function<Route<R>, RaftNode<Applied<R>>> choice,
      Function<Applied<R>, T> answer) {
    if (route == null) {
      return Call.<RaftNode<Applied<R>>, T>compose(
          Objects.requireNonNull(lookup).get(),
          node -> of(commands, node).start(request, retryFor, choice, answer));
    }
    RaftNode<Applied<R>> first = choice.apply(route);
    CompletableFuture<T> call = startOn(first, request, retryFor, answer);
    return isCounted ? RunningNode.of(first).calls().carryContext(call) : call;
  }

  private <T extends @Nullable Object> CompletableFuture<T> startOn(
      RaftNode<Applied<R>> first,
      Function<RaftNode<Applied<R>>, Call.Attempt<R>> request,
      Duration retryFor,
      Function<Applied<R>, T> answer) {
    Call.Attempt<R> attempt;
    try {
      attempt = request.apply(first);
    } catch (RuntimeException e) {
      return counted(first, CompletableFuture.failedFuture(invalid(e)));
    }
    return counted(
        first, Call.start(Objects.requireNonNull(route), retryFor, first, attempt, answer));
  }

  private <T extends @Nullable Object> CompletableFuture<T> counted(
      RaftNode<?> node, CompletableFuture<T> call) {
    return isCounted
        ? RunningNode.of(node).calls().track(node.group(), Calls.Kind.COMMAND, call)
        : call;
  }

  private static RejectedException invalid(RuntimeException e) {
    return new RejectedException(
        Reason.INVALID_COMMAND, Objects.requireNonNullElse(e.getMessage(), e.toString()));
  }
}
