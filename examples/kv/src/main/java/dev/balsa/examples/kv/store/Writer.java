// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Changes a store, in transactions: what happens up to {@link #commit} becomes one revision.
 *
 * <p><b>Threads.</b> To be used only within {@link Store#write}.
 */
public final class Writer {
  private final KeyTree.Editor tree;
  private final Leases leases;
  private RevisionLog log;
  private long revision;
  private long compactRevision;
  private long footprint;
  private long freedBytes;

  /** How many writes the running transaction has made. */
  private int changes;

  /** Writes that are not in the log yet. */
  private final List<KeyVersion> unlogged = new ArrayList<>();

  private final Deque<Trim> trims = new ArrayDeque<>();

  Writer(State state, Leases leases) {
    this.leases = leases;
    tree = state.tree().edit();
    log = state.log();
    revision = state.revision();
    compactRevision = state.compactRevision();
    footprint = state.footprint();
  }

  /**
   * The revision at which the running transaction stands: the last one's before its first write,
   * its own from then on.
   */
  public long revision() {
    return changes == 0 ? revision : revision + 1;
  }

  public long compactRevision() {
    return compactRevision;
  }

  /**
   * What readers within the running transaction see, its own writes included. Valid until the next
   * change; its log is not up to date.
   */
  public State view() {
    return new State(tree.peek(), revision(), compactRevision, log, footprint);
  }

  /** The key as it is now, null if it does not exist. */
  public KeyVersion get(byte[] key) {
    History history = tree.get(key);
    return history == null || history.newest().isTombstone() ? null : history.newest();
  }

  /** The leases, to be read; they are changed here. */
  public Leases leases() {
    return leases;
  }

  /** Grants a lease, whose id must be new. */
  public void grant(Lease lease) {
    leases.add(lease);
  }

  /**
   * Has a lease last its whole time again.
   *
   * @return what it is now, null if there is none
   */
  public Lease renew(long id, long index) {
    Lease lease = leases.get(id);
    return lease == null ? null : updated(lease.renewed(index));
  }

  /** Notes that a lease has no more than this left. Returns what it is now. */
  public Lease shorten(Lease lease, long remainingSeconds) {
    return updated(lease.withRemaining(remainingSeconds));
  }

  private Lease updated(Lease lease) {
    leases.update(lease);
    return lease;
  }

  /** Ends a lease: its keys are deleted in the running transaction. */
  public void revoke(long id) {
    for (byte[] key : leases.keys(id)) {
      putTombstone(key);
    }
    leases.remove(id);
  }

  /** Writes a key. The arrays must not be changed afterwards. */
  public void put(byte[] key, byte[] value, long lease) {
    tree.update(key, history -> add(next(history, key, value, lease), history));
  }

  private KeyVersion next(History history, byte[] key, byte[] value, long lease) {
    long next = revision + 1;
    if (history == null) {
      return KeyVersion.of(key, value, next, next, changes, 1, lease);
    }
    KeyVersion old = history.newest();
    if (old.isTombstone()) {
      return KeyVersion.of(old.key(), value, next, next, changes, 1, lease);
    }
    return KeyVersion.of(
        old.key(), value, old.createRevision(), next, changes, old.version() + 1, lease);
  }

  /** Deletes the keys of a range. Returns what they were, in order. */
  public List<KeyVersion> delete(KeyRange range) {
    List<KeyVersion> deleted = new ArrayList<>();
    tree.peek().scanLive(range, history -> deleted.add(history.newest()));
    deleted.forEach(version -> putTombstone(version.key()));
    return deleted;
  }

  private void putTombstone(byte[] key) {
    tree.update(key, history -> add(KeyVersion.tombstone(key, revision + 1, changes), history));
  }

  private History add(KeyVersion version, History older) {
    long oldLease = older == null ? 0 : older.newest().lease();
    if (oldLease != version.lease()) {
      leases.move(version.key(), oldLease, version.lease());
    }
    unlogged.add(version);
    footprint += version.footprint();
    changes++;
    return History.of(version, older);
  }

  /** Ends the transaction. Returns the revision: a new one exactly if something was written. */
  public long commit() {
    revision = revision();
    changes = 0;
    return revision;
  }

  /**
   * Gives up everything that only revisions lower than this can see. Takes effect at once; the
   * space is freed by {@link Store#trim}.
   *
   * @param revision higher than the compact revision so far, at most the current one
   */
  public void compact(long revision) {
    if (revision <= compactRevision || revision > this.revision || changes != 0) {
      throw new IllegalArgumentException(
          "cannot compact at "
              + revision
              + ", between "
              + compactRevision
              + " and "
              + this.revision);
    }
    flushLog();
    trims.add(new Trim(log, log.positionOf(revision + 1)));
    compactRevision = revision;
    log = log.startingAt(revision);
  }

  private void flushLog() {
    log = log.append(unlogged);
    unlogged.clear();
  }

  /**
   * What there is after the last transaction. Only {@link Store} shows it to readers of the store.
   */
  public State publish() {
    if (changes != 0) {
      throw new IllegalStateException("a transaction is still open: it must be committed");
    }
    flushLog();
    return new State(tree.tree(), revision, compactRevision, log, footprint, freedBytes);
  }

  boolean trim(int maxWrites) {
    int budget = maxWrites;
    while (budget > 0 && !trims.isEmpty()) {
      Trim trim = trims.peek();
      budget -= trim.run(budget);
      if (trim.isDone()) {
        trims.remove();
      }
    }
    return !trims.isEmpty();
  }

  /**
   * The cleaning after one compaction. What can go are older versions of the keys written up to it;
   * so it walks the part of the log that the compaction has cut off.
   */
  private final class Trim {
    /** Copying this many versions of a key takes about as long as trimming a short history. */
    private static final int VERSIONS_PER_WRITE = 64;

    private final RevisionLog cut;
    private final int end;
    private int next;

    /** Keys that were seen to: one with a long history is walked once, not once for each write. */
    private final Set<ByteBuffer> done = new HashSet<>();

    Trim(RevisionLog cut, int end) {
      this.cut = cut;
      this.end = end;
    }

    boolean isDone() {
      return next == end;
    }

    int run(int maxWrites) {
      int spent = 0;
      for (; next < end && spent < maxWrites; next++) {
        byte[] key = cut.get(next).key();
        History history = done.contains(ByteBuffer.wrap(key)) ? null : tree.get(key);
        spent++;
        if (history != null) {
          // Writes wait for this step, so it must not copy the long histories of many keys.
          spent += history.size() / VERSIONS_PER_WRITE;
          trim(key, history);
        }
      }
      return spent;
    }

    private void trim(byte[] key, History history) {
      History left = history.compacted(compactRevision);
      // Only long histories are remembered: a set of all keys would be as large as the store.
      if (left != null && left.older() != null && left.older().older() != null) {
        done.add(ByteBuffer.wrap(key));
      }
      if (left == history) {
        return;
      }
      long freed = history.totalFootprint() - (left == null ? 0 : left.totalFootprint());
      footprint -= freed;
      freedBytes += freed;
      if (left == null) {
        tree.remove(key);
      } else {
        tree.update(key, same -> left);
      }
    }
  }
}
