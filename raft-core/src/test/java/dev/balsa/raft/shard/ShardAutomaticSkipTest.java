// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Automatic skips in a shard, whose replicas and members change while its hosts run. */
class ShardAutomaticSkipTest {
  private static final Leases.Command POISON = new Leases.Add(-1);
  private final Hosts hosts = new Hosts();

  private void assertSkippedOn(long host) {
    assertThat(hosts.failureOf(hosts.on(host).client(Hosts.SHARD).propose(POISON)))
        .hasMessageContaining("SKIPPED");
    hosts.propose(host, new Leases.Add(5));
  }

  @Test
  void commandIsSkippedInANewShardAndAfterAMoveAndARestart() {
    hosts.options = options -> options.automaticSkipsPerMinute(10);
    hosts.machines =
        version ->
            new Leases(version) {
              @Override
              protected Long apply(Command command, long index) {
                Long result = super.apply(command, index);
                if (command.equals(POISON)) {
                  throw new IllegalStateException("injected");
                }
                return result;
              }
            };
    hosts.begin();
    assertSkippedOn(1);

    hosts.await(hosts.on(1).move(Hosts.SHARD, 3, 4));
    assertSkippedOn(4);

    hosts.restart(2);
    hosts.run(5_000);
    assertSkippedOn(2);

    hosts.assertPlaced(15, List.of(1L, 2L, 4L));
    assertThat(hosts.running.get(1L).metrics().automaticSkips.value()).isEqualTo(3);
  }
}
