// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class WebPageTest {
  /** The API has no replica, because the request must not get that far. */
  @ParameterizedTest
  @ValueSource(strings = {"Host: page.invalid", "Host: localhost\r\nOrigin: null"})
  void aWebPageIsRefused(String headers) throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    HttpServer server = HttpServer.create(new InetSocketAddress(loopback, 0), 0);
    server.createContext("/", new HttpApi(null, null));
    server.start();
    try (Socket socket = new Socket(loopback, server.getAddress().getPort())) {
      String request = "GET /kv/key HTTP/1.1\r\nConnection: close\r\n" + headers + "\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
          .startsWith("HTTP/1.1 400")
          .contains("a web page may not call this port");
    } finally {
      server.stop(0);
    }
  }
}
