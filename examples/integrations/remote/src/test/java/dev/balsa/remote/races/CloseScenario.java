// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.races.IdMachine.Add;
import java.time.Duration;

/** One member is closed while callers use it. */
final class CloseScenario {
  private CloseScenario() {}

  static void playOrderly(Run run) throws Exception {
    HostFixture fixture = new HostFixture(run);
    IdMachine machine = new IdMachine(run);
    var group = fixture.startAlone(machine);
    if (!run.maybe("calls during the start", 4)) {
      GroupCalls.awaitServing(run, group);
    }
    GroupCalls calls = new GroupCalls(run);
    Callers callers = new Callers(run, random -> calls.call(group, random));

    callers.awaitRandomCall();
    run.check(group.node().close(Run.DEADLINE), "close has timed out");
    machine.release();
    callers.joinAfterClose();

    run.calls.checkAll(machine.ids());
    fixture.checkClosed(group.node().host());
  }

  /** The close times out at once, so the host fails and does not wait for its threads. */
  static void playAborted(Run run) throws Exception {
    IdMachine machine = new IdMachine(run);
    TypedGroup<Add, Long, IdMachine> group =
        new HostFixture(run)
            .nodeBuilder(1)
            .listener(NodeListener.NONE)
            .transport(ThreadedTransport.alone())
            .bootstrap(HostFixture.ALONE)
            .options(HostFixture.options(run))
            .startWith(machine, TypedGroup::of);
    GroupCalls.awaitServing(run, group);
    GroupCalls calls = new GroupCalls(run);
    Callers callers = new Callers(run, random -> calls.call(group, random));

    callers.awaitRandomCall();
    group.node().close(Duration.ZERO);
    callers.joinAfterClose();

    run.calls.add("terminated", group.node().terminated().exceptionally(cause -> null));
    run.calls.checkFutures(Run.PROMPTLY);
    run.calls.checkCommands(machine.ids());
  }
}
