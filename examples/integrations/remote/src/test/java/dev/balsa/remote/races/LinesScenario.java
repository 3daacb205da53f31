// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.races.IdMachine.Add;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Several callers send bursts to a slow state machine, so their commands wait in lines. The machine
 * advances the host's clock instead of working. Either the member closes meanwhile, or the lines
 * must drain while its timers are suspended.
 */
final class LinesScenario {
  private static final int MAX_BURST = 12;

  private LinesScenario() {}

  static void play(Run run) throws Exception {
    HostFixture fixture = new HostFixture(run);
    IdMachine machine = new IdMachine(run);
    var group = fixture.startWithOwnClock(machine);
    GroupCalls.awaitServing(run, group);
    run.calls.checkFutures(Run.DEADLINE);
    // A refused call is retried after a pause, so an overload needs its timers.
    boolean isOverloaded = run.maybe("overload", 3);
    boolean isDrained = !isOverloaded && run.maybe("drained without timers", 2);
    if (isDrained) {
      fixture.suspendTimers();
    }
    Duration cost = Duration.ofMillis(isOverloaded ? 700 : 30);
    machine.onApply(() -> fixture.advanceClock(cost));
    Callers callers = new Callers(run, random -> burst(run, group, random));

    if (isDrained) {
      callers.join();
      run.calls.checkNoneWaitsForTimer();
    } else {
      callers.awaitRandomCall();
      Thread.sleep(run.random.nextInt(100));
    }
    fixture.closeThreads();
    machine.release();
    callers.joinAfterClose();

    run.calls.checkAll(machine.ids());
    fixture.checkClosed(group.node().host());
  }

  private static CompletableFuture<?> burst(
      Run run, TypedGroup<Add, Long, IdMachine> group, Random random) {
    // Each owner has a line of its own.
    TypedClient<Add, Long> client =
        group.client().onBehalfOf(new Session.Owner(1 + random.nextInt(3), 100, false));
    int count = 1 + random.nextInt(MAX_BURST);
    int kind = random.nextInt(4);
    if (kind == 0) {
      run.calls.add("ordered session", run.calls.sequence(client.openOrderedSession(), count));
    } else {
      for (int i = 0; i < count; i++) {
        CompletableFuture<?> command =
            kind == 1
                ? run.calls.command("execute", group::execute)
                : run.calls.command("propose", client::propose);
        if (random.nextInt(10) == 0) {
          command.cancel(false);
        }
      }
    }
    // The caller goes on without waiting, as it would otherwise slow down.
    return CompletableFuture.completedFuture(null);
  }
}
