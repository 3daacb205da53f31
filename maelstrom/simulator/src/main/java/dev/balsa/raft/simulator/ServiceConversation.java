// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Budget;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Linearizability;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.support.FailurePicture;
import dev.balsa.raft.checker.support.LogReplay;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict.Violation;
import dev.balsa.raft.simulator.client.Rejection;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Check;
import dev.balsa.raft.simulator.lint.KeptJar;
import dev.balsa.raft.simulator.service.Conversation;
import dev.balsa.raft.simulator.service.Instance;
import dev.balsa.raft.simulator.service.Judgement;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.StateMachine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Writes the history of a service's clients down, and compares it with the service's model: once
 * with the committed log, which is an order that has to explain every answer, and once without it.
 */
final class ServiceConversation<M extends StateMachine<R>, R, I, O> implements Conversation<R> {
  private static final Budget CONFIRMATION = Budget.STANDARD.steps(20_000).bytes(32 << 20);
  static final Budget EXPLANATION = Budget.STANDARD.steps(6_700_000);

  private final Service<M, R, I, O> service;
  private final Budget explanation;
  private final Recorder<I, Object> recorder = new Recorder<>();
  private final ClusterSpans cluster = new ClusterSpans();

  /** What a command's bytes mean. */
  private final Map<ByteBuffer, I> inputs = new LinkedHashMap<>();

  /** By the id of their operation in the history. */
  private final List<ServiceQuestion> called = new ArrayList<>();

  private final Map<Long, ClientSession> sessions = new TreeMap<>();

  /** Whether each entry that a client proposes is one operation, whose index the client learns. */
  private boolean isLogComparable = true;

  ServiceConversation(Service<M, R, I, O> service, Budget explanation) {
    this.explanation = explanation;
    this.service = service;
  }

  /** Records the faults and leaders for the picture. Call it before the members start. */
  void watch(World<?> world) {
    cluster.watch(world.trace(), world.network(), world.scheduler()::now);
  }

  @Override
  public Question<R> next(SeededRandom chance, long client, long sequence) {
    return new ServiceQuestion(
        client, sequence, service.call(new Chance(chance), client, sequence));
  }

  @SuppressWarnings("unchecked") // every machine of the simulation comes from the service
  private M own(StateMachine<R> machine) {
    return (M) machine;
  }

  @Override
  public byte[] stateDigest(StateMachine<R> machine) {
    return service.stateDigest(own(machine));
  }

  @Override
  public String describeState(StateMachine<R> machine) {
    return service.describeState(own(machine));
  }

  @Override
  public String describeCommand(byte[] command) {
    return service.describeCommand(command);
  }

  @Override
  public void checkInvariants(StateMachine<R> machine) {
    if (!KeptJar.isBeforeRaise(machine)) {
      service.checkInvariants(own(machine));
    }
  }

  @Override
  public List<String> checks() {
    return List.of(Check.MODEL.made(), Check.STATES.made());
  }

  @Override
  public NodeListener onStart(Instance<R> instance) {
    return Objects.requireNonNull(
        service.onStart(new Replica<>(instance)),
        "onStart returned null; return NodeListener.NONE");
  }

  private final class ServiceQuestion implements Question<R> {
    private final long client;
    private final Call<M, R, I, O> call;
    private final ClientSession.Slot slot;
    private Recorder<I, Object>.Call noted;
    private long index;

    ServiceQuestion(long client, long sequence, Call<M, R, I, O> call) {
      this.slot = sessions.computeIfAbsent(client, none -> new ClientSession()).new Slot(sequence);
      this.client = client;
      this.call = call;
    }

    @Override
    public byte[] command() {
      return call.command();
    }

    @Override
    public Object query(StateMachine<R> machine) {
      return call.query(own(machine));
    }

    @Override
    public boolean isRequest() {
      return call.asRequest() != null;
    }

    @Override
    public boolean isRetried() {
      return call.isRetried();
    }

