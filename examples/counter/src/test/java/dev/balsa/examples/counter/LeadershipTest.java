// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A leader-only job, automatic promotion and priorities over the real WAL and TCP. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("FutureReturnValueIgnored") // a job's refused proposal needs no handling
@Execution(ExecutionMode.CONCURRENT)
class LeadershipTest {
  private static final class Job implements NodeListener {
    final CompletableFuture<RaftNode<Long>> started = new CompletableFuture<>();
    final CompletableFuture<Long> firstTerm = new CompletableFuture<>();
    final List<String> events = new CopyOnWriteArrayList<>();

    @Override
    public void onLeaderReady(long group, long term) {
      started.thenAccept(node -> repeat(node, term));
      events.add("ready");
      firstTerm.complete(term);
    }

    @Override
    public void onLeaderLost(long group, long term) {
      events.add("lost");
    }

    static void repeat(RaftNode<Long> node, long term) {
      if (node.readyTerm() == term) {
        node.proposeAsLeader(term, Counter.add(1));
        node.after(Duration.ofMillis(200)).thenRun(() -> repeat(node, term));
      }
    }
  }

  private static RaftNodeBuilder<Long> builder(
      long id, String address, Path root, Counter counter, Job job) throws IOException {
    return RaftNode.<Long>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(root.resolve("m" + id)).withSegmentBytes(1 << 20)))
        .transport(NettyTransport.builder().bind(address).build())
        .stateMachine(counter)
        .options(options -> options.requestTimeout(DEADLINE))
        .listener(job);
  }

  @Test
  void aLearnerOfHigherPriorityIsPromotedAndTakesOverTheJob(@TempDir Path root) throws Exception {
    String seed = FreePorts.address();
    String address = FreePorts.address();
    Job first = new Job();
    Job second = new Job();
    Counter counter = new Counter();
    try (RaftNode<Long> leader =
            builder(1, seed, root, new Counter(), first)
                .bootstrap(Members.of("1=" + seed), "leadership")
                .start();
        RaftNode<Long> joiner = builder(2, address, root, counter, second).join(seed).start()) {
      first.started.complete(leader);
      second.started.complete(joiner);
      leader.propose(Counter.add(0)).get();
      awaitSettled(leader);
      Member member = Member.of(2, address).withPriority(1).withAutoPromote();
      leader.changeMembership(MembershipChange.none().addLearner(member)).get();

      assertThat(second.firstTerm.get()).isGreaterThan(first.firstTerm.get());
      long before = joiner.read(counter::value).get();

      assertThat(before).isPositive();
      await("the job runs on the new leader", () -> joiner.propose(Counter.add(0)).get() > before);
    }
    for (Job job : List.of(first, second)) {
      assertThat(String.join(" ", job.events) + " ").matches("(ready lost )+");
    }
  }
}
