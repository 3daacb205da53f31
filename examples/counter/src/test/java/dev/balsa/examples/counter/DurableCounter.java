// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The durable state machine that the manual shows. Its database is one small file. */
class DurableCounter implements DurableStateMachine<Long> {
  private Path file;
  private long index;
  private long sum;

  @Override
  public long open(MachineContext context) throws IOException {
    file = context.directory().resolve("counter");
    if (Files.exists(file)) {
      load(file);
    }
    return index;
  }

  @Override
  public void apply(Batch<Long> batch) {
    for (int i = 0; i < batch.size(); i++) {
      sum += ByteBuffer.wrap(batch.command(i)).getLong();
      batch.result(i, sum);
    }
    index = batch.lastIndex();
  }

  @Override
  public CompletionStage<Long> flush() {
    try {
      save(file); // sum and index, in one atomic, synced write
      return CompletableFuture.completedFuture(index);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    save(Files.createDirectory(directory).resolve("counter"));
    return Checkpoint.COMPLETE;
  }

  @Override
  public void install(Path directory, long index) throws IOException {
    load(directory.resolve("counter"));
    this.index = index;
    save(file);
  }

  @Override
  public void close() {}

  long value() {
    return sum;
  }

  private void load(Path from) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(from));
    index = bytes.getLong();
    sum = bytes.getLong();
  }

  private void save(Path to) throws IOException {
    Path next = to.resolveSibling("next");
    byte[] bytes = ByteBuffer.allocate(16).putLong(index).putLong(sum).array();
    Files.write(next, bytes, CREATE, WRITE, SYNC);
    Files.move(next, to, StandardCopyOption.ATOMIC_MOVE);
    // The new name is durable only with its directory. Windows cannot sync one.
    if (to.getFileSystem().supportedFileAttributeViews().contains("unix")) {
      try (FileChannel directory = FileChannel.open(to.getParent())) {
        directory.force(true);
      }
    }
  }
}
