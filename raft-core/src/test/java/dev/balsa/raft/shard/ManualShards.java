// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.TestCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The hosts of a sharded service with any machine, on the test's thread and a manual clock. Their
 * logs are in memory. Hosts 1 to 3 found the catalog.
 */
public final class ManualShards implements AutoCloseable {
  private static final Members FOUNDERS = Members.of("1=m1", "2=m2", "3=m3");
  private static final long START_MILLIS = 1_800_000_000_000L;
  private static final long STEP_MILLIS = 20;
  private static final int MAX_STEPS = 100_000;

  /** For the following starts. */
  public Consumer<NodeOptions.Builder> options = builder -> {};

  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final Map<Long, MemoryLogEngine> logs = new TreeMap<>();
  private final Map<Long, MemoryTransport> transports = new TreeMap<>();
  private final Map<Long, RaftHost> hosts = new TreeMap<>();
  private final Path root;
  private long millis;

  /** Databases and backups go into this directory. */
  public ManualShards(Path root) {
    this.root = root;
  }

  /** Starts a new host, or one that was stopped or has crashed. */
  public <S extends Shards<?, ?, ?>> S start(long id, Starter<S> program) {
    NanoClock clock =
        new NanoClock() {
          @Override
          public long nanoTime() {
            return millis * 1_000_000;
          }

          @Override
          public long epochMillis() {
            return START_MILLIS + millis;
          }
        };
    transports.put(id, network.transport("m" + id));
    logs.compute(id, (any, log) -> log == null ? TestCluster.disk(id, 100 * id) : log.reopen());
    RaftHost host =
        RaftHost.manualBuilder(clock)
            .foundWithoutOrder(true)
            .storage(logs.get(id))
            .transport(transports.get(id))
            .machineDirectory(root.resolve("host-" + id))
            .options(builder -> options.accept(builder.trailingEntries(0).repair(true)))
            .build();
    try {
      S shards = program.start(host, FOUNDERS);
      host.start();
      hosts.put(id, host);
      return shards;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts {@link Shards} on a host. */
  public interface Starter<S> {
    S start(RaftHost host, Members founders) throws IOException;
  }

  public void stop(long id) {
    hosts.get(id).shutdown();
    await(hosts.get(id).terminated());
    hosts.remove(id);
  }

  /** Only for machines on the heap, because it closes none. */
  public void crash(long id) {
    transports.get(id).close();
    hosts.remove(id);
  }

  public Instant now() {
    return Instant.ofEpochMilli(START_MILLIS + millis);
  }

  /** Stores and closes the image. */
  public Backup save(GroupImage image) throws IOException {
    Path file = Files.createTempFile(root, "backup", ".tar");
    try (image;
        OutputStream out = Files.newOutputStream(file)) {
      image.writeTo(out);
    }
    return Backup.open(file);
  }

  /** Delivers one message and runs every agent once; if nothing happens, time passes. */
  public void step() {
    int work = network.deliverOne() ? 1 : 0;
    for (RaftHost host : hosts.values()) {
      for (Agent agent : host.agents()) {
        work += agent.doWork();
      }
    }
    millis += work == 0 ? STEP_MILLIS : 0;
  }

  public void run(Duration time) {
    long end = millis + time.toMillis();
    runUntil(() -> millis >= end);
  }

  public void runUntil(BooleanSupplier done) {
    for (int steps = 0; !done.getAsBoolean(); steps++) {
      if (steps == MAX_STEPS) {
        throw new AssertionError("no progress at " + millis + " ms");
      }
      step();
    }
  }

  public <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  @Override
  public void close() {
    List.copyOf(hosts.keySet()).forEach(this::stop);
  }
}
