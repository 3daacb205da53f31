// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The sorted rows of a session table, in pages. A snapshot shares the pages, and a later write
 * copies only the page that it changes. Commands so do not wait for a copy of the whole table.
 *
 * <p><b>Threads.</b> The one that applies commands. Any thread may read the result of {@link
 * #share}.
 */
@NullMarked
public final class PagedRows {
  private static final int MAX_PAGE_ROWS = 256;
  private static final byte[] LOWEST_KEY = {};

  private final Comparator<byte[]> order;

  /** By a lower bound of their keys. No page is empty. */
  private final NavigableMap<byte[], Page> pages;

  private int size;

  private static final class Page {
    NavigableMap<byte[], byte[]> rows;
    boolean isShared;

    Page(NavigableMap<byte[], byte[]> rows) {
      this.rows = rows;
    }

    NavigableMap<byte[], byte[]> writable() {
      // Another thread may be writing a snapshot, which must not see later commands.
      if (isShared) {
        rows = new TreeMap<>(rows);
        isShared = false;
      }
      return rows;
    }
  }

  /** The empty key must be the lowest in {@code order}. */
  public PagedRows(Comparator<byte[]> order) {
    this.order = order;
    this.pages = new TreeMap<>(order);
  }

  public int size() {
    return size;
  }

  public byte @Nullable [] get(byte[] key) {
    Map.Entry<byte[], Page> page = pages.floorEntry(key);
    return page == null ? null : page.getValue().rows.get(key);
  }

  /** Returns the previous value, or null. */
  public byte @Nullable [] put(byte[] key, byte[] value) {
    Map.Entry<byte[], Page> found = pages.floorEntry(key);
    Page page = found == null ? addPage(LOWEST_KEY, new TreeMap<>(order)) : found.getValue();
    byte[] old = page.writable().put(key, value);
    size += old == null ? 1 : 0;
    if (page.rows.size() > MAX_PAGE_ROWS) {
      split(page);
    }
    return old;
  }

  private Page addPage(byte[] bound, NavigableMap<byte[], byte[]> rows) {
    Page page = new Page(rows);
    pages.put(bound, page);
    return page;
  }

  private void split(Page page) {
    byte[] middle = new ArrayList<>(page.rows.keySet()).get(MAX_PAGE_ROWS / 2);
    SortedMap<byte[], byte[]> upper = page.rows.tailMap(middle);
    addPage(middle, new TreeMap<>(upper));
    upper.clear();
  }

  /** Returns the previous value, or null. */
  public byte @Nullable [] remove(byte[] key) {
    Map.Entry<byte[], Page> page = pages.floorEntry(key);
    if (page == null) {
      return null;
    }
    byte[] old = page.getValue().writable().remove(key);
    size -= old == null ? 0 : 1;
    if (page.getValue().rows.isEmpty()) {
      pages.remove(page.getKey());
    }
    return old;
  }

  /** The lowest key; null if there is no row. */
  public byte @Nullable [] firstKey() {
    Map.Entry<byte[], Page> page = pages.firstEntry();
    return page == null ? null : page.getValue().rows.firstKey();
  }

  /** The highest key that is not above {@code key}; null if there is none. */
  public byte @Nullable [] floorKey(byte[] key) {
    for (var page = pages.floorEntry(key); page != null; page = pages.lowerEntry(page.getKey())) {
      byte[] found = page.getValue().rows.floorKey(key);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  /** The keys from {@code first} to {@code last}, inclusive, of the rows that pass the filter. */
  public List<byte[]> keys(byte[] first, byte[] last, BiPredicate<byte[], byte[]> filter) {
    List<byte[]> keys = new ArrayList<>();
    byte[] bound = Objects.requireNonNullElse(pages.floorKey(first), first);
    for (Page page : pages.subMap(bound, true, last, true).values()) {
      for (var row : page.rows.subMap(first, true, last, true).entrySet()) {
        if (filter.test(row.getKey(), row.getValue())) {
          keys.add(row.getKey());
        }
      }
    }
    return keys;
  }

  /** All pages in order. Later writes do not change them, and the caller must not. */
  public List<Map<byte[], byte[]>> share() {
    List<Map<byte[], byte[]>> shared = new ArrayList<>(pages.size());
    for (Page page : pages.values()) {
      page.isShared = true;
      shared.add(page.rows);
    }
    return shared;
  }
}
