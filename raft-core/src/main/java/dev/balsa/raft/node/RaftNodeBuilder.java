// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.node.host.GroupStart;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Collects what a {@link RaftNode} is made of.
 *
 * @param <R> what applying a command results in
 */
public final class RaftNodeBuilder<R> {
  private final Launch launch = new Launch();
  private long group = 1;
  private StateMachine<R> stateMachine;
  private boolean hasState;
  private Optional<Path> source = Optional.empty();

  RaftNodeBuilder() {}

  /** This member's id; must be the one that the data directory was formatted for. */
  public RaftNodeBuilder<R> self(long self) {
    launch.self = self;
    return this;
  }

  /** The group's id, 1 by default. The same on all members. */
  public RaftNodeBuilder<R> group(long group) {
    this.group = group;
    return this;
  }

  /** The log engine; closed by the node when it stops, and when it cannot start. */
  public RaftNodeBuilder<R> storage(LogEngine storage) {
    launch.storage = storage;
    return this;
  }

  /**
   * Where the log is, or will be: it is made when this member's cluster is known. The log engine is
   * closed by the node when it stops, and when it cannot start.
   */
  public RaftNodeBuilder<R> storage(LogDirectory directory) {
    launch.directory = directory;
    return this;
  }

  /** The transport, not yet started; closed by the node when it stops, and when it cannot start. */
  public RaftNodeBuilder<R> transport(Transport transport) {
    launch.transport = transport;
    return this;
  }

  /**
   * Where durable state machines keep their databases and checkpoints, in a folder for each group.
   * Required for a {@link DurableStateMachine}; created if missing. It belongs to this member's log
   * and must be outside the log's directory, on one file system.
   */
  public RaftNodeBuilder<R> machineDirectory(Path machineDirectory) {
    launch.machineDirectory = machineDirectory;
    return this;
  }

  /**
   * Whether every new group elects its first leader only when all members given to {@code
   * bootstrap} vote for it. A cluster's first group always does. Default false: a majority founds a
   * further group on hosts that already share one. Later elections need a majority either way. Give
   * every founder the same value.
   */
  public RaftNodeBuilder<R> requireAllFounders(boolean isRequired) {
    launch.requiresAllFounders = isRequired;
    return this;
  }

  /**
   * For tests: whether founders on empty directories found the cluster without a call of {@link
   * RaftNode#found}. Default false. <b>Founders that have all lost their volumes then serve an
   * empty state,</b> and acknowledge writes that the real cluster never gets.
   */
  public RaftNodeBuilder<R> foundWithoutOrder(boolean isAllowed) {
    launch.foundsWithoutOrder = isAllowed;
    return this;
  }

  /**
   * The state machine: empty, or durable. The node closes a durable one, also if it cannot start.
   */
  public RaftNodeBuilder<R> stateMachine(StateMachine<R> stateMachine) {
    this.stateMachine = stateMachine;
    return this;
  }

  /**
   * The first members; used only if the log engine knows nothing of the group. From then on its log
   * says who is a member, and where.
   */
  public RaftNodeBuilder<R> bootstrap(Members bootstrap) {
    launch.bootstrap = bootstrap;
    return this;
  }

  /**
   * The first members, and what tells their cluster from others that might meet it on a network.
   */
  public RaftNodeBuilder<R> bootstrap(Members bootstrap, String token) {
    launch.token = token;
    return bootstrap(bootstrap);
  }

  /**
   * Like {@link #bootstrap(Members)}, but a new cluster begins with the data that the state machine
   * holds. Members that are added later get it as a snapshot. A {@link DurableStateMachine} must
   * have its data synced and report an index of at least 1; the log begins above it. Once the log
   * knows the group this has no effect. Call {@link #bootstrap(Members, String)} as well to give a
   * token.
   *
   * @param founder this member alone
   */
  public RaftNodeBuilder<R> bootstrapFromState(Members founder) {
    this.hasState = true;
    return bootstrap(founder);
  }

  /**
   * Like {@link #bootstrapFromState(Members)}, with a copy of a database file, such as an
   * application's SQLite file for a {@code JdbcMachine}. The file is only read, and only until the
   * log knows the group. Stop its writers first: later writes are not copied.
   *
   * @param founder this member alone
   */
  public RaftNodeBuilder<R> bootstrapFromState(Members founder, Path source) {
    this.source = Optional.of(source);
    return bootstrapFromState(founder);
  }

  /**
   * Fills this member's empty directories with its group's part of a backup, now. See {@link
   * RaftHostBuilder#restore(Backup)}. If the state machine is set, a backup of a later application
   * version is refused.
   */
  public RaftNodeBuilder<R> restore(Backup backup) throws IOException {
    var unused = restore(backup, RestoreOptions.DEFAULTS);
    return this;
  }

