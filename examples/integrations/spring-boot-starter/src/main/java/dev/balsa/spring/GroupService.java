// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import dev.balsa.remote.RemoteServer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Declare this as a bean to run one Raft group, with id 1. The starter then provides a {@link
 * TypedGroup}, a {@link TypedClient}, the {@link RaftNode} and its {@link RaftHost}.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public final class GroupService<C, R> {
  final Function<RaftNode<Applied<R>>, TypedClient<C, R>> client;
  final TypedMachine<C, R> machine;
  final Function<RaftNode<Applied<R>>, RemoteServer.Builder> server;

  private GroupService(
      Function<RaftNode<Applied<R>>, TypedClient<C, R>> client,
      TypedMachine<C, R> machine,
      Function<RaftNode<Applied<R>>, RemoteServer.Builder> server) {
    var _ = machine.machineControl(); // refuses a proxy before any file is created
    this.client = client;
    this.machine = machine;
    this.server = server;
  }

  /** A group for this application's own use. Its remote port serves only administration. */
  public static <C, R> GroupService<C, R> of(Codec<C> commands, TypedMachine<C, R> machine) {
    return new GroupService<C, R>(
        node -> TypedClient.of(commands, node), machine, RemoteServer::forAdministration);
  }

  /** A group whose remote port also serves commands and queries. */
  public static <C, R, Q, A, M extends TypedMachine<C, R>> GroupService<C, R> of(
      Protocol<C, R, Q, A> protocol, M machine, QueryHandler<M, Q, A> queries) {
    return new GroupService<C, R>(
        node -> TypedClient.forPort(protocol.commands(), node),
        machine,
        node -> RemoteServer.of(protocol, node, machine, queries));
  }
}
