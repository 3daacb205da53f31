// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupPart;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What one batch of commands costs in calls of parts, iterations and messages. */
class IterationCostTest {
  private static final int BATCHES = 10;

  private final TestCluster cluster = TestCluster.ofThree();
  private TestMember leader;
  private TestMember forwarder;
  private TestMember other;

  @BeforeEach
  void reachSteadyState() {
    leader = cluster.leader();
    forwarder = cluster.other(leader);
    other = cluster.other(leader, forwarder);
    cluster.tick(5);
    // The parts see the first batch of each tick, and ApplyLag times it until it is applied.
    replicate(leader, 2);
  }

  /** Each command is proposed when the one before it has been applied. */
  private static CompletableFuture<Integer> proposeInTurn(TestMember member, int count) {
    CompletableFuture<Integer> first = member.node().propose(Tally.command("a"));
    return count == 1 ? first : first.thenCompose(done -> proposeInTurn(member, count - 1));
  }

  private void replicate(TestMember at, int batches) {
    CompletableFuture<Integer> last = proposeInTurn(at, batches);
    cluster.settle();
    assertThat(last).isCompleted();
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  private static GroupPart[] partsOf(TestMember member) throws ReflectiveOperationException {
    return (GroupPart[]) field(field(field(member.node(), "loop"), "parts"), "parts");
  }

  private static GroupPart proxy(InvocationHandler handler) {
    Class<?>[] types = {GroupPart.class};
    return (GroupPart) Proxy.newProxyInstance(GroupPart.class.getClassLoader(), types, handler);
  }

  private record Call(String part, String hook, List<Object> arguments) {}

  /** Records all calls but those of {@code hasWork}, which an assertion makes. */
  private static List<Call> recordCalls(TestMember member) throws ReflectiveOperationException {
    List<Call> calls = new ArrayList<>();
    GroupPart[] parts = partsOf(member);
    for (int i = 0; i < parts.length; i++) {
      GroupPart part = parts[i];
      parts[i] =
          proxy(
              (self, method, arguments) -> {
                if (!method.getName().equals("hasWork")) {
                  List<Object> given = arguments == null ? List.of() : List.of(arguments);
                  calls.add(new Call(part.getClass().getSimpleName(), method.getName(), given));
                }
                return method.invoke(part, arguments);
              });
    }
    return calls;
  }

  @Test
  void replicationCallsNoIdlePart() throws Exception {
    List<List<Call>> calls =
        List.of(recordCalls(leader), recordCalls(forwarder), recordCalls(other));

    replicate(leader, BATCHES);
    replicate(forwarder, BATCHES);

    assertThat(calls).allSatisfy(each -> assertThat(each).isEmpty());
  }

  @Test
  void anyOtherRequestCallsThePartsAtOnce() throws Exception {
    List<Call> calls = recordCalls(leader);

    CompletableFuture<Long> read = leader.node().readIndex();
    cluster.settle();

    assertThat(read).isCompleted();
    assertThat(calls).extracting(Call::hook).contains("intercept", "onStatus", "dueTick");
  }

  @Test
  void idlePartsGetTheLatestStatusAtTheNextTickEvenIfNothingArrives() throws Exception {
    replicate(leader, BATCHES);
    List<Call> calls = recordCalls(other);

    cluster.cutOff(other.id);
    cluster.tick(1);

    long last = leader.status().last().index();
    assertThat(calls)
        .filteredOn(call -> call.hook().equals("onStatus"))
        .isNotEmpty()
        .allMatch(call -> ((Status) call.arguments().get(0)).appliedIndex() == last);
  }

  @Test
  void aPartThatGetsWorkWithoutSubscribingFailsAnAssertion() throws Exception {
    GroupPart[] parts = partsOf(leader);
    for (int i = 0; i < parts.length; i++) {
      GroupPart part = parts[i];
      parts[i] =
          proxy(
              (self, method, arguments) ->
                  method.getName().equals("hasWork") ? true : method.invoke(part, arguments));
    }

    var _ = proposeInTurn(leader, 1);
    cluster.settle();

    assertThat(leader.node().state()).isEqualTo(NodeState.FAILED);
  }

  private Map<String, Long> costOf(TestMember proposer) {
    Map<String, Long> counts = new TreeMap<>();
    cluster.network.intercept(
        (message, delivery) -> {
          counts.merge(message.getClass().getSimpleName(), 1L, Long::sum);
          delivery.run();
        });
    Map<String, TestMember> members =
        Map.of("leader", leader, "forwarder", forwarder, "other", other);
    members.forEach((name, member) -> counts.put(name, -iterations(member)));
    replicate(proposer, BATCHES);
    members.forEach((name, member) -> counts.merge(name, iterations(member), Long::sum));
    return counts;
  }

  private static long iterations(TestMember member) {
    return member.host.metrics().groupTurns.value();
  }

  @Test
  void iterationsAndMessagesOfBatchesAtTheLeader() {
    assertThat(costOf(leader))
        .hasToString(
            "{AppendEntries=20, AppendEntriesResponse=20, Heartbeat=2, forwarder=22, leader=31, other=22}");
  }

  @Test
  void iterationsAndMessagesOfForwardedBatches() {
    assertThat(costOf(forwarder))
        .hasToString(
            "{AppendEntries=20, AppendEntriesResponse=20, Heartbeat=20, Propose=10, ProposeResponse=10, forwarder=41, leader=40, other=40}");
  }
}
