// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The whole store at one moment, with its past back to the last compaction. Immutable: to keep it
 * is to have a snapshot.
 *
 * <p>Methods that take a revision want one from {@link #compactRevision} to {@link #revision};
 * checking it is the caller's business.
 */
public final class State {
  /** The first revision of a store in which nothing was ever written. */
  public static final long FIRST_REVISION = 1;

  /**
   * Finding a key's past version in the tree costs about as much as reading this many writes from
   * the log.
   */
  private static final int WRITES_PER_SCANNED_KEY = 4;

  static final State EMPTY =
      new State(KeyTree.EMPTY, FIRST_REVISION, 0, RevisionLog.EMPTY, /* footprint= */ 0);

  private final KeyTree tree;
  private final long revision;
  private final long compactRevision;
  private final RevisionLog log;
  private final long footprint;
  private final long freedBytes;

  State(KeyTree tree, long revision, long compactRevision, RevisionLog log, long footprint) {
    this(tree, revision, compactRevision, log, footprint, 0);
  }

  State(
      KeyTree tree,
      long revision,
      long compactRevision,
      RevisionLog log,
      long footprint,
      long freedBytes) {
    this.freedBytes = freedBytes;
    this.tree = tree;
    this.revision = revision;
    this.compactRevision = compactRevision;
    this.log = log;
    this.footprint = footprint;
  }

  /** The revision of the last write. */
  public long revision() {
    return revision;
  }

  /** The oldest revision that can be read, 0 if nothing was ever compacted. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Every write from the compact revision on, in order. */
  public RevisionLog log() {
    return log;
  }

  /** What the data is taken to occupy, in bytes. */
  public long footprint() {
    return footprint;
  }

  /** At most how many bytes this state keeps reachable that a later one has freed. */
  public long bytesFreedBy(State later) {
    long freed = later.freedBytes - freedBytes;
    // The count starts again when a snapshot is restored.
    return freed < 0 ? footprint : Math.min(footprint, freed);
  }

  /** How many keys there are. */
  public long keyCount() {
    return tree.countLive(new KeyRange(new byte[0], null));
  }

  /** The key as it was at {@code revision}, null if it did not exist. */
  public KeyVersion get(byte[] key, long revision) {
    History history = tree.get(key);
    return history == null ? null : live(history, revision);
  }

  /** Shows the keys that existed at {@code revision}, in order, until the visitor returns false. */
  public void scan(KeyRange range, long revision, Predicate<KeyVersion> visitor) {
    if (revision == this.revision) {
      tree.scanLive(range, history -> visitor.test(history.newest()));
      return;
    }
    tree.scan(
        range,
        history -> {
          KeyVersion version = live(history, revision);
          return version == null || visitor.test(version);
        });
  }

  /** The end of a range that has its last {@code count} current keys, which is at least 1. */
  public KeyRange tail(KeyRange range, long count) {
    return tree.tail(range, count);
  }

  /**
   * Finds the writes to a range in the histories of its keys, without reading the log.
   *
   * @param from the first revision, which must be above the compact revision
   * @param found receives the writes in the order of the log
   * @return how many keys and versions it visited. If that exceeds {@code maxSteps}, the search was
   *     abandoned and {@code found} is incomplete
   */
  public int findWrites(KeyRange range, long from, int maxSteps, List<KeyVersion> found) {
    int[] steps = {0};
    tree.scan(
        range,
        history -> {
          History cell = history;
          while (++steps[0] <= maxSteps && cell != null && cell.newest().modRevision() >= from) {
            found.add(cell.newest());
            cell = cell.older();
          }
          return steps[0] <= maxSteps;
        });
    if (steps[0] <= maxSteps) {
      found.sort(StateCodec.LOG_ORDER);
    }
    return steps[0];
  }

  /**
   * How many keys of the range existed at {@code revision}. Looks at the writes since then or at
   * the keys of the range, whichever is cheaper.
   */
  public long count(KeyRange range, long revision) {
    long count = tree.countLive(range);
    if (revision == this.revision) {
      return count;
    }
    int firstLater = log.positionOf(revision + 1);
    if (!isLogCurrent() || log.size() - firstLater > count * WRITES_PER_SCANNED_KEY) {
      return countByScan(range, revision);
    }
    for (int i = firstLater; i < log.size(); i++) {
      KeyVersion write = log.get(i);
      boolean isCreation = write.version() == 1;
      if ((isCreation || write.isTombstone()) && range.contains(write.key())) {
        count += isCreation ? -1 : 1;
      }
    }
    return count;
  }

  /** The log of a {@link Writer#view} lacks the writes of the running batch. */
  private boolean isLogCurrent() {
    return log.size() > 0 && log.get(log.size() - 1).modRevision() == revision;
  }

  private long countByScan(KeyRange range, long revision) {
    long[] count = new long[1];
    scan(
        range,
        revision,
        version -> {
          count[0]++;
          return true;
        });
    return count[0];
  }

  /**
   * A hash of everything that can be read at revisions up to this one: equal on members that agree,
   * whatever they have cleaned away so far. Reads the whole store.
   */
  public int hash(long revision) {
    CRC32C crc = new CRC32C();
    try (DataOutputStream out =
        new DataOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), crc))) {
      StateCodec.writeKeys(this, revision, out);
    } catch (IOException e) {
      throw new UncheckedIOException("nothing was written anywhere", e);
    }
    return (int) crc.getValue();
  }

  /**
   * The same keys at a later revision, compacted there. For {@link #writeTo}, which leaves the
   * compacted versions out.
   */
  public State compactedAt(long laterRevision) {
    return new State(tree, laterRevision, laterRevision, RevisionLog.EMPTY, footprint);
  }

  /** Writes all of it, so that {@link Store#restore} makes an equal state of it. */
  public void writeTo(DataOutputStream out) throws IOException {
    StateCodec.write(this, out);
  }

  KeyTree tree() {
    return tree;
  }

  private static KeyVersion live(History history, long revision) {
    KeyVersion version = history.at(revision);
    return version == null || version.isTombstone() ? null : version;
  }
}
