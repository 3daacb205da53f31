// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.service.Session;
import dev.balsa.remote.races.IdMachine.Add;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Callers share a session and an ordered one, which end or are closed while they are in use. */
final class SessionsScenario {
  private SessionsScenario() {}

  static void play(Run run) throws Exception {
    HostFixture fixture = new HostFixture(run);
    IdMachine machine = new IdMachine(run);
    var group = fixture.startAlone(machine);
    GroupCalls.awaitServing(run, group);
    long seconds = Run.DEADLINE.toSeconds();
    Session<Add, Long> session = group.openSession().get(seconds, TimeUnit.SECONDS);
    OrderedSession<Add, Applied<Long>> ordered =
        group.openOrderedSession().get(seconds, TimeUnit.SECONDS);
    if (run.maybe("keepAlive", 2)) {
      session.keepAlive();
      ordered.keepAlive();
    }
    CallLog calls = run.calls;
    Callers callers =
        new Callers(
            run,
            random ->
                switch (random.nextInt(4)) {
                  case 0 -> calls.command("execute", group::execute);
                  case 1 -> calls.command("command in a session", session::propose);
                  default -> {
                    calls.sequence(ordered, 1 + random.nextInt(4));
                    yield calls.add("flush", ordered.flush());
                  }
                });
    for (long id : List.of(session.id(), ordered.id())) {
      callers.add(
          random -> {
            callers.awaitRandomCall();
            if (random.nextBoolean()) {
              calls.add("close", id == session.id() ? session.close() : ordered.close());
            } else if (random.nextBoolean()) {
              calls.add("closeSession", group.client().closeSession(id));
            }
          });
    }

    callers.awaitRandomCall();
    if (run.maybe("close after the calls", 2)) {
      callers.join();
      calls.checkFutures(Run.DEADLINE);
    }
    run.check(group.node().close(Run.DEADLINE), "close has timed out");
    machine.release();
    callers.joinAfterClose();

    calls.checkAll(machine.ids());
    fixture.checkClosed(group.node().host());
  }
}
