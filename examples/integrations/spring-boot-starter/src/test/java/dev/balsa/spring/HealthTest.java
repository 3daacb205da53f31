// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.server.host.HostHealth;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

@Tag("slow")
class HealthTest extends Applications {
  record User(Shards<Long, Long, Total> shards) {}

  static class Sharded extends Bare {
    @Bean
    ShardedService<Long, Long, Total> service() {
      return ShardedService.of(Codec.LONG, shard -> new Total());
    }

    @Bean
    User user(Shards<Long, Long, Total> shards) {
      return new User(shards);
    }
  }

  static class LateShards extends Bare {
    final AtomicBoolean canStart = new AtomicBoolean();

    @Bean
    ShardedService<Long, Long, Total> service() {
      return ShardedService.of(
          Codec.LONG,
          shard -> {
            if (!canStart.get()) {
              throw new IllegalStateException("injected");
            }
            return new Total();
          });
    }
  }

  /** Its listener blocks the loop when a snapshot has been taken. */
  static class BlockingListener extends Sharded implements NodeListener {
    final CompletableFuture<Void> released = new CompletableFuture<>();

    @Bean
    BalsaCustomizer customizer() {
      return new BalsaCustomizer() {
        @Override
        public void host(RaftHostBuilder host) {
          host.listener(BlockingListener.this);
        }
      };
    }

    @Override
    public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
      released.join();
    }
  }

  /** Leaves shard 7 in the data directory, and returns the property that a restart needs. */
  private String createShard(long... commands) throws Exception {
    String members = "balsa.members=1=" + FreePorts.address();
    try (var first = start(Sharded.class, members)) {
      await(() -> isReady(first));
      Shards<Long, Long, Total> shards = first.getBean(User.class).shards();
      shards.create(7, Set.of(1L)).get();
      for (long command : commands) {
        shards.client(7).propose(command).handle((result, failure) -> 0).get();
      }
    }
    return members;
  }

  /** A health that has no patience with a shard, and has had many rounds to give up on it. */
  private static HostHealth impatient(ConfigurableApplicationContext context) throws Exception {
    Shards<?, ?, ?> shards = context.getBean(Shards.class);
    await(() -> shards.localProblems().containsKey(7L));
    var health =
        new HostHealth(
            context.getBean(RaftHost.class),
            shards.catalog(),
            shards,
            Duration.ZERO,
            Duration.ZERO);
    for (int round = 0; round < 5; round++) {
      shards.catalog().readIndex().get();
      shards.catalog().after(Duration.ofMillis(100)).get();
    }
    return health;
  }

  @Test
  void aHostWhoseReplicaCannotStartStaysUnreadyAndDown() throws Exception {
    var context = start(LateShards.class, createShard());
    HostHealth health = impatient(context);
    assertThat(health.isReady()).isFalse();
    assertThat(health.isBroken()).isFalse();
    assertThat(health.report().state()).isEqualTo(HostHealth.State.DOWN);
    assertThat(health.report().details())
        .containsEntry("problems", List.of("shard 7 cannot start: injected"));
    assertThat(isReady(context)).isFalse();

    context.getBean(LateShards.class).canStart.set(true);
    await(() -> isReady(context));
    assertThat(context.getBean(HostHealth.class).report().details()).containsEntry("serving", 2L);
  }

  @Test
  void aHostWhoseReplicaFailsBeforeItHasCaughtUpStaysUnready() throws Exception {
    var context = start(Sharded.class, createShard(POISON));
    HostHealth health = impatient(context);
    assertThat(health.isReady()).isFalse();
    assertThat(health.report().state()).isEqualTo(HostHealth.State.DOWN);

    RaftNode<?> node = context.getBean(RaftHost.class).find(7).orElseThrow();
    node.skipEntry(node.haltedEntry().orElseThrow().index(), Set.of()).get();
    await(() -> health.report().state() == HostHealth.State.UP);
  }

  @Test
  void aHaltedGroupIsDownButLive() throws Exception {
    var context = start(OneGroup.class);
    await(() -> isReady(context));
    RaftNode<?> node = context.getBean(RaftNode.class);
    await(() -> node.status().membership().featureLevel() >= 3);
    @SuppressWarnings("unchecked")
    TypedClient<Long, Long> client = context.getBean(TypedClient.class);
    var _ = client.propose(POISON);

    await(() -> node.haltedEntry().isPresent());
    HostHealth.Report report = context.getBean(HostHealth.class).report();
    assertThat(report.state()).isEqualTo(HostHealth.State.DOWN);
    assertThat(report.details()).containsEntry("halted", List.of(node.group()));
    assertThat(report.details().get("diagnosis")).asString().contains("-halted: ");
    assertThat(isReady(context)).isFalse();
    assertThat(context.getBean(ApplicationAvailability.class).getLivenessState())
        .isEqualTo(LivenessState.CORRECT);
  }

  @Test
  void aFailedGroupBreaksLiveness() throws Exception {
    var context = start(OneGroup.class);
    await(() -> isReady(context));
    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    assertThat(isReady(context)).isFalse();
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);

    @SuppressWarnings("unchecked")
    TypedClient<Long, Long> client = context.getBean(TypedClient.class);
    var _ = client.propose(FATAL);

    await(
        () ->
            context.getBean(ApplicationAvailability.class).getLivenessState()
                == LivenessState.BROKEN);
    assertThat(isReady(context)).isFalse();
  }

  @Test
  void aBlockedLoopFailsReadinessAndBreaksLivenessOnlyWithTheOption() throws Exception {
    var context = start(BlockingListener.class, "balsa.max-loop-stall=5s");
    await(() -> isReady(context));
    var availability = context.getBean(ApplicationAvailability.class);
    Shards<?, ?, ?> shards = context.getBean(Shards.class);
    var withoutOption =
        new HostHealth(
            context.getBean(RaftHost.class),
            shards.catalog(),
            shards,
            Duration.ZERO,
            Duration.ZERO);
    try {
      var _ = shards.catalog().takeSnapshot();
      await(() -> availability.getLivenessState() == LivenessState.BROKEN);
      assertThat(isReady(context)).isFalse();
      assertThat(withoutOption.isBroken()).isFalse();
      assertThat(withoutOption.report().details()).containsEntry("loopStalled", true);
    } finally {
      context.getBean(BlockingListener.class).released.complete(null);
    }
    await(() -> isReady(context));
    assertThat(availability.getLivenessState()).isEqualTo(LivenessState.CORRECT);
  }

  @Test
  void aFailedShardIsReportedWhileTheHostServesTheOthers() throws Exception {
    var context = start(Sharded.class);
    await(() -> isReady(context));
    Shards<Long, Long, Total> shards = context.getBean(User.class).shards();
    shards.create(7, Set.of(1L)).get();
    var _ = shards.client(7).propose(POISON);

    HostHealth health = context.getBean(HostHealth.class);
    await(() -> health.report().state() == HostHealth.State.DOWN);
    assertThat(health.report().details()).containsEntry("failed", List.of(7L));
    assertThat(health.isBroken()).isFalse();
    assertThat(isReady(context)).isTrue();
  }

  @Test
  void probesCanBeLeftAlone() throws Exception {
    String members = "balsa.members=1=" + FreePorts.address() + ",2=" + FreePorts.address();
    assertThat(isReady(start(OneGroup.class, members, "balsa.probes=false"))).isTrue();
  }
}
