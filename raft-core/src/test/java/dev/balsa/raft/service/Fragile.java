// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Totals that fail. A negative amount is added, and then throws unless the code is fixed. */
final class Fragile {
  /** Makes the database's next commit throw, as a deferred constraint does. */
  static final long DEFERRED = 1_000_000;

  static final long OVERFLOW = -404;

  private Fragile() {}

  private static void check(long amount, boolean isFixed) {
    if (amount == OVERFLOW) {
      throw new StackOverflowError();
    }
    if (amount < 0 && !isFixed) {
      throw new IllegalArgumentException("bad\namount " + amount);
    }
  }

  static class InMemory extends SumMachine implements Total {
    private final boolean isFixed;

    InMemory(boolean isFixed) {
      this.isFixed = isFixed;
    }

    @Override
    protected Long apply(Long amount, long index) {
      Long sum = super.apply(amount, index);
      check(amount, isFixed);
      return sum;
    }
  }

  /** Has an overdue timer, which throws, while the total is 7. */
  static final class WithTimer extends InMemory implements Timed {
    WithTimer() {
      super(false);
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return total() == 7 ? Optional.of(Instant.EPOCH) : Optional.empty();
    }

    @Override
    public void onTime(Instant now) {
      throw new IllegalStateException("broken timer");
    }
  }

  /** Loses what it has not flushed when it is reopened. */
  static final class OnDisk extends Total.Durable {
    private final boolean isFixed;
    MachineContext context;
    boolean isDiskFull;
    boolean canReopen = true;
    IOException installFailure;
    IOException checkpointFailure;

    /** Thrown for the amount 1. */
    IOException applyFailure;

    int reopens;
    private boolean isViolated;

    OnDisk(Path file, boolean isFixed) {
      super(file);
      this.isFixed = isFixed;
    }

    @Override
    protected long openDatabase(MachineContext context) throws IOException {
      this.context = context;
      if (!Files.exists(file)) {
        Files.write(file, CONTENTS.encode(new Contents(0, 0, Map.of())));
      }
      return super.openDatabase(context);
    }

    @Override
    protected long reopenDatabaseAfterFailure() throws Exception {
      if (!canReopen) {
        return super.reopenDatabaseAfterFailure();
      }
      reopens++;
      if (isDiskFull) {
        throw full();
      }
      isViolated = false;
      return openDatabase(context);
    }

    @Override
    public Checkpoint checkpoint(Path directory) throws IOException {
      if (checkpointFailure != null) {
        throw checkpointFailure;
      }
      return super.checkpoint(directory);
    }

    @Override
    protected void installDatabase(Path checkpoint, long index) throws IOException {
      if (installFailure != null) {
        throw installFailure;
      }
      super.installDatabase(checkpoint, index);
    }

    static TransientStorageException full() {
      return new TransientStorageException("the disk is full", null);
    }

    @Override
    protected Long apply(Long amount, long index) {
      if (applyFailure != null && amount == 1) {
        throw new UncheckedIOException(applyFailure);
      }
      Long total = super.apply(amount, index);
      isViolated |= amount == DEFERRED;
      check(amount, isFixed);
      return total;
    }

    @Override
    protected void commit(long index) {
      if (isDiskFull) {
        throw new IllegalStateException(full());
      }
      if (isViolated) {
        throw new IllegalStateException("deferred constraint");
      }
      super.commit(index);
    }

    @Override
    public CompletionStage<Long> flush() {
      return isDiskFull ? CompletableFuture.failedFuture(full()) : super.flush();
    }
  }
}
