// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemorySnapshot;
import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.address.NameResolver;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.SnapshotRequest;
import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hosts with two groups over TLS. Member 1 is the only voter, so it always leads; 2 and 3 are
 * learners. Each has a certificate for its own host name.
 */
@Tag("S8")
@Timeout(300)
@Tag("slow")
class RemovedMemberTest {
  private static final long CLUSTER = 77;
  private static final List<Long> GROUPS = List.of(1L, 2L);

  @TempDir private Path directory;
  private final Map<Long, String> addresses = new TreeMap<>();
  private final Map<Long, MemoryLogEngine> disks = new TreeMap<>();
  private final Map<Long, Host> hosts = new TreeMap<>();
  private final List<NettyTransport> probes = new ArrayList<>();
  private TestAuthority authority;
  private long probeEpoch = 100;

  private record Host(
      RaftHost host, HostThreads threads, NettyTransport transport, List<RaftNode<Long>> nodes) {
    RaftNode<Long> group(long id) {
      return nodes.get((int) id - 1);
    }
  }

  private static final class Machine implements StateMachine<Long> {
    @Override
    public void apply(Batch<Long> batch) {
      for (int i = 0; i < batch.size(); i++) {
        batch.result(i, batch.index(i));
      }
    }

    @Override
    public Snapshot snapshot() {
      return out -> out.write(new byte[100]);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      assertThat(in.readAllBytes()).hasSize(100);
    }
  }

  @BeforeEach
  void startCluster() throws Exception {
    authority = new TestAuthority(directory);
    for (long id = 1; id <= 3; id++) {
      addresses.put(id, hostOf(id) + ":" + FreePorts.port());
      disks.put(id, new MemoryLogEngine(new LogIdentity(CLUSTER, member(id), 1)));
      start(id);
    }
    for (long group : GROUPS) {
      awaitSettled(leader(group));
      add(group, 2);
      add(group, 3);
    }
  }

  @AfterEach
  void closeAll() {
    probes.forEach(NettyTransport::close);
    hosts.values().forEach(host -> host.threads().close());
  }

  private static String hostOf(long id) {
    return "member-" + id + ".test";
  }

  private static MemberId member(long id) {
    return new MemberId(id, id * 100);
  }

  private RaftNode<Long> leader(long group) {
    return hosts.get(1L).group(group);
  }

  private NameResolver allOnLoopback() {
    return new NameResolver(
        directory.resolve("no-hosts"),
        name -> InetAddress.getAllByName("127.0.0.1"),
        System::nanoTime);
  }

  private NettyTransport transport(String bind, String certifiedHost) {
    return NettyTransport.builder()
        .bind(bind)
        .tls(authority.certificates(certifiedHost))
        .options(options -> options.resolver = allOnLoopback())
        .options(options -> options.reconnect(Duration.ofMillis(20), Duration.ofMillis(200)))
        .build();
  }

  private void start(long id) throws IOException {
    NettyTransport transport =
        transport(addresses.get(id).replace(hostOf(id), "127.0.0.1"), hostOf(id));
    RaftHost host =
        RaftHost.manualBuilder(HostThreads.clock())
            .foundWithoutOrder(true)
            .storage(disks.get(id))
            .transport(transport)
            .options(options -> options.tick(Duration.ofMillis(50)).trailingEntries(0))
            .build();
    Members founder = Members.of("1=" + addresses.get(1L));
    List<RaftNode<Long>> nodes = new ArrayList<>();
    for (long group : GROUPS) {
      nodes.add(
          id == 1
              ? host.group(group, new Machine(), founder)
              : host.join(group, new Machine(), founder));
    }
    host.start();
    hosts.put(id, new Host(host, HostThreads.start(host, "member-" + id), transport, nodes));
  }

  private void stop(long id) {
    hosts.remove(id).threads().close();
    disks.put(id, disks.get(id).reopen());
  }

  private void change(long group, MembershipChange change) throws Exception {
    await(
        () -> {
          try {
            leader(group).changeMembership(change).get();
            return true;
          } catch (ExecutionException e) {
            // The leader's own first changes may be in flight.
            assertThat(e).hasMessageMatching("(?s).*(CHANGE_PENDING|NO_COMMIT_IN_TERM).*");
            return false;
          }
        });
  }

  private void add(long group, long id) throws Exception {
    Member added = Member.of(id, addresses.get(id)).bound(member(id).incarnation());
    change(group, MembershipChange.none().addLearner(added));
    awaitCaughtUp(group, id);
  }

  private void awaitCaughtUp(long group, long id) throws Exception {
    long index = leader(group).propose(new byte[1]).get();
    await(() -> hosts.get(id).group(group).status().appliedIndex() >= index);
  }

  /** Removes member 3, and waits until the leader no longer replicates to it. */
  private void removeThree(long group) throws Exception {
    change(group, MembershipChange.none().remove(3));
    await(() -> leader(group).status().progress().stream().noneMatch(peer -> peer.id() == 3));
    awaitCaughtUp(group, 2);
  }

  /** A bare transport with the certificate of member 3. */
  private NettyTransport probe(MemberId as, String address, RecordingListener listener)
      throws IOException {
    listener.addresses = Map.of(as.id(), address);
    NettyTransport probe = transport("127.0.0.1:0", hostOf(3));
    probes.add(probe);
    probe.start(new LogIdentity(CLUSTER, as, ++probeEpoch), listener);
    return probe;
  }

