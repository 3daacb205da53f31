// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.settings.Settings;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One member of a replicated service, assembled from settings: its log, its ports for peers and
 * clients, TLS, probes and Prometheus metrics. It runs one group, with id 1; {@link #sharded} runs
 * shards instead.
 *
 * <pre>{@code
 * public static void main(String[] args) {
 *   BalsaServer.of(Locks.PROTOCOL, new Locks(), Locks::holder).run(args);
 * }
 * }</pre>
 *
 * <p>{@code --dev} starts a single member on loopback, and {@code --help} lists the settings.
 *
 * <p><b>Threads.</b> Safe for any thread.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the type of the state machine
 */
@NullMarked
public final class BalsaServer<C, R, M extends TypedMachine<C, R>> implements AutoCloseable {
  private final RunningMember member;
  private final TypedGroup<C, R, M> group;

  private BalsaServer(RunningMember member, TypedGroup<C, R, M> group) {
    this.member = member;
    this.group = group;
  }

  /**
   * A service that this process calls through {@link #group}. Its remote port serves only
   * administration.
   */
  public static <C, R, M extends TypedMachine<C, R>> Builder<C, R, M> of(M machine) {
    RequiredModules.checkLibraries();
    return new Builder<C, R, M>(machine, RemoteServer::forAdministration);
  }

  /** A service whose remote port also serves commands and queries. */
  public static <C, R, Q, A, M extends TypedMachine<C, R>> Builder<C, R, M> of(
      Protocol<C, R, Q, A> protocol, M machine, QueryHandler<M, Q, A> queries) {
    Objects.requireNonNull(protocol, "protocol");
    Objects.requireNonNull(queries, "queries");
    RequiredModules.checkLibraries();
    var builder =
        new Builder<C, R, M>(machine, node -> RemoteServer.of(protocol, node, machine, queries));
    builder.training = new Training<>(protocol, machine, queries);
    return builder;
  }

  /**
   * A service with shards, whose remote port serves commands and queries.
   *
   * @param machines returns a new state machine for a shard id, at each start of a replica; must
   *     not block. It is also called once with id 1 as the host starts, for the supported
   *     application version; that machine never runs
   */
  public static <C, R, Q, A, M extends TypedMachine<C, R>> ShardedServer.Builder<C, R, M> sharded(
      Protocol<C, R, Q, A> protocol, LongFunction<M> machines, QueryHandler<M, Q, A> queries) {
    Objects.requireNonNull(queries, "queries");
    return new ShardedServer.Builder<C, R, M>(
        protocol.commands(),
        machines,
        shards -> RemoteServer.of(protocol, shards.catalog().host(), shards, queries));
  }

  /**
   * Shards that this process calls through {@link ShardedServer#shards}. The remote port serves
   * only administration.
   *
   * @param machines as for {@link #sharded(Protocol, LongFunction, QueryHandler)}
   */
  public static <C, R, M extends TypedMachine<C, R>> ShardedServer.Builder<C, R, M> sharded(
      Codec<C> commands, LongFunction<M> machines) {
    return new ShardedServer.Builder<C, R, M>(
        commands,
        machines,
        shards -> RemoteServer.forAdministration(shards.catalog().host(), shards));
  }

  /** Proposes commands and reads the state, on any member. */
  public TypedGroup<C, R, M> group() {
    return group;
  }

  /**
   * One of the service's own settings, such as {@code app.http-port}; empty if it has no value.
   * They have the same sources as the server's, and case and separators do not matter, so the
   * variable {@code APP_HTTP_PORT} or {@code BALSA_APP_HTTP_PORT} overrides the file. An argument
   * without a value gives "true". Members can differ in them, so {@code apply} must not depend on
   * one.
   *
   * @throws IllegalArgumentException if the name does not begin with {@code app.}
   */
  public Optional<String> setting(String name) {
    return member.settings.appText(name);
  }

  /**
   * The {@code host:port} for remote clients and {@code balsa-admin}.
   *
   * @throws IllegalStateException if {@code remote.bind} is not set
   */
  public String remoteAddress() {
    return member.requireRemoteAddress();
  }

  /**
   * The {@code host:port} of {@code /livez}, {@code /readyz} and {@code /metrics}.
   *
   * @throws IllegalStateException if {@code management.bind} is not set
   */
  public String managementAddress() {
    return member.requireManagementAddress();
  }

  /**
   * The registry behind {@code /metrics}, to which the application may add its own meters. While
   * one of those throws, or they take over 4 s, only the server's are served.
   */
  public MeterRegistry meters() {
    return member.meters.shared;
  }

  /** Whether this member has caught up and serves. Does not block. */
  public boolean isReady() {
    return member.isReady();
  }

  /**
   * Completes when the host has stopped; exceptionally if it or its group has failed. A halted
   * group does not complete it. Callbacks may block, and may call {@link #close}, which is still
   * needed.
   */
  public CompletableFuture<Void> terminated() {
    return member.terminated.copy();
  }

  /**
   * Has {@link #close} close a resource that uses the group, such as a web server: after readiness
   * has failed, and before the group stops. The last one added closes first.
   */
  public void onClose(AutoCloseable resource) {
    member.onClose(Objects.requireNonNull(resource, "resource"));
  }

  /**
   * Fails readiness, gives remote requests up to 5 s to finish, transfers leadership, and closes
   * the log and all ports. It blocks, so do not call it from a callback of a command or a read.
   */
  @Override
  public void close() {
    member.close();
  }

  /**
   * Starts one server. For one thread at a time.
   *
   * @param <C> the type of the commands
   * @param <R> the type of their results
   * @param <M> the type of the state machine
   */
  public static final class Builder<C, R, M extends TypedMachine<C, R>> {
    private final M machine;
    private final Function<RaftNode<Applied<R>>, RemoteServer.Builder> port;
    final ServerSetup<BalsaServer<C, R, M>> setup = new ServerSetup<>(this::startOn);
    @Nullable Training<C, R, ?, ?, M> training;
    private boolean hasStarted;

    private Builder(M machine, Function<RaftNode<Applied<R>>, RemoteServer.Builder> port) {
      this.machine = Objects.requireNonNull(machine, "machine");
      this.port = port;
    }

    /**
     * Adds settings that every other source overrides, such as the service's {@code cluster-token}.
     */
    public Builder<C, R, M> defaults(Map<String, ?> settings) {
      setup.addDefaults(settings);
      return this;
    }

    /** Changes the host after the settings are applied, for example to add a listener. */
    public Builder<C, R, M> host(Consumer<RaftHostBuilder> changes) {
      setup.hostChanges = setup.hostChanges.andThen(changes);
      return this;
    }

    /** Records a span for each local and remote call; see {@code docs/4-operate/monitoring.md}. */
    public Builder<C, R, M> tracer(CallTracer tracer) {
      Objects.requireNonNull(tracer, "tracer");
      return host(host -> host.options(options -> options.tracer(tracer)));
    }

    /** Changes the transport between members after the settings are applied. */
    public Builder<C, R, M> transport(Consumer<NettyTransport.Builder> changes) {
      setup.transportChanges = setup.transportChanges.andThen(changes);
      return this;
    }

    /** Changes the remote port after the settings are applied, for example to set an authorizer. */
    public Builder<C, R, M> remote(Consumer<RemoteServer.Builder> changes) {
      setup.remoteChanges.add(Objects.requireNonNull(changes, "changes"));
      return this;
    }

    /**
     * Runs an action on the starting thread once the ports are open, for example to start a web
     * server that uses {@link BalsaServer#group}. There may be no leader yet. The action must
     * return before {@code /readyz} passes; if it throws, the start fails.
     */
    public Builder<C, R, M> onStart(Consumer<BalsaServer<C, R, M>> action) {
      setup.onStart = setup.onStart.andThen(action);
      return this;
    }

    /**
     * Runs the server as the whole process. It reads the settings as {@link #start(String...)}
     * does, and blocks. SIGTERM and Ctrl-C {@linkplain BalsaServer#close close} the server, also
     * during {@link #onStart}. It returns after {@code --help} or {@code --version}, or once the
     * server is closed.
     *
     * <p>If the first argument is {@code history} or {@code rewind}, it starts no server, works on
     * a {@link StoppedMember}, and returns. A generated project's {@code run-service} passes {@code
     * train}, which calls a temporary cluster instead and ends the process; see {@code
     * docs/4-operate/deployment.md}.
     *
     * <p>A failure ends the process: with code 2 for a wrong setting, 5 if the peers refuse this
     * member's directory for good, and otherwise 1, as for a host name that does not resolve.
     */
    public void run(String... arguments) {
      ServerProcess.exitOnFailure(() -> ServerProcess.run(this, arguments));
      ServerProcess.exitAfterTraining(arguments);
    }

    M machine() {
      return machine;
    }

    Settings readSettings(String[] arguments) {
      return setup.read(arguments);
    }

    /**
     * Starts the server, without waiting for a leader. Settings come from the properties file that
     * {@code --config} names, then from {@code BALSA_*} environment variables, then from arguments
     * such as {@code --data-dir=/var/lib/locks}. It handles no signals and never ends the process.
     *
     * @throws IllegalArgumentException naming a setting that is unknown, missing or wrong
     * @throws IOException if the log cannot be opened, or no member of {@code join} answers
     */
    public BalsaServer<C, R, M> start(String... arguments) throws IOException {
      return setup.open(setup.read(arguments));
    }

    /**
     * As {@link #start(String...)}, from a map or {@code Properties}, and without the environment.
     * Values are read as text, so {@code Map.of("id", 1, "data-dir", path)} works.
     */
    public BalsaServer<C, R, M> start(Map<?, ?> settings) throws IOException {
      return setup.open(setup.read(settings));
    }

    private BalsaServer<C, R, M> startOn(RunningMember member) throws IOException {
      // The log would be applied on top of the state that the machine already has.
      if (hasStarted) {
        throw new IllegalStateException(
            "this state machine has already run; call BalsaServer.of with a new one");
      }
      RaftNode<Applied<R>> node =
          member.start(
              machine,
              started -> {
                hasStarted = true;
                return port.apply(started);
              });
      return new BalsaServer<>(member, TypedGroup.<C, R, M>of(node, machine));
    }
  }
}
