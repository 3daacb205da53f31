// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.address;

import dev.balsa.raft.util.HostNames;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Resolves peers' addresses with {@link HostNames}, which avoids the JVM's cache.
 *
 * <p><b>Threads.</b> Any. Resolving a name blocks.
 */
@NullMarked
public final class NameResolver {
  private final HostNames names;

  public NameResolver(Path hostsFile, HostNames.Lookup jvm, LongSupplier nanoTime) {
    this(new HostNames(hostsFile, jvm, nanoTime));
  }

  private NameResolver(HostNames names) {
    this.names = names;
  }

  /** The resolver for this JVM. */
  public static NameResolver system() {
    return new NameResolver(HostNames.system(System::nanoTime));
  }

  /** The addresses that the host has now; at least one. Does not block for an IP address. */
  public List<InetSocketAddress> resolve(Address address) throws UnknownHostException {
    String host = address.host();
    return names.resolve(Hosts.literal(host) == null ? host : Hosts.canonical(host)).stream()
        .map(each -> new InetSocketAddress(each, address.port()))
        .toList();
  }
}
