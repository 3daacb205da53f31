// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.Watch;
import dev.balsa.remote.races.IdMachine.Add;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A remote client calls a member on loopback. Client, port and member close in a random order. */
final class RemoteScenario {
  static final Protocol<Add, Long, Long, Long> PROTOCOL =
      new Protocol<>(Codec.of(Add.class), Codec.LONG, Codec.LONG, Codec.LONG);

  private final Run run;
  private final CallLog calls;
  private final HostFixture fixture;
  private final IdMachine machine;
  private final TypedGroup<Add, Long, IdMachine> group;
  private final RemoteServer server;
  private final RemoteClient<Add, Long, Long, Long> client;

  private RemoteScenario(Run run) throws Exception {
    this.run = run;
    calls = run.calls;
    fixture = new HostFixture(run);
    machine = new IdMachine(run);
    group = fixture.startAlone(machine);
    GroupCalls.awaitServing(run, group);
    server =
        RemoteServer.of(PROTOCOL, group.node(), machine, (state, query) -> state.count())
            .bind("127.0.0.1:0")
            .start();
    client =
        RemoteClient.builder("127.0.0.1:" + server.port())
            .timeout(Duration.ofSeconds(2))
            .build(PROTOCOL);
    if (!run.maybe("calls before the connection", 4)) {
      run.check(Run.ends(calls.command("execute", client::execute), Run.DEADLINE), "a call hangs");
    }
  }

  static void playCalls(Run run) throws Exception {
    RemoteScenario scenario = new RemoteScenario(run);
    scenario.closeDuring(new Callers(run, scenario::call));
  }

  static void playWatches(Run run) throws Exception {
    RemoteScenario scenario = new RemoteScenario(run);
    Callers callers = new Callers(run, scenario::watch);
    if (run.maybe("a watch must see the last command", 3)) {
      callers.join();
      scenario.checkWatchSeesLastCommand();
    }
    scenario.closeDuring(callers);
  }

  private CompletableFuture<?> call(Random random) {
    return switch (random.nextInt(5)) {
      case 0, 1 -> calls.command("execute", client::execute);
      case 2 -> calls.command("proposeOnce", add -> client.proposeOnce("key" + add.id(), add));
      case 3 -> calls.add("query", client.query(0L));
      default ->
          calls.sequence(client.openOrderedSession().thenApply(OrderedSession::keepAlive), 2);
    };
  }

  private CompletableFuture<?> watch(Random random) {
    Watch<Long> watch = client.watch(0L);
    AtomicLong seen = new AtomicLong();
    switch (random.nextInt(4)) {
      case 0 -> calls.add("next", watch.next());
      case 1 -> calls.add("until", watch.until(count -> count > 5));
      case 2 ->
          calls.add("forEach", watch.forEach(Runnable::run, count -> see(seen, count), e -> {}));
      default ->
          calls.add(
              "follow",
              watch.follow(
                  task -> run.start("consumer", any -> task.run()),
                  count -> see(seen, count),
                  e -> {}));
    }
    if (random.nextInt(4) == 0) {
      Run.jitter();
      watch.close();
    }
    return calls.command("execute", group::execute);
  }

  private void see(AtomicLong seen, long count) {
    run.check(seen.getAndSet(count) <= count, "a watch has gone back to an older answer");
  }

  /** A server parks a watch for at least a minute, so a missed change outlasts the wait. */
  private void checkWatchSeesLastCommand() throws Exception {
    long next = group.read(IdMachine::count).get(Run.DEADLINE.toSeconds(), TimeUnit.SECONDS) + 1;
    CompletableFuture<?> change = calls.add("until", client.watch(0L).until(now -> now >= next));
    Thread.sleep(run.random.nextInt(5));
    GroupCalls.awaitServing(run, group);
    run.check(Run.ends(change, Run.PROMPTLY), "a watch waits for a timer");
  }

  private void closeDuring(Callers callers) throws Exception {
    List<AutoCloseable> parts = new ArrayList<>(List.of(client, server, group.node()));
    Collections.shuffle(parts, run.random);
    callers.awaitRandomCall();
    for (AutoCloseable part : parts) {
      Run.jitter();
      part.close();
    }
    machine.release();
    callers.joinAfterClose();

    calls.checkAll(machine.ids());
    fixture.checkClosed(group.node().host());
  }
}
