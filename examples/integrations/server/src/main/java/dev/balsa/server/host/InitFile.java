// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the file {@code init} in the data directory as one order to found the cluster. It looks for
 * as long as the host runs, so that a late file does not remain for a later start.
 *
 * <p><b>Threads.</b> The one that starts the host, then one of its own.
 */
@NullMarked
final class InitFile {
  private static final Logger LOG = LoggerFactory.getLogger(InitFile.class);
  private static final Duration ORDER_TIME = Duration.ofMinutes(2);
  private static final long CHECK_MILLIS = 1_000;

  private final Path directory;
  private final Path file;
  private boolean isOrdered;
  private boolean hasWarned;

  /** Takes a file that is there already, so that it does not outlive a start that fails. */
  InitFile(Path directory) {
    this.directory = directory;
    this.file = directory.resolve("init");
    takeFile();
  }

  void watch(RaftHost host) {
    ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(
            task -> {
              Thread thread = new Thread(task, "balsa-init-file");
              thread.setDaemon(true);
              return thread;
            });
    var unusedChecks =
        timer.scheduleWithFixedDelay(() -> check(host), 0, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    var _ = host.terminated().whenComplete((done, failure) -> timer.shutdown());
  }

  private void check(RaftHost host) {
    takeFile();
    if (isOrdered) {
      host.find(Shards.CATALOG_GROUP).or(() -> host.find(1)).ifPresent(this::order);
    }
  }

  private void takeFile() {
    if (!Files.exists(file)) {
      return;
    }
    try {
      // Anything else under this name is the operator's own data, and no order.
      if (!Files.isRegularFile(file) || !isBlank()) {
        throw new IOException("it is not an empty file");
      }
      // Durable first: a file that remained would order a founding at every start.
      Files.delete(file);
      DataFiles.syncDirectory(directory);
      isOrdered = true;
    } catch (IOException e) {
      if (!hasWarned) {
        LOG.warn("{} is ignored; an order is an empty file that this process can delete", file, e);
      }
      hasWarned = true;
    }
  }

  /** A shell's {@code echo > init} writes a line ending, in PowerShell with a byte order mark. */
  private boolean isBlank() throws IOException {
    return Files.size(file) <= 8
        && Files.readString(file, ISO_8859_1).chars().noneMatch(it -> it > ' ' && it < 0x7f);
  }

  private void order(RaftNode<?> main) {
    isOrdered = false;
    LOG.info("{} orders this member to found the cluster", file);
    var _ = main.found(ORDER_TIME).whenComplete(this::report);
  }

  private void report(@Nullable Boolean isNew, @Nullable Throwable failure) {
    if (failure != null) {
      LOG.warn("the order in {} has failed: {}", file, failure.getMessage());
    } else if (Boolean.TRUE.equals(isNew)) {
      LOG.info("the cluster is founded");
    } else {
      LOG.warn("the cluster exists already, so {} had no effect", file);
    }
  }
}
