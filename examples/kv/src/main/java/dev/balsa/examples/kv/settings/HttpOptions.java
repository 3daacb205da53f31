// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the client port serves over HTTP, and to whom.
 *
 * @param hasGateway whether the JSON gateway is served
 * @param corsOrigins the origins whose pages may read responses; {@code *} or none for all
 * @param hostWhitelist the hosts that a plaintext request may name; {@code *} or none for all
 */
@NullMarked
public record HttpOptions(
    boolean hasGateway, List<String> corsOrigins, List<String> hostWhitelist) {
  public HttpOptions {
    corsOrigins = List.copyOf(corsOrigins);
    hostWhitelist = List.copyOf(hostWhitelist);
  }

  /** The value of Access-Control-Allow-Origin for a request from this origin; null for none. */
  public @Nullable String allowedOrigin(String origin) {
    if (isOpen(corsOrigins)) {
      return "*";
    }
    return corsOrigins.contains(origin) ? origin : null;
  }

  /** Whether this Host header, with or without a port, is on the whitelist. */
  public boolean allowsHost(String header) {
    String host = header.replaceFirst(":[0-9]*$", "").replaceFirst("^\\[(.*)]$", "$1");
    return isOpen(hostWhitelist) || hostWhitelist.stream().anyMatch(host::equalsIgnoreCase);
  }

  private static boolean isOpen(List<String> allowed) {
    return allowed.isEmpty() || allowed.contains("*");
  }
}
