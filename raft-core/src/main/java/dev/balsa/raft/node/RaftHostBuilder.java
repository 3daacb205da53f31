// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Starts a {@link RaftHost} on threads of its own. The host begins without groups; add each one,
 * new or stored, with {@link RaftHost#group(long, dev.balsa.raft.spi.StateMachine)}.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class RaftHostBuilder {
  private final Launch launch = new Launch();

  RaftHostBuilder() {
    launch.options = NodeOptions.builder().balanceLeaders(true).build();
    launch.backgroundThreads = 4;
  }

  /** This member's id in all its groups; the one that the data directory was formatted for. */
  public RaftHostBuilder self(long self) {
    launch.self = self;
    return this;
  }

  /** The log engine; closed when the host stops or cannot start. */
  public RaftHostBuilder storage(LogEngine storage) {
    launch.storage = storage;
    return this;
  }

  /** Where the log is, or is created once the cluster is known. */
  public RaftHostBuilder storage(LogDirectory directory) {
    launch.directory = directory;
    return this;
  }

  /** The transport, not yet started; closed when the host stops or cannot start. */
  public RaftHostBuilder transport(Transport transport) {
    launch.transport = transport;
    return this;
  }

  /** See {@link RaftNodeBuilder#machineDirectory}. */
  public RaftHostBuilder machineDirectory(Path machineDirectory) {
    launch.machineDirectory = machineDirectory;
    return this;
  }

  /**
   * The hosts that found the cluster. They determine the cluster id of an empty directory, and are
   * the first members of groups for which no others are named.
   */
  public RaftHostBuilder bootstrap(Members bootstrap) {
    launch.bootstrap = bootstrap;
    return this;
  }

  /** The founding hosts, and a token that distinguishes their cluster from others. */
  public RaftHostBuilder bootstrap(Members bootstrap, String token) {
    launch.token = token;
    return bootstrap(bootstrap);
  }

  /**
   * Fills this host's empty directories with the groups of a backup, now, so that it founds a new
   * cluster with that state. It uses {@link #self}, {@link #storage(LogDirectory)}, {@link
   * #machineDirectory} and {@link #bootstrap(Members, String)}, so call those first. {@link #start}
   * may follow at once, or in another process. For shards, use {@code Shards.restore}.
   *
   * <p>Do this on every founder, with the same backup, members and token. They determine the
   * cluster id, so any other host is refused. Use a new token for each restore of one backup, and
   * end it in a rising number up to 999, so that fencing tokens rise too. A host that is added
   * later must {@link #join}. One that is emptied later is repaired, if it has the {@code repair}
   * option and another founder runs; to repeat this call there, set that option and {@link
   * #transport} first.
   *
   * <p>After an interrupted restore the host does not start until it is repeated. After a finished
   * one, the same call does nothing.
   *
   * @throws BackupException if a directory holds other data, or the backup is unsuitable or too
   *     new; nothing was changed
   * @throws IllegalArgumentException if a setting is missing or invalid
   */
  public RaftHostBuilder restore(Backup backup) throws IOException {
    var _ = restore(backup, RestoreOptions.DEFAULTS);
    return this;
  }

  /** As {@link #restore(Backup)}, with options. Returns what it has done. */
  public RestoreResult restore(Backup backup, RestoreOptions options) throws IOException {
    if (backup.info().isSharded()) {
      throw new BackupException(
          BackupException.Reason.UNSUITABLE, backup + " holds shards; use Shards.restore");
    }
    return restore(
        backup,
        founders -> {
          Map<Long, RestoreLayout.Group> groups = new TreeMap<>();
          RestoreLayout.Group everywhere = new RestoreLayout.Group(founders, Optional.empty());
          backup.info().parts().forEach(part -> groups.put(part.group(), everywhere));
          return groups;
        },
        options);
  }

  /** As {@link #restore(Backup)}, for groups that are not on every founder. */
  public RaftHostBuilder restore(Backup backup, RestoreLayout layout) throws IOException {
    var _ = restore(backup, layout, RestoreOptions.DEFAULTS);
    return this;
  }

  /** As {@link #restore(Backup, RestoreLayout)}, with options. Returns what it has done. */
  public RestoreResult restore(Backup backup, RestoreLayout layout, RestoreOptions options)
      throws IOException {
    return launch.restore(backup, layout, options);
  }

  /** See {@link RaftNodeBuilder#requireAllFounders}; applies to every group but a new shard. */
  public RaftHostBuilder requireAllFounders(boolean isRequired) {
    launch.requiresAllFounders = isRequired;
    return this;
  }

  /** See {@link RaftNodeBuilder#foundWithoutOrder}. */
  public RaftHostBuilder foundWithoutOrder(boolean isAllowed) {
    launch.foundsWithoutOrder = isAllowed;
    return this;
  }

  /**
   * Joins an existing cluster through these {@code host:port} addresses of its hosts. Groups for
   * which no members are named wait to be admitted.
   */
  public RaftHostBuilder join(String... seeds) {
    launch.seeds = List.of(seeds);
    return this;
  }

  /**
   * See {@link RaftNodeBuilder#joinTimeout}. Until it has passed, counted from {@link #start},
   * adding a group without members also waits for a seed that runs a group.
   */
  public RaftHostBuilder joinTimeout(Duration timeout) {
    launch.joinTimeout(timeout);
    return this;
  }

  /** Replaces all options, including {@code balanceLeaders}, which is on by default here. */
  public RaftHostBuilder options(NodeOptions options) {
    launch.replaceOptions(options);
    return this;
  }

  /** Changes some of the options; the others stay as they are. */
  public RaftHostBuilder options(Consumer<NodeOptions.Builder> changes) {
    launch.changeOptions(changes);
    return this;
  }

  /**
   * Applies {@linkplain NodeOptions.Builder#preset the preset}. The state machines of different
   * groups then run at the same time.
   */
  public RaftHostBuilder preset() {
    return options(NodeOptions.Builder::preset);
  }

  /**
   * How many groups can do slow work at once without delaying another; default 4. That many threads
   * start and delete groups and write their snapshots and checkpoints. As many more call {@code
   * close} of durable state machines and, if {@code applyThreads} is above 1, their {@code flush},
   * {@code checkpoint} and {@code install}. Each machine still gets one call at a time. With 1, one
   * thread does all of the former and the apply thread the latter.
   *
   * @throws IllegalArgumentException if {@code count} is below 1
   */
  public RaftHostBuilder backgroundThreads(int count) {
    launch.backgroundThreads = RaftHost.Builder.checkedBackgroundThreads(count);
    return this;
  }

  /** Receives the events of all groups; none by default. */
  public RaftHostBuilder listener(NodeListener listener) {
    launch.listener = listener;
    return this;
  }

  /** Runs the first loop on this executor; see {@link RaftNodeBuilder#loop}. */
  public RaftHostBuilder loop(ScheduledExecutorService loop) {
    launch.loop = loop;
    return this;
  }

  /**
   * Starts the host. Whatever it throws, its threads have ended and the transport and the log are
   * closed.
   *
   * @throws IllegalArgumentException if a setting is missing or invalid, or the directory belongs
   *     to another member
   * @throws IllegalStateException if the directory is empty and no members or seeds were given
   * @throws IOException if the log cannot be read or the port cannot be bound
   */
  public RaftHost start() throws IOException {
    return launch.start(
        () -> {
          if (!launch.isComplete()) {
            throw new IllegalArgumentException("storage and transport are both needed");
          }
          RaftHost host = launch.open().build();
          return RunningHost.of(host).on(launch.run(host), launch.origin());
        });
  }
}
