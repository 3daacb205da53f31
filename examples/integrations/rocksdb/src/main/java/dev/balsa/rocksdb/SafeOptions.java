// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.AbstractCompactionFilter;
import org.rocksdb.AbstractCompactionFilterFactory;
import org.rocksdb.AbstractComparator;
import org.rocksdb.AbstractSlice;
import org.rocksdb.AbstractWalFilter;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.Cache;
import org.rocksdb.ChecksumType;
import org.rocksdb.CompactionStyle;
import org.rocksdb.DbPath;
import org.rocksdb.Env;
import org.rocksdb.HashLinkedListMemTableConfig;
import org.rocksdb.HashSkipListMemTableConfig;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.MemTableConfig;
import org.rocksdb.Options;
import org.rocksdb.RocksMemEnv;
import org.rocksdb.TableFormatConfig;
import org.rocksdb.WALRecoveryMode;

/**
 * The options that {@link RocksMachine#configure} fills in, without those that could lose data or
 * make replicas differ. Setters are intercepted where RocksDB offers no way to read or undo them.
 *
 * <p><b>Threads.</b> The one that opens the database.
 */
@NullMarked
final class SafeOptions extends Options {
  private static final String ORDER = "scans and sessions need unsigned byte order";
  private static final String OUTSIDE =
      "installs replace only the files in the machine's directory";
  private static final String FILTER = "it changes data at another time on each replica";

  /** The options that were left out, each with the reason. */
  final List<String> ignored = new ArrayList<>();

  /** The unsafe options that were set anyway, because existing files need them. */
  final List<String> kept = new ArrayList<>();

  /** Whether the files may have been written with any options, by an earlier release. */
  boolean mayHaveUnsafeFiles;

  /** Whether a comparator or table format was kept, so that keys cannot be sought in order. */
  boolean hasForeignFormat;

  private boolean ignore(boolean isUnsafe, String option, String why) {
    if (isUnsafe) {
      ignored.add(option + " (" + why + ")");
    }
    return isUnsafe;
  }

  /** For an option without which files that were written with it cannot be read. */
  private boolean keep(String option, String why) {
    (mayHaveUnsafeFiles ? kept : ignored).add(option + " (" + why + ")");
    return mayHaveUnsafeFiles;
  }

  private boolean keepFormat(String option, String why) {
    hasForeignFormat |= mayHaveUnsafeFiles;
    return keep(option, why);
  }

  @Override
  public Options setComparator(BuiltinComparator comparator) {
    return comparator == BuiltinComparator.BYTEWISE_COMPARATOR || keepFormat("setComparator", ORDER)
        ? super.setComparator(comparator)
        : this;
  }

  @Override
  public Options setComparator(AbstractComparator comparator) {
    return keepFormat("setComparator", ORDER) ? super.setComparator(comparator) : this;
  }

  @Override
  public Options setTableFormatConfig(TableFormatConfig config) {
    if (!(config instanceof BlockBasedTableConfig blocks)) {
      String why = "only block-based tables have checksums and ordered scans";
      return keepFormat("setTableFormatConfig", why) ? super.setTableFormatConfig(config) : this;
    }
    // The config may be shared with other machines, which must find it as it was.
    synchronized (blocks) {
      ChecksumType checksum = blocks.checksumType();
      IndexType index = blocks.indexType();
      if (ignore(checksum == ChecksumType.kNoChecksum, "kNoChecksum", "corruption would spread")) {
        blocks.setChecksumType(ChecksumType.kCRC32c);
      }
      if (ignore(index == IndexType.kHashSearch, "kHashSearch", "it can miss short keys")) {
        blocks.setIndexType(IndexType.kBinarySearch);
      }
      // Old files may have a comparator that takes different bytes for equal, as no filter does.
      if (blocks.filterPolicy() == null && !mayHaveUnsafeFiles) {
        try (BloomFilter filter = new BloomFilter(/* bitsPerKey= */ 10)) {
          super.setTableFormatConfig(blocks.setFilterPolicy(filter)); // which shares the filter
        } finally {
          blocks.setFilterPolicy(null);
        }
      } else {
        super.setTableFormatConfig(blocks);
      }
      blocks.setChecksumType(checksum).setIndexType(index);
    }
    return this;
  }

