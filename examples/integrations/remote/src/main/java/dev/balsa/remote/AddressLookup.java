// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.util.HostNames;
import dev.balsa.remote.common.Wire;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host of one connection. gRPC's own resolver uses the JVM's cache, which keeps a
 * restarted pod's old address for 30 s and an unknown name for 10 s.
 *
 * <p><b>Threads.</b> Any. Look-ups block, so they run on gRPC's executor for such work.
 */
@NullMarked
final class AddressLookup extends NameResolver.Factory {
  /** A placeholder for the channel's target, in which gRPC would reject an underscore. */
  static final String TARGET = "dns:///balsa";

  private final HostNames names = HostNames.system(System::nanoTime);
  private final String host;
  private final int port;
  private final AddressRotation rotation;
  private final EventLoop loop;
  private final Consumer<Throwable> onFailure;
  private final AtomicBoolean isChecking = new AtomicBoolean();
  private volatile @Nullable Executor executor;
  private volatile List<InetAddress> dialed = List.of();
  private volatile boolean hasMoved;

  AddressLookup(
      InetSocketAddress target,
      AddressRotation rotation,
      EventLoop loop,
      Consumer<Throwable> onFailure) {
    this.loop = loop;
    this.onFailure = onFailure;
    this.rotation = rotation;
    this.host = target.getHostString();
    this.port = target.getPort();
  }

  /** Whether the name has lost all addresses that were dialed. Checks again in the background. */
  boolean hasMoved() {
    if (!dialed.isEmpty() && isChecking.compareAndSet(false, true)) {
      Objects.requireNonNull(executor).execute(this::check);
    }
    return hasMoved;
  }

  private void check() {
    try {
      hasMoved = Collections.disjoint(dialed, names.resolve(host));
    } catch (UnknownHostException e) {
      hasMoved = false; // DNS may be down while the host is up
    } finally {
      isChecking.set(false);
    }
  }

  private void resolve(NameResolver.Listener2 listener, Executor ofChannel) {
    try {
      dialed = rotation.next(names.resolve(host));
    } catch (UnknownHostException e) {
      // Not through the listener, because gRPC would log a stack trace for each attempt.
      onFailure.accept(Status.UNAVAILABLE.withCause(e).asException());
      return;
    }
    List<EquivalentAddressGroup> groups =
        dialed.stream()
            .map(each -> new EquivalentAddressGroup(new InetSocketAddress(each, port)))
            .toList();
    var result =
        NameResolver.ResolutionResult.newBuilder()
            .setAddressesOrError(StatusOr.fromValue(groups))
            .build();
    // The thread that enters the channel's executor also runs the tasks that others add meanwhile.
    // This one could run those of a close after the loop has stopped, and gRPC would log a panic.
    Wire.post(loop, () -> ofChannel.execute(() -> listener.onResult2(result)));
  }

  @Override
  public String getDefaultScheme() {
    return "dns";
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    Executor blocking = Objects.requireNonNull(args.getOffloadExecutor());
    executor = blocking;
    return new NameResolver() {
      /* The server's certificate is verified against this name. */
      @Override
      public String getServiceAuthority() {
        // gRPC cannot split the port from a name with an underscore.
        return host.contains("_") ? host : NetUtil.toSocketAddressString(host, port);
      }

      /* Only once, because the channel is closed at its first failure. */
      @Override
      public void start(Listener2 listener) {
        blocking.execute(() -> resolve(listener, args.getSynchronizationContext()));
      }

      @Override
      public void shutdown() {}
    };
  }
}
