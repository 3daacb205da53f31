// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.embedding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.embedding.JobQueue.Job;
import dev.balsa.raft.embedding.JobQueue.Stage;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Runs the job queue that {@code docs/5-reference/state-machines.md} quotes. */
class JobQueueTest {
  private static final UUID FIRST = new UUID(1, 1);
  private static final UUID SECOND = new UUID(1, 2);

  private static RaftNode<Job> start(MemoryLogEngine storage, JobQueue queue) throws IOException {
    return RaftNode.<Job>builder()
        .foundWithoutOrder(true)
        .self(1)
        .storage(storage)
        .transport(MemoryNetwork.synchronous().transport("a"))
        .stateMachine(queue)
        .bootstrap(Members.of("1=a"))
        .start();
  }

  /** Called every second, on every member. */
  private static void expire(RaftNode<Job> node, long now) {
    if (node.status().role() == RoleType.LEADER) {
      node.propose(JobQueue.expire(now));
    }
  }

  @Test
  void aJobIsAddedOnceAndDoneOnceHoweverOftenItIsProposed() throws Exception {
    JobQueue queue = new JobQueue();
    MemoryLogEngine storage = new MemoryLogEngine(new LogIdentity(5, new MemberId(1, 99), 1));
    List<Job> left;
    try (RaftNode<Job> node = start(storage, queue)) {
      node.propose(JobQueue.add(FIRST, "wash the car")).get();
      node.propose(JobQueue.add(SECOND, "buy milk")).get();
      node.propose(JobQueue.add(FIRST, "wash the car")).get();
      assertThat(node.read(queue::jobs).get()).hasSize(2);
      assertThat(node.propose(JobQueue.take(100)).get().id()).isEqualTo(FIRST);
      expire(node, 100);
      assertThat(node.propose(JobQueue.take(200)).get().id()).as("it came back").isEqualTo(FIRST);
      node.propose(JobQueue.done(FIRST, 300)).get();
      assertThat(node.propose(JobQueue.add(FIRST, "wash the car")).get().stage())
          .as("it is remembered")
          .isEqualTo(Stage.DONE);
      node.takeSnapshot().get();
      expire(node, 300);
      assertThat(node.propose(JobQueue.take(400)).get().id()).isEqualTo(SECOND);
      left = node.read(queue::jobs).get();
      assertThat(left).containsExactly(new Job(SECOND, "buy milk", Stage.TAKEN, 400));
    }
    JobQueue restored = new JobQueue();
    try (RaftNode<Job> node = start(storage.reopen(), restored)) {
      assertThat(node.read(restored::jobs).get()).isEqualTo(left);
    }
  }
}
