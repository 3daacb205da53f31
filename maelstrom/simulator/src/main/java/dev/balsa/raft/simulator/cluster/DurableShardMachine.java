// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.MachineContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A shard's durable state machine. Its database is one file that only a flush writes, so a crash
 * loses all that the contract allows. Flushes are slow, and some fail or cover only an old index.
 * The process may die in an installation.
 */
@NullMarked
final class DurableShardMachine extends TypedDurableStateMachine<Long, Long> {
  private static final String STATE = "state";
  private static final String PADDING = "padding";
  private static final long MAX_FLUSH_NANOS = 300_000_000;

  private final ShardState state;
  private final ShardSafety safety;
  private final SimulatedMember<?> member;
  private final SeededRandom chance;
  private final int paddingBytes;
  private final BooleanSupplier mayCrash;
  private final Runnable onCheckpoint;
  private final Map<byte[], byte[]> sessionRows = new TreeMap<>(Arrays::compareUnsigned);
  private @Nullable Path directory;
  private long index;
  private long durableIndex;
  private int checkpoints;
  private boolean isClosed;

  DurableShardMachine(
      ShardState state,
      ShardSafety safety,
      SimulatedMember<?> member,
      SeededRandom chance,
      int paddingBytes,
      BooleanSupplier mayCrash,
      Runnable onCheckpoint) {
    super(ShardMachine.COMMANDS, Codec.LONG);
    this.state = state;
    this.safety = safety;
    this.member = member;
    this.chance = chance;
    this.paddingBytes = paddingBytes;
    this.mayCrash = mayCrash;
    this.onCheckpoint = onCheckpoint;
  }

  /** The index that a crash would leave. */
  long durableIndex() {
    return durableIndex;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Whether it was opened, and its directory still exists. */
  boolean hasFiles() {
    return directory != null && Files.exists(directory);
  }

  private void require(boolean holds, Property property, String otherwise) {
    safety.require(holds || !member.isRunning(), property, "m" + member.id() + " " + otherwise);
  }

  private void requireOpen() {
    require(directory != null && !isClosed, Property.OUTCOMES, "uses a database that is not open");
  }

  @Override
  protected long openDatabase(MachineContext context) throws IOException {
    directory = context.directory();
    if (Files.exists(directory.resolve(STATE))) {
      load(directory);
    }
    durableIndex = index;
    return index;
  }

  private void load(Path from) throws IOException {
    DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(from.resolve(STATE))));
    index = in.readLong();
    state.restore(in.readNBytes(ShardState.BYTES));
    sessionRows.clear();
    while (in.available() > 0) {
      sessionRows.put(in.readNBytes(in.readInt()), in.readNBytes(in.readInt()));
    }
  }

  private byte[] image() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeLong(index);
    out.write(state.encode());
    for (Map.Entry<byte[], byte[]> row : sessionRows.entrySet()) {
      out.writeInt(row.getKey().length);
      out.write(row.getKey());
      out.writeInt(row.getValue().length);
      out.write(row.getValue());
    }
    return bytes.toByteArray();
  }

  private void store() throws IOException {
    if (!member.isRunning()) {
      throw new IOException("the simulated process is dead");
    }
    Files.write(Objects.requireNonNull(directory).resolve(STATE), image());
    durableIndex = index;
  }

  @Override
  protected Long apply(Long command, long at) {
    require(at > index, Property.STATE_MACHINE_SAFETY, "applies entries that its database has");
    return state.apply(command, at);
  }

  @Override
  protected void putSessionRow(byte[] key, byte[] value) {
    sessionRows.put(key, value);
  }

  @Override
  protected void deleteSessionRow(byte[] key) {
    sessionRows.remove(key);
  }

  @Override
  protected void readSessionRows(BiConsumer<byte[], byte[]> rows) {
    sessionRows.forEach(rows);
  }

  @Override
  protected void commit(long last) {
    requireOpen();
    // A state check commits at its own index, and its batch can end at that index too.
    require(last >= index, Property.STATE_MACHINE_SAFETY, "moves its database's index back");
    index = last;
  }

  @Override
  public CompletionStage<Long> flush() {
    requireOpen();
    CompletableFuture<Long> flushed = new CompletableFuture<>();
    boolean writesLate = chance.oneIn(3);
    try {
      if (!writesLate && !chance.oneIn(6)) {
        store();
      }
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    member.later(chance.logUniform(10_000, MAX_FLUSH_NANOS), () -> endFlush(flushed, writesLate));
    return flushed;
  }

  private void endFlush(CompletableFuture<Long> flushed, boolean writes) {
    try {
      if (writes && (isClosed || chance.oneIn(4))) {
        throw new IOException("the simulated flush fails");
      } else if (writes) {
        store();
      }
      flushed.complete(durableIndex);
    } catch (IOException e) {
      flushed.completeExceptionally(e);
    }
  }

  @Override
  public Checkpoint checkpoint(Path target) throws IOException {
    requireOpen();
    Files.createDirectory(target);
    Files.write(target.resolve(PADDING), new byte[paddingBytes]);
    byte[] image = image();
    checkpoints++;
    onCheckpoint.run();
    return new Checkpoint() {
      private boolean isReleased;

      @Override
      public void write() throws IOException {
        require(!isReleased, Property.BOUNDED_RESOURCES, "writes a released checkpoint");
        Files.write(target.resolve(STATE), image);
      }

      @Override
      public void release() {
        require(!isReleased, Property.BOUNDED_RESOURCES, "releases a checkpoint twice");
        isReleased = true;
        checkpoints--;
      }
    };
  }

  @Override
  protected void installDatabase(Path checkpoint, long at) throws IOException {
    requireOpen();
    require(
        checkpoints == 0,
        Property.BOUNDED_RESOURCES,
        "replaces a state before it releases its checkpoint");
    if (mayCrash.getAsBoolean() && member.isRunning() && chance.oneIn(6)) {
      Files.write(Objects.requireNonNull(directory).resolve(STATE), new byte[1]);
      member.onPowerFailed();
      throw new IOException("the simulated process dies, and leaves a database that does not open");
    }
    load(checkpoint);
    require(
        index <= at && safety.lastCommandIndexUpTo(at) <= index,
        Property.STATE_MACHINE_SAFETY,
        "installs the state of index " + index + " as that of " + at);
    index = at;
    store();
  }

  @Override
  public void close() {
    require(
        !isClosed && checkpoints == 0,
        Property.BOUNDED_RESOURCES,
        "closes a database twice, or before it releases a checkpoint");
    isClosed = true;
  }
}