    @Override
    public CompletableFuture<Object> request(Instance<R> instance) {
      return call.asRequest().attempt(new Replica<>(instance), slot).thenApply(output -> output);
    }

    @Override
    public Object output(R result) {
      return call.output(result);
    }

    @Override
    public String describe() {
      return Payloads.describe(call.subject());
    }

    @Override
    public void called(long nanos) {
      if (noted == null) {
        noted = recorder.call(client, nanos, call.input());
        called.add(this);
        isLogComparable &= !isRequest() && !isRetried();
        if (call.command() != null) {
          inputs.put(ByteBuffer.wrap(call.command()), call.input());
        }
      }
    }

    @Override
    public void ended(long nanos, Answer answer, boolean mayHaveEffect) {
      if (answer != null) {
        index = answer.index();
        noted.ok(nanos, answer.output());
      } else if (mayHaveEffect && noted != null) {
        noted.unknown(nanos);
      } else if (noted != null) {
        noted.failed(nanos);
      }
    }
  }

  @Override
  public Judgement judge(SortedMap<Long, byte[]> commands) {
    return judge(service.model(), commands);
  }

  private <S> Judgement judge(Model<S, I, O> own, SortedMap<Long, byte[]> commands) {
    History<I, Object> history = recorder.history();
    long unchecked =
        own instanceof RejectingModel
            ? 0
            : history.stream().filter(call -> call.output() instanceof Rejection).count();
    Model<S, I, Object> model = new ResultModel<>(own, unchecked > 0);
    // What the service itself proposed is outside the model.
    SortedMap<Long, byte[]> known = new TreeMap<>(commands);
    known.values().removeIf(command -> !inputs.containsKey(ByteBuffer.wrap(command)));
    Violation mismatch =
        !isLogComparable
            ? null
            : LogReplay.check(model, history, log(known), places(known))
                .map(ServiceConversation::violation)
                .orElse(null);
    // The log is an order that explains the history, so nothing hangs on what a search without it
    // finds; but what it finds must be the same.
    Budget budget = isLogComparable && mismatch == null ? CONFIRMATION : explanation;
    Linearizability.Report<S, I, Object> report = Linearizability.check(model, history, budget);
    if (report.failure() == null) {
      return new Judgement(
          mismatch, null, !isLogComparable && !report.undecided().isEmpty(), unchecked);
    }
    String hint =
        unchecked == 0 ? "" : "if the rejections are right, predict them with a RejectingModel";
    Violation violation = new Violation(Property.LINEARIZABILITY, report.failure() + hint);
    String picture = FailurePicture.htmlWithSpans(report.failure(), cluster.spans());
    return new Judgement(violation, picture, false, unchecked);
  }

  private List<I> log(SortedMap<Long, byte[]> commands) {
    List<I> log = new ArrayList<>(commands.size());
    commands.values().forEach(command -> log.add(inputs.get(ByteBuffer.wrap(command))));
    return log;
  }

  /** Raft's log has entries of its own between the commands, which the model knows nothing of. */
  private Function<Operation<I, Object>, LogReplay.Place> places(SortedMap<Long, byte[]> commands) {
    long[] known = commands.keySet().stream().mapToLong(Long::longValue).toArray();
    return operation -> {
      ServiceQuestion question = called.get(operation.id());
      int found = Arrays.binarySearch(known, question.index);
      long upToThere = found < 0 ? -(found + 1) : found + 1;
      return new LogReplay.Place(upToThere, !question.isRead());
    };
  }

  private static Violation violation(LogReplay.Mismatch<?, ?> mismatch) {
    Property property =
        switch (mismatch.kind()) {
          case REAL_TIME -> Property.LINEARIZABILITY;
          case RESULT -> Property.MODEL;
          case ENTRY, TOO_OFTEN -> Property.OUTCOMES;
        };
    return new Violation(property, mismatch.toString());
  }
}
