// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A rejection at a full table says when a new key will find space. */
class RetryAfterTest {
  private static final SessionLimits SMALL =
      SessionLimits.DEFAULT.withMaxBytes(20_000).withTimeToLive(Duration.ofSeconds(80));

  @TempDir Path directory;
  private Group group;
  private TypedClient<Long, Long> client;
  private int sent;

  /** Null if the key was accepted. */
  private RejectedException send() {
    CompletableFuture<?> call = client.proposeOnce("key" + sent++, 1L);
    group.runUntil(call::isDone);
    return call.isCompletedExceptionally() ? (RejectedException) group.failureOf(call) : null;
  }

  @ParameterizedTest
  @CsvSource({
    "8, false, 100, 20000",
    "8, false, 50, 20000",
    "9, false, 100, 20000",
    "9, false, 50, 20000",
    "9, false, 50, 8000",
    "9, true, 100, 20000",
    "9, true, 100, 8000",
    "9, true, 50, 20000"
  })
  void aKeyIsAcceptedThenAndNotMuchEarlier(int level, boolean isOnDisk, int share, int laterBytes) {
    group = new Group(directory, id -> newMachine(id, isOnDisk), level);
    group.await(group.clientOf(1).changeLimits(SMALL));
    client = group.clientOf(1).onBehalfOf(Session.Owner.of("zoe", share, false));
    while (send() == null) {
      group.run(Duration.ofMillis(200));
    }
    group.await(group.clientOf(1).changeLimits(SMALL.withMaxBytes(laterBytes)));
    group.run(Duration.ofSeconds(7));

    Duration wait = send().retryAfter();
    assertThat(wait).isBetween(Duration.ofSeconds(30), Duration.ofSeconds(90));
    group.run(wait.minusSeconds(1));
    assertThat(send()).isNotNull();
    group.run(Duration.ofMillis(1500));
    assertThat(send()).isNull();
  }

  private Total newMachine(long id, boolean isOnDisk) {
    if (!isOnDisk) {
      return new Total.InMemory();
    }
    Total.Durable machine = new Total.Durable(directory.resolve("db" + id));
    machine.looksUpKeys = true;
    return machine;
  }
}
