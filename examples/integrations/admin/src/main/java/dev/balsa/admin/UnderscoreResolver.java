// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.util.HostNames;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Resolves a host name with an underscore, which gRPC's own resolver rejects. */
@NullMarked
final class UnderscoreResolver extends NameResolver.Factory {
  private final String host;
  private final int port;
  private final int redials;

  private UnderscoreResolver(String host, int port, int redials) {
    this.host = host;
    this.port = port;
    this.redials = redials;
  }

  /** Redials take the name's addresses in turn. */
  @SuppressWarnings("deprecation") // the alternative is a resolver that is registered JVM-wide
  static NettyChannelBuilder channelTo(String host, int port, int redials) {
    return NettyChannelBuilder.forTarget("dns:///balsa")
        .nameResolverFactory(new UnderscoreResolver(host, port, redials));
  }

  @Override
  public String getDefaultScheme() {
    return "dns";
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return new NameResolver() {
      /* Without the port, which gRPC cannot split from such a name. */
      @Override
      public String getServiceAuthority() {
        return host;
      }

      /* Only once, because a channel that is not connected is replaced. */
      @Override
      public void start(Listener2 listener) {
        Objects.requireNonNull(args.getOffloadExecutor())
            .execute(
                () -> {
                  var result = ResolutionResult.newBuilder().setAddressesOrError(resolve()).build();
                  args.getSynchronizationContext().execute(() -> listener.onResult2(result));
                });
      }

      @Override
      public void shutdown() {}
    };
  }

  private StatusOr<List<EquivalentAddressGroup>> resolve() {
    try {
      List<InetAddress> found = HostNames.system(System::nanoTime).resolve(host);
      InetAddress next = found.get(redials % found.size());
      return StatusOr.fromValue(
          List.of(new EquivalentAddressGroup(new InetSocketAddress(next, port))));
    } catch (UnknownHostException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE.withDescription("Unable to resolve host " + host).withCause(e));
    }
  }
}
