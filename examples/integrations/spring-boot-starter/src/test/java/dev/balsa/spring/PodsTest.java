// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.testkit.Loopback;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.FileSystemUtils;

@Tag("slow")
class PodsTest extends Applications {
  private final Map<Integer, ConfigurableApplicationContext> pods = new TreeMap<>();
  private Class<?> kind = OneGroup.class;
  private int port;

  @BeforeAll
  static void requireMoreAddresses() {
    Loopback.assumeAvailable("127.0.0.10");
  }

  @BeforeEach
  void choosePort() throws IOException {
    port = FreePorts.port();
  }

  private String[] properties(int pod, String... changed) {
    Map<String, String> all = new TreeMap<>();
    Stream.concat(
            Stream.of(
                "balsa.members=",
                "balsa.join-timeout=2m",
                "balsa.data-dir=" + directory.resolve("pod-" + pod),
                "balsa.pods.address=127.0.0.1{ordinal}:" + port,
                "balsa.pods.name=total-" + pod + ".total.default.svc"),
            Stream.of(changed))
        .forEach(each -> all.put(each.substring(0, each.indexOf('=')), each));
    return all.values().toArray(String[]::new);
  }

  private void run(int pod, String... changed) throws IOException {
    pods.put(pod, start(kind, properties(pod, changed)));
  }

  private void empty(int pod) throws IOException {
    pods.get(pod).close();
    assertThat(FileSystemUtils.deleteRecursively(directory.resolve("pod-" + pod))).isTrue();
  }

  private RaftNode<?> node(int pod) {
    return kind == OneGroup.class
        ? pods.get(pod).getBean(RaftNode.class)
        : pods.get(pod).getBean(Shards.class).catalog();
  }

  private void awaitVote(int pod) throws Exception {
    await(() -> isReady(pods.get(pod)));
    // A rollout stops the next pod now.
    assertThat(node(pod).status().membership().isVoter(node(pod).self().id())).isTrue();
    await(
        () -> {
          Membership members = node(pod).status().membership();
          return !members.isJoint() && members.binds(node(pod).self());
        });
  }

  /** Repeats a call that an election or another membership change can refuse. */
  private static void retry(Callable<Future<?>> call) {
    awaitSuccess(() -> call.call().get(), ExecutionException.class::isInstance);
  }

  @SuppressWarnings("unchecked") // the bean of OneGroup
  private long addOnce(int pod, String key, long amount) {
    TypedClient<Long, Long> client = pods.get(pod).getBean(TypedClient.class);
    return awaitServed(() -> client.proposeOnce(key, amount)).value();
  }

  /** For four election timeouts. A slow machine can only hide a fault here. */
  private void assertNoLeader(int pod) throws InterruptedException {
    Thread.sleep(2000);
    assertThat(node(pod).status().leader()).isZero();
    assertThat(isReady(pods.get(pod))).isFalse();
  }

  @Test
  @Tag("slow")
  void aMajorityOfEmptyFoundersWaitsAndAnEmptiedOneGetsItsStateBack() throws Exception {
    run(0);
    run(1);
    run(3);
    assertNoLeader(0);
    // The pod that waits for its admission is no sign of an existing cluster.
    run(2);
    awaitVote(3);
    assertThat(node(3).self().id()).isEqualTo(4);
    assertThat(addOnce(3, "first", 5)).isEqualTo(5);

    for (int pod : new int[] {0, 3}) {
      empty(pod);
      run(pod);
      awaitVote(pod);
    }
    assertThat(addOnce(0, "second", 2)).isEqualTo(7);
  }

  @Test
  void aPodThatIsEmptiedAfterARestoreGetsTheLaterWritesWithOrWithoutTheProperty() throws Exception {
    Path file = directory.resolve("backup.tar");
    run(0, "balsa.pods.founders=1");
    addOnce(0, "first", 5);
    node(0).backup(BackupWriter.to(file));
    empty(0);
    String from = "balsa.restore-from=" + file;
    String token = "balsa.cluster-token=restore-1";
    for (int pod = 0; pod < 3; pod++) {
      run(pod, from, token);
    }
    for (int pod = 0; pod < 3; pod++) {
      awaitVote(pod);
    }
    awaitSettled(node(0), node(1), node(2));
    assertThat(addOnce(0, "second", 2)).isEqualTo(7);

    for (String property : new String[] {from, "balsa.restore-from="}) {
      empty(0);
      run(0, property, token);
      awaitVote(0);
      assertThat(addOnce(0, "third", 1)).isEqualTo(8);
    }
  }

