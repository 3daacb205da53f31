// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Declare this as a bean to run shards. The starter then provides the {@link Shards} and their
 * {@link RaftHost}.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the type of the state machines
 */
@NullMarked
public final class ShardedService<C, R, M extends TypedMachine<C, R>> {
  final Function<RaftHost, Shards.Builder<C, R, M>> shards;
  final BiFunction<RaftHost, Shards<C, R, M>, RemoteServer.Builder> server;

  /** Null if the remote port serves only administration. */
  final @Nullable Protocol<C, R, ?, ?> protocol;

  private ShardedService(
      Function<RaftHost, Shards.Builder<C, R, M>> shards,
      BiFunction<RaftHost, Shards<C, R, M>, RemoteServer.Builder> server,
      @Nullable Protocol<C, R, ?, ?> protocol) {
    this.protocol = protocol;
    this.shards = shards;
    this.server = server;
  }

  /**
   * Shards for this application's own use. Their remote port serves only administration.
   *
   * @param machines returns a new state machine for a shard id; must not block
   */
  public static <C, R, M extends TypedMachine<C, R>> ShardedService<C, R, M> of(
      Codec<C> commands, LongFunction<M> machines) {
    return new ShardedService<C, R, M>(
        host -> Shards.on(host, commands, machines), RemoteServer::forAdministration, null);
  }

  /**
   * Shards whose remote port also serves commands and queries. The starter then also provides a
   * {@link RemoteClient} of this protocol, which reaches any shard from any host.
   *
   * @param machines returns a new state machine for a shard id; must not block
   */
  public static <C, R, Q, A, M extends TypedMachine<C, R>> ShardedService<C, R, M> of(
      Protocol<C, R, Q, A> protocol, LongFunction<M> machines, QueryHandler<M, Q, A> queries) {
    return of(protocol.commands(), protocol, machines, queries);
  }

  /**
   * As {@link #of(Protocol, LongFunction, QueryHandler)}, for a protocol whose command codec is not
   * the state machines', such as JSON.
   *
   * @param commands the state machines' codec, which the {@link Shards} bean uses
   */
  public static <C, R, Q, A, M extends TypedMachine<C, R>> ShardedService<C, R, M> of(
      Codec<C> commands,
      Protocol<C, R, Q, A> protocol,
      LongFunction<M> machines,
      QueryHandler<M, Q, A> queries) {
    return new ShardedService<C, R, M>(
        host -> Shards.on(host, commands, machines),
        (host, shards) -> RemoteServer.of(protocol, host, shards, queries),
        protocol);
  }

  /**
   * Returns a copy with further settings, such as {@code builder -> builder.supportedVersion(2)}.
   */
  public ShardedService<C, R, M> with(Consumer<Shards.Builder<C, R, M>> settings) {
    return new ShardedService<C, R, M>(
        host -> {
          Shards.Builder<C, R, M> builder = shards.apply(host);
          settings.accept(builder);
          return builder;
        },
        server,
        protocol);
  }
}
