// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import dev.balsa.examples.kv.settings.HttpOptions;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps web pages out of one port. A page can send requests to loopback and to private networks,
 * even with the user's client certificate.
 *
 * @param ownHosts the hosts in this member's URLs
 * @param isClientPort whether a whitelist excludes all other hosts, as in etcd
 */
@NullMarked
record BrowserRules(HttpOptions options, List<String> ownHosts, boolean isClientPort) {
  /** Checks the host and the origin, and applies CORS. False if that has answered the request. */
  boolean admit(Exchange exchange, String path, boolean isGateway) {
    HttpHeaders headers = exchange.request.headers();
    String host = headers.get(HttpHeaderNames.HOST, "");
    if (!allowsHost(exchange, host, path, isGateway)) {
      exchange.respond(
          HttpResponseStatus.MISDIRECTED_REQUEST,
          Exchange.TEXT,
          "the Host header '%s' is not recognized; use an advertised URL or TLS, or list every name and address that clients use in --host-whitelist\n"
              .formatted(host));
      return false;
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN, "");
    String allowed = options.allowedOrigin(origin);
    // Sec-Fetch-Site counts only for the gateway, so that a link to /metrics can be followed.
    boolean isFromPage =
        headers.contains(HttpHeaderNames.ORIGIN)
            || (isGateway && !headers.get("Sec-Fetch-Site", "none").equals("none"));
    if (allowed == null && isFromPage) {
      // A simple POST has no preflight, and takes effect even if the browser hides the response.
      exchange.respond(
          HttpResponseStatus.FORBIDDEN,
          Exchange.TEXT,
          "web pages of the origin '" + origin + "' may not call this member; add it to --cors\n");
      return false;
    }
    if (allowed != null) {
      exchange
          .responseHeaders
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, allowed)
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE")
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization");
    }
    if (isClientPort && exchange.request.method().equals(HttpMethod.OPTIONS)) {
      exchange.respond(HttpResponseStatus.OK, Exchange.TEXT, "");
      return false;
    }
    return true;
  }

  /** Against DNS rebinding. */
  private boolean allowsHost(Exchange exchange, String host, String path, boolean isGateway) {
    // With TLS the browser checks the name in the certificate, and it reaches no Unix socket.
    if (exchange.tlsSession() != null
        || !(exchange.channel.localAddress() instanceof InetSocketAddress local)
        || options.listsHost(host)) {
      return true;
    }
    if (isClientPort && !options.hostWhitelist().isEmpty()) {
      return false;
    }
    // Probes and scrapers use names that are unknown here. Metrics are private only on loopback,
    // where a name without a dot is the machine's own, and no page on the Internet has one.
    boolean isPrivate =
        isGateway
            || (path.equals("/metrics")
                && local.getAddress().isLoopbackAddress()
                && host.contains("."));
    return !isPrivate || HttpOptions.isOwnHost(host, ownHosts);
  }
}
