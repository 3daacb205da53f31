// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Queries of a version that the group has not reached. */
@Tag("slow")
class EarlyQueriesTest extends RemoteFixture {
  sealed interface Query {}

  record Old() implements Query {}

  @Since(2)
  record Quota(String project) implements Query {}

  @Since(2)
  record Usage() implements Query {}

  private static final Protocol<Long, Long, Query, Long> PROTOCOL =
      new Protocol<>(Codec.LONG, Codec.LONG, Codec.of(Query.class), Codec.LONG);

  private static Long answer(Query query) {
    if (query.equals(new Quota("default"))) {
      return 7L;
    } else if (query.equals(new Quota(""))) {
      throw RejectedException.of("invalid-name", "the name is empty");
    }
    throw new IllegalStateException("no such table");
  }

  @Test
  void onlyAFailureOfANewQueryNamesTheVersion() throws Exception {
    TestCluster.Host host = single(settings -> settings);
    host.server.close();
    var handler =
        QueryHandler.<TestCluster.Total, Query, Long>of((machine, query) -> answer(query))
            .withReport(
                Usage.class,
                (machine, query) -> {
                  throw new IllegalStateException("no such table");
                });
    closing(RemoteServer.of(PROTOCOL, host.node, host.machine, handler).bind(host.address).start());
    var client = closing(RemoteClient.builder(host.address).build(PROTOCOL));
    String hint = "needs application version 2, but the group uses 1";

    assertRefused(client.query(new Quota("a")), "QUERY_FAILED", hint, "no such table");
    assertRefused(client.watch(new Quota("a")).next(), "QUERY_FAILED", hint);
    assertRefused(client.query(new Usage()), "QUERY_FAILED", hint);
    assertThat(client.query(new Quota("default")).get()).isEqualTo(7);
    assertThatThrownBy(client.query(new Quota(""))::get).hasMessageNotContaining("version");
    assertThatThrownBy(client.query(new Old())::get).hasMessageNotContaining("version");
  }
}
