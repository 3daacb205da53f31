// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.sim;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Bytes in pages. A page is a part of an array that never changes, as a rule of the very one that
 * was written: cache, disk and all copies of them share it.
 *
 * <p>Invariant: what lies beyond {@code size} is zero.
 */
final class Pages {
  private static final int PAGE_BYTES = 512;
  private static final byte[] ZEROS = new byte[PAGE_BYTES];

  /** In which array each page is; null stands for zeros. */
  private byte[][] arrays = {};

  /** Where in its array each page begins. */
  private int[] begins = {};

  /** Whether a copy has these two tables as well: then they must not change. */
  private boolean isShared;

  private int size;

  int size() {
    return size;
  }

  Pages copy() {
    Pages copy = new Pages();
    copy.arrays = arrays;
    copy.begins = begins;
    copy.size = size;
    copy.isShared = true;
    isShared = true;
    return copy;
  }

  byte[] toArray() {
    byte[] all = new byte[size];
    read(ByteBuffer.wrap(all), 0, size);
    return all;
  }

  /** Reads so many bytes; there must be as many, and room for them. */
  void read(ByteBuffer target, int position, int length) {
    int end = position + length;
    for (int at = position; at < end; ) {
      int page = at / PAGE_BYTES;
      int count = Math.min(endOfRun(page, end), end) - at;
      if (arrays[page] == null) {
        target.put(ZEROS, 0, count);
      } else {
        target.put(arrays[page], begins[page] + at % PAGE_BYTES, count);
      }
      at += count;
    }
  }

  /**
   * Where the pages end that follow each other in the array of this one; not far beyond a limit.
   */
  private int endOfRun(int page, int limit) {
    int next = page + 1;
    while (next * PAGE_BYTES < limit
        && arrays[page] != null
        && arrays[next] == arrays[page]
        && begins[next] == begins[next - 1] + PAGE_BYTES) {
      next++;
    }
    return next * PAGE_BYTES;
  }

  /** Writes a part of {@code bytes}, which nobody may change afterwards. */
  void write(byte[] bytes, int from, int position, int length) {
    own(position + length);
    for (int done = 0; done < length; ) {
      int page = (position + done) / PAGE_BYTES;
      int offset = (position + done) % PAGE_BYTES;
      int count = Math.min(PAGE_BYTES - offset, length - done);
      if (count == PAGE_BYTES) {
        arrays[page] = bytes;
        begins[page] = from + done;
      } else {
        System.arraycopy(bytes, from + done, renew(page), offset, count);
      }
      done += count;
    }
    size = Math.max(size, position + length);
  }

  private static int pagesFor(int bytes) {
    return (bytes + PAGE_BYTES - 1) / PAGE_BYTES;
  }

  /** Sees to it that the tables may be changed, and are long enough for so many bytes. */
  private void own(int bytes) {
    boolean isShort = pagesFor(bytes) > arrays.length;
    if (isShort || isShared) {
      int length = isShort ? Math.max(pagesFor(bytes), 2 * arrays.length) : arrays.length;
      arrays = Arrays.copyOf(arrays, length);
      begins = Arrays.copyOf(begins, length);
      isShared = false;
    }
  }

  /** Gives a page an array that nobody else has yet, to be changed at once. */
  private byte[] renew(int page) {
    arrays[page] =
        arrays[page] == null
            ? new byte[PAGE_BYTES]
            : Arrays.copyOfRange(arrays[page], begins[page], begins[page] + PAGE_BYTES);
    begins[page] = 0;
    return arrays[page];
  }

  void truncate(int newSize) {
    if (newSize >= size) {
      return;
    }
    own(size);
    if (newSize % PAGE_BYTES > 0) {
      Arrays.fill(renew(newSize / PAGE_BYTES), newSize % PAGE_BYTES, PAGE_BYTES, (byte) 0);
    }
    Arrays.fill(arrays, pagesFor(newSize), arrays.length, null);
    size = newSize;
  }

  /** As far as there are bytes. */
  void zero(int position, int length) {
    if (position < size) {
      write(new byte[length], 0, position, Math.min(length, size - position));
    }
  }

  void flipBit(long bit) {
    int at = (int) (bit >> 3);
    if (at < size) {
      own(size);
      renew(at / PAGE_BYTES)[at % PAGE_BYTES] ^= (byte) (1 << (bit & 7));
    }
  }
}
