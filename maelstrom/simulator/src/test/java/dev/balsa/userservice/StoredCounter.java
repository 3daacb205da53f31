// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A counter in a real database, which stores its applied index with the sum or after it. */
final class StoredCounter implements DurableStateMachine<Long> {
  interface Database {
    void open(Path directory) throws IOException;

    long get(String key);

    void putAtomically(Map<String, Long> rows);

    void close() throws IOException;
  }

  private final Database database;
  private final boolean isAtomic;

  StoredCounter(Database database, boolean isAtomic) {
    this.database = database;
    this.isAtomic = isAtomic;
  }

  long sum() {
    return database.get("sum");
  }

  @Override
  public long open(MachineContext context) throws IOException {
    database.open(context.directory());
    return database.get("applied");
  }

  @Override
  public void apply(Batch<Long> batch) {
    // Read first, so that the batch offers no crash point between the two writes.
    long index = batch.lastIndex();
    long sum = sum();
    for (int i = 0; i < batch.size(); i++) {
      sum += batch.command(i)[0];
      batch.result(i, sum);
    }
    if (isAtomic) {
      database.putAtomically(Map.of("sum", sum, "applied", index));
    } else {
      database.putAtomically(Map.of("sum", sum));
      database.putAtomically(Map.of("applied", index));
    }
  }

  @Override
  public CompletionStage<Long> flush() {
    return CompletableFuture.completedFuture(database.get("applied"));
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    Files.writeString(Files.createDirectories(directory).resolve("sum"), Long.toString(sum()));
    return Checkpoint.COMPLETE;
  }

  @Override
  public void install(Path directory, long index) throws IOException {
    long sum = Long.parseLong(Files.readString(directory.resolve("sum")));
    database.putAtomically(Map.of("sum", sum, "applied", index));
  }

  @Override
  public void close() throws IOException {
    database.close();
  }
}
