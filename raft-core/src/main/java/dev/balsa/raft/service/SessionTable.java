// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.RowBytes.indexOf;
import static dev.balsa.raft.service.RowBytes.longAt;
import static dev.balsa.raft.service.SessionRows.resultKey;
import static dev.balsa.raft.service.SessionRows.sessionKey;

import dev.balsa.raft.service.RejectedException.Reason;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.replay.ReplayCheck;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rules of client sessions (dissertation section 6.3) and idempotency keys. Every decision
 * depends on the log alone.
 *
 * <p><b>Threads.</b> The one that applies commands.
 *
 * @param <R> the type of the results
 */
@NullMarked
final class SessionTable<R> {
  /** About 256 records of expired keys. It decides what a replay forgets, so it cannot change. */
  private static final long MAX_FREED_BYTES = 32 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(SessionTable.class);

  /** The offset of the acknowledged sequence number, or of the index, after a row's time. */
  private static final int AFTER_TIME = Long.BYTES;

  private static final int RESULT = Fingerprint.OFFSET + Fingerprint.BYTES;

  /** What a row holds instead of a result. Its index is then negated. */
  private static final byte NULL_RESULT = 0;

  private static final byte UNENCODABLE_RESULT = 1;
  private static final byte REJECTION = 2;

  private static final long RECENT_MILLIS = 60_000;

  SessionRows rows = new SessionRows();
  final ReplayCheck replays = new ReplayCheck();

  private final Codec<R> results;
  private final SessionExpiry expiry = new SessionExpiry(rows);

  /** For reports, and not replicated: until when the last rejection at a limit is recent. */
  private long rejectingUntilMillis;

  /** Changed only in a replay without a host; see {@link SupervisedReplay}. */
  Admission admission = Admission.BY_LIMITS;

  /** Whether a new key or sequence number gets space in the table. */
  enum Admission {
    BY_LIMITS,
    ALWAYS,
    NEVER
  }

  /** Runs the user's command. */
  interface Execution<R> {
    @Nullable R run() throws Exception;
  }

  /** Thrown by an execution whose command was rejected and has left no trace. */
  static final class Undone extends Exception {
    private static final long serialVersionUID = 1;
    final RejectedException rejection;

    Undone(RejectedException rejection) {
      super(null, null, false, false);
      this.rejection = rejection;
    }
  }

  SessionTable(Codec<R> results) {
    this.results = results;
  }

  /** Replaces the table by a stored one. */
  void restore(SessionRows stored) {
    rows = stored;
    rejectingUntilMillis = 0;
    expiry.restore(stored);
  }

  Applied<R> applyCommand(Operation.Command command, long index, Execution<R> execution)
      throws Exception {
    return applyCommand(command, null, index, execution);
  }

  private Applied<R> applyCommand(
      Operation.Command command, @Nullable SessionOwner caller, long index, Execution<R> execution)
      throws Exception {
    if (command instanceof Operation.OwnedCommand owned) {
      Applied<R> applied = applyCommand(owned.command(), owned.owner(), index, execution);
      rows.holdings.noteShare(owned.owner());
      return applied;
    }
    if (command instanceof Operation.Keyed keyed) {
      return runOnce(keyOf(keyed), "the idempotency key", command, caller, index, execution);
    }
    if (command instanceof Operation.Retry retry) {
      boolean isLate = rows.expiredKeyIndex > retry.afterIndex();
      return applyKeyed(retry.keyed(), caller, isLate, index, execution);
    }
    if (command instanceof Operation.Fenced fenced) {
      // Indexes start again if the data is used to bootstrap a new cluster. One from the old log
      // would reject every call.
      rows.limitKeyIndexes(index - 1);
      boolean isLate = Math.max(rows.expiredKeyIndex, rows.keyHorizon) > fenced.afterIndex();
      if (hasExpiredDuring(fenced, index)) {
        return Applied.rejected(
            RejectedException.expired(rows.expiredKeyIndex, rows.limits.timeToLiveMillis),
            index,
            clock());
      }
      return applyKeyed(fenced.keyed(), caller, isLate, index, execution);
    }
    if (command instanceof Operation.Sequenced sequenced) {
      return applySequenced(sequenced, caller, index, execution);
    }
    try {
      R result = execution.run();
      noteUnstoredResult(result);
      return Applied.of(result, index, false, clock());
    } catch (Undone undone) {
      return Applied.rejected(undone.rejection, index, clock());
    }
  }

