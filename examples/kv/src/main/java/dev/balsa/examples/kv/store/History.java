// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

/**
 * The versions of one key, the newest first, as an immutable list.
 *
 * <p>The links are cells of their own and not a field of {@link KeyVersion}: the revision log holds
 * versions too, and would keep every older one alive through them. The oldest version needs no link
 * and ends the list itself, so a key with one version has no cell.
 *
 * <p>Half of the cells also have a shortcut over 3, 7, 15, ... versions (a skew-binary list), so
 * that a write takes constant time and finding a past version takes logarithmic time.
 */
abstract class History {
  /** This version before {@code older}, which is null if there is none. */
  static History of(KeyVersion newest, History older) {
    if (older == null) {
      return newest;
    }
    History next = older.shortcut();
    return next != null && next.span() == older.span()
        ? new ShortcutCell(newest, older, next.shortcut(), 1 + 2 * older.span())
        : new Cell(newest, older);
  }

  abstract KeyVersion newest();

  /** The rest, null if there is none. */
  abstract History older();

  /** The rest without the newest {@link #span} versions, null if there is none. */
  History shortcut() {
    return older();
  }

  int span() {
    return 1;
  }

  /** How many versions it has. Takes logarithmic time. */
  int size() {
    int size = 0;
    for (History cell = this; cell != null; cell = cell.shortcut()) {
      size += cell.span();
    }
    return size;
  }

  /** The version that was in force at {@code revision}: perhaps a tombstone, or null for none. */
  KeyVersion at(long revision) {
    History cell = this;
    while (cell != null && cell.newest().modRevision() > revision) {
      History far = cell.shortcut();
      cell = far != null && far.newest().modRevision() > revision ? far : cell.older();
    }
    return cell == null ? null : cell.newest();
  }

  /**
   * What a compaction at {@code revision} leaves of this history: everything newer, and the version
   * in force at that revision. A tombstone stays only if it was written at exactly that revision,
   * which can still be watched from.
   *
   * @return this very object if nothing goes, null if everything does
   */
  History compacted(long revision) {
    int newer = 0;
    History cell = this;
    while (cell != null && cell.newest().modRevision() > revision) {
      newer++;
      cell = cell.older();
    }
    if (cell == null) {
      return this;
    }
    boolean keep = !cell.newest().isTombstone() || cell.newest().modRevision() == revision;
    if (keep && cell.older() == null) {
      return this;
    }
    KeyVersion[] kept = new KeyVersion[newer];
    History source = this;
    for (int i = 0; i < newer; i++) {
      kept[i] = source.newest();
      source = source.older();
    }
    History result = keep ? cell.newest() : null;
    for (int i = newer - 1; i >= 0; i--) {
      result = of(kept[i], result);
    }
    return result;
  }

  /** What all versions occupy, in bytes. */
  long totalFootprint() {
    long bytes = 0;
    for (History cell = this; cell != null; cell = cell.older()) {
      bytes += cell.newest().footprint();
    }
    return bytes;
  }

  private static class Cell extends History {
    private final KeyVersion newest;
    private final History older;

    Cell(KeyVersion newest, History older) {
      this.newest = newest;
      this.older = older;
    }

    @Override
    KeyVersion newest() {
      return newest;
    }

    @Override
    History older() {
      return older;
    }
  }

  private static final class ShortcutCell extends Cell {
    private final History shortcut;
    private final int span;

    ShortcutCell(KeyVersion newest, History older, History shortcut, int span) {
      super(newest, older);
      this.shortcut = shortcut;
      this.span = span;
    }

    @Override
    History shortcut() {
      return shortcut;
    }

    @Override
    int span() {
      return span;
    }
  }
}
