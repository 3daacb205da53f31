// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.Checkpoint;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Makes checkpoints of an open database, to which nothing is written meanwhile. */
@NullMarked
final class RocksCheckpoints {
  private RocksCheckpoints() {}

  /** Creates {@code target}, with hard links to the table files if the file system has them. */
  static void create(RocksDB db, Path directory, Path target) throws IOException, RocksDBException {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(RocksNative.nameOf(target));
    } catch (RocksDBException e) {
      // RocksDB itself copies only after ENOTSUP or EXDEV. FAT and many FUSE file systems refuse a
      // link with EPERM or ENOSYS. These words are RocksDB's own, and so are never translated.
      if (!String.valueOf(e.getMessage()).matches("(?s).*(while link file|Failed to link).*")) {
        throw e;
      }
      copy(db, directory, target);
    }
  }

  /** The same without links. */
  static void copy(RocksDB db, Path directory, Path target) throws IOException, RocksDBException {
    Files.createDirectory(target);
    try (FlushOptions wait = new FlushOptions()) {
      db.flush(wait.setWaitForFlush(true));
    }
    // A compaction would delete listed files, and add others to the manifest.
    db.pauseBackgroundWork();
    try {
      for (String path : db.getLiveFiles(/* flushMemtable= */ false).files) {
        String name = path.substring(1); // after a slash
        Files.copy(directory.resolve(name), target.resolve(name));
      }
    } finally {
      db.continueBackgroundWork();
    }
  }
}
