// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.util.ArrayList;
import java.util.List;

/** One member serves calls while its timers are suspended. */
final class WakeUpScenario {
  /** Each round is short, because a later call would wake the threads for an earlier one. */
  private static final int ROUNDS = 8;

  private WakeUpScenario() {}

  static void play(Run run) throws Exception {
    HostFixture fixture = new HostFixture(run);
    IdMachine machine = new IdMachine(run);
    var group = fixture.startWithOwnClock(machine);
    GroupCalls.awaitServing(run, group);
    run.calls.checkFutures(Run.DEADLINE);
    GroupCalls calls = new GroupCalls(run);

    fixture.suspendTimers();
    for (int round = 0; round < ROUNDS && !run.hasFailed(); round++) {
      List<Thread> callers = new ArrayList<>();
      for (int i = 0; i < Callers.THREADS; i++) {
        callers.add(run.start(Pauses.CALLER + i, random -> calls.callWithoutTimer(group, random)));
      }
      Run.join(callers);
      run.calls.checkNoneWaitsForTimer();
    }
    fixture.closeThreads();

    run.calls.checkAll(machine.ids());
    fixture.checkClosed(group.node().host());
  }
}