  /**
   * Each command with a key looks up a row that does not exist, which a filter answers at once.
   * Call this before the application's own settings, so that those prevail.
   */
  void addKeyFilters() {
    if (!mayHaveUnsafeFiles) {
      // RocksDB's default, which a table config would otherwise reduce to 8 MiB.
      try (Cache cache = new LRUCache(32 << 20)) {
        setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(cache)); // which shares it
      }
      setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(0.02);
    }
  }

  @Override
  public Options setMemTableConfig(MemTableConfig config) {
    boolean isHashed =
        config instanceof HashSkipListMemTableConfig
            || config instanceof HashLinkedListMemTableConfig;
    return ignore(isHashed, "setMemTableConfig", "a hashed memtable can miss short keys")
        ? this
        : super.setMemTableConfig(config);
  }

  @Override
  public Options setCompactionFilter(AbstractCompactionFilter<? extends AbstractSlice<?>> filter) {
    ignore(true, "setCompactionFilter", FILTER + "; delete keys in onTime");
    return this;
  }

  @Override
  public Options setCompactionFilterFactory(
      AbstractCompactionFilterFactory<? extends AbstractCompactionFilter<?>> factory) {
    ignore(true, "setCompactionFilterFactory", FILTER + "; delete keys in onTime");
    return this;
  }

  @Override
  public Options setWalFilter(AbstractWalFilter filter) {
    ignore(true, "setWalFilter", FILTER);
    return this;
  }

  @Override
  public Options setEnv(Env env) {
    return ignore(env instanceof RocksMemEnv, "setEnv", "a flush to memory is not durable")
        ? this
        : super.setEnv(env);
  }

  @Override
  public Options setWalDir(String directory) {
    return directory.isEmpty() || keep("setWalDir", OUTSIDE) ? super.setWalDir(directory) : this;
  }

  @Override
  public Options setDbPaths(Collection<DbPath> paths) {
    return paths.isEmpty() || keep("setDbPaths", OUTSIDE) ? super.setDbPaths(paths) : this;
  }

  @Override
  public Options setCfPaths(Collection<DbPath> paths) {
    return paths.isEmpty() || keep("setCfPaths", OUTSIDE) ? super.setCfPaths(paths) : this;
  }

  /** Resets the unsafe options that can be read back. Called after {@code configure}. */
  void resetUnsafe() {
    if (ignore(
        compactionStyle() == CompactionStyle.FIFO,
        "setCompactionStyle",
        "FIFO deletes data by size or age; delete keys in onTime")) {
      setCompactionStyle(CompactionStyle.LEVEL);
    }
    if (ignore(!paranoidChecks(), "setParanoidChecks", "writes would go on after lost ones")) {
      setParanoidChecks(true);
    }
    String gaps = "it can recover a state with gaps below its index";
    if (ignore(
        walRecoveryMode() == WALRecoveryMode.SkipAnyCorruptedRecords, "setWalRecoveryMode", gaps)) {
      setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery);
    }
    if (ignore(bestEffortsRecovery(), "setBestEffortsRecovery", gaps)) {
      setBestEffortsRecovery(false);
    }
    if (ignore(inplaceUpdateSupport(), "setInplaceUpdateSupport", "state checks need snapshots")) {
      setInplaceUpdateSupport(false);
    }
    if (ignore(allowMmapWrites(), "setAllowMmapWrites", "the WAL could not be synced")) {
      setAllowMmapWrites(false);
    }
    if (ignore(errorIfExists(), "setErrorIfExists", "no restart or install would succeed")) {
      setErrorIfExists(false);
    }
  }
}
