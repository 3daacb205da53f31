// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.raft.waiting.Waits;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.Map;
import java.util.TreeMap;
import javax.net.SocketFactory;

/** One connection to a port for plain HTTP, which sends exactly the bytes that it is given. */
final class RawHttp implements AutoCloseable {
  static final String JSON = "Content-Type: application/json";
  static final String MAY_REPEAT = "Balsa-May-Repeat: true";

  final Socket socket;
  private final InputStream in;

  record Reply(int status, Map<String, String> headers, String body) {
    String ok() {
      assertThat(status).as(body).isEqualTo(200);
      assertThat(headers).containsEntry("Content-Type", "application/json");
      return body;
    }

    /** Also checks what holds for every failure. */
    JsonObject assertProblem(int expected, String reason, String detail) {
      assertThat(status).as(body).isEqualTo(expected);
      String outcome = status == 500 ? "unknown" : "refused";
      assertThat(headers)
          .containsEntry("Content-Type", "application/problem+json")
          .containsEntry("Balsa-Outcome", outcome);
      assertThat(headers.containsKey("Retry-After")).isEqualTo(status == 429 || status == 503);
      JsonObject problem = JsonParser.parseString(body).getAsJsonObject();
      assertThat(problem.get("status").getAsInt()).isEqualTo(status);
      assertThat(problem.get("outcome").getAsString()).isEqualTo(outcome);
      assertThat(problem.get("reason").getAsString()).as(body).isEqualTo(reason);
      assertThat(problem.get("detail").getAsString()).contains(detail);
      assertThat(problem.get("title").getAsString()).isNotEmpty();
      assertThat(problem.get("remedy").getAsString()).isNotEmpty();
      return problem;
    }
  }

  RawHttp(RemoteServer server) throws IOException {
    this(server, SocketFactory.getDefault());
  }

  RawHttp(RemoteServer server, SocketFactory sockets) throws IOException {
    socket = sockets.createSocket("127.0.0.1", portOf(server));
    socket.setSoTimeout((int) Waits.DEADLINE.toMillis());
    socket.setTcpNoDelay(true);
    in = new BufferedInputStream(socket.getInputStream());
  }

  static int portOf(RemoteServer server) {
    return Integer.parseInt(server.httpAddress().orElseThrow().replaceFirst(".*:", ""));
  }

  /** With {@code Host: localhost}, unless the headers have another. */
  static String head(String request, String... headers) {
    StringBuilder head = new StringBuilder(request + " HTTP/1.1\r\n");
    for (String header : headers) {
      head.append(header).append("\r\n");
    }
    return head + (head.indexOf("\nHost:") < 0 ? "Host: localhost\r\n\r\n" : "\r\n");
  }

  static String post(String path, String body, String... headers) {
    String length = "\r\nContent-Length: " + body.getBytes(UTF_8).length + "\r\n";
    return head("POST " + path, headers).replaceFirst("\r\n", "\r\n" + JSON + length) + body;
  }

  RawHttp send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return this;
  }

  Reply call(String request) throws IOException {
    return send(request).read();
  }

  Reply read() throws IOException {
    Reply head = readHead();
    if (head.status == 100) {
      return head;
    }
    assertThat(head.headers).containsEntry("Cache-Control", "no-store");
    assertThat(head.headers.get("Date")).matches("\\w{3}, \\d\\d \\w{3} \\d{4} [\\d:]{8} GMT");
    assertThat(head.headers.keySet()).noneMatch(name -> name.matches("(?i)access-control.*"));
    byte[] body = in.readNBytes(Integer.parseInt(head.headers.get("Content-Length")));
    return new Reply(head.status, head.headers, new String(body, UTF_8).strip());
  }

  Reply readHead() throws IOException {
    int status = Integer.parseInt(readLine().split(" ", 3)[1]);
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      String[] parts = line.split(": ", 2);
      headers.put(parts[0], parts[1]);
    }
    return new Reply(status, headers, "");
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection has ended after '" + line + "'");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  void assertEnded() throws IOException {
    assertThat(in.read()).isEqualTo(-1);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
