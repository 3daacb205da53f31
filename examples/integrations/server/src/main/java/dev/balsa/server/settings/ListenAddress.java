// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reads the addresses on which a member listens. */
@NullMarked
public final class ListenAddress {
  private ListenAddress() {}

  /** Resolves the {@code host:port} of a property. */
  public static InetSocketAddress resolve(String property, String address) {
    require(
        address.matches("[^/]+:\\d{1,5}"),
        property,
        "must be host:port, such as 127.0.0.1:7000, but is '" + address + "'");
    int colon = address.lastIndexOf(':');
    return naming(
        property,
        () ->
            new InetSocketAddress(
                InetAddress.getAllByName(address.substring(0, colon))[0],
                Integer.parseInt(address.substring(colon + 1))));
  }

  /**
   * Replaces port 0 on loopback by a free port. Takes {@code host:port} or {@code id=host:port}.
   */
  public static Optional<String> withFreePort(String value) {
    if (!value.endsWith(":0")) {
      return Optional.empty();
    }
    String prefix = value.substring(0, value.length() - ":0".length());
    try {
      InetAddress host =
          InetAddress.getAllByName(prefix.substring(prefix.indexOf('=') + 1).strip())[0];
      if (!host.isLoopbackAddress()) {
        return Optional.empty(); // more likely a mistake in production than a test
      }
      try (ServerSocket probe = new ServerSocket(0, 1, host)) {
        return Optional.of(prefix + ":" + probe.getLocalPort());
      }
    } catch (IOException unusable) {
      return Optional.empty();
    }
  }
}
