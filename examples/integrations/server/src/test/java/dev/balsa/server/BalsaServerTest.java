// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.testkit.Loopback;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.settings.SettingException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class BalsaServerTest extends Servers {
  @Test
  @Tag("smoke")
  void servesBothKindsOfCallerAndKeepsItsState() throws Exception {
    var first = startReady("--dev");
    assertThat(DataFiles.isPrivate(data())).isTrue();
    first.group().proposeOnce("a", 5L).get();
    try (var client =
        RemoteClient.builder(first.remoteAddress()).timeout(DEADLINE).build(Total.PROTOCOL)) {
      assertThat(client.query(0L).get()).isEqualTo(5);
    }
    assertThat(http(first, "/readyz").getResponseCode()).isEqualTo(200);
    assertThat(http(first, "/other").getResponseCode()).isEqualTo(404);
    var post = http(first, "/livez");
    post.setRequestMethod("POST");
    assertThat(post.getResponseCode()).isEqualTo(405);
    first.onClose(() -> first.group().proposeOnce("last", 1L).get());
    first.close();
    first.terminated().get();
    assertThat(first.isReady()).isFalse();

    var builder = BalsaServer.of(new Total());
    var settings =
        Map.of("id", 1, "data-dir", data(), "members", "1=127.0.0.1:0", "wal.segment-bytes", "1MB");
    try (var second = builder.start(settings)) {
      assertThat(total(second)).isEqualTo(6);
    }
    assertThatThrownBy(() -> builder.start(settings)).hasMessageContaining("has already run");
  }

  @Test
  void exportsTheMetricsOfEveryAlertForOneGroup() throws Exception {
    String alerts = Files.readString(Path.of("../micrometer/monitoring/alerts.yml"));
    List<String> needed =
        Pattern.compile("balsa_(?!manual|known|shard)\\w+")
            .matcher(alerts)
            .results()
            .map(MatchResult::group)
            .toList();
    // The gauges of the backups exist only with a schedule.
    var server = startReady("--backup.dir=" + directory.resolve("backups"));
    try (InputStream body = http(server, "/metrics").getInputStream()) {
      List<String> exported =
          new String(body.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .map(line -> line.replaceFirst("[ {].*", ""))
              .toList();
      assertThat(needed).contains("balsa_remote_denied_total").isSubsetOf(exported);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--id=|pass --dev",
        "--id=2|2 is not in balsa.members",
        "--data-dir=|balsa.data-dir: is not set",
        "--data-dir=~/data|write the plain path",
        "--members=|set either",
        "--remote.host-names=http://locks|balsa.remote.host-names:",
        "--memebrs=x|did you mean balsa.members?",
        "--node.tick=5|is not a duration",
        "--node.loops=0|balsa.node.loops:",
        "--node.max-command-bytes=32MB|balsa.peer.max-frame-bytes:",
        "--wal.segment-bytes=1000000|multiple of 4KB",
        "--peer.bind=0.0.0.0:7|set balsa.peer.cert-file, key-file and ca-file, or balsa.peer.plaintext=true",
        "--remote.bind=0.0.0.0:7 --remote.advertise=127.0.0.1:7|balsa.remote.plaintext=true",
        "--peer.cert-file=a --peer.key-file=b|balsa.peer.ca-file: is not set",
        "--remote.admins=ops|needs balsa.remote.cert-file",
        "--remote.max-requests=0|must be 1 to",
        "--management.bind=7400|must be host:port",
        "--max-loop-stall=PT-1S|must not be negative",
        "--backup.interval=500ms|balsa.backup.interval: must be from 1s to 365d",
        "--backup.keep=0|balsa.backup.keep: must be 1 or more",
        "--backup.dir=~/backups|write the plain path",
        "--data-dir=target/data --backup.dir=target/data/wal/b|name one outside them",
        "--machine-dir=target/db --backup.dir=target/db|name one outside them",
        "--restore-from=absent.tar|does not exist",
        "--restore-from=pom.xml|balsa.restore-from:",
        "--import-from=pom.xml|balsa.import-from: needs a state machine with a database",
        "--id= --members= --pods.address=127.0.0.1:1{ordinal} --pods.name=total-x|does not end in an ordinal",
        "--machine-dir=pom.xml|balsa.machine-dir: pom.xml is a file",
        "--remote.http-bind=7500|balsa.remote.http-bind: must be host:port",
        "--remote.http-bind=0.0.0.0:7|balsa.remote.http-bind: 0.0.0.0:7 is not a loopback address",
        "--remote.bind= --remote.http-bind=127.0.0.1:7|needs balsa.remote.bind",
        "--dev --remote.plaintext --remote.http-bind=0.0.0.0:7|runs only on loopback",
        "--dev --join=127.0.0.1:7|runs a single member",
        "--dev --remote.bind=0.0.0.0:7|runs only on loopback"
      })
  void aWrongSettingIsNamedAndWritesNothing(String arguments, String message) {
    assertThatThrownBy(() -> start(arguments.split(" ", -1)))
        .isInstanceOf(SettingException.class)
        .hasMessageContaining(message);
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"peer.bind", "remote.bind", "management.bind"})
  void aPortInUseWritesNothing(String name) throws Exception {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> start("--" + name + "=127.0.0.1:" + taken.getLocalPort()))
          .hasMessageStartingWith("balsa." + name + ": cannot listen");
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void refusesTheLogOfAnotherGroup() throws Exception {
    writeWithBuilder(7, FreePorts.address());
    assertThatThrownBy(this::start).hasMessageContaining("runs only group 1");
  }

  private void writeWithBuilder(long group, String address) throws Exception {
    Total machine = new Total();
    try (var node =
        RaftNode.<Applied<Long>>builder()
            .self(1)
            .group(group)
            .storage(Wal.in(WalConfig.of(data()).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(machine)
            .bootstrap(Members.of("1=" + address), "old")
            .preset()
            .start()) {
      awaitSettled(List.of(node));
      TypedGroup.of(node, machine).proposeOnce("a", 7L).get();
    }
  }

  @Test
  void opensABuildersLogInPlaceAndNeverFoundsBesideIt() throws Exception {
    String address = FreePorts.address();
    writeWithBuilder(1, address);
    try (var server = startReady("--members=1=" + address)) {
      assertThat(total(server)).isEqualTo(7);
    }
    assertThat(data().resolve("wal")).doesNotExist();
    assertThatThrownBy(() -> start("--data-dir=" + directory))
        .hasMessageContaining("but " + data() + " has one");

    try (var segments = Files.newDirectoryStream(data(), "*.wal")) {
      for (Path segment : segments) {
        Files.delete(segment);
      }
    }
    assertThatThrownBy(() -> start("--node.repair=false")).hasMessageContaining("are gone");
    Files.createFile(Files.createDirectory(data().resolve("wal")).resolve("member.state"));
    assertThatThrownBy(this::start).hasMessageContaining("find out which one is current");
  }

  @Test
  void aJoinerIsReadyOnceAddedAndABackupFoundsANewCluster() throws Exception {
    String seed = FreePorts.address();
    String address = FreePorts.address();
    var first = startReady("--members=1=" + seed);
    first.group().proposeOnce("a", 3L).get();
    Path backup = directory.resolve("backup.tar");
    first.group().node().backup(BackupWriter.to(backup));

    var second =
        start(
            "--id=2",
            "--data-dir=" + directory.resolve("2"),
            "--members=",
            "--join=" + seed,
            "--peer.bind=" + address);
    assertThat(http(second, "/readyz").getResponseCode()).isEqualTo(503);
    first
        .group()
        .node()
        .changeMembership(
            MembershipChange.none().addLearner(Member.of(2, address).withAutoPromote()))
        .get();
    await(second::isReady);
    assertThat(total(second)).isEqualTo(3);

    var restored =
        start(
            "--data-dir=" + directory.resolve("3"),
            "--restore-from=" + backup,
            "--cluster-token=restore-1");
    assertThat(total(restored)).isEqualTo(3);
  }

  @Test
  void theHttpPortsServeOnlyTheirOwnNames() throws Exception {
    String http = FreePorts.address();
    var server =
        startReady(
            "--remote.plaintext=true",
            "--remote.http-bind=" + http,
            "--remote.host-names=locks.invalid");
    String management = server.managementAddress();
    assertThat(statusOf(management, "/metrics", "page.invalid")).contains("403");
    assertThat(statusOf(management, "/metrics", "locks.invalid:7400")).contains("200");
    assertThat(statusOf(management, "/readyz", "page.invalid")).contains("200");
    assertThat(statusOf(http, "/queries", "page.invalid")).contains("403");
    assertThat(statusOf(http, "/queries", "locks.invalid")).doesNotContain("403");
  }

  /** The JDK's clients do not let a caller choose the Host. */
  private static String statusOf(String address, String path, String host) throws IOException {
    int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String request = "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(path, host);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
    }
  }

  @Test
  void aHaltedGroupStaysLiveSoThatItsEntryCanBeSkipped() throws Exception {
    var server = startReady();
    var _ = server.group().propose(Total.HALTS_GROUP);
    await(() -> server.group().node().haltedEntry().isPresent());
    assertThat(http(server, "/readyz").getResponseCode()).isEqualTo(503);
    assertThat(http(server, "/livez").getResponseCode()).isEqualTo(200);
    assertThat(server.terminated()).isNotDone();
  }

  @Test
  void aFailedHostIsNotLive() throws Exception {
    var server = startReady();
    var _ = server.group().propose(Total.ENDS_HOST);
    assertThatThrownBy(server.terminated()::get).hasStackTraceContaining("injected");
    assertThat(http(server, "/livez").getResponseCode()).isEqualTo(503);
  }

  @Test
  void aSnapshotThatCannotBeLoadedEndsTheProcess() throws Exception {
    try (var server = startReady()) {
      server.group().proposeOnce("a", 1L).get();
      server.group().node().takeSnapshot().get();
    }
    Total broken =
        new Total() {
          @Override
          protected void restoreState(Long state) {
            throw new IllegalStateException("injected");
          }
        };
    assertThat(ServerProcess.run(BalsaServer.of(broken), soleMember("--wal.segment-bytes=1MB")))
        .isEqualTo(1);
    assertThat(ServerProcess.run(Total.server(), soleMember("--id=x"))).isEqualTo(2);
  }

  @Test
  void theReadinessProbeWaitsForTheApplication() throws Exception {
    var builder =
        Total.server()
            .onStart(
                server -> {
                  await(server::isReady);
                  assertThat(assertDoesNotThrow(() -> http(server, "/readyz").getResponseCode()))
                      .isEqualTo(503);
                });
    try (var server = builder.start(soleMember())) {
      awaitAsserted(() -> assertThat(http(server, "/readyz").getResponseCode()).isEqualTo(200));
    }
  }

  @Test
  @Tag("slow")
  void theEmptiedFounderOfAGrownClusterEndsWithCode5() throws Exception {
    String seed = FreePorts.address();
    String address = FreePorts.address();
    String[] joiner = {
      "--id=2",
      "--data-dir=" + directory.resolve("2"),
      "--members=",
      "--join=" + seed,
      "--peer.bind=" + address
    };
    try (var first = startReady("--members=1=" + seed);
        var second = start(joiner)) {
      first
          .group()
          .node()
          .changeMembership(
              MembershipChange.none().addLearner(Member.of(2, address).withAutoPromote()))
          .get();
      await(() -> second.group().node().status().membership().isVoter(2));
      awaitServed(() -> second.group().proposeOnce("a", 1L));
    }
    // While member 2 is down. Reached before its election, the founder would repair itself.
    String[] emptied = soleMember("--members=1=" + seed, "--data-dir=" + directory.resolve("new"));
    var server =
        Total.server()
            .onStart(
                founder -> {
                  assertThat(assertDoesNotThrow(() -> total(founder))).isZero();
                  assertDoesNotThrow(() -> start(joiner));
                });
    assertThat(assertTimeoutPreemptively(DEADLINE, () -> ServerProcess.run(server, emptied)))
        .isEqualTo(5);
  }

  private BalsaServer<Long, Long, Total> startPod(int pod, int port, String disk, String... more)
      throws Exception {
    Stream<String> usual =
        Stream.of(
            "--id=",
            "--members=",
            "--data-dir=" + directory.resolve(disk),
            "--pods.address=127.0.0.1{ordinal}:" + port,
            "--pods.founders=1",
            "--pods.name=total-" + pod,
            "--join-timeout=2m");
    return start(Stream.concat(usual, Stream.of(more)).toArray(String[]::new));
  }

  @Test
  @Tag("slow")
  void aLaterPodIsAdmittedAndAnEmptiedFounderJoinsIt() throws Exception {
    Loopback.assumeAvailable("127.0.0.10");
    int port = FreePorts.port();
    assertThatThrownBy(() -> startPod(0, port, "0", "--restore-from=absent.tar"))
        .hasMessageContaining("does not exist");
    assertThat(directory).isEmptyDirectory();

    try (var founder = startPod(0, port, "0")) {
      awaitServed(() -> founder.group().proposeOnce("a", 4L));
      var later = startPod(1, port, "1");
      await(later::isReady);
      assertThat(total(later)).isEqualTo(4);
    }
    assertThat(startPod(0, port, "empty").isReady()).isFalse();
    assertThat(directory.resolve("empty/joined")).exists();
  }
}
