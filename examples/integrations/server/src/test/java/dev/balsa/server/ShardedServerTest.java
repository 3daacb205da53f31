// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.testkit.Loopback;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.settings.SettingException;
import java.io.IOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ShardedServerTest extends Servers {
  private static final String CONVERT = "--convert-to-shards";

  private final List<ShardedServer<Long, Long, Total>> hosts = new ArrayList<>();

  private static final class SecondVersion extends Total implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }
  }

  private static ShardedServer.Builder<Long, Long, Total> program() {
    return BalsaServer.<Long, Long, Long, Long, Total>sharded(
            Total.PROTOCOL, id -> new SecondVersion(), (machine, query) -> machine.total)
        .defaults(Map.of("wal.segment-bytes", "256KB", "node.request-timeout", "60s"));
  }

  private ShardedServer<Long, Long, Total> startHost(String... arguments) throws IOException {
    var host = program().start(soleMember(arguments));
    hosts.add(host);
    return host;
  }

  @AfterEach
  void closeHosts() {
    hosts.forEach(ShardedServer::close);
  }

  private static long totalOf(ShardedServer<Long, Long, Total> host) throws Exception {
    await(host::isReady);
    return awaitServed(() -> host.shards().read(1, machine -> machine.total));
  }

  private Map<Path, Integer> files() throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  /** Leaves the directory of a sole member whose total is 5, and returns its setting. */
  private String runOneGroup() throws Exception {
    String members = "--members=1=" + FreePorts.address();
    try (var old = startReady(members)) {
      old.group().proposeOnce("key", 5L).get();
      old.group().node().backup(BackupWriter.to(directory.resolve("old.tar")));
    }
    return members;
  }

  @Test
  void devStartsWithShardOneAndTakesTheVersionFromItsMachine() throws Exception {
    String members = "--members=1=" + FreePorts.address();
    try (var host = startHost("--dev", members);
        var client = RemoteClient.builder(host.remoteAddress()).build(Total.PROTOCOL)) {
      assertThat(client.execute(2L).get().value()).isEqualTo(2);
      assertThat(host.shards().client(1).execute(3L).get().value()).isEqualTo(5);
      awaitServed(() -> host.shards().raiseVersion(2));
      var metrics = URI.create("http://" + host.managementAddress() + "/metrics").toURL();
      try (var page = metrics.openConnection(Proxy.NO_PROXY).getInputStream()) {
        assertThat(page)
            .asString(UTF_8)
            .contains("balsa_shards_lost")
            .containsPattern(
                "(?m)^balsa_build_info\\{commit=.*preview=.*supported_application_version=\"2\".*} 1$");
      }
    }
    assertThat(totalOf(startHost("--dev", members))).isEqualTo(5);
  }

  @Test
  void aDirectoryOfOneGroupIsRefusedBeforeAnyWrite() throws Exception {
    String members = runOneGroup();
    var before = files();
    assertThatThrownBy(() -> startHost(members))
        .isInstanceOf(SettingException.class)
        .hasMessageContainingAll("one group", "balsa.convert-to-shards=true");
    assertThat(program().serve(soleMember(members))).isEqualTo(2);
    assertThatThrownBy(() -> startHost(members, CONVERT, "--backup.dir=" + directory.resolve("b")))
        .hasMessageContaining("cannot be used with shards");
    assertThat(files()).isEqualTo(before);
    assertThat(total(startReady(members))).isEqualTo(5);
  }

  @Test
  void settingsThatDoNotFitTheProgramAreRefused() throws Exception {
    assertThatThrownBy(() -> startHost(CONVERT)).hasMessageContaining("holds no group to convert");
    assertThatThrownBy(() -> start(CONVERT)).hasMessageContaining("BalsaServer.sharded");
    assertThatThrownBy(() -> start("--remote.default-shard=2")).hasMessageContaining("must be 1");
    assertThatThrownBy(() -> startHost("--remote.default-shard=0"))
        .hasMessageContaining("must be 1 to");
    assertThat(program().serve("rewind", "--data-dir=" + data())).isEqualTo(2);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void anEmptyFounderOnlyJoins() throws Exception {
    String members = "--members=1=%s,2=%s".formatted(FreePorts.address(), FreePorts.address());
    assertThatThrownBy(() -> startHost(CONVERT, members, "--join-timeout=0s"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("which cluster to join");
    assertThat(files()).isEmpty();
  }

  @Test
  void aBackupOfOneGroupIsRestoredAndConverted() throws Exception {
    String members = runOneGroup();
    String restore = "--restore-from=" + directory.resolve("old.tar");
    String empty = "--data-dir=" + directory.resolve("new");
    assertThatThrownBy(() -> startHost(members, restore, empty))
        .hasMessageContaining("or set balsa.convert-to-shards=true");
    String token = "--cluster-token=restore-1";
    try (var host = startHost(members, restore, empty, CONVERT, token)) {
      assertThat(totalOf(host)).isEqualTo(5);
    }
    assertThat(totalOf(startHost(members, restore, empty, CONVERT, token))).isEqualTo(5);
  }

  @Test
  void onTheBuildersBothProgramsNameTheRemedy() throws Exception {
    String members = runOneGroup();
    String address = members.substring(members.lastIndexOf('=') + 1);
    try (RaftHost host = onBuilders(address).join(address).joinTimeout(Duration.ZERO).start()) {
      assertThatThrownBy(() -> Shards.on(host, Codec.LONG, id -> new Total()).start())
          .hasMessageContainingAll("bootstrap(...)", "balsa.convert-to-shards=true");
    }
    var founders = Members.of("1=" + address, "2=" + FreePorts.address());
    try (RaftHost host = onBuilders(address).bootstrap(founders).start()) {
      assertThat(Shards.on(host, Codec.LONG, id -> new Total()).start().isConverting()).isFalse();
    }
    assertThatThrownBy(() -> start(members))
        .hasMessageContainingAll("mixture", "convert those too");
    assertThatThrownBy(() -> startHost(members)).hasMessageContaining("balsa.convert-to-shards");
  }

  private RaftHostBuilder onBuilders(String address) throws IOException {
    return RaftHost.builder()
        .self(1)
        .storage(Wal.in(WalConfig.of(data().resolve("wal")).withSegmentBytes(256 << 10)))
        .transport(NettyTransport.builder().bind(address).build());
  }

  @Test
  @Tag("slow")
  void membersThatAreSetToJoinConvertWithTheirLearner() throws Exception {
    List<String> peers = new ArrayList<>();
    List<List<String>> settings = new ArrayList<>();
    for (int id = 1; id <= 4; id++) {
      peers.add(FreePorts.address());
    }
    for (int id = 1; id <= 4; id++) {
      settings.add(
          List.of(
              "--id=" + id,
              "--data-dir=" + directory.resolve("host-" + id),
              "--members=",
              "--join=" + String.join(",", peers),
              "--peer.bind=" + peers.get(id - 1),
              "--remote.bind=" + FreePorts.address(),
              "--remote.default-shard=1"));
    }
    String founders = "--members=1=%s,2=%s,3=%s".formatted(peers.toArray());
    List<BalsaServer<Long, Long, Total>> old = new ArrayList<>();
    for (List<String> each : settings) {
      old.add(start(old.size() < 3 ? with(each, "--join=", founders) : with(each)));
    }
    var node = old.get(0).group().node();
    awaitSettled(old.subList(0, 3).stream().map(server -> server.group().node()).toList());
    var learner = MembershipChange.none().addLearner(Member.of(4, peers.get(3)));
    await(
        () ->
            node.status().membership().contains(4)
                || node.requestMembershipChange(learner)
                    .handle((next, failure) -> failure == null)
                    .get());
    awaitSettled(old.stream().map(server -> server.group().node()).toList());
    old.get(0).group().proposeOnce("key", 5L).get();
    for (var server : old) {
      assertThat(server.group().execute(1L).get().value()).isGreaterThan(5);
    }
    old.forEach(BalsaServer::close);

    for (List<String> each : settings) {
      startHost(with(each, CONVERT));
    }
    assertThat(totalOf(hosts.get(3))).isEqualTo(9);
    try (var client = RemoteClient.builder(hosts.get(3).remoteAddress()).build(Total.PROTOCOL)) {
      assertThat(client.proposeOnce("key", 5L).get().value()).isEqualTo(5);
      assertThat(client.query(0L).get()).isEqualTo(9);
    }
    assertThat(hosts.get(3).shards().create(2, Set.of(2L, 3L, 4L)).get())
        .returns(1, ShardInfo::version);
    hosts.get(1).close();
    assertThat(totalOf(startHost(with(settings.get(1))))).isEqualTo(9);
  }

  private static String[] with(List<String> usual, String... more) {
    return Stream.concat(usual.stream(), Stream.of(more)).toArray(String[]::new);
  }

  @Test
  @Tag("slow")
  void podsConvertAndALaterPodBecomesAHost() throws Exception {
    Loopback.assumeAvailable("127.0.0.10");
    List<String> pods =
        List.of(
            "--id=",
            "--members=",
            "--pods.address=127.0.0.1{ordinal}:" + FreePorts.port(),
            "--pods.founders=1",
            "--join-timeout=2m");
    try (var old = startReady(with(pods, "--pods.name=total-0"))) {
      old.group().execute(5L).get();
    }
    var first = startHost(with(pods, "--pods.name=total-0", CONVERT));
    var later =
        startHost(
            with(pods, "--pods.name=total-1", CONVERT, "--data-dir=" + directory.resolve("1")));
    await(later::isReady);
    assertThat(totalOf(first)).isEqualTo(5);
    later.shards().move(1, 1, 2).get();
    assertThat(totalOf(later)).isEqualTo(5);
  }
}
