// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.NullMarked;

/** Receives the files of one group's part, in ascending order of their names. */
@NullMarked
@FunctionalInterface
public interface FileSink {
  /** Drops every file. */
  FileSink NONE = (name, size, data) -> {};

  /**
   * Takes one file.
   *
   * @param name a relative path with '/' as the separator
   * @param size in bytes
   * @param data valid until this returns; need not be read to its end, and must not be closed
   */
  void accept(String name, long size, InputStream data) throws IOException;
}
