// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A durable machine that stores only its index, and checks the threading rules of its interface.
 */
final class IndexDatabase implements DurableStateMachine<Long> {
  private final AtomicInteger closes = new AtomicInteger();
  private final AtomicInteger checkpoints = new AtomicInteger();
  private final AtomicBoolean isInUse = new AtomicBoolean();
  private final AtomicLong storedIndex;
  private final Run run;

  /** The instances of one group share {@code storedIndex}, which stands for their files. */
  IndexDatabase(Run run, AtomicLong storedIndex) {
    this.run = run;
    this.storedIndex = storedIndex;
  }

  void checkClosedOnce() {
    run.check(closes.get() == 1, "a database was closed " + closes + " times");
  }

  private void use(String call) {
    run.check(!isInUse.getAndSet(true), "two threads are in one database: " + call);
    run.check(closes.get() == 0, "a database is called after close: " + call);
    Run.jitter();
    isInUse.set(false);
  }

  @Override
  public long open(MachineContext context) {
    use("open");
    return storedIndex.get();
  }

  @Override
  public void apply(Batch<Long> batch) {
    use("apply");
    for (int i = 0; i < batch.size(); i++) {
      batch.result(i, batch.index(i));
    }
    storedIndex.set(batch.lastIndex());
  }

  @Override
  public CompletionStage<Long> flush() {
    use("flush");
    return CompletableFuture.completedFuture(storedIndex.get());
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    use("checkpoint");
    Files.writeString(Files.createDirectories(directory).resolve("data"), storedIndex.toString());
    checkpoints.incrementAndGet();
    return new Checkpoint() {
      @Override
      public void release() {
        run.check(checkpoints.decrementAndGet() >= 0, "a checkpoint is released twice");
      }
    };
  }

  @Override
  public void install(Path directory, long index) {
    use("install");
    storedIndex.set(index);
  }

  @Override
  public void close() {
    use("close");
    run.check(checkpoints.get() == 0, "a database is closed before its checkpoint is released");
    closes.incrementAndGet();
  }
}
