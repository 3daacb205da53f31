// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.spi.StateMachine;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the application does to the host's threads, and to the thread that starts them. */
@Timeout(120)
class CallbackIsolationTest {
  private static final InheritableThreadLocal<String> REQUEST = new InheritableThreadLocal<>();

  /** Answers whether its thread is interrupted. */
  private static final class Probe implements StateMachine<Boolean> {
    @Override
    public void apply(Batch<Boolean> batch) {
      for (int i = 0; i < batch.size(); i++) {
        batch.result(i, Thread.currentThread().isInterrupted());
      }
    }

    @Override
    public Snapshot snapshot() {
      return out -> {};
    }

    @Override
    public void restore(InputStream in) {}
  }

  private static RaftNode<Boolean> start(boolean isOnLoop) throws Exception {
    RaftNode<Boolean> node =
        RaftNode.<Boolean>builder()
            .foundWithoutOrder(true)
            .self(1)
            .storage(TestCluster.disk(1, 1))
            .transport(new DirectNetwork().transport())
            .stateMachine(new Probe())
            .bootstrap(Members.of("1=a"))
            .options(o -> o.tick(Duration.ofMillis(20)).applyOnLoop(isOnLoop).logOnLoop(isOnLoop))
            .start();
    node.propose(new byte[1]).get();
    return node;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInterruptFlagReachesNeitherTheMachineNorTheNextQuery(boolean isOnLoop) throws Exception {
    Thread caller = Thread.currentThread();
    Runnable interrupt =
        () -> {
          if (!Thread.currentThread().equals(caller)) {
            Thread.currentThread().interrupt();
          }
        };
    try (RaftNode<Boolean> node = start(isOnLoop)) {
      List<CompletableFuture<Boolean>> seen = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        CompletableFuture<Boolean> command = node.propose(new byte[1]);
        seen.add(command);
        var _ = command.thenRun(interrupt);
        seen.add(
            node.read(
                () -> {
                  boolean wasSet = Thread.currentThread().isInterrupted();
                  interrupt.run();
                  return wasSet;
                }));
      }
      assertThat(seen).allSatisfy(each -> assertThat(each.get()).isFalse());
    }
  }

  @Test
  void aRefusalLeavesTheCallersInterruptFlag() throws Exception {
    RaftNode<Boolean> node = start(false);
    node.close();
    Thread.currentThread().interrupt();
    assertThat(node.propose(new byte[1])).isCompletedExceptionally();
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  @SuppressWarnings("ThreadPriorityCheck") // the priority is what must not be inherited
  void threadsDoNotTakeAfterTheOneThatStartsThem() throws Exception {
    FutureTask<RaftNode<Boolean>> start =
        new FutureTask<>(
            () -> {
              REQUEST.set("a user's request");
              return start(false);
            });
    Thread starter = new Thread(start);
    starter.setDaemon(true);
    starter.setPriority(Thread.MIN_PRIORITY);
    starter.start();
    try (RaftNode<Boolean> node = start.get()) {
      Thread apply = node.read(Thread::currentThread).get();
      assertThat(apply.isDaemon()).isFalse();
      assertThat(apply.getPriority()).isEqualTo(Thread.NORM_PRIORITY);
      assertThat(node.read(REQUEST::get).get()).isNull();
    }
  }

  /** Exits in a query, and prints why the shutdown hook has given up. */
  public static void main(String[] args) throws Exception {
    RaftNode<Boolean> node = start(false);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  node.close();
                  System.out.println(
                      "ended by " + node.terminated().handle((none, cause) -> cause).join());
                }));
    var _ =
        node.read(
            () -> {
              System.exit(7);
              return 0;
            });
  }

  @Test
  @Tag("slow")
  void aShutdownHookDoesNotWaitForTheCallbackThatExits() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .containsPattern("ended by .*a callback has called System.exit");
      assertThat(process.waitFor()).isEqualTo(7);
    } finally {
      process.destroyForcibly();
    }
  }
}
