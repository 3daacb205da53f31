// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.common;

import dev.balsa.raft.spi.InvalidOptionException;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The names by which an HTTP port without TLS may be called. The owner of a web page can point the
 * page's DNS name at the port (DNS rebinding), and the browser then lets the page read the
 * responses. Such a request has the page's name as its {@code Host}, and never an IP address.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
public final class HostNames {
  private static final Pattern NAME = Pattern.compile("[\\w-]+(\\.[\\w-]+)*\\.?");
  private static final Pattern PORT = Pattern.compile("\\.?(:[0-9]*)?$");

  /** A browser looks up no name that ends in a number or is in brackets. */
  private static final Pattern ADDRESS_OR_LOCALHOST =
      Pattern.compile("localhost|[0-9]{1,3}(\\.[0-9]{1,3}){3}|\\[[^]]+]");

  private final Set<String> names;

  /** Takes DNS names or addresses, each with or without a port. */
  public HostNames(Collection<String> names) {
    this.names = names.stream().map(HostNames::hostOf).collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the name, unless it could never match, as a URL or a wildcard. */
  public static String requireName(String name) {
    String host = hostOf(name);
    if (!NAME.matcher(host).matches() && !ADDRESS_OR_LOCALHOST.matcher(host).matches()) {
      throw new InvalidOptionException(
          "hostNames",
          "hostNames must be DNS names without a scheme or a wildcard, such as locks.default.svc, but one is '%s'"
              .formatted(name));
    }
    return name;
  }

  /** Whether a {@code Host} header is an IP address, {@code localhost} or one of the names. */
  public boolean allows(String header) {
    String host = hostOf(header);
    // Health checks of HTTP/1.0 send no Host, and browsers always send one.
    return header.isEmpty() || ADDRESS_OR_LOCALHOST.matcher(host).matches() || names.contains(host);
  }

  /** The text of a 403. */
  public static String refusalOf(String header) {
    return "on a port without TLS, the Host must be an IP address, localhost or a name of this service, but is '%s'; if that is its name, add it to balsa.remote.host-names, or to hostNames(...) of the remote port"
        .formatted(header);
  }

  private static String hostOf(String address) {
    return PORT.matcher(address.toLowerCase(Locale.ROOT)).replaceFirst("");
  }
}
