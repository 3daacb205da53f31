// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * What a member's readiness routes report. A plain socket loads far fewer classes than a client.
 */
@NullMarked
enum Readiness {
  READY,
  NOT_READY,

  /** The member does not serve these routes to this caller. */
  UNKNOWN;

  private static final int TIMEOUT_MILLIS = 2_000;
  private static final String OK = "HTTP/1.1 200";

  /** Asks the member on this port of loopback whether it serves and votes. */
  static Readiness of(int port) {
    Readiness readiness = get(port, "/readyz");
    // A learner passes /readyz, but cannot yet make up for a stopped voter.
    return readiness == READY ? get(port, "/readyz/non_learner") : readiness;
  }

  private static Readiness get(int port, String path) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
      socket.connect(new InetSocketAddress(loopback, port), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      String request = "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      byte[] status = socket.getInputStream().readNBytes(OK.length());
      return switch (new String(status, StandardCharsets.US_ASCII)) {
        case OK -> READY;
        case "HTTP/1.1 503" -> NOT_READY;
        default -> UNKNOWN;
      };
    } catch (IOException e) {
      return NOT_READY;
    }
  }
}
