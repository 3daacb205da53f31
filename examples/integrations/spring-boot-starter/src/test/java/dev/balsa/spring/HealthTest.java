// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.annotation.Bean;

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

  @Test
  void aRestartedHostWaitsForItsShardsButNotForever() throws Exception {
    String members = "balsa.members=1=" + FreePorts.address();
    try (var first = start(Sharded.class, members)) {
      await(() -> isReady(first));
      first.getBean(User.class).shards().create(7, Set.of(1L)).get();
    }
    var context = start(LateShards.class, members);
    Shards<?, ?, ?> shards = context.getBean(Shards.class);
    var impatient =
        new HostHealth(
            context.getBean(RaftHost.class), shards.catalog(), shards, Duration.ofMillis(500));
    await(impatient::isReady);
    assertThat(isReady(context)).isFalse();

    context.getBean(LateShards.class).canStart.set(true);
    await(() -> isReady(context));
    assertThat(context.getBean(HostHealth.class).report().details()).containsEntry("serving", 2L);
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
    var unused = client.propose(POISON);

    await(
        () ->
            context.getBean(ApplicationAvailability.class).getLivenessState()
                == LivenessState.BROKEN);
    assertThat(isReady(context)).isFalse();
  }

  @Test
  void aFailedShardIsReportedWhileTheHostServesTheOthers() throws Exception {
    var context = start(Sharded.class);
    await(() -> isReady(context));
    Shards<Long, Long, Total> shards = context.getBean(User.class).shards();
    shards.create(7, Set.of(1L)).get();
    var unused = shards.client(7).propose(POISON);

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
