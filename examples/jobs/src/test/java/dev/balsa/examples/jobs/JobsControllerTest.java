// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;

@Timeout(300)
@Tag("slow")
@Tag("always")
class JobsControllerTest {
  private final HttpClient http =
      HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
  private String port;

  /** Repeats the request after a 503, as a caller should. */
  private String submit(long shard, String key, String payload) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + port + "/shards/" + shard + "/jobs"))
            .header("Idempotency-Key", key)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString("payload=" + payload))
            .build();
    HttpResponse<String> response =
        awaitValue(
            () -> http.send(request, HttpResponse.BodyHandlers.ofString()),
            answer -> answer.statusCode() != 503);
    return response.statusCode() + " " + response.body();
  }

  @Test
  void aRepeatedRequestSubmitsOneJob(@TempDir Path directory) throws Exception {
    try (var host =
        SpringApplication.run(
            JobsApplication.class,
            "--balsa.id=1",
            "--balsa.data-dir=" + directory,
            "--balsa.members=1=" + FreePorts.address(),
            "--balsa.remote.bind=" + FreePorts.address(),
            "--balsa.wal.segment-bytes=1MB",
            "--balsa.node.request-timeout=60s",
            "--server.port=0")) {
      port = host.getEnvironment().getProperty("local.server.port");
      await(
          () ->
              host.getBean(ApplicationAvailability.class).getReadinessState()
                  == ReadinessState.ACCEPTING_TRAFFIC);
      Shards<?, ?, ?> shards = host.getBean(Shards.class);
      shards.create(1, Set.of(1L)).get();

      String first = submit(1, "a", "cat");
      assertThat(first).startsWith("200 {").contains("\"payload\":\"cat\"");
      assertThat(submit(1, "a", "cat")).isEqualTo(first);
      assertThat(submit(1, "b", "cat")).startsWith("200 {").isNotEqualTo(first);
      assertThat(submit(1, "a", "dog")).startsWith("422 COMMAND_MISMATCH");
      assertThat(submit(2, "a", "cat")).startsWith("422 UNKNOWN_SHARD");
    }
  }
}
