// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedService.Input;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Simulates the tutorial's job queue with the preset. */
@Tag("slow")
class SimulatedJobQueueTest {
  /** A job that is not done. It is leased until {@code ends}. */
  private record Row(String payload, int attempt, Instant ends) {}

  /** A job's id is a log index, so the model takes it from the first result that shows it. */
  private static final class Queue implements Model<List<Row>, Input<Jobs.Command>, Jobs.Result> {
    final Map<String, Long> ids = new HashMap<>();
    Jobs.Job lastTaken = new Jobs.Job(0, 0, "");
    int retaken;
    int completed;

    @Override
    public List<Row> initial() {
      return List.of();
    }

    @Override
    public Step<List<Row>, Jobs.Result> step(List<Row> before, Input<Jobs.Command> input) {
      List<Row> rows = new ArrayList<>(before);
      if (input.command() instanceof Jobs.Submit submit) {
        rows.add(new Row(submit.payload(), 0, Instant.MIN));
        return new Step<>(rows, new Jobs.Job(0, 0, submit.payload()));
      }
      for (int i = 0; i < rows.size(); i++) {
        Row row = rows.get(i);
        boolean isLeased = row.ends().isAfter(input.now());
        if (input.command() instanceof Jobs.Take take && !isLeased) {
          rows.set(i, new Row(row.payload(), row.attempt() + 1, input.now().plus(take.lease())));
          return new Step<>(rows, new Jobs.Job(0, row.attempt() + 1, row.payload()));
        }
        if (isLeased
            && input.command().equals(new Jobs.Complete(ids.get(row.payload()), row.attempt()))) {
          rows.remove(i);
          return new Step<>(rows, new Jobs.Job(0, row.attempt(), row.payload()));
        }
      }
      return new Step<>(rows, new Jobs.None());
    }

    @Override
    public boolean accepts(Input<Jobs.Command> input, Jobs.Result expected, Jobs.Result actual) {
      if (!(actual instanceof Jobs.Job job)) {
        return expected.equals(actual);
      }
      lastTaken = input.command() instanceof Jobs.Take ? job : lastTaken;
      retaken += job.attempt() > 1 ? 1 : 0;
      completed += input.command() instanceof Jobs.Complete ? 1 : 0;
      return expected.equals(new Jobs.Job(0, job.attempt(), job.payload()))
          && ids.computeIfAbsent(job.payload(), payload -> job.id()) == job.id();
    }
  }

  private static final class JobService
      implements ShardedService<Jobs.Command, Jobs.Result, JobQueue> {
    final Queue queue = new Queue();
    private int submitted;

    @Override
    public Codec<Jobs.Command> commands() {
      return Jobs.PROTOCOL.commands();
    }

    @Override
    public JobQueue machine(long shard) {
      return new JobQueue();
    }

    @Override
    public Jobs.Command command(Chance chance, long shard) {
      return switch (chance.below(4)) {
        case 0 -> new Jobs.Submit("job " + ++submitted);
        case 1 -> new Jobs.Complete(queue.lastTaken.id(), queue.lastTaken.attempt());
        default -> new Jobs.Take(Duration.ofMillis(chance.between(1_000, 1_500)));
      };
    }

    @Override
    public Queue model() {
      return queue;
    }

    @Override
    public String describeState(JobQueue machine) {
      return machine.describeState();
    }
  }

  private final Logger hosts = (Logger) LoggerFactory.getLogger("dev.balsa");
  private final Level level = hosts.getLevel();

  @BeforeEach
  void silenceTheHosts() {
    hosts.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreTheLogLevel() {
    hosts.setLevel(level);
  }

  @Test
  void theQueueAgreesWithItsRunWithoutFaults() {
    SimulationReport report =
        Simulation.of(JobQueue::new, Jobs.PROTOCOL.commands(), SimulatedJobQueueTest::anyCommand)
            .query(queue -> queue.count(Jobs.State.WAITING))
            .failOnWarnings()
            .fromVersion(1)
            .seeds(2)
            .check();

    assertThat(report.vacuous()).isLessThan(report.seeds());
    assertThat(report.toString())
        .containsPattern("\nChecked: .*queries, equal replicas, the raise");
  }

  static Jobs.Command anyCommand(Chance chance) {
    return chance.oneIn(2)
        ? new Jobs.Submit("job " + chance.below(100))
        : new Jobs.Take(Duration.ofSeconds(1));
  }

  /** The model of docs/5-reference/simulator.md. */
  @Test
  void noJobIsLostOrSubmittedTwice() {
    SimulationReport report =
        Simulation.of(new SubmitService())
            .preset()
            .duration(Duration.ofSeconds(10))
            .seeds(2)
            .check();

    assertThat(report.vacuous()).isLessThan(report.seeds());
    assertThat(report.acknowledged()).isPositive();
    assertThat(report.reads()).isPositive();
  }

  @Test
  void jobsAreTakenInOrderAndCompletedOnlyUnderTheirLease() {
    JobService service = new JobService();
    ShardedSimulation.of(service)
        .preset()
        .shards(1)
        .duration(Duration.ofSeconds(4))
        .seeds(1)
        .check();

    assertThat(service.queue.retaken).isPositive();
    assertThat(service.queue.completed).isPositive();
  }
}
