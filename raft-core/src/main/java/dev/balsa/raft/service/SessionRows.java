// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.RowBytes.ROW_OVERHEAD;
import static dev.balsa.raft.service.RowBytes.checksumOf;
import static dev.balsa.raft.service.RowBytes.corrupt;
import static dev.balsa.raft.service.RowBytes.indexOf;
import static dev.balsa.raft.service.RowBytes.longAt;
import static dev.balsa.raft.service.RowBytes.setLong;
import static dev.balsa.raft.service.RowBytes.sizeOf;

import dev.balsa.raft.model.GatedFeature;
import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.snapshot.PagedRows;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The session table in its stored form: sorted rows, and a header with a checksum of them all. The
 * format is in docs/6-internals/session-format.md.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class SessionRows {
  static final byte SESSION = 1;
  static final byte RESULT = 2;
  static final byte KEY = 3;
  static final byte EXPIRED_KEY = 4;
  static final byte CONTROL = 5;
  static final byte SETTINGS = 6;
  static final byte FINDINGS = 7;
  static final byte SKIPPED = 8;
  static final byte KEY_BYTES = 9;
  static final byte LEVEL = 10;
  static final byte MIGRATIONS = 12;
  static final byte FACTS = 13;
  static final byte LARGE_BOUND = 14;
  static final byte LOWERED_TIME_TO_LIVE = 15;
  static final long NO_HORIZON = -1;

  static final byte[] HEADER = {0};
  private static final int VERSION = 1;

  /** The offset of the owner in a session's row, if it has one. */
  private static final int OWNER = 2 * Long.BYTES;

  private static final int OWNER_BYTES = Long.BYTES + 2;

  /** Fixed, since it decides rejections. */
  private static final long MAX_ALLOWANCE_BYTES = 16 << 20;

  /** A reference and an array header. */
  private static final int CHANGE_OVERHEAD = 24;

  private static final KeyQueue.Totals NONE_STORED = new KeyQueue.Totals();

  SessionLimits limits = SessionLimits.DEFAULT;

  /** The session clock. Only ticks advance it. */
  long nowMillis;

  long lastSession;

  /** The index at which the newest of the expired keys was applied; 0 if none has expired. */
  long expiredKeyIndex;

  /**
   * The index of the last tick that expired a key of which no {@link #EXPIRED_KEY} row is left.
   * {@link #NO_HORIZON} until the first {@link Operation.Fenced}, because feature level 1 has no
   * such field in the header.
   */
  long keyHorizon = NO_HORIZON;

  /** The rows that commands in sessions have changed last. They are part of this table. */
  final RecentRows recent = new RecentRows(this);

  final Holdings holdings = new Holdings();
  final TickBudget budget = new TickBudget();

  /** If set, the keys leave the heap with the first commit at a feature level that allows it. */
  StoredKeys.@Nullable Database database;

  /** Without the rows that {@link #storedKeys} has. */
  private final PagedRows rows = new PagedRows();

  /** The times of the keys in {@link #rows}. */
  private final KeyTimes keyTimes = new KeyTimes();

  /** Null while the keys are on the heap. */
  private @Nullable StoredKeys storedKeys;

  /** Whether the table has the row {@link #LARGE_BOUND}. */
  private boolean hasLargeBound;

  /** The keys of the rows removed or added since the last commit, in order and with repeats. */
  private List<byte[]> changed = new ArrayList<>();

  /**
   * The positions in {@link #changed} that are removals. A new value is a removal and an addition.
   */
  private final BitSet removals = new BitSet(0);

  private long changedBytes;
  private int changedKeys;

  /** Those of {@link #changedKeys} that commands have added. */
  private int newKeys;

  /** This and the following totals are without {@link #storedKeys}. */
  private long bytes;

  private int sessions;

  /** The parts of {@link #bytes} that live keys take with their callers' sums, and expired keys. */
  private long keyBytes;

  private long expiredBytes;

  /** From the row {@link #LEVEL}, so it is the same in a replay; 0 without that row. */
  private int featureLevel;

  /** The sum of the rows' checksums, so that it can follow each change. */
  private long checksum;

  /** The header as last stored; null before the first change. */
  private byte @Nullable [] storedHeader;

  static NavigableMap<byte[], byte[]> newMap() {
    return new TreeMap<>(SessionRows::compare);
  }

  /** The order of {@link Arrays#compareUnsigned}, but faster for a kind followed by numbers. */
  static int compare(byte[] a, byte[] b) {
    int shared = Math.min(a.length, b.length);
    for (int at = 0; at < shared; ) {
      boolean isWord = at > 0 && at + Long.BYTES <= shared;
      int order =
          isWord
              ? Long.compareUnsigned(longAt(a, at), longAt(b, at))
              : Byte.compareUnsigned(a[at], b[at]);
      if (order != 0) {
        return order;
      }
      at += isWord ? Long.BYTES : 1;
    }
    return a.length - b.length;
  }

  /** Passes stored rows to a consumer, in any order. It may reuse the arrays. */
  interface Source<E extends Exception> {
    void forEach(BiConsumer<byte[], byte[]> rows) throws E;
  }

  /** Rebuilds the table from stored rows, and checks that they are the ones that were written. */
  static <E extends Exception> SessionRows load(Source<E> source) throws E, IOException {
    return load(source, null);
  }

  /** As {@link #load(Source)}. If there are {@code keys}, the source must leave their rows out. */
  static <E extends Exception> SessionRows load(Source<E> source, @Nullable StoredKeys keys)
      throws E, IOException {
    SessionRows table = new SessionRows();
    table.storedKeys = keys;
    List<byte[]> obsolete = new ArrayList<>();
    NavigableMap<byte[], byte[]> stored = newMap();
    source.forEach(
        (key, value) -> {
          // Sessions must precede their results. Keys need no order, and a copy could fill the
          // heap.
          if (isKey(key, value)) {
            table.put(key, value);
            table.forgetChanges();
          } else if (key.length > 0 && key[0] == StoredKeys.LOCAL) {
            obsolete.add(key.clone());
          } else {
            stored.put(key.clone(), value.clone());
          }
        });
    if (stored.isEmpty() && table.size() == 0) {
      return table;
    }
    byte[] header = stored.get(HEADER);
    if (header == null) {
      throw corrupt("the header row, with the key 0x00, is missing");
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(header));
    Encoding.requireVersion("the session table", in.read(), VERSION);
    int count;
    try {
      table.limits = SessionLimits.read(in);
      table.nowMillis = in.readLong();
      table.lastSession = in.readLong();
      table.expiredKeyIndex = in.readLong();
      count = in.readInt();
      in.readLong(); // the checksum, which is compared below
      table.keyHorizon = in.available() > 0 ? in.readLong() : NO_HORIZON;
    } catch (EOFException | IllegalArgumentException e) {
      throw corrupt("the header row is malformed (" + e + ")");
    }
    stored.tailMap(HEADER, false).forEach(table::put);
    table.forgetChanges();
    // A lost row would let a command run twice, and a stale one would make members diverge.
    if (!Arrays.equals(header, table.header())) {
      throw corrupt(
          "its %s rows do not match the checksum of the %s that were written"
              .formatted(table.size(), count));
    }
    table.storedHeader = header;
    // Nothing keeps these up to date now, so a later start must not find them.
    for (byte[] key : obsolete) {
      table.removals.set(table.changed.size());
      table.onChanged(key);
    }
    return table;
  }

  /** Whether this is the row of a live or expired key. A corrupt row may be too short for one. */
  private static boolean isKey(byte[] key, byte[] value) {
    return key.length > 0 && (key[0] == KEY || key[0] == EXPIRED_KEY) && value.length >= Long.BYTES;
  }

  byte @Nullable [] get(byte[] key) {
    recent.flushFor(key);
    StoredKeys stored = storeOf(key[0]);
    return stored == null ? rows.get(key) : stored.get(key);
  }

  /** Null if the rows of this kind are on the heap. */
  private @Nullable StoredKeys storeOf(byte kind) {
    return kind == KEY || kind == EXPIRED_KEY ? storedKeys : null;
  }

  void put(byte[] key, byte[] value) {
    recent.flushFor(key);
    if (key[0] == LEVEL && value.length == Integer.BYTES) {
      featureLevel = ByteBuffer.wrap(value).getInt();
    }
    hasLargeBound |= key[0] == LARGE_BOUND;
    StoredKeys stored = storeOf(key[0]);
    if (stored != null) {
      stored.add(key, value);
      onStoredKeyChanged(key.length + value.length);
      newKeys += key[0] == KEY ? 1 : 0;
      return;
    }
    byte[] old = rows.set(key, value);
    if (!Arrays.equals(old, value)) {
      if (old != null) {
        account(key, old, -1);
      }
      account(key, value, 1);
      if (old == null) {
        charge(key, value, 1);
      } else if (key[0] == KEY_BYTES) {
        // No other row of a caller changes its size.
        holdings.chargeKeys(longAt(key, 1), longAt(value, Long.BYTES) - longAt(old, Long.BYTES));
      }
    }
  }

  private void onStoredKeyChanged(int heldBytes) {
    if (changed.isEmpty()) {
      touchHeader();
    }
    changedKeys++;
    changedBytes += heldBytes + ROW_OVERHEAD;
  }

  /** Returns the removed value, or null. Not for keys that have left the heap. */
  byte @Nullable [] remove(byte[] key) {
    recent.flushFor(key);
    return removeStored(key);
  }

  private byte @Nullable [] removeStored(byte[] key) {
    byte[] old = rows.set(key, null);
    if (old != null) {
      account(key, old, -1);
      charge(key, old, -1);
    }
    return old;
  }

  /**
   * Removes the rows of live or of expired keys whose time is {@code millis} or less, and passes
   * their row keys on.
   *
   * @return their highest index; 0 if there are none
   */
  long removeKeysUntil(byte kind, long millis, Consumer<byte[]> removed) {
    if (storedKeys != null) {
      return storedKeys.removeUntil(
          kind, millis, removed.andThen(key -> onStoredKeyChanged(key.length)));
    }
    long highest = 0;
    for (byte[] key : stampedUntil(kind, millis)) {
      highest = Math.max(highest, indexOf(Objects.requireNonNull(remove(key))));
      removed.accept(key);
    }
    return highest;
  }

  /** False only if no key has expired above this index. It saves most lookups in a database. */
  boolean mayHaveExpiryAbove(long index) {
    return storedKeys == null || storedKeys.expired.highestIndex > index;
  }

  /** Removes a session and its results. */
  void removeSession(long id) {
    recent.flushFor(sessionKey(id));
    removeStoredResults(id, 0, Long.MAX_VALUE);
    removeStored(sessionKey(id));
  }

  /** Removes a session's results up to {@code last}. It has none below {@code after}. */
  void removeStoredResults(long id, long after, long last) {
    if (last == after + 1) {
      removeStored(resultKey(id, last));
    } else if (last > after) {
      rows.keys(resultKey(id, after), resultKey(id, last)).forEach(this::removeStored);
    }
  }

  /** The highest sequence number of a session's results, without the recent ones; 0 for none. */
  long highestResultOf(long id) {
    byte[] key = rows.floorKey(resultKey(id, Long.MAX_VALUE));
    return key != null && key[0] == RESULT && longAt(key, 1) == id
        ? longAt(key, 1 + Long.BYTES)
        : 0;
  }

  static byte[] sessionKey(long id) {
    byte[] key = new byte[1 + Long.BYTES];
    key[0] = SESSION;
    setLong(key, 1, id);
    return key;
  }

  static byte[] resultKey(long id, long sequence) {
    byte[] key = new byte[1 + 2 * Long.BYTES];
    key[0] = RESULT;
    setLong(key, 1, id);
    setLong(key, 1 + Long.BYTES, sequence);
    return key;
  }

  /** Counts a recent result toward the limits, as if it were stored. Negative takes that back. */
  void countResult(long session, long size) {
    bytes += size;
    holdings.chargeResult(session, size);
  }

  private void account(byte[] key, byte[] value, int sign) {
    checksum += sign * checksumOf(key, value);
    long size = sign * sizeOf(key, value);
    // Record shapes can be larger than a low maxBytes, which would then reject every session.
    bytes += key[0] >= SETTINGS && key[0] != KEY_BYTES ? 0 : size;
    keyBytes += key[0] == KEY || key[0] == KEY_BYTES ? size : 0;
    expiredBytes += key[0] == EXPIRED_KEY ? size : 0;
    if (isKey(key, value)) {
      changedKeys++;
      newKeys += key[0] == KEY && sign > 0 ? 1 : 0;
      keyTimes.add(longAt(value, 0), sign, key[0] == KEY ? size : 0);
    }
    sessions += key[0] == SESSION ? sign : 0;
    removals.set(changed.size(), sign < 0);
    onChanged(key);
  }

  /** Counts a row toward its owner. */
  private void charge(byte[] key, byte[] value, int sign) {
    long size = sizeOf(key, value);
    if (key[0] == SESSION && hasOwner(value)) {
      int percent = value[OWNER + Long.BYTES];
      holdings.chargeSession(longAt(key, 1), longAt(value, OWNER), percent, sign * size);
    } else if (key[0] == RESULT && holdings.hasSessions()) {
      holdings.chargeResult(longAt(key, 1), sign * size);
    } else if (key[0] == KEY_BYTES) {
      holdings.chargeKeys(longAt(key, 1), sign * (size + longAt(value, Long.BYTES)));
    }
  }

  /** Keys are shared and name no owner, so each owner has sums by the time of its keys. */
  void chargeKey(SessionOwner owner, byte[] key, byte[] value) {
    // The sums stay on the heap, so their number must not grow with that of the keys.
    long step = allowsStoredKeys() ? limits.tickMillis() / 2 : 1;
    long millis = nowMillis - nowMillis % step;
    byte[] sumKey = sumKey(owner, millis);
    byte[] old = rows.get(sumKey);
    long sum = sizeOf(key, value) + (old == null ? 0 : longAt(old, Long.BYTES));
    put(sumKey, ByteBuffer.allocate(2 * Long.BYTES).putLong(millis).putLong(sum).array());
    if (old == null) {
      budget.onNewCaller();
    }
  }

  private static byte[] sumKey(SessionOwner owner, long millis) {
    return ByteBuffer.allocate(1 + 2 * Long.BYTES)
        .put(KEY_BYTES)
        .putLong(owner.id())
        .putLong(millis)
        .array();
  }

  /** The times of the sums that count toward an owner's share. */
  KeyTimes keyTimesOf(SessionOwner owner) {
    KeyTimes times = new KeyTimes();
    for (byte[] key : rows.keys(sumKey(owner, 0), sumKey(owner, Long.MAX_VALUE))) {
      byte[] sum = Objects.requireNonNull(rows.get(key));
      times.add(longAt(sum, 0), 1, sizeOf(key, sum) + longAt(sum, Long.BYTES));
    }
    return times;
  }

  /** The times of all keys, or at least of the oldest {@code count} and one more. */
  KeyTimes oldestKeyTimes(long count) {
    return storedKeys == null ? keyTimes : storedKeys.oldestTimes(count);
  }

  /** The row of a session that has just been opened. */
  byte[] newSession(@Nullable SessionOwner owner, boolean isOrdered) {
    ByteBuffer row =
        ByteBuffer.allocate(
            OWNER + (owner == null ? 0 : OWNER_BYTES) + (isOrdered ? Long.BYTES : 0));
    row.putLong(nowMillis).putLong(0);
    if (owner != null) {
      row.putLong(owner.id())
          .put((byte) owner.sharePercent())
          .put((byte) (owner.isBound() ? 1 : 0));
    }
    return row.array();
  }

  static @Nullable SessionOwner ownerOf(byte[] session) {
    int share = OWNER + Long.BYTES;
    return hasOwner(session)
        ? new SessionOwner(longAt(session, OWNER), session[share], session[share + 1] != 0)
        : null;
  }

  private static boolean hasOwner(byte[] session) {
    return session.length >= OWNER + OWNER_BYTES;
  }

  /** The row of an ordered session ends with the last sequence number that ran. */
  static boolean isOrdered(byte[] session) {
    return session.length > OWNER + (hasOwner(session) ? OWNER_BYTES : 0);
  }

  static long lastRunOf(byte[] orderedSession) {
    return longAt(orderedSession, orderedSession.length - Long.BYTES);
  }

  static byte[] withLastRun(byte[] orderedSession, long sequence) {
    byte[] row = orderedSession.clone();
    setLong(row, row.length - Long.BYTES, sequence);
    return row;
  }

  /**
   * The keys of the rows of this kind whose time is {@code millis} or less, in order. Not for keys
   * that have left the heap.
   */
  List<byte[]> stampedUntil(byte kind, long millis) {
    if (kind == SESSION) {
      // A session that looks old may have been used since it was stored.
      rows.keysUntil(kind, millis, Integer.MAX_VALUE).forEach(recent::flushFor);
    }
    return rows.keysUntil(kind, millis, Integer.MAX_VALUE);
  }

  /** The first row of an expired key by time, and then by key. There must be one. */
  byte[] oldestExpiredKey() {
    return rows.keysUntil(EXPIRED_KEY, rows.oldest(EXPIRED_KEY), 1).get(0);
  }

  /** The lowest time of this kind, or {@link PagedRows#NO_TIME}. */
  long oldest(byte kind) {
    StoredKeys stored = storeOf(kind);
    return stored == null ? rows.oldest(kind) : stored.queue(kind).oldest();
  }

  /** Whether there is no session and no key. Records of expired keys are not worth ticks. */
  boolean isEmpty() {
    return sessions == 0 && oldest(KEY) == PagedRows.NO_TIME;
  }

  private KeyQueue.Totals stored(byte kind) {
    return storedKeys == null ? NONE_STORED : storedKeys.queue(kind).totals;
  }

  long bytes() {
    return bytes + stored(KEY).bytes + stored(EXPIRED_KEY).bytes;
  }

  /** Without the rows of expired keys, which give way to new rows. */
  long liveBytes() {
    return bytes - expiredBytes + stored(KEY).bytes;
  }

  long keyBytes() {
    return keyBytes + stored(KEY).bytes;
  }

  /** The part of {@link #bytes} that sessions and their results take. */
  long sessionBytes() {
    return liveBytes() - keyBytes();
  }

  /** The bound on {@link #sessionBytes}, beside {@code maxBytes}. */
  long maxSessionBytes() {
    return hasLargeBound ? limits.maxSessionBytes() : Long.MAX_VALUE;
  }

  boolean hasLargeBound() {
    return hasLargeBound;
  }

  int featureLevel() {
    return featureLevel;
  }

  /** Whether the rules hold that let a database keep the keys. They are the same on the heap. */
  boolean allowsStoredKeys() {
    return GatedFeature.KEYS_IN_DATABASE.isOn(featureLevel);
  }

  boolean hasStoredKeys() {
    return storedKeys != null;
  }

  /** What sessions and their results may take on top of {@code maxBytes}, if keys fill that. */
  long allowanceBytes() {
    return GatedFeature.SESSION_ALLOWANCE.isOn(featureLevel)
        ? Math.min(limits.maxBytes, MAX_ALLOWANCE_BYTES)
        : 0;
  }

  int sessions() {
    return sessions;
  }

  /** Starts to keep {@link #keyHorizon}, and lowers it and {@link #expiredKeyIndex} to a limit. */
  void limitKeyIndexes(long limit) {
    if (keyHorizon == NO_HORIZON || Math.max(keyHorizon, expiredKeyIndex) > limit) {
      expiredKeyIndex = Math.min(expiredKeyIndex, limit);
      keyHorizon = Math.max(0, Math.min(keyHorizon, limit));
      touchHeader();
    }
  }

  /** Notes that a field of the header was assigned. */
  void touchHeader() {
    onChanged(HEADER);
  }

  private void onChanged(byte[] key) {
    changed.add(key);
    changedBytes += key.length + CHANGE_OVERHEAD;
  }

  /** The heap that the record of the changes holds; 0 only if there are none. */
  long changedBytes() {
    return changedBytes + recent.heldBytes();
  }

  /** Whether a database should store the changes now, because more would make a long commit. */
  boolean hasManyChangedKeys() {
    // Expiry changes many keys in little time. New keys come with commands, which share their pages
    // only in a longer transaction.
    return changedKeys - newKeys >= TickBudget.KEYS || newKeys >= 8 * TickBudget.KEYS;
  }

  /** Whether keys that are only in a database have so many changes that a batch must not wait. */
  boolean mustCommitKeys() {
    return storedKeys != null && changedKeys >= 64 * TickBudget.KEYS;
  }

  private void forgetChanges() {
    changed = new ArrayList<>();
    removals.clear();
    changedBytes = 0;
    changedKeys = 0;
    newKeys = 0;
  }

  byte @Nullable [] storedHeader() {
    return storedHeader;
  }

  /**
   * The rows changed since the last call, header included; null stands for a deleted one. A row
   * that was added and removed in between, as most results are, is left out.
   */
  NavigableMap<byte[], byte @Nullable []> takeChanges() {
    recent.flush();
    NavigableMap<byte[], byte @Nullable []> changes = new TreeMap<>(Arrays::compareUnsigned);
    if (!changed.isEmpty()) {
      // A key's first change shows whether the database has its row.
      Map<byte[], Boolean> isStored = new TreeMap<>(SessionRows::compare);
      for (int i = 0; i < changed.size(); i++) {
        if (Boolean.FALSE.equals(isStored.putIfAbsent(changed.get(i), removals.get(i)))
            && removals.get(i)) {
          isStored.remove(changed.get(i));
        }
      }
      isStored.keySet().forEach(key -> changes.put(key, rows.get(key)));
      discardChanges();
      changes.put(HEADER, storedHeader);
    }
    if (storedKeys == null && database != null && allowsStoredKeys()) {
      storedKeys = moveKeysTo(new StoredKeys(database));
    }
    if (storedKeys != null) {
      storedKeys.takeChanges(changes);
    }
    return changes;
  }

  private StoredKeys moveKeysTo(StoredKeys stored) {
    for (byte kind : new byte[] {KEY, EXPIRED_KEY}) {
      Map<Long, List<byte[]>> byTime = new TreeMap<>();
      for (byte[] key : stampedUntil(kind, nowMillis)) {
        long millis = longAt(Objects.requireNonNull(rows.get(key)), 0);
        byTime.computeIfAbsent(millis, time -> new ArrayList<>()).add(key);
      }
      for (List<byte[]> keys : byTime.values()) {
        keys.forEach(key -> stored.adopt(key, Objects.requireNonNull(remove(key))));
        forgetChanges(); // the rows stay in the database
      }
    }
    return stored;
  }

  /** As {@link #takeChanges}, for a machine that stores whole snapshots. */
  void discardChanges() {
    if (!changed.isEmpty()) {
      forgetChanges();
      storedHeader = headerWithoutRecent();
    }
  }

  /**
   * All rows but the {@link #storedHeader}, which it brings up to date. Call it between batches.
   */
  Snapshot view() {
    recent.flush();
    discardChanges();
    return rows.view();
  }

  /** The number of rows, without the header and the recent ones. */
  int size() {
    return rows.size() + stored(KEY).rows + stored(EXPIRED_KEY).rows;
  }

  /** The header of the rows as they are now. */
  byte[] header() {
    recent.flush();
    return headerWithoutRecent();
  }

  private byte[] headerWithoutRecent() {
    return Encoding.bytes(
        out -> {
          out.writeByte(VERSION);
          limits.write(out);
          out.writeLong(nowMillis);
          out.writeLong(lastSession);
          out.writeLong(expiredKeyIndex);
          out.writeInt(size());
          out.writeLong(checksum + stored(KEY).checksum + stored(EXPIRED_KEY).checksum);
          if (keyHorizon != NO_HORIZON) {
            out.writeLong(keyHorizon);
          }
        });
  }
}
