// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.spi.Report;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The port runs a marked query beside the commands. */
@Tag("slow")
class RemoteReportsTest extends RemoteFixture {
  sealed interface Query {}

  record Sum(boolean waits) implements Query {}

  record Unmarked() implements Query {}

  record Answer(long total, boolean isDetached) {}

  private static final Protocol<Long, Long, Query, Answer> PROTOCOL =
      Protocol.of(Long.class, Long.class, Query.class, Answer.class);

  private final AtomicInteger open = new AtomicInteger();

  private Report<Answer> report(TestCluster.Total machine, Sum sum) {
    long total = machine.total;
    return new Report<>() {
      @Override
      public Answer run() {
        return new Answer(total, false);
      }

      @Override
      public Optional<Detached<Answer>> detach(Runnable onStateGone) {
        open.incrementAndGet();
        return Optional.of(new Detached<>(() -> answer(sum, total), open::decrementAndGet));
      }
    };
  }

  private static Answer answer(Sum sum, long total) {
    while (sum.waits()) {
      QueryGuard.current().onStep();
      LockSupport.parkNanos(1_000_000);
    }
    if (total == 0) {
      throw RejectedException.of("empty", "there is nothing to sum");
    }
    return new Answer(total, true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMarkedQueryRunsAsAReportForEveryCaller(boolean isSharded) throws Exception {
    var host = cluster.start(directory, 1, isSharded, any -> any).host(1);
    host.server.close();
    var handler =
        QueryHandler.<TestCluster.Total, Query, Answer>of((machine, query) -> new Answer(-1, false))
            .withReport(Sum.class, this::report);
    if (isSharded) {
      host.shards.create(1, Set.of(1L)).get();
    }
    var builder =
        isSharded
            ? RemoteServer.of(PROTOCOL, host.host, host.shards, handler).defaultShard(1)
            : RemoteServer.of(PROTOCOL, host.node, host.machine, handler);
    RemoteServer server = closing(builder.bind(host.address).start());
    var client =
        closing(RemoteClient.builder(host.address).timeout(Duration.ofHours(1)).build(PROTOCOL));
    assertThat(RaftException.from(catchThrowable(client.query(new Sum(false))::get)).code())
        .isEqualTo("empty");

    var endless = client.query(new Sum(true));
    await(() -> open.get() == 1);
    long index = client.execute(5L).get().index();
    assertThat(client.queryAtLeast(0, index, new Sum(false)).get()).isEqualTo(new Answer(5, true));
    assertThat(client.watch(new Sum(false)).next().get()).isEqualTo(new Answer(5, false));
    assertThat(client.query(new Unmarked()).get().total()).isEqualTo(-1);
    endless.cancel(false);
    await(() -> open.get() == 0);

    var stub = DataGrpc.newFutureStub(channel(server));
    String json = "{\"Sum\": {\"waits\": %s}}";
    assertThat(
            stub.call(Request.newBuilder().setJsonQuery(json.formatted(false)).build())
                .get()
                .getJson())
        .contains("5", "true");
    var running = stub.call(Request.newBuilder().setJsonQuery(json.formatted(true)).build());
    await(() -> open.get() == 1);
    server.close();
    assertThatThrownBy(running::get).hasMessageContaining("ABORTED: STOPPED");
    await(() -> open.get() == 0);
  }
}
