// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/**
 * {@link ServiceProgram}'s durable machine: it adds up amounts in one file. It never syncs, so it
 * survives SIGKILL but no power cut.
 */
public final class DurableTotal extends TypedDurableStateMachine<Amount, Long> {
  private static final String FILE = "total";
  private static final HexFormat HEX = HexFormat.of();
  private static final Codec<Database> CODEC = Codec.of(Database.class);

  /** The keys of the session rows are in hex. */
  record Database(String owner, long index, Amount total, Map<String, byte[]> rows) {}

  private Map<String, byte[]> rows = new TreeMap<>();
  private Amount total = Amount.ZERO;
  private long storedIndex;
  private MachineContext context;

  public DurableTotal() {
    super(Amount.CODEC, Codec.LONG);
  }

  Amount total() {
    return total;
  }

  @Override
  protected Long apply(Amount amount, long index) {
    total = total.plus(amount);
    return total.value();
  }

  @Override
  protected long openDatabase(MachineContext opened) throws IOException {
    context = opened;
    if (Files.exists(context.directory().resolve(FILE))) {
      context.checkOwner(load(context.directory()).owner());
    }
    return storedIndex;
  }

  @Override
  protected void installDatabase(Path checkpoint, long index) throws IOException {
    load(checkpoint);
    commit(index);
  }

  private Database load(Path directory) throws IOException {
    Database database = CODEC.decode(Files.readAllBytes(directory.resolve(FILE)));
    storedIndex = database.index();
    total = database.total();
    rows = new TreeMap<>(database.rows());
    return database;
  }

  @Override
  protected void commit(long index) throws IOException {
    Path next = context.directory().resolve(FILE + ".new");
    Files.write(next, CODEC.encode(new Database(context.owner(), index, total, rows)));
    Files.move(next, context.directory().resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    storedIndex = index;
  }

  @Override
  protected void putSessionRow(byte[] key, byte[] value) {
    rows.put(HEX.formatHex(key), value);
  }

  @Override
  protected void deleteSessionRow(byte[] key) {
    rows.remove(HEX.formatHex(key));
  }

  @Override
  protected void readSessionRows(BiConsumer<byte[], byte[]> reader) {
    rows.forEach((key, value) -> reader.accept(HEX.parseHex(key), value));
  }

  @Override
  public CompletionStage<Long> flush() {
    return CompletableFuture.completedFuture(storedIndex);
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    Files.createDirectories(directory);
    Database database = new Database(context.owner(), storedIndex, total, rows);
    Files.write(directory.resolve(FILE), CODEC.encode(database));
    return Checkpoint.COMPLETE;
  }

  @Override
  public void close() {
    // No file stays open.
  }
}
