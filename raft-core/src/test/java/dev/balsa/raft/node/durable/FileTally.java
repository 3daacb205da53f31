// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A durable state machine that remembers every command. Each flush writes one immutable file; what
 * was not flushed is lost with the object.
 */
public final class FileTally implements DurableStateMachine<Integer> {
  static final String ROT = "rotten";

  public final List<String> commands = Collections.synchronizedList(new ArrayList<>());
  public final List<String> calls = Collections.synchronizedList(new ArrayList<>());

  /** Replaces the result of {@link #flush}; null for the true one. */
  Supplier<CompletionStage<Long>> flushResult;

  /** The owner that the database holds; null for none. */
  String owner;

  boolean breaksInInstall;
  boolean migrates;

  /** False for a release that does not verify checkpoints. */
  boolean verifies = true;

  /** What the method with this name throws at its next call. */
  final Map<String, IOException> failures = new HashMap<>();

  MachineContext context;
  int verifications;
  Consumer<Path> afterCheckpoint = directory -> {};
  int applied;

  private Path directory;
  private long index;
  private int flushed;

  @Override
  public long open(MachineContext context) throws IOException {
    calls.add("open");
    context.checkOwner(owner);
    this.context = context;
    directory = context.directory();
    maybeFail("open");
    load();
    return index;
  }

  private void maybeFail(String method) throws IOException {
    IOException failure = failures.remove(method);
    if (failure != null) {
      throw failure;
    }
  }

  /** A segment that holds {@link #ROT} is corrupt. */
  @Override
  public void verifyCheckpoint(Path checkpoint) throws IOException {
    verifications++;
    maybeFail("verifyCheckpoint");
    for (Path file : FileTrees.list(checkpoint)) {
      if (verifies && Files.readString(file).contains(ROT)) {
        throw new CorruptDataException(file.getFileName() + " has a bad page", null);
      }
    }
  }

  private void load() throws IOException {
    commands.clear();
    index = 0;
    for (Path file : FileTrees.list(directory)) {
      if (file.endsWith("index")) {
        index = Long.parseLong(Files.readString(file));
      } else {
        commands.addAll(Files.readAllLines(file));
      }
    }
    flushed = commands.size();
  }

  @Override
  public void apply(Batch<Integer> batch) {
    for (int i = 0; i < batch.size(); i++) {
      commands.add(new String(batch.command(i), StandardCharsets.UTF_8));
      batch.result(i, commands.size());
      if (failures.containsKey("apply")) {
        throw new UncheckedIOException(failures.remove("apply"));
      }
    }
    applied += batch.size();
    index = batch.lastIndex();
  }

  void save() throws IOException {
    if (flushed < commands.size()) {
      Files.write(
          directory.resolve("segment-" + (1_000_000 + flushed)),
          commands.subList(flushed, commands.size()));
      flushed = commands.size();
    }
    Files.writeString(directory.resolve("index"), Long.toString(index));
  }

  @Override
  public CompletionStage<Long> flush() {
    if (flushResult != null) {
      return flushResult.get();
    }
    try {
      maybeFail("flush");
      save();
      return CompletableFuture.completedFuture(index);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Checkpoint checkpoint(Path target) throws IOException {
    calls.add("checkpoint");
    maybeFail("checkpoint");
    save();
    Files.createDirectory(target);
    copySegments(directory, target);
    afterCheckpoint.accept(target);
    return new Checkpoint() {
      @Override
      public void release() {
        calls.add("release");
      }
    };
  }

  private static void copySegments(Path from, Path to) throws IOException {
    for (Path file : FileTrees.list(from)) {
      if (file.getFileName().toString().startsWith("segment-")) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  private void clear() throws IOException {
    FileTrees.delete(directory);
    Files.createDirectory(directory);
  }

  @Override
  public void install(Path checkpoint, long at) throws IOException {
    calls.add("install");
    clear();
    maybeFail("install");
    if (breaksInInstall) {
      Files.writeString(directory.resolve("index"), "half written");
      throw new IOException("power failure");
    }
    copySegments(checkpoint, directory);
    load();
    index = at;
    save();
  }

  @Override
  public void importSnapshot(InputStream snapshot, long at) throws IOException {
    if (!migrates) {
      DurableStateMachine.super.importSnapshot(snapshot, at);
    }
    clear();
    Files.copy(snapshot, directory.resolve("segment-1000000"));
    load();
    index = at;
    save();
  }

  @Override
  public void close() {
    calls.add("close");
  }
}
