// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.Target;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class StatusTest {
  @TempDir Path directory;
  private final TestCluster cluster = new TestCluster();
  private final List<Server> olderHosts = new ArrayList<>();

  @AfterEach
  void stop() {
    cluster.close();
    olderHosts.forEach(Server::shutdownNow);
  }

  private Invocation admin(String command) {
    return Invocation.of(command + " -e " + cluster.host(1).address);
  }

  private void awaitProblems(String... names) {
    awaitValue(() -> admin("status --json").column("name"), List.of(names)::equals);
  }

  @Test
  void followsOneGroupFromHealthToSilence() throws Exception {
    cluster.start(directory, 3, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
    awaitProblems();
    admin("raise-version 2 --yes").exits(0);
    awaitValue(() -> admin("status").out(), out -> !out.contains("raise-version"));
    assertThat(admin("status").exits(0).out())
        .isEqualToIgnoringNewLines(
            "healthy: 3 of 3 hosts answer, and run 1 group; the service tolerates 1 failure");

    cluster.host(3).stop();
    awaitProblems("host-down");
    assertThat(admin("status --plaintext").out().lines())
        .contains(
            "    balsa-admin remove 3 --endpoints " + cluster.host(1).address + " --plaintext");

    cluster.host(2).stop();
    awaitProblems("no-quorum");
    assertThat(admin("status").exits(7).out())
        .containsSubsequence("start hosts 2 and 3", "are lost", "balsa-admin recover --endpoints");

    cluster.host(1).stop();
    assertThat(admin("status --json").exits(1).column("name")).containsExactly("host-unreachable");
  }

  @Test
  void theAdviceToRecoverOneGroupKeepsTheWritesAndEndsHealthy() throws Exception {
    cluster.isPreset = true;
    cluster.start(directory, 3, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
    TypedClient.of(Codec.LONG, cluster.host(1).node).proposeOnce("first", 5L).get();
    cluster.host(2).stop();
    cluster.host(3).stop();
    awaitProblems("no-quorum");
    Invocation.of(commands(admin("status")).get(0) + " --yes").exits(0);

    for (int id = 2; id <= 3; id++) {
      Files.move(directory.resolve("host" + id), directory.resolve("lost" + id));
      cluster.restart(id);
    }
    awaitProblems("too-few-replicas");
    admin("status").exits(6);
    await(
        () -> {
          Invocation status = admin("status");
          // A promotion is refused until the learner has caught up.
          commands(status).stream()
              .filter(line -> line.startsWith("promote"))
              .forEach(Invocation::of);
          return status.status() == 0;
        });
    assertThat(admin("status").out()).contains("tolerates 1 failure");
    await(() -> cluster.host(2).machine.total == 5 && cluster.host(3).machine.total == 5);
  }

  private static List<String> commands(Invocation status) {
    String prefix = "    balsa-admin ";
    return status
        .out()
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }

  @Test
  void showsShardsThatDoNotServeButNoClientData() throws Exception {
    Set<Action> allowed = new CopyOnWriteArraySet<>(List.of(Action.values()));
    cluster.isPreset = true;
    cluster.start(
        directory,
        3,
        true,
        server -> server.authorizer((caller, action, group) -> allowed.contains(action)));
    admin("create 7 --hosts 1").exits(0);
    admin("create 8 --hosts 3").exits(0);
    admin("create 9 --hosts 1,2,3").exits(0);
    cluster.awaitSettledShard(9, 1, 2, 3);
    cluster.host(3).stop();
    awaitProblems("no-quorum");
    assertThat(admin("check").exits(1).err()).contains("group 8 was not checked");

    var client = cluster.host(1).shards.client(7);
    client.propose(1L).get();
    assertThatThrownBy(client.propose(Long.MAX_VALUE)::get)
        .hasCauseInstanceOf(OutcomeUnknownException.class);
    allowed.remove(Action.ADMINISTER);
    awaitProblems("no-quorum", "group-halted");
    assertThat(admin("status").exits(7).out()).doesNotContain("" + Long.MAX_VALUE, "overflow");
    assertThat(admin("shards --json").column("phase"))
        .containsExactly("GROUP_HALTED", "NO_QUORUM", "READY");

    allowed.clear();
    assertThat(admin("status").exits(1).err()).contains("does not allow INSPECT");
  }

  @Test
  void advisesNothingDestructiveForEndpointsOfTwoServices() throws Exception {
    cluster.start(directory, 1, false, server -> server.authorizer(Authorizer.ALLOW_ALL));
    try (TestCluster other = new TestCluster()) {
      other.start(
          directory.resolve("other"), 1, false, server -> server.authorizer(Authorizer.ALLOW_ALL));

      assertThat(admin("status -e " + other.host(1).address).exits(7).out())
          .contains("two-foundings", "another service")
          .doesNotContain("empty");
    }
  }

  @Test
  void namesBothProcessesOfOneMemberAndGivesNoOtherAdvice() throws Exception {
    HostReport.Builder report = HostReport.newBuilder().setId(1).setMainGroup(1);
    String one = serve(report.setProcessId(1).build());
    String two = serve(report.setProcessId(2).build());
    assertThat(Invocation.of("status -e " + one + "," + two).exits(7).out())
        .contains("superseded-replica", one, two, "copied directory")
        .doesNotContain("balsa-admin");
  }

  /** Returns the address of a host that answers with this report. */
  private String serve(HostReport report) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new AdminGrpc.AdminImplBase() {
                  @Override
                  public void inspect(Target in, StreamObserver<HostReport> out) {
                    out.onNext(report);
                    out.onCompleted();
                  }
                })
            .build()
            .start();
    olderHosts.add(server);
    return "localhost:" + server.getPort();
  }
}
