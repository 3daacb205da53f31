// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.spi.Report;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Reports run on SQLite beside commands, while their group is stopped, deleted or closed. */
final class ReportsScenario {
  private ReportsScenario() {}

  /** By name, or every build of this module would need that of balsa-jdbc. */
  @SuppressWarnings("unchecked")
  private static TypedMachine<Long, Long> newMachine() throws ReflectiveOperationException {
    return Class.forName("dev.balsa.jdbc.races.ReportingMachine")
        .asSubclass(TypedMachine.class)
        .getConstructor()
        .newInstance();
  }

  @SuppressWarnings("unchecked")
  private static CompletableFuture<?> report(
      Run run, TypedGroup<?, ?, ?> group, boolean isEndless) {
    CompletableFuture<Boolean> report =
        group.report(machine -> ((Function<Boolean, Report<Boolean>>) machine).apply(isEndless));
    var _ =
        report.thenAccept(isSame -> run.check(isSame, "a report sees another state than its read"));
    return run.calls.add("report", report);
  }

  static void play(Run run) throws Exception {
    try (ScratchDirectory directory = new ScratchDirectory()) {
      HostFixture fixture = new HostFixture(run);
      RaftHost host =
          fixture
              .hostBuilder(1)
              .transport(ThreadedTransport.alone())
              .bootstrap(HostFixture.ALONE)
              .machineDirectory(directory.path())
              .options(HostFixture.options(run))
              .start();
      TypedMachine<Long, Long> rows = newMachine();
      var group = TypedGroup.of(host.group(1, rows), rows);
      group.execute(0L).get();
      var _ = report(run, group, true);
      Callers callers =
          new Callers(
              run,
              random ->
                  random.nextBoolean()
                      ? run.calls.add("command", group.propose(1L))
                      : report(run, group, false));
      callers.awaitRandomCall();
      if (run.maybe("the group ends first", 2)) {
        run.calls.add(
            "stop or delete",
            run.random.nextBoolean() ? host.stopGroup(1) : host.forceDeleteGroup(1));
      }
      host.close();
      callers.joinAfterClose();
      run.calls.checkFutures(Run.PROMPTLY);
      fixture.checkClosed(host);
    }
  }
}
