// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** File systems without hard links, and systems whose messages are not in English. */
class RocksFilesTest {
  @TempDir private Path root;

  @Test
  void anInstallCopiesWhereThereAreNoHardLinks() throws IOException {
    try (FileSystem zip =
        FileSystems.newFileSystem(root.resolve("a.zip"), Map.of("create", true))) {
      Path checkpoint = Files.createDirectory(zip.getPath("checkpoint"));
      Path database = Files.createDirectory(zip.getPath("db"));
      Files.writeString(checkpoint.resolve("CURRENT"), "MANIFEST-000005");
      Files.writeString(checkpoint.resolve("000008.sst"), "rows");

      RocksFiles.replace(database, checkpoint);

      assertThat(Files.readString(database.resolve("000008.sst"))).isEqualTo("rows");
    }
  }

  @Test
  void aCopiedCheckpointHasTheUnflushedWritesAndNoLaterOnes() throws Exception {
    RocksNative.load(null);
    Path directory = root.resolve("db");
    Path checkpoint = root.resolve("checkpoint");
    byte[] key = {1};
    try (RocksDB db = RocksDB.open(directory.toString())) {
      db.put(key, new byte[] {7});
      RocksCheckpoints.copy(db, directory, checkpoint);
      db.put(key, new byte[] {8});
      db.compactRange();
    }

    RocksFiles.verify(checkpoint, key);
    try (RocksDB copy = RocksDB.openReadOnly(checkpoint.toString())) {
      assertThat(copy.get(key)).containsExactly(7);
    }
  }

  private IOException classify(Status.Code code, String text) {
    return RocksFailures.classify(
        root, new RocksDBException(text, new Status(code, Status.SubCode.None, text)));
  }

  @Test
  void aFileThatDoesNotOpenIsCorruptionOnlyIfItIsMissing() throws IOException {
    String manifest =
        "While opening a file for sequentially reading: %s: unbekannt"
            .formatted(root.resolve("MANIFEST-000005"));
    String table =
        "IO error: While open a file for random read: %s: unbekannt The file %s may be corrupted."
            .formatted(root.resolve("000008.sst"), root.resolve("MANIFEST-000005"));
    assertThat(classify(Status.Code.IOError, manifest)).isInstanceOf(CorruptDataException.class);

    Files.createFile(root.resolve("MANIFEST-000005"));
    assertThat(classify(Status.Code.IOError, manifest))
        .isInstanceOf(TransientStorageException.class);
    assertThat(classify(Status.Code.Corruption, table)).isInstanceOf(CorruptDataException.class);

    Files.createFile(root.resolve("000008.sst"));
    assertThat(classify(Status.Code.Corruption, table))
        .isInstanceOf(TransientStorageException.class);
  }
}
