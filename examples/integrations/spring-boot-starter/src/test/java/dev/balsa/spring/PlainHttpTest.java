// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PlainHttpTest extends Applications {
  private static String add(String url, long amount, String key) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + url + "/commands/Long"))
            .headers("Content-Type", "application/json", "Idempotency-Key", key)
            .POST(HttpRequest.BodyPublishers.ofString(Long.toString(amount)))
            .build();
    HttpClient client = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
    return awaitValue(
            () -> client.send(request, HttpResponse.BodyHandlers.ofString()),
            response -> response.statusCode() < 500)
        .body()
        .strip();
  }

  @Test
  void thePropertyOpensThePort() throws Exception {
    var context =
        start(
            OneGroup.class, "balsa.remote.bind=127.0.0.1:0", "balsa.remote.http-bind=127.0.0.1:0");
    await(() -> isReady(context));
    String address = context.getEnvironment().getRequiredProperty("balsa.remote.http-bind");
    assertThat(add(address, 5, "a")).isEqualTo("\"5\"");
    assertThat(add(address, 5, "a")).isEqualTo("\"5\"");
    assertThat(add(address, 1, "b")).isEqualTo("\"6\"");
  }

  @Test
  void itNeedsTheRemotePort() {
    assertRefused(
        OneGroup.class,
        "balsa.remote.http-bind: needs balsa.remote.bind",
        "balsa.remote.http-bind=127.0.0.1:0");
  }
}
