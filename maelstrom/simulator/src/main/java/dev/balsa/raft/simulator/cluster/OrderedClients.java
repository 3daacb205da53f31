// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One producer at each replica of a shard, which pipelines commands in an ordered session. It
 * checks that a prefix of them is applied, that futures complete in order, and that a failure ends
 * the session. {@link ShardHistory} checks that no refused command is applied.
 */
@NullMarked
final class OrderedClients {
  private static final int MAX_BURST = 5;
  private static final int MAX_OPEN = 20;

  /** Only a session that was renumbered, or that two clients use, could end with these. */
  private static final Set<String> MISNUMBERED = Set.of("ALREADY_ACKNOWLEDGED", "COMMAND_MISMATCH");

  private final ShardSafety safety;
  private final ShardHistory history;
  private final SeededRandom random;

  /** By host. */
  private final Map<Long, Producer> producers = new TreeMap<>();

  OrderedClients(ShardSafety safety, ShardHistory history, SeededRandom random) {
    this.safety = safety;
    this.history = history;
    this.random = random;
  }

  void maybeCallAt(ShardReplica at) {
    ShardReplica.Run run = at.run();
    if (run == null || random.oneIn(2)) {
      return;
    }
    Producer producer = producers.get(at.member.id());
    if (producer == null || producer.isDone || !producer.run.equals(run)) {
      producer = new Producer(at, run);
      producers.put(at.member.id(), producer);
      producer.open();
    } else {
      producer.proposeBurst();
    }
  }

  private final class Producer {
    private final ShardReplica at;
    private final ShardReplica.Run run;
    private @Nullable OrderedSession<Long, Applied<Long>> session;
    private int submitted;
    private int applied;
    private int completed;
    private boolean hasFailed;

    /** Whether the next call should open another session. */
    private boolean isDone;

    Producer(ShardReplica at, ShardReplica.Run run) {
      this.at = at;
      this.run = run;
    }

    /** Some sessions give up at their first failure, and some outlast most faults. */
    void open() {
      Duration retryTime = Duration.ofMillis(random.oneIn(6) ? 0 : random.logUniform(300, 8_000));
      history.call(
          at,
          "open an ordered session",
          () ->
              run.client()
                  .withRetryTime(retryTime)
                  .openOrderedSession()
                  .thenApply(
                      opened -> {
                        session = opened;
                        return opened.id();
                      }),
          (id, failure) -> isDone = id == null);
    }

    void proposeBurst() {
      OrderedSession<Long, Applied<Long>> opened = session;
      if (opened == null || submitted - completed >= MAX_OPEN) {
        return;
      }
      isDone = hasFailed; // one more burst, which the ended session must refuse
      for (int i = random.below(MAX_BURST); i >= 0 && run.equals(at.run()); i--) {
        Command command = new Command(opened);
        history.write(
            at,
            command.value,
            " in ordered session " + opened.id(),
            command::propose,
            (result, failure) -> {});
      }
    }

    private final class Command {
      private final long value = safety.newCommand(this::onApplied);
      private final OrderedSession<Long, Applied<Long>> opened;

      /** From 1, once the host has taken the call. */
      private int position;

      private boolean isAfterTheEnd;

      Command(OrderedSession<Long, Applied<Long>> opened) {
        this.opened = opened;
      }

      CompletableFuture<Applied<Long>> propose() {
        position = ++submitted;
        isAfterTheEnd = hasFailed;
        return opened.propose(value).whenComplete((result, failure) -> onCompleted(failure));
      }

      private void onApplied() {
        applied++;
        require(position == applied, "is applied as number " + applied);
      }

      private void onCompleted(@Nullable Throwable thrown) {
        completed++;
        require(position == completed, "completes as number " + completed);
        RaftException failure = thrown == null ? null : RaftException.from(thrown);
        require(
            !isAfterTheEnd || (failure != null && !failure.mayHaveEffect()),
            "is not refused, although the session had ended");
        if (failure != null) {
          hasFailed = true;
          require(opened.isEnded(), "fails, and the session goes on");
          require(!MISNUMBERED.contains(failure.reasonName()), "fails with " + failure);
        }
      }

      private void require(boolean holds, String otherwise) {
        safety.require(
            holds,
            Property.SESSIONS,
            "command " + position + " of ordered session " + opened.id() + " " + otherwise);
      }
    }
  }
}