  @Test
  @Tag("slow")
  void emptiedFoundersDoNotFoundAgainBesideALaterPod() throws Exception {
    String founders = "balsa.pods.founders=1";
    run(0, founders);
    run(1, founders);
    awaitVote(1);
    empty(0);
    // Pod 0 has transferred its leadership. Until pod 1 steps down, it could repair pod 0 alone.
    await(() -> node(1).status().leader() == 0);
    run(0, founders);
    assertThat(node(0).status().membership().isSoleVoter(1)).isFalse();
    assertNoLeader(0);

    // Nor after a restart, when its log is formatted.
    pods.get(0).close();
    run(0, founders);
    assertThat(node(0).status().membership().isSoleVoter(1)).isFalse();
  }

  @Test
  void withoutFoundersAPodKeepsItsClusterButNeverStartsOne() throws Exception {
    run(0, "balsa.pods.founders=1");
    assertThat(addOnce(0, "first", 5)).isEqualTo(5);
    pods.get(0).close();
    run(0, "balsa.pods.founders=0", "balsa.pods.retired-ids=2, 1002");
    run(1, "balsa.pods.founders=0", "balsa.pods.retired-ids=2, 1002");
    awaitVote(1);
    assertThat(node(1).self().id()).isEqualTo(2002);
    assertThat(addOnce(1, "second", 2)).isEqualTo(7);

    empty(1);
    empty(0);
    assertRefused(
        OneGroup.class,
        "says which cluster to join",
        properties(0, "balsa.pods.founders=0", "balsa.join-timeout=0"));
  }

  /** The leader scans by ordinal, so it has passed pod 1 when it admits a later one. */
  @ParameterizedTest
  @Tag("slow")
  @ValueSource(classes = {OneGroup.class, PortZeroTest.Sharded.class})
  void aRemovedPodStaysOutUntilItsIdIsRetired(Class<?> service) throws Exception {
    kind = service;
    String founders = "balsa.pods.founders=2";
    run(0, founders);
    run(1, founders);
    awaitVote(0);
    awaitVote(1);
    awaitSettled(node(0), node(1));
    retry(() -> node(1).readyTerm() != 0 ? node(1).readIndex() : node(0).transferLeadership(2));
    remove(2);
    run(2, founders);
    await(() -> isReady(pods.get(2)));
    assertThat(node(2).status().membership().contains(2)).as("while it runs").isFalse();

    // Only pod 2 is left, which joined after that removal.
    retry(() -> node(0).takeSnapshot());
    remove(1);
    retry(() -> node(2).takeSnapshot());
    empty(1);
    for (int pod : new int[] {0, 2}) {
      pods.get(pod).close();
    }
    for (int pod : new int[] {0, 2, 1, 3}) {
      run(pod, founders);
    }
    await(() -> isReady(pods.get(3)));
    assertThat(node(3).status().membership().members())
        .as("with its volume or an empty one")
        .extracting(Member::id)
        .containsExactly(3L, 4L);
    assertThat(isReady(pods.get(0)) || isReady(pods.get(1))).isFalse();

    empty(1);
    for (int pod : new int[] {2, 3, 1}) {
      pods.get(pod).close();
      run(pod, founders, "balsa.pods.retired-ids=2");
    }
    await(() -> isReady(pods.get(1)));
    assertThat(node(1).self().id()).isEqualTo(1002);
  }

  private void remove(long id) throws Exception {
    int other = id == 1 ? 2 : 0;
    retry(
        () -> {
          if (!node(other).status().membership().contains(id)) {
            return node(other).readIndex();
          }
          return kind == OneGroup.class
              ? node(other).requestMembershipChange(MembershipChange.none().remove(id))
              : pods.get(other).getBean(Shards.class).removeHost(id);
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "balsa.id=1|replaces balsa.id",
        "balsa.node.repair=false|needs repair",
        "balsa.pods.founders=-1|balsa.pods.founders: must be 0 to 999",
        "balsa.pods.name=total-7d9f8-x2k4p|does not end in an ordinal",
        "balsa.pods.name=total-24567|does not end in an ordinal",
        "balsa.pods.address=127.0.0.1:1|lacks {ordinal}",
        "balsa.pods.address=other-{ordinal}.invalid:1|which is another pod's"
      })
  void aWrongPropertyIsNamedAndCreatesNothing(String property, String message) {
    assertRefused(OneGroup.class, message, properties(0, property));
    assertThat(directory).isEmptyDirectory();
  }
}
