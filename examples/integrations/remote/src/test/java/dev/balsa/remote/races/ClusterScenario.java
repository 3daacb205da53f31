// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.races.IdMachine.Add;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Of three members, one closes, perhaps during a transfer of leadership. Then all close at once.
 */
final class ClusterScenario {
  private ClusterScenario() {}

  static void play(Run run) throws Exception {
    Map<Long, ThreadedTransport> network = new ConcurrentHashMap<>();
    NodeOptions options = HostFixture.options(run);
    List<HostFixture> fixtures = new ArrayList<>();
    List<IdMachine> machines = new ArrayList<>();
    List<TypedGroup<Add, Long, IdMachine>> groups = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      fixtures.add(new HostFixture(run));
      machines.add(new IdMachine(run));
      groups.add(
          fixtures
              .get(i)
              .nodeBuilder(i + 1L)
              .transport(new ThreadedTransport(network))
              .bootstrap(HostFixture.THREE)
              .options(options)
              .startWith(machines.get(i), TypedGroup::of));
    }
    RaftNode<?> first = groups.get(0).node();
    GroupCalls.awaitServing(run, groups.get(0));
    if (run.maybe("leases", 3)) {
      groups.forEach(each -> each.node().setLeaseReads(LeaseReads.ofMillis(60)));
    }
    int leader = (int) Math.max(0, first.status().leader() - 1);
    GroupCalls calls = new GroupCalls(run);
    Callers callers = new Callers(run, random -> calls.call(groups.get(random.nextInt(3)), random));

    callers.awaitRandomCall();
    if (run.maybe("transfer", 2)) {
      run.calls.add("transferLeadership", groups.get(leader).node().transferLeadership(0));
    }
    groups.get(run.maybe("the leader closes first", 2) ? leader : (leader + 1) % 3).node().close();
    if (run.maybe("the others close after the calls", 2)) {
      callers.join();
    }
    Run.join(groups.stream().map(each -> run.start("closer", any -> each.node().close())).toList());
    machines.forEach(IdMachine::release);
    callers.joinAfterClose();

    run.calls.checkAll(longestHistory(run, machines));
    for (int i = 0; i < 3; i++) {
      fixtures.get(i).checkClosed(groups.get(i).node().host());
    }
  }

  /** Checks that the other replicas have applied a prefix of the result. */
  static List<Long> longestHistory(Run run, List<IdMachine> replicas) {
    List<Long> longest =
        replicas.stream()
            .map(IdMachine::ids)
            .max(Comparator.comparingInt(List::size))
            .orElse(List.of());
    for (IdMachine replica : replicas) {
      List<Long> ids = replica.ids();
      run.check(ids.equals(longest.subList(0, ids.size())), "the replicas differ");
    }
    return longest;
  }
}
