// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;

/**
 * Three members whose state machines take time on the test clock. Each apply worker has a thread,
 * so that it can wait inside a command, but only one thread runs at a time.
 */
final class SlowGroup implements AutoCloseable {
  static final int STEP_MILLIS = 50;

  final Group group;
  private final Map<Long, Worker> workers = new TreeMap<>();
  private final List<Worker> started = new ArrayList<>();
  private final Semaphore testTurn = new Semaphore(0);
  private volatile boolean isClosed;
  long nowMillis;

  /** Of the code that a member starts with. The migration to version 2 takes 20 s. */
  int version = 1;

  /** A command is the milliseconds that it takes, and its result the number of commands so far. */
  static final class Machine extends SumMachine implements Total, Versioned {
    int slowdown = 1;
    long restoreMillis;
    private final int version;

    Machine(int version) {
      this.version = version;
    }

    @Override
    public int supportedVersion() {
      return version;
    }

    @Override
    public List<Migration> migrations() {
      return version == 1 ? List.of() : List.of(Migration.of(2, () -> spend(20_000)));
    }

    @Override
    protected Long apply(Long millis, long index) {
      spend(millis * slowdown);
      return super.apply(1L, index);
    }

    @Override
    protected void restoreState(Long state) {
      spend(restoreMillis);
      super.restoreState(state);
    }
  }

  private final class Worker extends Thread {
    final Semaphore turn = new Semaphore(0);
    final Agent agent;
    long owedMillis;

    Worker(RaftHost host) {
      agent = host.agents().stream().filter(each -> each.name().equals("apply")).findAny().get();
      setDaemon(true);
    }

    @Override
    public void run() {
      turn.acquireUninterruptibly();
      while (!isClosed) {
        if (agent.doWork() == 0) {
          owedMillis = 0;
          awaitNextStep();
        }
      }
    }

    void awaitNextStep() {
      if (!isClosed) {
        testTurn.release();
        turn.acquireUninterruptibly();
      }
    }
  }

  SlowGroup() {
    NodeOptions options = NodeOptions.builder().trailingEntries(0).build();
    group = new Group(null, id -> new Machine(version), RaftHost.supportedFeatureLevel(), options);
    group.heldAgent = "apply";
    Group.IDS.forEach(this::startWorker);
  }

  private void startWorker(long id) {
    Worker worker = new Worker(group.host(id));
    workers.put(id, worker);
    started.add(worker);
    worker.start();
  }

  /** Lets a command or query take this long. */
  static long spend(long millis) {
    if (Thread.currentThread() instanceof Worker worker) {
      for (worker.owedMillis += millis;
          worker.owedMillis >= STEP_MILLIS;
          worker.owedMillis -= STEP_MILLIS) {
        worker.awaitNextStep();
      }
    }
    return millis;
  }

  Machine machine(long id) {
    return (Machine) group.machines.get(id);
  }

  TypedGroup<Long, Long, Machine> handle(long id) {
    return TypedGroup.of(group.nodes.get(id), machine(id));
  }

  /** The member's apply worker must be idle. */
  void restart(long id) {
    group.crash(id);
    group.start(id);
    startWorker(id);
  }

  void step() {
    nowMillis += STEP_MILLIS;
    group.jump(Duration.ofMillis(STEP_MILLIS));
    for (long id : Group.IDS) {
      workers.get(id).turn.release();
      testTurn.acquireUninterruptibly();
    }
    group.jump(Duration.ZERO);
  }

  void run(long millis) {
    for (long end = nowMillis + millis; nowMillis < end; ) {
      step();
    }
  }

  @Override
  public void close() {
    isClosed = true;
    started.forEach(worker -> worker.turn.release());
  }
}