  private void noteUnstoredResult(@Nullable R result) {
    if (result != null && replays.isOn()) {
      try {
        replays.onResult(results.encode(result));
      } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError e) {
        // A result that is not stored need not encode.
        replays.onResult(new byte[0]);
      }
    }
  }

  /** Whether an operator has skipped a command with this one's key or sequence number. */
  boolean wasSkipped(Operation.Command command) {
    if (command instanceof Operation.OwnedCommand owned) {
      return wasSkipped(owned.command());
    }
    Operation.Command plain = command;
    if (command instanceof Operation.Retry retry) {
      plain = retry.keyed();
    } else if (command instanceof Operation.Fenced fenced) {
      plain = fenced.keyed();
    }
    byte[] row = null;
    if (plain instanceof Operation.Keyed keyed) {
      row = rows.get(keyOf(keyed));
    } else if (plain instanceof Operation.Sequenced sequenced) {
      row = rows.get(resultKey(sequenced.session(), sequenced.sequence()));
    }
    return row != null
        && longAt(row, AFTER_TIME) < 0
        && row[RESULT] == REJECTION
        && row[RESULT + 1] == RejectedException.STORED_SKIPPED;
  }

  boolean isInOrderedSession(Operation.Command command) {
    if (command instanceof Operation.OwnedCommand owned) {
      return isInOrderedSession(owned.command());
    }
    byte[] session =
        command instanceof Operation.Sequenced sequenced
            ? rows.get(sessionKey(sequenced.session()))
            : null;
    return session != null && SessionRows.isOrdered(session);
  }

  /** Whether the call repeats a key that has expired since it began, and would run twice. */
  private boolean hasExpiredDuring(Operation.Fenced call, long index) {
    if (!rows.mayHaveExpiryAbove(call.afterIndex())) {
      return false;
    }
    byte[] key = keyOf(call.keyed());
    byte[] expired = rows.get(SessionExpiry.expiredKeyOf(key));
    // A higher index is from the log of the cluster that this table was bootstrapped from.
    return expired != null
        && indexOf(expired) > call.afterIndex()
        && indexOf(expired) < index
        && rows.get(key) == null;
  }

  private Applied<R> applyKeyed(
      Operation.Keyed keyed,
      @Nullable SessionOwner caller,
      boolean isLate,
      long index,
      Execution<R> execution)
      throws Exception {
    // The key may be among those that expired during the call, and the command would run twice.
    if (isLate && rows.get(keyOf(keyed)) == null) {
      RejectedException late =
          RejectedException.late(rows.expiredKeyIndex, rows.limits.timeToLiveMillis);
      return Applied.rejected(late, index, clock());
    }
    return applyCommand(keyed, caller, index, execution);
  }

  private Applied<R> applySequenced(
      Operation.Sequenced command,
      @Nullable SessionOwner caller,
      long index,
      Execution<R> execution)
      throws Exception {
    long id = command.session();
    byte[] session = rows.recent.get(sessionKey(id));
    if (session == null) {
      return reject(
          Reason.SESSION_EXPIRED,
          index,
          "session %s was closed, was idle for over %s ms, or never existed in this group; open a new one"
              .formatted(id, rows.limits.timeToLiveMillis));
    }
    // Before any change: another caller could read the results, or drop them by acknowledging.
    if (!mayUse(SessionRows.ownerOf(session), caller)) {
      return reject(
          Reason.SESSION_EXPIRED,
          index,
          "session %s is bound to another caller; open a new one".formatted(id));
    }
    return SessionRows.isOrdered(session)
        ? applyOrdered(command, session, index, execution)
        : applyInSession(command, session, index, execution);
  }

  private Applied<R> applyOrdered(
      Operation.Sequenced command, byte[] session, long index, Execution<R> execution)
      throws Exception {
    long id = command.session();
    long lastRun = SessionRows.lastRunOf(session);
    // The client no longer has the commands that the group lacks, so the gap would never close.
    if (command.acknowledged() > lastRun) {
      rows.removeSession(id);
      return reject(
          Reason.SESSION_EXPIRED,
          index,
          "ordered session %s has acknowledged up to %s, but the group has run only up to %s, as after a recovery or restore that lost commands; check the state, and open a new session"
              .formatted(id, command.acknowledged(), lastRun));
    }
    if (command.sequence() - 1 > lastRun) {
      return reject(
          Reason.OUT_OF_ORDER,
          index,
          "ordered session " + id + " runs number " + (lastRun + 1) + " next; send that first");
    }
    if (command.sequence() <= lastRun) {
      return applyInSession(command, session, index, execution);
    }
    // Advanced together with the row's other changes, because most commands do run.
    byte[] advanced = SessionRows.withLastRun(session, command.sequence());
    Applied<R> applied = applyInSession(command, advanced, index, execution);
    // A limit has stopped the command, so its successors must not run either.
    if (applied.rejection != null && applied.rejection.reason() == Reason.LIMIT_REACHED) {
      byte[] used = Objects.requireNonNull(rows.get(sessionKey(id)));
      rows.put(sessionKey(id), SessionRows.withLastRun(used, lastRun));
    }
    return applied;
  }

  private Applied<R> applyInSession(
      Operation.Sequenced command, byte[] session, long index, Execution<R> execution)
      throws Exception {
    long id = command.session();
    long sequence = command.sequence();
    // A delayed attempt carries an older acknowledgement, which must not reopen sequence numbers.
    long acknowledged = Math.max(command.acknowledged(), longAt(session, AFTER_TIME));
    byte[] used = session.clone();
    ByteBuffer.wrap(used).putLong(rows.nowMillis).putLong(acknowledged);
    rows.recent.acknowledge(sessionKey(id), used, longAt(session, AFTER_TIME), acknowledged);
    if (sequence <= acknowledged) {
      return reject(
          Reason.ALREADY_ACKNOWLEDGED,
          index,
          "session %s has acknowledged up to %s, so %s cannot run; use a higher sequence number"
              .formatted(id, acknowledged, sequence));
    }
    byte[] key = resultKey(id, sequence);
    if (sequence - acknowledged > rows.limits.maxUnacknowledged && rows.get(key) == null) {
      RejectedException beyond =
          RejectedException.beyondWindow(
              rows.limits.maxUnacknowledged,
              "sequence number %s is more than maxUnacknowledged=%s above the acknowledged %s; wait for earlier commands, or raise the limit"
                  .formatted(sequence, rows.limits.maxUnacknowledged, acknowledged));
      return Applied.rejected(beyond, index, clock());
    }
    SessionOwner owner = SessionRows.ownerOf(session);
    return runOnce(key, "the sequence number", command, owner, index, execution);
  }

  private static boolean mayUse(@Nullable SessionOwner owner, @Nullable SessionOwner caller) {
    return owner == null || !owner.isBound() || (caller != null && caller.id() == owner.id());
  }

  private Applied<R> runOnce(
      byte[] key,
      String what,
      Operation.Command command,
      @Nullable SessionOwner payer,
      long index,
      Execution<R> execution)
      throws Exception {
    Fingerprint fingerprint = new Fingerprint(command.payload());
    byte[] cached = key[0] == SessionRows.RESULT ? rows.recent.get(key) : rows.get(key);
    if (cached != null) {
      long firstIndex = indexOf(cached);
      if (!Arrays.equals(
          cached, Fingerprint.OFFSET, RESULT, fingerprint.hash(), 0, Fingerprint.BYTES)) {
        return reject(
            Reason.COMMAND_MISMATCH,
            index,
            "%s was used for a different command at index %s. If this is a retry, the first attempt has run, and a new key or number would run it again: resend the same bytes to get its result. Use a new one only for a new command"
                .formatted(what, firstIndex));
      }
      return cachedResult(cached, firstIndex, index);
    }
    long allowance = key[0] == SessionRows.RESULT ? rows.allowanceBytes() : 0;
    boolean isLimited = admission != Admission.ALWAYS;
    Applied<R> refused = null;
    if ((isFull(allowance) && isLimited) || admission == Admission.NEVER) {
      refused = rejectAsFull(index);
    } else if (isLimited && payer != null && hasUsedItsBytes(payer, allowance)) {
      refused = rejectAtShare(payer, "maxBytes", rows.limits.maxBytes, index);
    } else if (isLimited && key[0] == SessionRows.RESULT) {
      refused = maybeRejectOnHeap(payer, index);
    }
    if (refused != null) {
      if (key[0] == SessionRows.KEY) {
        Objects.requireNonNull(refused.rejection).readyAtMillis = timeOfSpaceFor(payer);
      }
      return refused;
    }
    R result;
    try {
      result = execution.run();
    } catch (Undone undone) {
      // Stored, because a delayed attempt could succeed after the caller has seen the rejection.
      byte[] stored =
          Encoding.bytes(
              out -> {
                out.writeByte(REJECTION);
                undone.rejection.writeResult(out);
              });
      store(key, row(-index, stored), fingerprint, payer);
      return Applied.rejected(undone.rejection, index, clock());
    }
    store(key, resultRow(index, result), fingerprint, payer);
    return Applied.of(result, index, false, clock());
  }

  private void store(
      byte[] key, byte[] row, Fingerprint fingerprint, @Nullable SessionOwner payer) {
    if (key[0] == SessionRows.RESULT) {
      rows.recent.putResult(key, row, fingerprint);
      return;
    }
    rows.put(key, fingerprint.fillIn(row));
    rows.budget.onNewKey();
    if (payer != null) {
      rows.chargeKey(payer, key, row);
    }
  }

  private byte[] resultRow(long index, @Nullable R result) {
    if (result == null) {
      return row(-index, new byte[] {NULL_RESULT});
    }
    try {
      byte[] encoded = results.encode(result);
      replays.onResult(encoded);
      return row(index, encoded);
    } catch (RuntimeException e) {
      // The command has run. Failing here would stop every member, and again at each replay.
      // The message can quote a client's text, which must not forge log lines.
      Throwable logged = new Throwable(e.toString().replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?"));
      logged.setStackTrace(e.getStackTrace());
      LOG.warn("the result at index {} does not encode, so a retry cannot get it", index, logged);
      return row(-index, new byte[] {UNENCODABLE_RESULT});
    }
  }

  /** A row whose fingerprint is still to be filled in. */
  private byte[] row(long index, byte[] result) {
    return ByteBuffer.allocate(RESULT + result.length)
        .putLong(rows.nowMillis)
        .putLong(index)
        .put(RESULT, result)
        .array();
  }

  private Applied<R> cachedResult(byte[] row, long firstIndex, long index) throws IOException {
    if (longAt(row, AFTER_TIME) < 0 && row[RESULT] == REJECTION) {
      byte[] encoded = Arrays.copyOfRange(row, RESULT + 1, row.length);
      DataInputStream in = new DataInputStream(new Encoding.Input(encoded));
      RejectedException stored = RejectedException.readResult(in);
      stored.isDuplicate = true;
      return Applied.rejected(stored, firstIndex, clock());
    }
    if (longAt(row, AFTER_TIME) < 0) {
      return row[RESULT] == NULL_RESULT
          ? Applied.of(null, firstIndex, true, clock())
          : reject(
              Reason.RESULT_UNREADABLE,
              index,
              "the command was applied at index %s, but its result did not encode; the members logged why"
                  .formatted(firstIndex));
    }
    try {
      R result = results.decode(Arrays.copyOfRange(row, RESULT, row.length));
      return Applied.of(result, firstIndex, true, clock());
    } catch (IOException e) {
      // The state does not depend on the answer, so a client's retry need not stop the group.
      return reject(
          Reason.RESULT_UNREADABLE,
          index,
          "the command was applied at index %s, but its result does not decode (%s); retry on a member whose result codec reads it"
              .formatted(firstIndex, e));
    }
  }

  /** Applies an operation that carries no command. */
  Applied<R> applyControl(Operation operation, long index) {
    return applyControl(operation, null, index);
  }

  private Applied<R> applyControl(Operation operation, @Nullable SessionOwner caller, long index) {
    if (operation instanceof Operation.OwnedControl owned) {
      return applyControl(owned.control(), owned.owner(), index);
    }
    if (operation instanceof Operation.Open open) {
      return open(caller, open.isOrdered(), index);
    }
    switch (operation) {
      case Operation.Close close -> {
        byte[] session = rows.get(sessionKey(close.session()));
        if (session != null && mayUse(SessionRows.ownerOf(session), caller)) {
          rows.removeSession(close.session());
        }
      }
      case Operation.Tick tick -> expiry.apply(tick, index);
      case Operation.RestampingLimits change -> {
        if (change.isExact() && change.limits().maxBytes >= SessionLimits.DATABASE_MAX_BYTES) {
          grantLargeBound(); // or sessions could fill that much heap
        }
        setLimits(change.isExact() ? change.limits() : withDefaultBound(change.limits()), true);
      }
      default -> setLimits(((Operation.Limits) operation).limits(), false);
    }
    return Applied.control(index, 0, clock());
  }

  /** Gives the group the default bound for keys that are in a database. */
  void grantLargeBound() {
    rows.put(new byte[] {SessionRows.LARGE_BOUND}, new byte[] {1});
    setLimits(withDefaultBound(rows.limits), true);
  }

  /** A caller who changes another limit of {@link SessionLimits#DEFAULT} keeps the large bound. */
  private SessionLimits withDefaultBound(SessionLimits limits) {
    return rows.hasLargeBound() && limits.maxBytes == SessionLimits.DEFAULT.maxBytes
        ? limits.withMaxBytes(SessionLimits.DATABASE_MAX_BYTES)
        : limits;
  }

  private void setLimits(SessionLimits limits, boolean restamps) {
    rejectingUntilMillis = 0;
    expiry.setLimits(limits, restamps);
  }

  private Applied<R> open(@Nullable SessionOwner owner, boolean isOrdered, long index) {
    if (rows.sessions() >= rows.limits.maxSessions) {
      return rejectAtLimit(
          "maxSessions",
          index,
          "%s sessions are open and maxSessions=%s; close some, or raise the limit"
              .formatted(rows.sessions(), rows.limits.maxSessions));
    }
    if (isFull(rows.allowanceBytes())) {
      return rejectAsFull(index);
    }
    if (owner != null) {
      Holdings.Holding holding = rows.holdings.of(owner);
      if (holding != null && holding.sessions >= owner.shareOf(rows.limits.maxSessions)) {
        return rejectAtShare(owner, "maxSessions", rows.limits.maxSessions, index);
      }
      if (hasUsedItsBytes(owner, rows.allowanceBytes())) {
        return rejectAtShare(owner, "maxBytes", rows.limits.maxBytes, index);
      }
    }
    Applied<R> refused = maybeRejectOnHeap(owner, index);
    if (refused != null) {
      return refused;
    }
    // Indexes start again if the data is used to bootstrap a new cluster; ids must not.
    rows.lastSession = Math.max(index, rows.lastSession + 1);
    rows.put(sessionKey(rows.lastSession), rows.newSession(owner, isOrdered));
    return Applied.control(index, rows.lastSession, clock());
  }

  /** The records of expired keys give up their space first. */
  private boolean isFull(long allowance) {
    // After maxBytes is lowered, millions of records can be in excess. A database holds a command's
    // deletions on the heap, so each command removes only a part.
    long floor = rows.allowsStoredKeys() ? rows.bytes() - MAX_FREED_BYTES : 0;
    while (rows.bytes() >= Math.max(floor, rows.limits.maxBytes)
        && rows.bytes() > rows.liveBytes()) {
      expiry.forgetOldestExpiredKeys();
    }
    return isAtLimit(rows.liveBytes(), rows.keyBytes(), rows.limits.maxBytes, allowance);
  }

  private boolean hasUsedItsBytes(SessionOwner owner, long allowance) {
    long share = owner.shareOf(rows.limits.maxBytes);
    Holdings.Holding holding = rows.bytes() < share ? null : rows.holdings.of(owner);
    long ownAllowance = allowance == 0 ? 0 : owner.shareOf(allowance);
    return holding != null && isAtLimit(holding.bytes, holding.keyBytes, share, ownAllowance);
  }

  /** Keys count only up to the limit, which may have been lowered, and less the allowance. */
  private static boolean isAtLimit(long bytes, long keyBytes, long limit, long allowance) {
    long countedKeyBytes = Math.max(0, Math.min(keyBytes, limit) - allowance);
    return bytes - keyBytes + countedKeyBytes >= limit;
  }

  /** Sessions and their results stay on the heap, which a bound for the disk would not protect. */
  private @Nullable Applied<R> maybeRejectOnHeap(@Nullable SessionOwner owner, long index) {
    if (!rows.hasLargeBound()) {
      return null;
    }
    long limit = rows.maxSessionBytes();
    if (rows.sessionBytes() >= limit) {
      return rejectAtLimit(
          "maxBytes",
          index,
          "sessions and their results hold %s bytes, and may take %s of maxBytes=%s; close sessions, await earlier commands, or raise the limit"
              .formatted(rows.sessionBytes(), limit, rows.limits.maxBytes));
    }
    Holdings.Holding holding = owner == null ? null : rows.holdings.of(owner);
    return owner != null && holding != null && holding.sessionBytes() >= owner.shareOf(limit)
        ? rejectAtLimit(
            "maxBytes",
            index,
            "this caller has used its share, %s %%, of the %s bytes that sessions and their results may take; close its sessions, await its earlier commands, or raise the share or maxBytes"
                .formatted(owner.sharePercent(), limit))
        : null;
  }

  /** The session clock's time at which expiry makes space for a new key; 0 if it does not. */
  private long timeOfSpaceFor(@Nullable SessionOwner payer) {
    long last = -1;
    long excess = rows.liveBytes() - rows.limits.maxBytes;
    if (excess >= rows.keyBytes()) {
      return 0;
    } else if (excess >= 0) {
      // Of keys in a database only the oldest are counted. None is newer than the clock.
      KeyTimes times = rows.oldestKeyTimes(8 * TickBudget.KEYS);
      last = Math.min(rows.nowMillis, times.firstTimeFreeing(excess));
    }
    Holdings.Holding holding = payer == null ? null : rows.holdings.of(payer);
    if (payer != null && holding != null && hasUsedItsBytes(payer, 0)) {
      long overShare = holding.bytes - payer.shareOf(rows.limits.maxBytes);
      last = Math.max(last, rows.keyTimesOf(payer).firstTimeFreeing(overShare));
    }
    return last < 0 || last == KeyTimes.NEVER ? 0 : expiry.awaitExpiryOf(last);
  }

  private Applied<R> rejectAtShare(SessionOwner owner, String limit, long value, long index) {
    return rejectAtLimit(
        limit,
        index,
        "this caller has used its share of the session table, %s %% of %s=%s; close its sessions, wait for its entries to expire, or raise the share or the limit"
            .formatted(owner.sharePercent(), limit, value));
  }

  private Applied<R> rejectAsFull(long index) {
    return rejectAtLimit(
        "maxBytes",
        index,
        "the session table holds %s bytes and maxBytes=%s; wait for entries to expire, lower timeToLive, or raise the limit"
            .formatted(rows.bytes(), rows.limits.maxBytes));
  }

  /** Whether the current limits have rejected a call in the last minute of the session clock. */
  boolean hasRejectedRecently() {
    return rows.nowMillis < rejectingUntilMillis;
  }

  private Applied<R> rejectAtLimit(String limit, long index, String detail) {
    rejectingUntilMillis = rows.nowMillis + RECENT_MILLIS;
    return Applied.rejected(RejectedException.atLimit(limit, detail), index, clock());
  }

  private Applied<R> reject(Reason reason, long index, String detail) {
    return Applied.rejected(new RejectedException(reason, detail), index, clock());
  }

  private ExpiryTimer.@Nullable Reading clock() {
    return expiry.clock();
  }

  private static byte[] keyOf(Operation.Keyed keyed) {
    byte[] utf8 = keyed.key().getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + utf8.length).put(SessionRows.KEY).put(utf8).array();
  }
}
