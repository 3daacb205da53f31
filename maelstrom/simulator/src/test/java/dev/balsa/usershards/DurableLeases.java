// SPDX-License-Identifier: Apache-2.0
package dev.balsa.usershards;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/** The lease service on an append-only file with one line per batch. */
final class DurableLeases extends TypedDurableStateMachine<Leases.Command, Long>
    implements Timed, Versioned {
  /** With {@code storesIndexApart}, a batch takes two writes, which is a bug. */
  record Service(int version, boolean storesIndexApart)
      implements ShardedService<Leases.Command, Long, DurableLeases> {
    private LeaseService inMemory() {
      return version == 1 ? new OldLeaseService() : new LeaseService();
    }

    @Override
    public Codec<Leases.Command> commands() {
      return inMemory().commands();
    }

    @Override
    public DurableLeases machine(long shard) {
      return new DurableLeases(this);
    }

    @Override
    public Leases.Command command(Chance chance, long shard) {
      return inMemory().command(chance, shard);
    }

    @Override
    public Model<?, Input<Leases.Command>, Long> model() {
      return inMemory().model();
    }

    @Override
    public String describeState(DurableLeases leases) {
      return leases.state + (Files.exists(leases.column()) ? " with the added column" : "");
    }
  }

  /** An empty value deletes a session row. */
  record Write(long index, Leases.State state, Map<String, byte[]> rows) {}

  private static final Codec<Write> WRITES = Codec.of(Write.class);
  private static final HexFormat HEX = HexFormat.of();

  private final Service service;
  private final Map<String, byte[]> rows = new TreeMap<>();
  private final Map<String, byte[]> pending = new TreeMap<>();
  private Leases.State state = Leases.State.EMPTY;
  private long stored;
  private Path file;

  private DurableLeases(Service service) {
    super(service.commands(), Codec.LONG);
    this.service = service;
  }

  @Override
  public int supportedVersion() {
    return service.version();
  }

  @Override
  protected Long apply(Leases.Command command, long index) {
    Model.Step<Leases.State, Long> step = state.run(command, now());
    state = step.state();
    return step.output();
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return state.firstEnd();
  }

  @Override
  public void onTime(Instant now) {
    state = state.expire(now);
  }

  @Override
  protected long openDatabase(MachineContext context) throws IOException {
    file = context.directory().resolve("leases");
    migrate(Files.exists(column()));
    load(file);
    return stored;
  }

  /** Stands for a schema step of version 2, which a rollback does not undo. */
  private Path column() {
    return file.resolveSibling("column");
  }

  private void migrate(boolean hasColumn) throws IOException {
    Files.deleteIfExists(column());
    if (hasColumn || service.version() > 1) {
      Files.createFile(column());
    }
  }

  private void load(Path source) throws IOException {
    String text = Files.exists(source) ? Files.readString(source) : "";
    rows.clear();
    // A crash may have cut the last line.
    for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
      Write write = WRITES.decode(HEX.parseHex(line));
      stored = write.index();
      state = write.state();
      rows.putAll(write.rows());
    }
    Files.writeString(file, line(stored, rows));
  }

  private String line(long index, Map<String, byte[]> changed) {
    return HEX.formatHex(WRITES.encode(new Write(index, state, changed))) + "\n";
  }

  @Override
  protected void commit(long index) throws IOException {
    String early = service.storesIndexApart() ? line(stored, Map.of()) : "";
    Files.writeString(file, early + line(index, pending), StandardOpenOption.APPEND);
    stored = index;
    rows.putAll(pending);
    pending.clear();
  }

  @Override
  protected void installDatabase(Path directory, long index) throws IOException {
    migrate(Files.exists(directory.resolve("column")));
    load(directory.resolve("leases"));
    commit(index);
  }

  @Override
  protected void putSessionRow(byte[] key, byte[] value) {
    pending.put(HEX.formatHex(key), value);
  }

  @Override
  protected void deleteSessionRow(byte[] key) {
    putSessionRow(key, new byte[0]);
  }

  @Override
  protected void readSessionRows(BiConsumer<byte[], byte[]> reader) {
    rows.values().removeIf(value -> value.length == 0);
    rows.forEach((key, value) -> reader.accept(HEX.parseHex(key), value));
  }

  @Override
  public CompletionStage<Long> flush() {
    return CompletableFuture.completedFuture(stored);
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    Files.writeString(Files.createDirectory(directory).resolve("leases"), line(stored, rows));
    if (Files.exists(column())) {
      Files.createFile(directory.resolve("column"));
    }
    return Checkpoint.COMPLETE;
  }

  @Override
  public void close() {}
}
