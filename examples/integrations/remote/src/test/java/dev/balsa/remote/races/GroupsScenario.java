// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.races.IdMachine.Add;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** A host's groups are stopped, deleted, backed up and started again while the host closes. */
final class GroupsScenario {
  private final Run run;
  private final GroupCalls calls;
  private final AtomicLong storedIndex = new AtomicLong();
  private final List<IndexDatabase> databases = new CopyOnWriteArrayList<>();

  private GroupsScenario(Run run) {
    this.run = run;
    this.calls = new GroupCalls(run);
  }

  static void play(Run run) throws Exception {
    try (ScratchDirectory directory = new ScratchDirectory()) {
      new GroupsScenario(run).playIn(directory.path());
    }
  }

  private void playIn(Path directory) throws Exception {
    HostFixture fixture = new HostFixture(run);
    RaftHost host =
        fixture
            .hostBuilder(1)
            .transport(ThreadedTransport.alone())
            .bootstrap(HostFixture.ALONE)
            .machineDirectory(directory)
            .backgroundThreads(run.maybe("two background threads", 2) ? 2 : 1)
            .options(HostFixture.options(run))
            .start();
    IdMachine machine = new IdMachine(run);
    TypedGroup<Add, Long, IdMachine> group = TypedGroup.of(host.group(1, machine), machine);
    RaftNode<Long> durable = host.group(2, newDatabase(storedIndex));
    GroupCalls.awaitServing(run, group);
    awaitFeatureLevel(group.node());
    awaitFeatureLevel(durable);
    Callers callers = new Callers(run, random -> calls.call(group, random));
    callers.add(random -> stop(host, machine, callers, random));
    callers.add(random -> restart(durable, callers, random));
    callers.add(
        random -> {
          callers.awaitRandomCall();
          run.calls.add("groupAsync", host.groupAsync(3, newDatabase(new AtomicLong())));
        });

    callers.awaitRandomCall();
    if (run.maybe("late close", 2)) {
      Thread.sleep(run.random.nextInt(200));
    }
    host.close();
    machine.release();
    callers.joinAfterClose();

    run.calls.add("terminated", group.node().terminated());
    run.calls.add("terminated", durable.terminated());
    run.calls.checkAll(machine.ids());
    fixture.checkClosed(host);
    databases.forEach(IndexDatabase::checkClosedOnce);
  }

  /** Until a new group has set its level, it refuses a deletion and a database's snapshot. */
  private static void awaitFeatureLevel(RaftNode<?> node) throws InterruptedException {
    while (node.status().membership().featureLevel() == 0) {
      Thread.sleep(5);
    }
  }

  private IndexDatabase newDatabase(AtomicLong index) {
    IndexDatabase database = new IndexDatabase(run, index);
    databases.add(database);
    return database;
  }

  private void stop(RaftHost host, IdMachine machine, Callers callers, Random random)
      throws InterruptedException {
    callers.awaitRandomCall();
    CompletableFuture<?> end = random.nextBoolean() ? host.stopGroup(1) : host.forceDeleteGroup(1);
    callers.await(run.calls.add("stop or delete", end));
    if (end.isDone() && !end.isCompletedExceptionally()) {
      machine.release();
    }
  }

  private void restart(RaftNode<Long> durable, Callers callers, Random random)
      throws InterruptedException {
    callers.await(run.calls.add("propose to a database", durable.propose(new byte[1])));
    if (random.nextBoolean()) {
      calls.capture(durable);
    } else {
      run.calls.add("takeSnapshot", durable.takeSnapshot());
    }
    Thread.sleep(random.nextInt(5));
    CompletableFuture<?> stop = run.calls.add("stopGroup", durable.stopGroup());
    if (random.nextBoolean()) {
      callers.await(stop);
    }
    run.calls.add("groupAsync", durable.host().groupAsync(2, newDatabase(storedIndex)));
  }
}
