// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import java.nio.ByteBuffer;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;

/**
 * A B-tree page in SQLite's file format. It has a header, a pointer of two bytes to each cell, an
 * unused part, and then the cells.
 */
@NullMarked
final class SqlitePage {
  private final ByteBuffer bytes;
  private final int header;
  private final boolean isLeaf;
  private final boolean isInterior;
  private final int pointers;

  SqlitePage(byte[] page, long number) {
    bytes = ByteBuffer.wrap(page);
    header = number == 1 ? 100 : 0; // The file's own header comes first.
    // Indexes have the types 10 and 2, and tables 13 and 5.
    isLeaf = page[header] == 10 || page[header] == 13;
    isInterior = page[header] == 2 || page[header] == 5;
    pointers = header + (isLeaf ? 8 : 12);
  }

  /** False if the header is corrupt. The other methods must not be called then. */
  boolean isTreePage() {
    return (isLeaf || isInterior) && unusedStart() <= unusedEnd() && unusedEnd() <= bytes.limit();
  }

  int unusedStart() {
    return pointers + 2 * bytes.getChar(header + 3);
  }

  int unusedEnd() {
    int firstCell = bytes.getChar(header + 5);
    return firstCell == 0 ? 65_536 : firstCell;
  }

  /** Pushes the leftmost child last, which usually lets the caller read the file in order. */
  void pushChildren(Deque<Long> stack) {
    if (isInterior) {
      stack.push(Integer.toUnsignedLong(bytes.getInt(header + 8)));
      for (int pointer = unusedStart() - 2; pointer >= pointers; pointer -= 2) {
        int cell = Math.min(bytes.getChar(pointer), bytes.limit() - Integer.BYTES);
        stack.push(Integer.toUnsignedLong(bytes.getInt(cell)));
      }
    }
  }
}
