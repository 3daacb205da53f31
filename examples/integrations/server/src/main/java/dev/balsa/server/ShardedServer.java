// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.server.settings.Setting.DEV;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.remote.RemoteServer;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/**
 * One host of a service with shards. It has the settings, ports, probes, metrics and exit codes of
 * {@link BalsaServer}, whose {@code sharded} methods return its builder.
 *
 * <pre>{@code
 * public static void main(String[] args) {
 *   BalsaServer.sharded(Locks.PROTOCOL, id -> new Locks(), Locks::holder).run(args);
 * }
 * }</pre>
 *
 * <p>A new service has no shards until you create them, but {@code --dev} starts with shard 1. The
 * directory of a service with one group is refused unless {@code convert-to-shards} is set.
 *
 * <p><b>Threads.</b> Safe for any thread.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the type of the state machines
 */
@NullMarked
public final class ShardedServer<C, R, M extends TypedMachine<C, R>> implements AutoCloseable {
  private final RunningMember member;
  private final Shards<C, R, M> shards;

  private ShardedServer(RunningMember member, Shards<C, R, M> shards) {
    this.member = member;
    this.shards = shards;
  }

  /** Administers all shards, and calls those that have a replica on this host. */
  public Shards<C, R, M> shards() {
    return shards;
  }

  /** As {@link BalsaServer#setting}. */
  public Optional<String> setting(String name) {
    return member.settings.appText(name);
  }

  /** As {@link BalsaServer#remoteAddress}. */
  public String remoteAddress() {
    return member.requireRemoteAddress();
  }

  /** As {@link BalsaServer#managementAddress}. */
  public String managementAddress() {
    return member.requireManagementAddress();
  }

  /** As {@link BalsaServer#meters}. */
  public MeterRegistry meters() {
    return member.meters.shared;
  }

  /**
   * Whether this host has caught up with the catalog and its shards, and serves. Does not block.
   */
  public boolean isReady() {
    return member.isReady();
  }

  /**
   * Completes when the host has stopped; exceptionally if it or its catalog has failed. A failed
   * shard does not complete it, because the others still serve. Otherwise as {@link
   * BalsaServer#terminated}.
   */
  public CompletableFuture<Void> terminated() {
    return member.terminated.copy();
  }

  /** As {@link BalsaServer#onClose}. */
  public void onClose(AutoCloseable resource) {
    member.onClose(Objects.requireNonNull(resource, "resource"));
  }

  /** As {@link BalsaServer#close}. */
  @Override
  public void close() {
    member.close();
  }

  /**
   * Starts one host. For one thread at a time.
   *
   * @param <C> the type of the commands
   * @param <R> the type of their results
   * @param <M> the type of the state machines
   */
  public static final class Builder<C, R, M extends TypedMachine<C, R>> {
    private final Codec<C> commands;
    private final LongFunction<M> machines;
    private final Function<Shards<C, R, M>, RemoteServer.Builder> port;
    private final ServerSetup<ShardedServer<C, R, M>> setup = new ServerSetup<>(this::startOn);
    private Consumer<Shards.Builder<C, R, M>> shardsChanges = _ -> {};

    Builder(
        Codec<C> commands,
        LongFunction<M> machines,
        Function<Shards<C, R, M>, RemoteServer.Builder> port) {
      RequiredModules.checkLibraries();
      this.commands = Objects.requireNonNull(commands, "commands");
      this.machines = Objects.requireNonNull(machines, "machines");
      this.port = port;
    }

    /** As {@link BalsaServer.Builder#defaults}. */
    public Builder<C, R, M> defaults(Map<String, ?> settings) {
      setup.addDefaults(settings);
      return this;
    }

    /** As {@link BalsaServer.Builder#host}. */
    public Builder<C, R, M> host(Consumer<RaftHostBuilder> changes) {
      setup.hostChanges = setup.hostChanges.andThen(changes);
      return this;
    }

