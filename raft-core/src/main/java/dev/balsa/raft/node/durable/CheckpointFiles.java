// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.backup.FileSink;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * A verified checkpoint that is read for a backup.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class CheckpointFiles {
  private final DurableMachine machine;
  private final Path directory;
  private final long index;
  private final List<CheckpointHasher.Stamp> stamps = new ArrayList<>();

  private CheckpointFiles(DurableMachine machine, Path directory, long index) throws IOException {
    this.machine = machine;
    this.directory = directory;
    this.index = index;
    for (String name : FileTrees.files(directory).keySet()) {
      stamps.add(CheckpointHasher.Stamp.of(directory, name));
    }
    Manifest.requireCount(stamps.size());
  }

  /** Calls one of the two on a worker, unless the group stops first. For any thread. */
  public static void make(
      DurableMachine machine, Consumer<CheckpointFiles> onMade, Consumer<Exception> onFailed) {
    machine
        .checkpoints()
        .make(
            new Checkpoints.Listener() {
              private volatile long index;
              private volatile long generation;

              @Override
              public void onBegun(long applied) {
                index = applied;
                generation = machine.corruption().generation();
              }

              @Override
              public void onWritten(Path directory) {
                CheckpointFiles files;
                try {
                  files = new CheckpointFiles(machine, directory, index);
                  // Checksums of corrupt pages would make a useless backup look good.
                  machine.checkpoints().verify(directory);
                } catch (IOException | RuntimeException e) {
                  machine.corruption().maybeDiscard(e, generation);
                  machine.checkpoints().delete(directory);
                  onFailed(e);
                  return;
                }
                onMade.accept(files);
              }

              @Override
              public void onFailed(Exception cause) {
                onFailed.accept(cause);
              }
            });
  }

  public long index() {
    return index;
  }

  public int count() {
    return stamps.size();
  }

  public long bytes() {
    return stamps.stream().mapToLong(CheckpointHasher.Stamp::size).sum();
  }

  /** The result is valid only if the group still runs afterwards. */
  public void copyTo(FileSink sink) throws IOException {
    for (CheckpointHasher.Stamp file : stamps) {
      try (InputStream in = Files.newInputStream(directory.resolve(file.name()))) {
        sink.accept(file.name(), file.size(), in);
        file.requireUnchanged(directory);
      }
    }
  }

  /** Not for the loop. */
  public void delete() {
    machine.checkpoints().delete(directory);
  }
}
