// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** An HTTP client that repeats a request, unchanged, until it has a definite answer. */
@NullMarked
final class Client {
  /** In place of a member's id: a random running member for each attempt. */
  static final int ANY = 0;

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final ObjectMapper JSON = new ObjectMapper();

  final AtomicLong retries = new AtomicLong();
  final AtomicLong redirects = new AtomicLong();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Processes members;

  Client(Processes members) {
    this.members = members;
  }

  JsonNode get(int member, String path) throws IOException, InterruptedException {
    return JSON.readTree(send(member, "GET", path, 200));
  }

  JsonNode post(String path, String key, String body) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder().header("Idempotency-Key", key).POST(BodyPublishers.ofString(body));
    return JSON.readTree(send(ANY, request, path, 200));
  }

  void put(String path, String body) throws IOException, InterruptedException {
    send(ANY, HttpRequest.newBuilder().PUT(BodyPublishers.ofString(body)), path, 200);
  }

  String send(int member, String method, String path, int expectedStatus)
      throws IOException, InterruptedException {
    return send(
        member,
        HttpRequest.newBuilder().method(method, BodyPublishers.noBody()),
        path,
        expectedStatus);
  }

  private String send(int member, HttpRequest.Builder request, String path, int expectedStatus)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    String last = "";
    while (deadline - System.nanoTime() > 0 && !members.isClosed()) {
      int port = members.httpPort(member == ANY ? anyMember() : member);
      request.uri(URI.create("http://127.0.0.1:" + port + path)).timeout(Duration.ofSeconds(20));
      try {
        HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
        // A request for one member checks that member's replica, so it follows no redirect.
        if (member == ANY && response.statusCode() == 307) {
          redirects.incrementAndGet();
          request.uri(URI.create(response.headers().firstValue("Location").orElseThrow()));
          response = http.send(request.build(), BodyHandlers.ofString());
          if (response.statusCode() == 307) {
            continue; // the shard has just left that member
          }
        }
        last = response.statusCode() + " " + response.body().strip();
        if (response.statusCode() == expectedStatus) {
          return response.body();
        } else if (response.statusCode() != 503 && response.statusCode() != 504) {
          break;
        }
      } catch (IOException e) {
        last = e.toString(); // as with 504, the request may have been applied
      }
      retries.incrementAndGet();
      Thread.sleep(20);
    }
    throw new IOException(path + ": expected status " + expectedStatus + ", but got " + last);
  }

  private int anyMember() {
    List<Integer> up = List.copyOf(members.up);
    return up.get(ThreadLocalRandom.current().nextInt(up.size()));
  }
}
