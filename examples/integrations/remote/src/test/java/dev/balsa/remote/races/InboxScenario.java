// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.context.WorkerAgent;
import dev.balsa.raft.node.request.Delays;
import dev.balsa.raft.node.request.OpenFutures;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Signal;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Runs a gate, an inbox, a signal, a runner and the delays without a host around them. A run has
 * only a few hundred steps, so the search tries their narrow races far more often.
 */
final class InboxScenario {
  private final Run run;
  private final GroupHealth health;
  private final Delays delays;
  private final RequestGate gate = new RequestGate(Callers.THREADS, 0);
  private final Mailbox signals = new Mailbox();
  private final Signal signal = new Signal(signals, this::serve);
  private final RequestInbox inbox = new RequestInbox(new OpenFutures(), signal::raise);
  private volatile boolean isStopped;

  private InboxScenario(Run run, HostContext context) {
    this.run = run;
    health = new GroupHealth(context, 1);
    delays = new Delays(context, () -> {});
  }

  static void play(Run run) throws Exception {
    WalConfig config = HostFixture.walConfig(run, new SimulatedFileSystem());
    try (Wal log = Wal.openOrFormat(config, 1, 1, new Random(1))) {
      HostContext context =
          new HostContext(
              HostThreads.clock(),
              log,
              ThreadedTransport.alone(),
              NodeOptions.DEFAULTS,
              NodeListener.NONE,
              null,
              false,
              false,
              1,
              HostSettings.FEATURE_LEVEL);
      new InboxScenario(run, context).useAndStop(context);
    }
  }

  private void useAndStop(HostContext context) throws Exception {
    Object runner = newRunner(new WorkerAgent("loop", signals, context));
    invoke(runner, "start");
    List<Thread> callers = new ArrayList<>();
    for (int i = 0; i < Callers.THREADS; i++) {
      callers.add(run.start(Pauses.CALLER + i, random -> read()));
    }
    if (run.maybe("stop after the reads", 2)) {
      Run.join(callers);
      run.calls.checkNoneWaitsForTimer();
    }
    callers.add(run.start(Pauses.CALLER + Callers.THREADS, random -> delay()));

    Run.jitter();
    isStopped = true;
    delays.stop(health);
    invoke(runner, "stop");
    invoke(runner, "awaitEnd");
    inbox.refuseAll(Runnable::run);
    Run.join(callers);
    context.applies.runAll();

    run.calls.checkFutures(Run.PROMPTLY);
    run.check(gate.count() == 0, "a gate does not return to zero");
  }

  private void serve() {
    inbox.drain(request -> request.succeed(null), Callers.THREADS);
  }

  private void read() {
    Run.jitter();
    run.check(gate.maybeEnter(0), "the gate is full");
    CompletableFuture<Long> read = run.calls.add("read", new CompletableFuture<>());
    inbox.add(new Read<>(gate, true, index -> index, read));
  }

  private void delay() {
    CompletableFuture<Void> timer = new CompletableFuture<>();
    Duration day = Duration.ofDays(1);
    if (delays.add(Delays.Kind.INTERNAL, health, () -> isStopped, day, timer) == null) {
      run.calls.add("after", timer);
    }
  }

  /** The runner's class is private to its package. */
  private static Object newRunner(Agent agent) throws ReflectiveOperationException {
    Constructor<?> constructor =
        Class.forName(HostThreads.class.getPackageName() + ".AgentRunner")
            .getDeclaredConstructor(Agent.class, NanoClock.class, String.class);
    constructor.setAccessible(true);
    return constructor.newInstance(agent, HostThreads.clock(), "loop");
  }

  private static void invoke(Object runner, String name) throws ReflectiveOperationException {
    Method method = runner.getClass().getMethod(name);
    method.setAccessible(true);
    method.invoke(runner);
  }
}
