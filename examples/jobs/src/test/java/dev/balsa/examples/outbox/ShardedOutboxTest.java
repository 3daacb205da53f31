// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.outbox;

import static dev.balsa.raft.waiting.Waits.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.outbox.Relay.Receiver;
import dev.balsa.examples.outbox.Stock.Add;
import dev.balsa.examples.outbox.Stock.Change;
import dev.balsa.examples.outbox.Stock.Command;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;

@Tag("slow")
@Timeout(300)
class ShardedOutboxTest {
  @TempDir Path directory;

  private final Map<Long, List<Change>> received = new ConcurrentHashMap<>();

  @EnableAutoConfiguration
  static class Application {}

  @Test
  void eachShardSendsItsChangesAndANewLeaderSendsTheBacklog() throws Exception {
    String address = FreePorts.address();
    Change nails;
    Change bolts;
    try (var host =
        start(address, shard -> shard == 1 ? receiver(1) : changes -> new CompletableFuture<>())) {
      nails = createAndAdd(shards(host), 1, "nails");
      bolts = createAndAdd(shards(host), 2, "bolts");
      awaitEmptyOutbox(shards(host), 1);
      assertThat(received).isEqualTo(Map.of(1L, List.of(nails)));
    }
    try (var host = start(address, this::receiver)) {
      awaitEmptyOutbox(shards(host), 2);
      assertThat(received).isEqualTo(Map.of(1L, List.of(nails), 2L, List.of(bolts)));
    }
  }

  private Receiver receiver(long shard) {
    return changes -> {
      received.put(shard, changes);
      return completedFuture(true);
    };
  }

  private ConfigurableApplicationContext start(String address, LongFunction<Receiver> receivers)
      throws InterruptedException {
    SpringApplication application = new SpringApplication(Application.class, ShardedOutbox.class);
    application.addInitializers(
        context -> context.getBeanFactory().registerSingleton("receivers", receivers));
    ConfigurableApplicationContext host =
        application.run(
            "--balsa.id=1",
            "--balsa.data-dir=" + directory,
            "--balsa.members=1=" + address,
            "--balsa.remote.bind=127.0.0.1:0",
            "--balsa.wal.segment-bytes=1MB",
            "--balsa.node.request-timeout=60s",
            "--spring.main.web-application-type=none");
    await(
        () ->
            host.getBean(ApplicationAvailability.class).getReadinessState()
                == ReadinessState.ACCEPTING_TRAFFIC);
    return host;
  }

  @SuppressWarnings("unchecked") // the types of ShardedOutbox's service
  private static Shards<Command, Long, Stock> shards(ConfigurableApplicationContext host) {
    return host.getBean(Shards.class);
  }

  private static Change createAndAdd(Shards<Command, Long, Stock> shards, long shard, String item)
      throws Exception {
    shards.create(shard, Set.of(1L)).get();
    long id = shards.client(shard).proposeOnce(item, new Add(item, 5)).get().value();
    return new Change(id, item, 5);
  }

  private static void awaitEmptyOutbox(Shards<Command, Long, Stock> shards, long shard)
      throws Exception {
    await(() -> shards.read(shard, Stock::backlog).get() == 0);
  }
}