  /** Has a member take a snapshot and fetches it; returns why that failed, null if it did not. */
  private String fetch(MemberId as, String address, long from, long group) throws Exception {
    RaftNode<Long> node = hosts.get(from).group(group);
    EntryId snapshot = new EntryId(node.status().last().term(), node.takeSnapshot().get());
    try (NettyTransport probe = probe(as, address, new RecordingListener())) {
      probe.addPeer(from, addresses.get(from));
      MemorySnapshot.Receiver receiver = new MemorySnapshot.Receiver();
      probe.fetchSnapshot(new SnapshotRequest(group, member(from), snapshot), receiver);
      String failure = await(receiver.outcomes) instanceof Throwable e ? e.getMessage() : null;
      assertThat(receiver.arrived.size()).isEqualTo(failure == null ? 100 : 0);
      return failure;
    }
  }

  private void assertThreeIsRefusedEverywhere() throws Exception {
    for (long from : List.of(1L, 2L)) {
      for (MemberId as : List.of(member(3), member(9))) {
        // Without an address it passes for a joiner, which may connect and gets nothing.
        assertThat(fetch(as, "", from, 1)).contains("not a member of the group");
        assertThat(fetch(as, addresses.get(3L), from, 1)).containsPattern("not (allowed|a member)");
      }
      RecordingListener hears = new RecordingListener();
      try (NettyTransport probe = probe(member(3), addresses.get(3L), hears)) {
        probe.addPeer(from, addresses.get(from));
        assertThat(await(hears.refused))
            .isEqualTo(RecordingListener.Refused.of(from, HandshakeRefusal.NOT_ALLOWED));
      }
    }
  }

  @Test
  @Tag("slow")
  void removedMemberIsRefusedAlsoAfterCompactionAndRestart() throws Exception {
    stop(3);
    assertThat(fetch(member(3), addresses.get(3L), 1, 1)).isNull();
    assertThat(fetch(member(3), addresses.get(3L), 2, 1)).isNull();

    removeThree(1);
    for (long from : List.of(1L, 2L)) {
      assertThat(fetch(member(3), addresses.get(3L), from, 1))
          .contains("not a member of the group");
      assertThat(fetch(member(3), addresses.get(3L), from, 2)).isNull();
    }

    removeThree(2);
    assertThreeIsRefusedEverywhere();

    stop(2);
    stop(1);
    start(1);
    start(2);
    for (long group : GROUPS) {
      awaitCaughtUp(group, 2);
    }
    assertThreeIsRefusedEverywhere();
  }

  @Test
  void removedMemberLearnsOfItIsDisconnectedAndCanBeAddedAgain() throws Exception {
    Host three = hosts.get(3L);
    for (long group : GROUPS) {
      removeThree(group);
      await(() -> three.group(group).state() == NodeState.REMOVED);
    }
    await(() -> !three.transport().isReachable(1) && !three.transport().isReachable(2));

    leader(1).takeSnapshot().get();
    add(1, 3);
    assertThat(three.group(1).status().snapshotIndex()).isPositive();
    await(() -> three.group(1).state() == NodeState.RUNNING);
  }

  @Test
  @Tag("slow")
  void connectionAcceptedWithoutALeaderIsClosedOnceThereIsOne() throws Exception {
    stop(3);
    removeThree(1);
    removeThree(2);
    stop(1);
    RecordingListener hears = new RecordingListener();
    NettyTransport probe = probe(member(3), addresses.get(3L), hears);
    probe.addPeer(2, addresses.get(2L));
    // For all that member 2 knows, this is its next leader.
    await(() -> probe.isReachable(2));
    assertThat(fetch(member(9), addresses.get(3L), 2, 1)).contains("not a member of the group");

    hears.refused.clear();
    start(1);
    assertThat(await(hears.refused))
        .isEqualTo(RecordingListener.Refused.of(2, HandshakeRefusal.NOT_ALLOWED));
  }

  @Test
  @Tag("slow")
  void anIdleMajorityThatWasRemovedAfterARecoveryStopsAtTheFirstContact() throws Exception {
    change(2, MembershipChange.none().promote(2));
    change(2, MembershipChange.none().promote(3));
    awaitCaughtUp(2, 2);
    awaitCaughtUp(2, 3);
    stop(2);
    stop(3);
    await(() -> leader(2).status().leader() == 0);
    RaftHost survivor = hosts.get(1L).host();
    survivor.recover(survivor.planRecovery(2, 0).get()).get();
    for (long group : GROUPS) {
      for (long id = 2; id <= 3; id++) {
        if (leader(group).status().membership().contains(id)) {
          change(group, MembershipChange.none().remove(id));
        }
      }
    }
    stop(1);

    start(2);
    start(3);
    await(() -> sleepingGroups(2) > 0 && sleepingGroups(3) > 0);
    start(1);
    for (long id = 2; id <= 3; id++) {
      RaftNode<Long> old = hosts.get(id).group(2);
      await(() -> old.status().foundingConflict().startsWith("this replica is superseded"));
      await(() -> old.status().leader() == 0);
      assertThat(hosts.get(id).group(1).status().foundingConflict()).isEmpty();
    }
    assertThat(leader(2).status().foundingConflict()).contains("holds a superseded replica");
  }

  private long sleepingGroups(long id) {
    long[] count = {0};
    MetricVisitor visitor =
        new MetricVisitor() {
          @Override
          public void gauge(Metric metric, LongSupplier value) {
            count[0] += metric.name().equals("groups_sleeping") ? value.getAsLong() : 0;
          }

          @Override
          public void counter(Metric metric, LongSupplier value) {}

          @Override
          public void histogram(Metric metric, HostMetrics.Histogram values) {}
        };
    hosts.get(id).host().metrics().visit(visitor);
    return count[0];
  }
}