    /** Records a span for each local and remote call; see {@code docs/4-operate/monitoring.md}. */
    public Builder<C, R, M> tracer(CallTracer tracer) {
      Objects.requireNonNull(tracer, "tracer");
      return host(host -> host.options(options -> options.tracer(tracer)));
    }

    /** As {@link BalsaServer.Builder#transport}. */
    public Builder<C, R, M> transport(Consumer<NettyTransport.Builder> changes) {
      setup.transportChanges = setup.transportChanges.andThen(changes);
      return this;
    }

    /** As {@link BalsaServer.Builder#remote}. */
    public Builder<C, R, M> remote(Consumer<RemoteServer.Builder> changes) {
      setup.remoteChanges.add(Objects.requireNonNull(changes, "changes"));
      return this;
    }

    /** Changes the shards after the settings are applied, for example to see each replica start. */
    public Builder<C, R, M> shards(Consumer<Shards.Builder<C, R, M>> changes) {
      shardsChanges = shardsChanges.andThen(changes);
      return this;
    }

    /** As {@link BalsaServer.Builder#onStart}. The replicas may not have started yet. */
    public Builder<C, R, M> onStart(Consumer<ShardedServer<C, R, M>> action) {
      setup.onStart = setup.onStart.andThen(action);
      return this;
    }

    /** As {@link BalsaServer.Builder#run}, but without {@code history} and {@code rewind}. */
    public void run(String... arguments) {
      ServerProcess.exitOnFailure(() -> serve(arguments));
    }

    /** Returns the exit code. */
    int serve(String... arguments) {
      return ServerProcess.run(
          setup, arguments, this::supportedVersion, Builder::refuseOfflineCommand);
    }

    /** As {@link BalsaServer.Builder#start(String...)}. */
    public ShardedServer<C, R, M> start(String... arguments) throws IOException {
      return setup.open(setup.read(arguments));
    }

    /** As {@link BalsaServer.Builder#start(Map)}. */
    public ShardedServer<C, R, M> start(Map<?, ?> settings) throws IOException {
      return setup.open(setup.read(settings));
    }

    private static int refuseOfflineCommand() {
      System.err.println(
          "history and rewind work only on a service with one group; to undo a command in a shard, see 'balsa-admin help restore'");
      return ServerProcess.WRONG_SETTING;
    }

    private ShardedServer<C, R, M> startOn(RunningMember member) throws IOException {
      int version = inspectMachine(member.factory.layout()::requirePlaceFor);
      Shards<C, R, M> shards =
          member.startShards(
              host -> {
                var builder = Shards.on(host, commands, machines).supportedVersion(version);
                shardsChanges.accept(builder);
                return builder;
              },
              port);
      if (member.settings.isOn(DEV)) {
        createFirstShard(shards);
      }
      return new ShardedServer<>(member, shards);
    }

    private int supportedVersion() {
      try {
        return inspectMachine(machine -> {});
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Returns the supported version of a machine that is made for this purpose, and never runs. */
    private int inspectMachine(Consumer<M> check) throws IOException {
      M machine = Objects.requireNonNull(machines.apply(1), "the factory has returned no machine");
      try {
        check.accept(machine);
        return TypedControl.find(machine).orElseThrow().supportedVersion();
      } finally {
        if (machine instanceof DurableStateMachine<?> unopened) {
          unopened.close();
        }
      }
    }

    /** The only host of {@code --dev} elects itself, so this does not wait for others. */
    private static void createFirstShard(Shards<?, ?, ?> shards) throws IOException {
      try {
        // The rows include deleted shards, whose ids cannot be used again.
        shards.list().join();
        if (!shards.isConverting() && shards.localView().rows().isEmpty()) {
          shards.create(1, Set.of(shards.catalog().self().id())).join();
        }
      } catch (CompletionException e) {
        RaftException cause = RaftException.from(e);
        throw new IOException("cannot create shard 1: " + cause.getMessage(), cause);
      }
    }
  }
}
