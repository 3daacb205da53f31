// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.TypedClient;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The client that proposes one connection's commands. It is built again only when a command is for
 * another replica or owner than the one before.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class ConnectionClient {
  private record Built(RaftNode<?> node, Session.@Nullable Owner owner, TypedClient<?, ?> client) {}

  private volatile @Nullable Built last;

  /**
   * Returns the client for a command.
   *
   * @param commands the port's codec, which is the same in each call
   * @param owner whose share of the session table the command uses; null for no one's
   */
  @SuppressWarnings({"unchecked", "ReferenceEquality"}) // the same codec and node
  <C, R> TypedClient<C, R> get(
      Codec<C> commands, RaftNode<Applied<R>> node, Session.@Nullable Owner owner) {
    Built known = last;
    if (known != null && known.node == node && Objects.equals(known.owner, owner)) {
      return (TypedClient<C, R>) known.client;
    }
    TypedClient<C, R> plain = TypedClient.forPort(commands, node);
    TypedClient<C, R> client = owner == null ? plain : plain.onBehalfOf(owner);
    last = new Built(node, owner, client);
    return client;
  }

  /** Called regularly, so that an idle connection does not keep a deleted shard on the heap. */
  void forget() {
    last = null;
  }
}
