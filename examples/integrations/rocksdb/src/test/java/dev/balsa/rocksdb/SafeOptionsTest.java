// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

class SafeOptionsTest {
  @Test
  void keyFiltersKeepTheBlockCacheOfTheManual(@TempDir Path directory) throws Exception {
    RocksNative.load(null);
    try (SafeOptions options = new SafeOptions()) {
      options.addKeyFilters();
      try (RocksDB db = RocksDB.open(options.setCreateIfMissing(true), directory.toString())) {
        assertThat(db.getLongProperty("rocksdb.block-cache-capacity")).isEqualTo(32 << 20);
      }
    }
  }
}
