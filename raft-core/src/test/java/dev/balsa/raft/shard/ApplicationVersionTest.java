// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ApplicationVersionTest {
  private final Hosts hosts = new Hosts().begin();

  @Test
  void aNewCommandWaitsForTheRaiseWhichWaitsForEveryMember() {
    hosts.propose(1, new Leases.Add(5));
    hosts.deploy(1, 2);
    hosts.deploy(2, 2);
    long last = hosts.node(1).status().last().index();
    assertThat(hosts.failureOf(hosts.on(1).client(SHARD).proposeOnce("key", new Leases.Negate())))
        .isInstanceOf(RejectedException.class)
        .hasMessageContainingAll("VERSION_TOO_LOW", "Negate", "version 2");
    assertThat(hosts.node(1).status().last().index()).isEqualTo(last);
    hosts.crash(4);
    assertThat(hosts.failureOf(hosts.on(1).raiseVersion(2)))
        .hasMessageContainingAll("member 3 supports only version 1", "member 4 does not answer");

    hosts.deploy(3, 2);
    hosts.deploy(4, 2);
    hosts.deploy(2, 1);
    assertThat(hosts.failureOf(hosts.on(1).raiseVersion(2)))
        .hasMessageContaining("member 2 supports only version 1")
        .extracting(failure -> RaftException.from(failure).code())
        .isEqualTo(RefusedException.UNSUPPORTED_VERSION);
    hosts.deploy(2, 2);
    hosts.await(hosts.on(4).raiseVersion(2));
    assertThat(hosts.propose(3, new Leases.Negate())).isEqualTo(-5);
    assertThat(hosts.await(hosts.on(2).read(SHARD, Leases::version))).isEqualTo(2);
    assertThat(hosts.await(hosts.on(1).create(8, FIRST)).version()).isEqualTo(2);
    assertThat(hosts.failureOf(hosts.on(1).raiseVersion(1)))
        .hasMessageContaining("cannot be lowered");
  }

  @Test
  void anOldBinaryRefusesToStartAndLosesNothing() {
    hosts.propose(1, new Leases.Add(5));
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.deploy(id, 2));
    hosts.await(hosts.on(1).raiseVersion(2));
    hosts.run(500);
    assertThatThrownBy(() -> hosts.deploy(1, 1))
        .hasMessageContainingAll("uses application version 2", "only version 1");
    hosts.deploy(1, 2);
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
  }

  enum Color {
    RED,
    @Since(3)
    BLUE
  }

  record Paint(Map<String, Optional<Color>> colors, List<Leases.Command> more) {}

  record Grown(long old, @Since(2) long added) {}

  @Test
  void aMarkCountsAnywhereInTheValue() {
    Codec<Paint> codec = Codec.of(Paint.class);
    assertThat(codec.requiredVersion(new Paint(Map.of("a", Optional.of(Color.RED)), List.of())))
        .isEqualTo(1);
    assertThat(codec.requiredVersion(new Paint(Map.of(), List.of(new Leases.Negate()))))
        .isEqualTo(2);
    assertThat(codec.requiredVersion(new Paint(Map.of("a", Optional.of(Color.BLUE)), List.of())))
        .isEqualTo(3);
    assertThat(Codec.of(Grown.class).requiredVersion(new Grown(1, 0))).isEqualTo(1);
    assertThat(Codec.of(Grown.class).requiredVersion(new Grown(1, 5))).isEqualTo(2);
  }
}
