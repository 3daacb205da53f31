// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestContexts;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.WorkerAgent;
import dev.balsa.raft.node.sched.Task;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Who does what takes long. */
class ApplyWorkerTest {
  private final List<String> done = new ArrayList<>();
  private int awakenings;

  private static HostContext context(boolean applyOnLoop) {
    return TestContexts.of(
        () -> 0,
        TestCluster.disk(1, 100),
        MemoryNetwork.turnedByHand().transport("a"),
        NodeOptions.builder().applyOnLoop(applyOnLoop).build(),
        NodeListener.NONE);
  }

  private Task task(String name, boolean mayTakeLong) {
    return new Task() {
      @Override
      public void run() {
        done.add(name);
      }

      @Override
      public boolean mayTakeLong() {
        return mayTakeLong;
      }
    };
  }

  @Test
  void theLoopsThreadLeavesItToAnotherAndGoesOnAfterwards() {
    HostContext context = context(true);
    ApplyWorker worker = new ApplyWorker(context);
    worker.onWork(() -> awakenings++);
    WorkerAgent helper = new WorkerAgent("fetch", context.fetches, context);
    context.applies.add(task("quick", false));
    context.applies.add(task("long", true));
    context.applies.add(task("behind it", false));
    assertThat(worker.doWork()).isPositive();
    assertThat(done).containsExactly("quick");
    context.applies.add(task("later", true));
    assertThat(worker.doWork()).isPositive();
    assertThat(worker.doWork()).as("it does not ask again and again").isZero();
    assertThat(done).as("in order, or not at all").containsExactly("quick");
    helper.doWork();
    assertThat(done).containsExactly("quick", "long");
    assertThat(awakenings).as("for the first, for the later one, for the return").isEqualTo(3);
    worker.doWork();
    helper.doWork();
    assertThat(done).containsExactly("quick", "long", "behind it", "later");
  }

  @Test
  void itGoesOnAlsoWhereTheOtherOneBreaks() {
    HostContext context = context(true);
    ApplyWorker worker = new ApplyWorker(context);
    WorkerAgent helper = new WorkerAgent("fetch", context.fetches, context);
    context.applies.add(
        new Task() {
          @Override
          public void run() {
            throw new IllegalStateException("broken on purpose");
          }

          @Override
          public boolean mayTakeLong() {
            return true;
          }
        });
    context.applies.add(task("who waits is told", false));
    worker.doWork();
    helper.doWork();
    assertThat(context.state.hasFailed()).isTrue();
    worker.doWork();
    assertThat(done).containsExactly("who waits is told");
  }

  @Test
  void aThreadOfItsOwnDoesAllByItself() {
    HostContext context = context(false);
    ApplyWorker worker = new ApplyWorker(context);
    context.applies.add(task("long", true));
    context.applies.add(task("quick", false));
    worker.doWork();
    assertThat(done).containsExactly("long", "quick");
  }
}
