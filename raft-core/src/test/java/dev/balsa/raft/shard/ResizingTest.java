// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.shard.ShardException.Reason;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ResizingTest {
  private static final List<Long> FIVE = List.of(1L, 2L, 3L, 4L, 5L);

  private static Hosts five() {
    Hosts hosts = new Hosts().begin();
    hosts.admit(5);
    hosts.propose(1, new Leases.Add(5));
    return hosts;
  }

  @Test
  void oneHostGrowsToFiveAndShrinksAgainWhileItServes() {
    Hosts hosts = new Hosts();
    hosts.founders = Members.of("1=m1");
    hosts.start(1);
    hosts.await(hosts.on(1).create(SHARD, Set.of(1L)));
    LongStream.rangeClosed(2, 5).forEach(hosts::admit);
    assertThat(hosts.on(1).catalog().status().membership().voters().size()).isEqualTo(3);
    long total = 0;
    for (int size : List.of(3, 5, 3, 1)) {
      List<Long> wanted = FIVE.subList(0, size);
      CompletableFuture<ShardInfo> resize = hosts.on(2).resize(SHARD, Set.copyOf(wanted));
      while (!resize.isDone()) {
        assertThat(hosts.propose(1, new Leases.Add(1))).isEqualTo(++total);
        hosts.run(10);
      }
      assertThat(resize.join().replicas()).isEqualTo(wanted);
      hosts.await(hosts.on(4).setCatalogVoters(Set.copyOf(wanted)));
      hosts.assertPlaced(total, wanted);
      assertThat(LongStream.of(hosts.on(1).catalog().status().membership().voters().toArray()))
          .isEqualTo(wanted);
    }
  }

  @Test
  void aRepairedVoterOfTheCatalogStaysDemoted() {
    Hosts hosts = new Hosts().begin();
    hosts.replaceDisk(2);
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(4L)));
    for (long id : FIVE.subList(0, 4)) {
      hosts.await(hosts.on(id).catalog().takeSnapshot());
    }
    FIVE.subList(0, 4).forEach(hosts::crash);
    hosts.startAll();
    assertThat(hosts.on(1).catalog().status().membership().voters().toArray()).containsExactly(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void aResizeSurvivesACrashOrACancelAtAnyStep(boolean grows) {
    List<Long> wanted = grows ? FIVE : List.of(4L);
    Hosts trial = five();
    int steps = trial.runUntil(trial.on(2).resize(SHARD, Set.copyOf(wanted))::isDone);
    for (int i = 1; i < 20; i++) {
      Hosts hosts = five();
      CompletableFuture<ShardInfo> resize = hosts.on(2).resize(SHARD, Set.copyOf(wanted));
      LongStream.range(0, steps * i / 20).forEach(step -> hosts.step());
      if (i % 2 == 0) {
        hosts.restart(i % 5 + 1);
        hosts.await(hosts.on(3).resize(SHARD, Set.copyOf(wanted)));
        hosts.assertPlaced(5, wanted);
      } else {
        List<Long> reached = hosts.await(hosts.on(2).cancelMove(SHARD)).replicas();
        assertThat(hosts.failureOf(resize) instanceof ShardException)
            .isEqualTo(Set.copyOf(reached).equals(FIRST));
        hosts.assertPlaced(5, reached);
      }
    }
  }

  @Test
  void aDeadHostLeavesFirstAndIsNeverAllThatIsLeft() {
    Hosts hosts = new Hosts().begin();
    hosts.crash(3);
    hosts.run(5_000);
    var shards = hosts.on(hosts.on(1).catalog().status().leader());
    hosts.assertRefused(shards.resize(SHARD, Set.of(3L)), Reason.NO_QUORUM, "[3]");
    hosts.assertRefused(shards.setCatalogVoters(Set.of(3L)), Reason.NO_QUORUM, "[3]");
    hosts.assertRefused(shards.resize(SHARD, Set.of()), Reason.INVALID, "at least one");
    hosts.assertRefused(shards.resize(SHARD, Set.of(9L)), Reason.UNKNOWN_HOST, "host 9");
    hosts.await(shards.resize(SHARD, Set.of(2L)));
    hosts.assertPlaced(0, List.of(2L));
  }
}
