// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.RocksDB;
import org.rocksdb.TableProperties;

class SafeOptionsTest {
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void tablesHaveAFormatThatPreview14Reads(
      boolean hasOldFiles, boolean hasOwnConfig, @TempDir Path directory) throws Exception {
    RocksNative.load(null);
    try (SafeOptions options = new SafeOptions()) {
      options.mayHaveUnsafeFiles = hasOldFiles;
      options.setDefaults();
      if (hasOwnConfig) {
        options.setTableFormatConfig(new BlockBasedTableConfig().setFormatVersion(7));
      }
      try (RocksDB db = RocksDB.open(options.setCreateIfMissing(true), directory.toString())) {
        db.put(new byte[] {1}, new byte[] {2});
        db.compactRange();

        assertThat(db.getPropertiesOfAllTables().values())
            .extracting(TableProperties::getFormatVersion)
            .containsExactly(6L);
      }
    }
  }
}
