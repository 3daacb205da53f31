// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/** The service of these tests: a command adds to a total, and returns the new total. */
interface Total extends StateMachine<Applied<Long>> {
  long total();

  final class InMemory extends SumMachine implements Total {
    long skippedIndex;

    @Override
    protected boolean skipsUndecodable(long index) {
      return index == skippedIndex;
    }
  }

  record Contents(long index, long total, Map<String, String> rows) {}

  /** Keeps its database in one file. What was committed and not flushed is lost in a crash. */
  class Durable extends TypedDurableStateMachine<Long, Long> implements Total {
    static final Codec<Contents> CONTENTS = Codec.of(Contents.class);
    private static final HexFormat HEX = HexFormat.of();

    final Path file;
    Contents committed = new Contents(0, 0, Map.of());
    int commits;
    boolean looksUpKeys;
    int rowsRead;
    long total;
    Map<String, String> rows = new TreeMap<>();

    Durable(Path file) {
      super(Codec.LONG, Codec.LONG);
      this.file = file;
    }

    @Override
    public long total() {
      return committed.total();
    }

    @Override
    protected long openDatabase(MachineContext context) throws IOException {
      if (Files.exists(file)) {
        load(file);
      }
      return committed.index();
    }

    private void load(Path from) throws IOException {
      committed = CONTENTS.decode(Files.readAllBytes(from));
      total = committed.total();
      rows = new TreeMap<>(committed.rows());
    }

    @Override
    protected Long apply(Long amount, long index) {
      total += amount;
      return total;
    }

    @Override
    protected void putSessionRow(byte[] key, byte[] value) {
      rows.put(HEX.formatHex(key), HEX.formatHex(value));
    }

    @Override
    protected void deleteSessionRow(byte[] key) {
      rows.remove(HEX.formatHex(key));
    }

    @Override
    protected void readSessionRows(BiConsumer<byte[], byte[]> to) {
      rowsRead += committed.rows().size();
      committed.rows().forEach((key, value) -> to.accept(HEX.parseHex(key), HEX.parseHex(value)));
    }

    @Override
    protected SessionLookup sessionLookup() {
      if (!looksUpKeys) {
        return null;
      }
      return new SessionLookup() {
        @Override
        public byte[] get(byte[] key) {
          rowsRead++;
          String value = committed.rows().get(HEX.formatHex(key));
          return value == null ? null : HEX.parseHex(value);
        }

        @Override
        public void read(byte[] first, byte[] end, BiConsumer<byte[], byte[]> to) {
          var range =
              new TreeMap<>(committed.rows()).subMap(HEX.formatHex(first), HEX.formatHex(end));
          rowsRead += range.size();
          range.forEach((key, value) -> to.accept(HEX.parseHex(key), HEX.parseHex(value)));
        }
      };
    }

    @Override
    protected void commit(long index) {
      commits++;
      committed = new Contents(index, total, new TreeMap<>(rows));
    }

    @Override
    public CompletionStage<Long> flush() {
      try {
        Files.write(file, CONTENTS.encode(committed));
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
      return CompletableFuture.completedFuture(committed.index());
    }

    @Override
    public Checkpoint checkpoint(Path directory) throws IOException {
      Files.write(Files.createDirectories(directory).resolve("db"), CONTENTS.encode(committed));
      return Checkpoint.COMPLETE;
    }

    @Override
    protected void installDatabase(Path directory, long index) throws IOException {
      load(directory.resolve("db"));
      commit(index);
      Files.write(file, CONTENTS.encode(committed));
    }

    @Override
    public void close() {}
  }

  /** Succeeds a machine on the heap. */
  class Importing extends Durable {
    Importing(Path file) {
      super(file);
    }

    @Override
    protected void importDatabase(DataInputStream state, Map<byte[], byte[]> sessions, long index)
        throws IOException {
      total = Codec.LONG.read(state);
      rows.clear();
      sessions.forEach(this::putSessionRow);
      commit(index);
      Files.write(file, CONTENTS.encode(committed));
    }
  }
}
