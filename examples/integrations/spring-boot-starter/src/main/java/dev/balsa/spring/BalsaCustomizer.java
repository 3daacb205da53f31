// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import org.jspecify.annotations.NullMarked;

/**
 * A bean that sets what has no property, such as a listener or an authorizer.
 *
 * <p><b>Threads.</b> Called by the thread that starts the application, after the properties are
 * applied, in bean order.
 */
@NullMarked
public interface BalsaCustomizer {
  /** Changes the transport between members. */
  default void transport(NettyTransport.Builder transport) {}

  /** Changes the host. */
  default void host(RaftHostBuilder host) {}

  /** Changes the remote server; called only if {@code balsa.remote.bind} is set. */
  default void remote(RemoteServer.Builder server) {}

  /** Changes the {@link RemoteClient} bean; called only if the application uses it. */
  default void client(RemoteClient.Builder client) {}
}
