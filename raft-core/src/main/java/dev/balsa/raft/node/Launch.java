// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.host.ClusterRestore;
import dev.balsa.raft.node.host.GroupStart;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.peers.Seeds;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Opens the log and starts a host on threads of its own, for both builders that do so. */
@NullMarked
final class Launch {
  long self;
  @Nullable LogEngine storage;
  @Nullable LogDirectory directory;
  @Nullable Transport transport;
  @Nullable Members bootstrap;
  String token = "";
  @Nullable List<String> seeds;
  NodeOptions options = NodeOptions.DEFAULTS;
  NodeListener listener = NodeListener.NONE;
  @Nullable ScheduledExecutorService loop;
  @Nullable Path machineDirectory;
  boolean requiresAllFounders;
  boolean foundsWithoutOrder;
  int backgroundThreads = 1;

  /** A durable state machine that no host has taken over yet. */
  @Nullable AutoCloseable unadded;

  private @Nullable Seeds asked;
  private Duration joinTimeout = Duration.ofSeconds(30);

  interface Steps<T> {
    T run() throws IOException;
  }

  void joinTimeout(Duration timeout) {
    if (timeout.isNegative()) {
      throw new InvalidOptionException(
          "joinTimeout",
          "joinTimeout must be at least 0 (joinTimeout=" + timeout + "); 0 asks each seed once");
    }
    joinTimeout = timeout;
  }

  /** Replaces all options. */
  void replaceOptions(NodeOptions replacement) {
    if (options.adoptStrictMode() && !replacement.adoptStrictMode()) {
      throw new IllegalArgumentException(
          "options(NodeOptions) replaces all options, and would undo the preset; call preset() after it, or use options(o -> ...)");
    }
    options = replacement;
  }

  void changeOptions(Consumer<NodeOptions.Builder> changes) {
    NodeOptions.Builder builder = options.toBuilder();
    changes.accept(builder);
    options = builder.build();
  }

  boolean isComplete() {
    return (storage != null || directory != null) && transport != null;
  }

  /** Runs the steps, and closes the transport and the log if they throw anything. */
  <T> T start(Steps<T> steps) throws IOException {
    try {
      return steps.run();
    } catch (Throwable e) {
      // With the flag set, the log could not record a clean stop.
      boolean isInterrupted = Thread.interrupted();
      closeAll(e);
      if (isInterrupted) {
        Thread.currentThread().interrupt();
        if (DataFiles.isInterrupt(e) && !(e instanceof InterruptedIOException)) {
          IOException plain =
              new InterruptedIOException("the start was interrupted; start the member again");
          plain.initCause(e);
          throw plain;
        }
      }
      throw e;
    }
  }

  /** Opens the log, which is formatted first if need be; returns a builder with all settings. */
  RaftHost.Builder open() throws IOException {
    if (bootstrap != null && seeds != null) {
      throw new IllegalArgumentException(
          "a member either begins a cluster or joins one; give bootstrap(...) or join(...)");
    }
    asked = seeds == null ? null : new Seeds(seeds, transport, HostThreads.clock(), joinTimeout);
    openStorage();
    return RaftHost.manualBuilder(HostThreads.clock())
        .storage(storage)
        .transport(transport)
        .options(options)
        .machineDirectory(machineDirectory)
        .requireAllFounders(requiresAllFounders)
        .foundWithoutOrder(foundsWithoutOrder)
        .backgroundThreads(backgroundThreads)
        .listener(listener);
  }

  RestoreResult restore(Backup backup, RestoreLayout layout, RestoreOptions choices)
      throws IOException {
    if (directory == null || storage != null || bootstrap == null || seeds != null) {
      throw new IllegalArgumentException(
          "a restore needs self(...), storage(LogDirectory) and bootstrap(...) before it, and no join(...)");
    }
    return new ClusterRestore(
            backup, choices, self, directory, machineDirectory, transport, options.repair())
        .run(bootstrap, token, layout);
  }

  /** Where a group comes from that the log does not know. Call it after {@link #open}. */
  GroupStart.Origin origin() {
    return asked == null
        ? GroupStart.bootstrap(bootstrap, transport)
        : GroupStart.join(asked::contacts);
  }

  HostThreads run(RaftHost host) throws IOException {
    if (asked != null) {
      asked.cancelWhen(RunningHost.of(host)::isClosing);
    }
    String name = "balsa-" + MemberId.text(self);
    HostThreads threads =
        loop == null
            ? HostThreads.startSharing(host, name, transport)
            : HostThreads.start(host, name, loop);
    try {
      host.start();
      return threads;
    } catch (Throwable e) {
      threads.close();
      throw e;
    }
  }

  private void openStorage() throws IOException {
    OptionalLong restored = OptionalLong.empty();
    if (storage == null) {
      Objects.requireNonNull(directory);
      if (options.repair()) {
        directory = directory.withRepair();
      }
      if (!directory.isFormatted()) {
        long own = clusterId();
        if (bootstrap != null && options.repair() && bootstrap.addresses().containsKey(self)) {
          restored =
              ClusterRestore.findRestored(bootstrap, self, Objects.requireNonNull(transport));
        }
        directory.format(restored.orElse(own), self);
      }
      storage = directory.open();
    }
    long owner = storage.identity().member().id();
    if (owner != self) {
      throw new InvalidOptionException(
          "self",
          "the data directory belongs to member "
              + MemberId.text(owner)
              + ", this is member "
              + MemberId.text(self)
              + "; give each member a directory of its own");
    }
    if (bootstrap != null) {
      ClusterRestore.requireNotInterrupted(storage, restored.orElse(bootstrap.clusterId(token)));
    }
  }

  private long clusterId() throws IOException {
    if (asked != null) {
      return asked.ask().clusterId();
    }
    if (bootstrap == null) {
      throw new IllegalStateException(
          "the data directory is empty; name the first members with bootstrap(...) to begin a"
              + " cluster, or members of one with join(...), or give the directory that this member"
              + " had before");
    }
    // Before the directory is made one of their cluster.
    Addresses.require(bootstrap, Objects.requireNonNull(transport));
    return bootstrap.clusterId(token);
  }

  /**
   * What was handed in is this node's to close, also if it never came to be. Closing twice harms
   * nothing.
   */
  private void closeAll(Throwable reason) {
    for (AutoCloseable resource : new AutoCloseable[] {unadded, transport, storage}) {
      try {
        if (resource != null) {
          resource.close();
        }
      } catch (Throwable e) {
        if (!e.equals(reason)) {
          reason.addSuppressed(e);
        }
      }
    }
  }
}
