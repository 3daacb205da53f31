// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
class JobQueueTest {
  @TempDir Path directory;

  /** Has the schema of version 1, and stores each job as completed. */
  private static final class FirstVersion extends JdbcMachine<Jobs.Command, Jobs.Result> {
    FirstVersion() {
      super(
          SqlDatabase.sqlite(),
          Jobs.PROTOCOL.commands(),
          Jobs.PROTOCOL.results(),
          "CREATE TABLE jobs (id INTEGER PRIMARY KEY, payload TEXT, state TEXT, attempt, ends)",
          "CREATE INDEX by_state ON jobs (state, ends, id)");
    }

    @Override
    protected Jobs.Result apply(Jobs.Command command, long index) {
      update("INSERT INTO jobs VALUES (?, '', 'DONE', 1, 0)", index);
      return new Jobs.None();
    }
  }

  private RaftNode<Applied<Jobs.Result>> start(
      String address, StateMachine<Applied<Jobs.Result>> machine) throws IOException {
    return RaftNode.<Applied<Jobs.Result>>builder()
        .self(1)
        .storage(Wal.in(WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20)))
        .machineDirectory(directory.resolve("state"))
        .transport(NettyTransport.builder().bind(address).build())
        .stateMachine(machine)
        .bootstrap(Members.of("1=" + address))
        .start();
  }

  private static Jobs.Result call(RaftNode<Applied<Jobs.Result>> node, Jobs.Command command)
      throws Exception {
    return TypedClient.of(Jobs.PROTOCOL.commands(), node)
        .proposeOnce(UUID.randomUUID().toString(), command)
        .get()
        .value();
  }

  private static void completeOne(RaftNode<Applied<Jobs.Result>> node) throws Exception {
    call(node, new Jobs.Submit("job"));
    Jobs.Job job = (Jobs.Job) call(node, new Jobs.Take(Duration.ofHours(1)));
    call(node, new Jobs.Complete(job.id(), job.attempt()));
    call(node, new Jobs.Complete(job.id(), job.attempt()));
  }

  @Test
  void countsTheJobsOfVersionOneBeforeAndAfterTheRaise() throws Exception {
    String address = FreePorts.address();
    try (var node = start(address, new FirstVersion())) {
      call(node, new Jobs.Submit("old"));
    }
    JobQueue queue = new JobQueue();
    try (var node = start(address, queue)) {
      completeOne(node);
      assertThat(node.applicationVersion()).isEqualTo(1);
      assertThat(node.read(() -> queue.count(Jobs.State.DONE)).get()).isEqualTo(2);

      node.raiseApplicationVersion(2).get();
      completeOne(node);
      assertThat(node.read(() -> queue.count(Jobs.State.DONE)).get()).isEqualTo(3);
    }
  }
}
