// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.RepairReport;
import dev.balsa.remote.proto.ShardReport;
import dev.balsa.remote.proto.Target;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.StringReader;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** After packaging, the servers here run their relocated gRPC beside the tool's ordinary one. */
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class AdminToolTest {
  @TempDir Path directory;
  private final TestCluster cluster = new TestCluster();
  private List<String> options = List.of();
  private String input = "";
  private String errors;

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void start(boolean isSharded) throws Exception {
    cluster.start(directory, 3, isSharded, server -> server.authorizer(Authorizer.ALLOW_ALL));
    options = List.of("--endpoints", cluster.host(1).address);
  }

  private String run(int status, String command) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int actual =
        Invocation.run(
            new StringReader(input),
            out,
            err,
            Stream.concat(options.stream(), Stream.of(command.split(" ", -1)))
                .toArray(String[]::new));
    errors = err.toString();
    assertThat(actual).as("%s: %s%s", command, out, err).isEqualTo(status);
    return out.toString();
  }

  private void fails(int status, String command, String message) {
    assertThat(run(status, command)).isEmpty();
    assertThat(errors).contains(message);
  }

  private List<String> column(String command, String name) {
    return JsonParser.parseString(run(0, command + " --json")).getAsJsonArray().asList().stream()
        .map(row -> row.getAsJsonObject().get(name).toString().replace("\"", ""))
        .toList();
  }

  /** The column is empty while the catalog elects a leader. */
  private List<String> draining() {
    return awaitValue(() -> column("hosts", "draining"), values -> !values.contains("null"));
  }

  /** Stands for a SQL machine whose migration refuses a negative total. */
  private static final class Migrating extends TestCluster.Total {
    @Override
    public List<Migration> migrations() {
      return List.of(Migration.sql(2, "add a check"));
    }

    @Override
    protected void checkMigration(Migration migration) {}

    @Override
    protected void runSqlMigrations(List<Migration> migrations, Migration.Action commit)
        throws Exception {
      if (total < 0) {
        throw RejectedException.ofConstraint("not_negative", "");
      }
      commit.run();
    }
  }

  @Test
  void namesTheShardsThatRefuseAMigration() throws Exception {
    cluster.start(directory, 1, true, server -> server.authorizer(Authorizer.ALLOW_ALL));
    options = List.of("--endpoints", cluster.host(1).address);
    run(0, "create 7 --hosts 1");
    run(0, "create 8 --hosts 1");
    cluster.host(1).shards.client(7).proposeOnce("a", -1L).get();
    cluster.host(1).stop();
    cluster.shardMachines = Migrating::new;
    cluster.restart(1);

    fails(1, "raise-version 2 --yes", "shards [7] refused application version 2");
    assertThat(errors).contains("not_negative");
    assertThat(column("shards", "version")).containsExactly("1", "2");
    cluster.host(1).shards.client(7).proposeOnce("b", 1L).get();
    run(0, "raise-version 2 --yes");
    assertThat(column("shards", "version")).containsExactly("2", "2");
  }

  @Test
  void showsAFullSessionTableAndChangesItsLimits() throws Exception {
    cluster.start(directory, 1, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
    options = List.of("--endpoints", cluster.host(1).address);
    run(0, "set-session-limits --max-sessions 1 --max-bytes 2MiB");
    var client = TypedClient.of(TestCluster.PROTOCOL.commands(), cluster.host(1).node);
    client.openSession().get();
    assertThat(column("members", "problems")).containsExactly("[session table full]");
    assertThat(column("sessions", "sessions")).containsExactly("1");
    assertThat(column("sessions", "used_percent")).containsExactly("100");
    assertThat(run(6, "status")).contains("set-session-limits --group 1 --max-sessions 2");

    fails(2, "set-session-limits", "name a limit");
    fails(1, "set-session-limits --max-sessions 0", "at least 1, but is 0");
    fails(1, "set-session-limits --time-to-live 10m", "not confirmed");
    run(0, "set-session-limits --max-sessions 5 --time-to-live 10m --yes");
    assertThat(column("members", "problems")).containsExactly("[]");
    assertThat(List.of("max_sessions", "max_bytes", "time_to_live_seconds"))
        .flatMap(name -> column("sessions", name))
        .containsExactly("5", "2097152", "600");
    client.openSession().get();
  }

  @Test
  void administersOneGroup() throws Exception {
    start(false);
    assertThat(run(0, "hosts"))
        .startsWith("HOST  PEER_ADDRESS")
        .contains(cluster.host(3).address)
        .hasLineCount(4);
    assertThat(column("hosts", "release")).containsOnly(BalsaRelease.CURRENT.toString());
    assertThat(column("hosts", "max_version")).containsOnly("2");
    assertThat(run(0, "--version").strip()).isEqualTo("balsa-admin " + BalsaRelease.CURRENT);
    run(0, "transfer 3");
    run(0, "transfer 2");
    assertThat(column("groups", "leader")).containsExactly("2");
    fails(1, "transfer 9", "not a voter");
    fails(1, "members --group 9", "runs group 9");
    fails(1, "drain 1 --yes", "no shards");

    var joiner = cluster.join();
    fails(1, "add 4 " + joiner.peerAddress + "\nnote", "line break");
    run(0, "add 4 " + FreePorts.address());
    run(0, "add 4 " + joiner.peerAddress + " --client-address " + FreePorts.address());
    run(0, "add 4 " + joiner.peerAddress + " --client-address " + joiner.address);
    assertThat(column("groups", "learners")).containsExactly("[4]");
    run(0, "promote 4");
    fails(1, "add 4 " + FreePorts.address(), "already");
    fails(1, "raise-level", "not confirmed");
    fails(1, "raise-version 2", "not confirmed");
    assertThat(column("raise-level --yes", "level"))
        .containsExactly("" + RaftHost.supportedFeatureLevel());
    fails(1, "raise-version 3 --yes", "supports only");
    run(0, "raise-version 2 --yes");
    await(() -> column("groups", "version").equals(List.of("2")));
    assertThat(column("snapshot", "host")).containsExactly("1", "2", "3", "4");
    fails(1, "snapshot --host 9", "no running replica");
    assertThat(column("repairs", "kind")).isEmpty();

    joiner.stop();
    try (var client = RemoteClient.builder(cluster.host(1).address).build(TestCluster.PROTOCOL)) {
      client.propose(1L).get();
    }
    assertThat(column("members", "state"))
        .containsExactly("RUNNING", "RUNNING", "RUNNING", "UNREACHABLE");
    assertThat(Long.parseLong(column("members", "lag").get(3))).isGreaterThanOrEqualTo(2);
    assertThat(errors).contains("host 4 does not answer");
    input = "no\n";
    fails(1, "remove 4", "not confirmed");
    assertThat(column("groups", "voters")).containsExactly("[1,2,3,4]");
    input = "yes\n";
    run(0, "remove 4");
    assertThat(column("groups", "voters")).containsExactly("[1,2,3]");
  }

  /** One letter for each host, in the order of their starts. */
  private void useZones(String zones) {
    AtomicInteger started = new AtomicInteger();
    cluster.options = each -> each.zone(String.valueOf(zones.charAt(started.getAndIncrement())));
  }

  private void awaitHeadline(String end, String... notices) {
    awaitAsserted(
        () -> {
          String status = run(0, "status");
          assertThat(status.lines().findFirst().get()).endsWith(end);
          Stream.of(notices).forEach(notice -> assertThat(status).contains(notice));
        });
  }

  @Test
  void saysWhetherOneGroupSurvivesAZone() throws Exception {
    useZones("aab");
    start(false);
    awaitHeadline(
        "tolerates 1 failure; it does not survive the loss of zone a",
        "notice: the loss of zone a would stop group 1; place");
    fails(1, "rebalance", "no shards");
  }

  @Test
  @Tag("slow")
  void rebalancesOverZonesAndHosts() throws Exception {
    useZones("aabc");
    start(true);
    run(0, "add 4 " + cluster.join().peerAddress);
    await(() -> column("hosts", "zone").equals(List.of("a", "a", "b", "c")));
    run(0, "create 7 --hosts 1,2,3");
    assertThat(errors).contains("shard 7 does not survive the loss of zone a");
    run(0, "create 8 --hosts 1,3,4");
    assertThat(errors).doesNotContain("zone");
    run(0, "create 9 --hosts 1,3,4");
    awaitHeadline(
        "it does not survive the loss of zone a",
        "stop groups catalog and 7; run 'balsa-admin rebalance'");

    assertThat(column("rebalance --dry-run", "shard")).containsExactly("catalog", "7");
    fails(1, "rebalance", "not confirmed");
    assertThat(column("shards", "hosts").get(0)).isEqualTo("[1,2,3]");
    assertThat(run(0, "rebalance --yes")).contains("rebalanced with 2 moves");
    assertThat(column("shards", "hosts")).containsExactly("[2,3,4]", "[1,3,4]", "[1,3,4]");
    awaitHeadline("it survives the loss of any one zone");
    assertThat(run(0, "rebalance")).contains("nothing to move");

    run(0, "resize catalog --hosts 1,2,3,4 --yes");
    String resize = "run 'balsa-admin resize catalog --hosts 1,3,4'";
    awaitHeadline("it does not survive the loss of zone a", "stop group catalog; " + resize);
    assertThat(run(0, "rebalance")).contains("nothing to move");
    assertThat(errors).contains(resize);
    run(0, "resize catalog --hosts 1,3,4 --yes");
    awaitHeadline("it survives the loss of any one zone");

    fails(1, "move 8 --from 3 --to 2", "shard 8 does not survive the loss of zone a");
    run(0, "drain 2 --yes");
    fails(1, "rebalance --yes", "hosts [2] are draining");
    cluster.host(2).stop();
    fails(1, "rebalance --yes", "hosts [2] do not answer");
  }

  @Test
  @Tag("slow")
  void rebalanceLeavesAShardWithALearner() throws Exception {
    useZones("abcab");
    start(true);
    run(0, "add 4 " + cluster.join().peerAddress);
    run(0, "add 5 " + cluster.join().peerAddress);
    await(() -> column("hosts", "zone").equals(List.of("a", "b", "c", "a", "b")));
    run(0, "create 7 --hosts 1,2,3,4");
    run(0, "create 8 --hosts 1");
    cluster.awaitSettledShard(7, 1, 2, 3, 4);
    var node = cluster.host(1).host.find(7).orElseThrow();
    await(
        () -> {
          node.requestMembershipChange(MembershipChange.none().demote(4))
              .exceptionally(failure -> null)
              .get();
          return node.status().membership().learners().contains(4);
        });

    // Moving shard 7 from host 1 to host 5 would leave two of its three voters in zone b.
    awaitAsserted(
        () -> {
          assertThat(column("rebalance --dry-run", "shard")).containsExactly("8");
          assertThat(errors).contains("shards [7] have learners", "1 of 3 groups will not survive");
        });
    run(0, "resize 7 --hosts 1,2,3 --yes");
    awaitAsserted(
        () -> {
          run(0, "rebalance --dry-run");
          assertThat(errors).doesNotContain("learners");
        });
  }

  @Test
  @Tag("slow")
  void administersShards() throws Exception {
    start(true);
    run(0, "create 7 --hosts 1,2,3");
    cluster.awaitSettledShard(7, 1, 2, 3);
    run(0, "add 4 " + cluster.join().peerAddress);
    for (String command :
        List.of("delete 7", "move 7 --from 3 --to 4", "cancel-move 7", "drain 3", "remove 4")) {
      fails(1, command, "not confirmed");
    }
    fails(1, "remove 3 --group 7 --yes", "use move or drain");
    fails(2, "transfer 2", "--group");
    assertThat(column("shards", "hosts")).containsExactly("[1,2,3]");
    run(0, "transfer 3 --group 7");
    assertThat(column("move 7 --from 3 --to 4 --yes", "result"))
        .containsExactly("moved shard 7 from host 3 to host 4");
    assertThat(column("members --group 7", "member")).containsExactly("1", "2", "4");
    run(0, "cancel-move 7 --yes");
    run(0, "drain 4 --yes");
    assertThat(errors).contains("replicas left on host 4");
    assertThat(draining()).containsExactly("false", "false", "false", "true");
    run(0, "cancel-drain 4");
    assertThat(draining()).containsOnly("false");
    run(0, "remove 4 --yes");
    assertThat(column("hosts", "host")).containsExactly("1", "2", "3");
    run(0, "raise-version 2 --yes");
    assertThat(column("shards", "version")).containsExactly("2");
    assertThat(column("raise-level --yes", "group")).hasSize(2);
    run(0, "delete 7 --yes");
    assertThat(column("shards", "shard")).isEmpty();
  }

  @Test
  @Tag("slow")
  void recoversAndResizesOneGroupAtATime() throws Exception {
    start(true);
    run(0, "create 7 --hosts 1");
    run(0, "create 8 --hosts 3");
    var client = cluster.host(1).shards.client(7);
    client.proposeOnce("first", 5L).get();
    assertThat(column("resize 7 --hosts 1,2 --dry-run", "action")).containsExactly("keep", "copy");
    fails(1, "resize 7 --hosts 1,2", "not confirmed");
    fails(1, "resize 7 --hosts 9 --dry-run", "must be among the hosts");
    fails(1, "resize 9 --hosts 1 --dry-run", "there is no shard 9");
    fails(2, "recover seven", "'catalog'");
    fails(1, "recover 7 --yes", "it has a quorum");
    assertThat(column("shards", "hosts")).containsExactly("[1]", "[3]");
    run(0, "resize 7 --hosts 1,2 --yes");
    run(0, "resize catalog --hosts 1,2 --yes");

    cluster.host(2).stop();
    cluster.host(3).stop();
    var catalog = cluster.host(1).shards.catalog();
    var replica = cluster.host(1).shards.replica(7).get().node();
    await(() -> catalog.status().leader() == 0 && replica.status().leader() == 0);
    assertThat(column("recover catalog --dry-run --yes", "becomes"))
        .containsExactly("source", "learner", "learner");
    assertThat(errors).contains("are lost", "hosts [2, 3] must be stopped");
    fails(1, "recover catalog", "not confirmed");
    run(0, "recover catalog --yes");
    run(0, "recover 7 --from 1 --yes");
    assertThat(client.proposeOnce("second", 2L).get().value()).isEqualTo(7);
    assertThat(column("members --group 8", "state")).containsExactly("UNREACHABLE");
    assertThat(column("groups", "group")).contains("7", "8");

    cluster.restart(2);
    await(() -> column("unexpected", "host").equals(List.of("2")));
    assertThat(column("reinstate 7 --host 2 --dry-run", "members")).containsExactly("[1,2]");
    fails(1, "discard 7 --host 1 --yes", "no unexpected replica");
    fails(1, "discard --host 2 --yes", "keeps 1 unexpected replicas for other reasons");
    fails(1, "discard 7 --host 2", "not confirmed");
    run(0, "discard 7 --host 2 --yes");
    await(() -> column("unexpected", "host").isEmpty());
  }

  @Test
  void discardsAllCompactedReplicasOfAHostAfterOneQuestion() throws Exception {
    cluster.options = node -> node.trailingEntries(0);
    start(true);
    for (long shard : List.of(7L, 8L)) {
      run(0, "create " + shard + " --hosts 1,2,3");
      cluster.awaitSettledShard(shard, 1, 2, 3);
    }
    cluster.host(3).stop();
    for (long shard : List.of(7L, 8L)) {
      awaitServed(() -> cluster.host(1).shards.resize(shard, Set.of(1L, 2L)));
      for (int host : List.of(1, 2)) {
        var replica = cluster.host(host).shards.replica(shard).get().node();
        // For a while, a leader keeps entries for a removed peer, and would let it catch up.
        await(() -> replica.status().progress().stream().noneMatch(peer -> peer.id() == 3));
        awaitServed(() -> cluster.host(host).shards.client(shard).propose(1L));
        replica.takeSnapshot().get();
      }
    }
    cluster.restart(3);
    // The tool matches this text, which earlier releases report too, so it must never change.
    String compacted = "the entries that could show it to be obsolete are compacted";
    await(() -> column("unexpected", "reason").equals(List.of(compacted, compacted)));
    awaitAsserted(() -> assertThat(run(6, "status")).contains("balsa-admin discard --host 3 "));
    fails(1, "discard --host 2 --yes", "host 2 has no unexpected replica");
    fails(1, "discard --host 3", "not confirmed");
    assertThat(column("discard --host 3 --dry-run", "shard")).containsExactly("7", "8");
    run(0, "discard --host 3 --yes");
    await(() -> column("unexpected", "host").isEmpty());
  }

  @Test
  @Tag("slow")
  void skipsTheCommandThatHaltsAShard() throws Exception {
    start(true);
    run(0, "create 7 --hosts 1,2,3");
    cluster.awaitSettledShard(7, 1, 2, 3);
    var client = cluster.host(1).shards.client(7);
    client.propose(1L).get();
    assertThatThrownBy(client.propose(Long.MAX_VALUE)::get)
        .hasCauseInstanceOf(OutcomeUnknownException.class);
    await(() -> column("halted", "member").size() == 3);
    assertThat(column("halted", "command")).containsOnly("" + Long.MAX_VALUE);
    assertThat(column("halted", "failure").get(0)).contains("long overflow");
    String index = column("halted", "index").get(0);
    assertThat(column("members --group 7", "problems"))
        .containsOnly("[halted at index " + index + "]");
    run(1, "check --group 7");
    assertThat(errors).contains("no replica of group 7 runs");

    run(0, "restart 7 --host 2");
    fails(1, "restart 8 --host 2", "there is no shard 8");
    await(() -> column("halted", "member").size() == 3);
    cluster.host(3).stop();
    fails(2, "skip " + index, "--group");
    fails(1, "skip 1 --group 7 --yes", "is halted at index 1");
    fails(1, "skip " + index + " --group 7", "skips " + Long.MAX_VALUE);
    fails(1, "skip " + index + " --group 7 --yes", "does not answer");
    run(0, "skip " + index + " --group 7 --without 3 --yes");
    await(() -> column("halted", "member").isEmpty());
    assertThat(client.proposeOnce("next", 2L).get().value()).isEqualTo(3);
  }

  @Test
  void replacesAReplicaThatAloneIsHalted() throws Exception {
    cluster.isPreset = true;
    start(false);
    run(0, "transfer 1");
    var halted = cluster.host(2);
    halted.node.read(() -> halted.machine.total = Long.MAX_VALUE).get();
    TypedClient.of(Codec.LONG, cluster.host(1).node).proposeOnce("first", 5L).get();
    await(() -> halted.node.haltedEntry().isPresent());

    fails(1, "remove 3 --yes", "member 2 would remain although it is halted");
    run(0, "replace 2 --yes");

    assertThat(halted.node.read(() -> halted.machine.total).get()).isEqualTo(5);
  }

  @Test
  void findsAndReplacesAReplicaThatDiffers() throws Exception {
    cluster.isPreset = true;
    start(false);
    TypedClient.of(Codec.LONG, cluster.host(1).node).proposeOnce("first", 5L).get();
    var odd = cluster.host(2);
    odd.node.read(() -> odd.machine.total = 6).get();
    run(0, "transfer 2");
    assertThat(column("groups", "strict")).containsExactly("true");

    assertThat(run(4, "check")).containsPattern("2 +ODD").containsPattern("3 +EQUAL");
    await(() -> column("members", "problems").get(1).contains("differs"));
    fails(1, "replace 2", "not confirmed");
    fails(1, "replace 9 --yes", "host 9 is unknown");
    run(0, "replace 2 --yes");
    await(() -> odd.node.oddMembers().isEmpty()); // it checks its new state by itself
    assertThat(odd.node.read(() -> odd.machine.total).get()).isEqualTo(5);
    assertThat(column("check", "outcome")).containsExactly("EQUAL", "EQUAL", "EQUAL");
  }

  @Test
  void choosesTheOddStateAfterItsMemberHasGivenUpLeadership() throws Exception {
    cluster.isPreset = true;
    start(false);
    TypedClient.of(Codec.LONG, cluster.host(1).node).proposeOnce("first", 5L).get();
    var odd = cluster.host(2);
    odd.node.read(() -> odd.machine.total = 6).get();
    run(4, "check");
    await(() -> !odd.node.oddMembers().isEmpty() && odd.node.readyTerm() == 0);

    fails(1, "replace 1 --from-odd-leader", "odd member 2");
    run(0, "replace 1 --from-odd-leader --yes");
    fails(1, "replace 3 --yes", "--from-odd-leader");
    run(0, "replace 3 --from-odd-leader --yes");

    var replaced = cluster.host(3);
    assertThat(replaced.node.read(() -> replaced.machine.total).get()).isEqualTo(6);
    assertThat(column("check", "outcome")).containsExactly("EQUAL", "EQUAL", "EQUAL");
  }

  @Test
  void progressShowsEachPhaseOfAMoveOnce() {
    StringWriter err = new StringWriter();
    Terminal terminal = Invocation.terminal(new StringReader(""), new StringWriter(), err);
    var shard = ShardReport.newBuilder().setId(7).setFrom(1).setTo(4).setPhase("JOINING");
    terminal.progress(shard.build());
    terminal.progress(shard.build());
    terminal.progress(shard.setPhase("CATCHING_UP").setProblem("slow").build());
    assertThat(err.toString().lines())
        .containsExactly(
            "shard 7: JOINING, host 1 to 4", "shard 7: CATCHING_UP, host 1 to 4 (slow)");
  }

  @Test
  void namesTheConnectionLimitWithAndWithoutTls() throws Exception {
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    Path ops = ca.pem("CN=ops");
    var node = cluster.start(directory, 1, false, server -> server).host(1).node;
    for (boolean hasTls : List.of(false, true)) {
      RemoteServer.Builder builder = RemoteServer.forAdministration(node).maxConnections(1);
      if (hasTls) {
        builder.tls(tls.keyManager(), tls.trustManager());
        options = List.of("--cacert=" + ca.file, "--cert=" + ops, "--key=" + ops);
      }
      // The port drops a silent connection after 10 s, which a cold JVM may need for its call.
      awaitAsserted(
          () -> {
            try (RemoteServer server = builder.start();
                Socket other = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
              assertThat(other.isConnected()).isTrue();
              fails(1, "hosts --endpoints " + server.address(), "remote.max-connections");
            }
          });
    }
  }

  @Test
  void needsATrustedCertificateAndTheRightToAdminister() throws Exception {
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    var node = cluster.start(directory, 1, false, server -> server).host(1).node;
    try (RemoteServer server =
        RemoteServer.forAdministration(node)
            .tls(tls.keyManager(), tls.trustManager())
            .authorizer(
                (caller, action, group) ->
                    action == Action.INSPECT || caller.commonName().orElseThrow().equals("ops"))
            .start()) {
      Function<Path, List<String>> as =
          pem ->
              List.of(
                  "--endpoints=" + server.address(),
                  "--cacert=" + ca.file,
                  "--cert=" + pem,
                  "--key=" + pem);
      fails(2, "hosts", "--endpoints is missing");
      fails(2, "hosts --endpoints 0.0.0.0:" + server.port(), "--plaintext");
      fails(2, "hosts --key k --endpoints " + server.address(), "TLS needs all of");
      fails(1, "raise-version 2 --endpoints " + server.address(), "TLS options");
      Path ops = ca.pem("CN=ops");
      options = List.of("--cacert=" + new TestCa(directory).file, "--cert=" + ops, "--key=" + ops);
      fails(1, "hosts --endpoints " + server.address(), "the TLS handshake failed");
      options = as.apply(new TestCa(directory).pem("CN=ops"));
      fails(1, "raise-version 2 --yes", "TLS options");
      options = as.apply(ca.pem("CN=alice"));
      fails(1, "raise-version 2 --yes", "does not allow ADMINISTER to CN=alice");
      fails(1, "sql VALUES(1)", "does not allow ADMINISTER to CN=alice");
      assertThat(column("groups", "version")).containsExactly("1");
      options = as.apply(ca.pem("CN=ops"));
      fails(1, "sql VALUES(1)", "needs a JdbcMachine on SQLite");
      run(0, "raise-version 2 --yes");
      assertThat(node.applicationVersion()).isEqualTo(2);
    }
  }

  @Test
  void serverTextStaysTextAndAnUnknownChangeIsNotRepeated() throws Exception {
    String text = "a\n\033[2J\"$1\\%s" + (char) 0x202e;
    AtomicInteger inspections = new AtomicInteger();
    AtomicInteger removals = new AtomicInteger();
    var fake =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void inspect(Target in, StreamObserver<HostReport> out) {
            if (inspections.incrementAndGet() == 1) {
              out.onError(Status.DEADLINE_EXCEEDED.asException()); // a slow seed is asked again
              return;
            }
            out.onNext(
                HostReport.newBuilder()
                    .setId(1)
                    .setMainGroup(1)
                    .addGroups(GroupReport.newBuilder().setId(1).setLeader(1))
                    .addRepairs(RepairReport.newBuilder().setDescription(text))
                    .build());
            out.onCompleted();
          }

          @Override
          public void remove(Target in, StreamObserver<Empty> out) {
            removals.incrementAndGet();
            out.onError(Status.UNAVAILABLE.withDescription(text).asException());
          }
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(fake)
            .build()
            .start();
    try {
      options = List.of("--endpoints=127.0.0.1:" + server.getPort());
      assertThat(run(0, "repairs")).hasLineCount(2).matches("[ -~\r\n]*");
      assertThat(
              JsonParser.parseString(run(0, "--json repairs"))
                  .getAsJsonArray()
                  .get(0)
                  .getAsJsonObject()
                  .get("description")
                  .getAsString())
          .isEqualTo(text);
      fails(3, "--yes remove 2", "outcome is unknown");
      assertThat(errors).hasLineCount(2).matches("[ -~\r\n]*");
      assertThat(removals).hasValue(1);
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void hostsOfAnotherClusterAreNotUsed() throws Exception {
    var host =
        cluster
            .start(directory, 1, false, server -> server.authorizer(Authorizer.ALLOW_ALL))
            .host(1);
    try (var second = new TestCluster()) {
      var other =
          second
              .start(
                  directory.resolve("other"),
                  1,
                  false,
                  server -> server.authorizer(Authorizer.ALLOW_ALL))
              .host(1);
      fails(
          1,
          "raise-version 2 --yes --endpoints " + host.address + "," + other.address,
          "another cluster");
      options = List.of("--endpoints", host.address);
      run(0, "add 2 " + FreePorts.address() + " --client-address " + other.address);
      assertThat(column("snapshot", "host")).containsExactly("1");
      assertThat(errors).contains("another cluster");
      assertThat(other.node.applicationVersion()).isEqualTo(1);
    }
  }

  @Test
  void longDrainSurvivesASecondFailure() throws Exception {
    var fake =
        new AdminGrpc.AdminImplBase() {
          private int drains;
          private int polls;
          private StreamObserver<Empty> running;

          @Override
          public void inspect(Target in, StreamObserver<HostReport> out) {
            out.onNext(HostReport.newBuilder().setId(1).build());
            out.onCompleted();
          }

          @Override
          public synchronized void drain(Target in, StreamObserver<Empty> out) {
            switch (++drains) {
              case 1 -> out.onError(Status.UNAVAILABLE.asException());
              case 2 -> running = out;
              default -> {
                out.onNext(Empty.getDefaultInstance());
                out.onCompleted();
              }
            }
          }

          @Override
          public synchronized void getPlacement(Empty in, StreamObserver<Placement> out) {
            // Polls are at least 250 ms apart, so this is after the timeout.
            if (running != null && ++polls == 8) {
              running.onError(Status.UNAVAILABLE.asException());
            }
            out.onNext(Placement.getDefaultInstance());
            out.onCompleted();
          }
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(fake)
            .build()
            .start();
    try {
      run(0, "drain 1 --yes --timeout 1 --endpoints 127.0.0.1:" + server.getPort());
    } finally {
      server.shutdownNow();
    }
  }
}