  /** As {@link #restore(Backup)}, with options. Returns what it has done. */
  public RestoreResult restore(Backup backup, RestoreOptions options) throws IOException {
    BackupPart part = backup.part(group);
    if (stateMachine != null) {
      int supported =
          HostedMachine.find(stateMachine).map(HostedMachine::supportedVersion).orElse(1);
      if (part.applicationVersion() > supported) {
        throw new BackupException(
            BackupException.Reason.TOO_NEW,
            "the backup has application version %s, and this state machine supports version %s; use the newer binary"
                .formatted(part.applicationVersion(), supported));
      } else if (part.isDurable() && !(stateMachine instanceof DurableStateMachine)) {
        throw new BackupException(
            BackupException.Reason.UNSUITABLE,
            backup
                + " holds a database, and this state machine is in memory; use a backup of this service");
      }
    }
    return launch.restore(
        backup,
        founders -> Map.of(group, new RestoreLayout.Group(founders, Optional.empty())),
        options);
  }

  /**
   * Becomes a member of a cluster that exists; used only as long as nobody has admitted this one.
   * An empty directory is made one of that cluster, whose id a seed tells. The node then follows,
   * and neither votes nor campaigns, until {@link RaftNode#changeMembership} on the leader has
   * named it.
   *
   * @param seeds addresses of members, as {@code host:port}; each knows all the others
   */
  public RaftNodeBuilder<R> join(String... seeds) {
    launch.seeds = List.of(seeds);
    return this;
  }

  /**
   * How long {@link #start} keeps asking the seeds of {@link #join} while none answers, as when
   * they are still starting. Default 30 seconds; with zero it asks each once.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public RaftNodeBuilder<R> joinTimeout(Duration timeout) {
    launch.joinTimeout(timeout);
    return this;
  }

  public RaftNodeBuilder<R> options(NodeOptions options) {
    launch.replaceOptions(options);
    return this;
  }

  /**
   * Changes some of the options: {@code options(o -> o.electionTicks(20))}. The others stay as they
   * are.
   */
  public RaftNodeBuilder<R> options(Consumer<NodeOptions.Builder> changes) {
    launch.changeOptions(changes);
    return this;
  }

  /**
   * Applies {@linkplain NodeOptions.Builder#preset the preset}, which turns on strict mode in a
   * cluster that began without it. A single group needs no apply pool, so {@code applyThreads}
   * stays as it is.
   */
  public RaftNodeBuilder<R> preset() {
    int applyThreads = launch.options.applyThreads();
    return options(changed -> changed.preset().applyThreads(applyThreads));
  }

  /** Who is told what happens; nobody by default. */
  public RaftNodeBuilder<R> listener(NodeListener listener) {
    launch.listener = listener;
    return this;
  }

  /**
   * Where the node's loop is turned, in place of the thread that it shares with the transport by
   * default: an executor with one thread that is not shut down before the node is closed. Best the
   * event loop of the transport, and of the clients as well where there are few cores: then
   * requests and messages cost no hand-over between threads. What else runs there must not block.
   */
  public RaftNodeBuilder<R> loop(ScheduledExecutorService loop) {
    launch.loop = loop;
    return this;
  }

  /**
   * Starts the node, with threads of its own. Whatever it throws, errors included, its threads have
   * ended and the transport and the log are closed.
   *
   * @throws IllegalArgumentException if something is missing, or belongs to another member, or a
   *     first member was named with an address at which nobody could listen
   * @throws IllegalStateException naming the remedy if the directory cannot serve this group
   * @throws IOException if the log cannot be read or the port not be bound
   */
  public RaftNode<R> start() throws IOException {
    launch.unadded = stateMachine instanceof DurableStateMachine<R> durable ? durable : null;
    return launch.start(
        () -> {
          if (!launch.isComplete() || stateMachine == null) {
            throw new IllegalArgumentException(
                "storage, transport and stateMachine are all needed");
          }
          RaftHost host = launch.open().build();
          GroupStart.Origin origin = launch.origin();
          launch.unadded = null;
          RaftNode<R> node =
              RunningHost.of(host)
                  .add(
                      group,
                      stateMachine,
                      hasState ? GroupStart.fromState(origin, source) : origin);
          return RunningNode.of(node).on(launch.run(host));
        });
  }

  /**
   * As {@link #start()} with this state machine, and returns a handle for the two: {@code
   * startWith(new Locks(), TypedGroup::of)}. The builder then needs no type argument.
   *
   * @param handle called on this thread; if it throws, the node is closed
   */
  public <T, M extends StateMachine<T>, H> H startWith(
      M machine, BiFunction<RaftNode<T>, M, H> handle) throws IOException {
    @SuppressWarnings("unchecked") // only the state machine depends on the type, and is replaced
    RaftNodeBuilder<T> typed = (RaftNodeBuilder<T>) this;
    RaftNode<T> node = typed.stateMachine(machine).start();
    try {
      return handle.apply(node, machine);
    } catch (RuntimeException | Error e) {
      node.close();
      throw e;
    }
  }
}
