// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.raft.service.Codec;
import dev.balsa.rocksdb.RocksMachine;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;

/** A RocksDB database of incompressible values, each of which follows from its key. */
@NullMarked
final class RandomValues extends RocksMachine<RandomValues.Write, Long> {
  static final int VALUE_BYTES = 4_000;
  static final Codec<Write> COMMANDS = Codec.of(Write.class);

  sealed interface Write {}

  /** Carries its value through the log. */
  @SuppressWarnings("ArrayRecordComponent") // only encoded and applied, never compared
  record Put(long key, byte[] value) implements Write {}

  /** Has each replica compute the values, which loads gigabytes in seconds. */
  record Generate(long firstKey, long count) implements Write {}

  RandomValues() {
    super(COMMANDS, Codec.LONG);
  }

  static byte[] valueOf(long key) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(key).nextBytes(value);
    return value;
  }

  @Override
  protected void configure(Options options) {
    super.configure(options);
    // A compaction replaces files, and a follower can reuse only those that the leader still has.
    options.setDisableAutoCompactions(true);
  }

  @Override
  protected Long apply(Write command, long index) throws RocksDBException {
    if (command instanceof Put put) {
      put(Codec.LONG.encode(put.key), put.value);
    } else if (command instanceof Generate generate) {
      for (long key = generate.firstKey; key < generate.firstKey + generate.count; key++) {
        put(Codec.LONG.encode(key), valueOf(key));
      }
    }
    return index;
  }

  boolean hasValueOf(long key) {
    return Arrays.equals(get(Codec.LONG.encode(key)), valueOf(key));
  }
}
