// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.server.membership.PeerUrls;
import dev.balsa.examples.kv.tls.TlsConfig;
import dev.balsa.examples.kv.tls.TlsFiles;
import dev.balsa.raft.node.Members;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

class ServerCommandTest {
  private static final String THREE =
      "a=http://127.0.0.1:1001,b=http://127.0.0.1:1002,c=http://127.0.0.1:1003";

  private static MemberConfig parse(Map<String, String> environment, String... flags) {
    CommandLine parser = ServerCommand.parser(environment::get);
    parser.parseArgs(flags);
    ServerCommand command = parser.getCommand();
    return command.call();
  }

  private static MemberConfig parse(String... flags) {
    return parse(Map.of(), flags);
  }

  @Test
  void withoutFlagsItIsAClusterOfOne() {
    MemberConfig config = parse();
    assertThat(config.name()).isEqualTo("default");
    assertThat(config.dataDirectory()).isEqualTo(Path.of("default.balsa"));
    assertThat(config.listenClientUrls()).containsExactly("http://localhost:2379");
    assertThat(config.advertiseClientUrls()).containsExactly("http://localhost:2379");
    assertThat(config.listenPeerUrl()).isEqualTo("http://localhost:2380");
    assertThat(config.cluster().peerUrls())
        .containsExactly(Map.entry("default", List.of("http://localhost:2380")));
    assertThat(config.isClusterStated()).isFalse();
    assertThat(config.heartbeat()).isEqualTo(Duration.ofMillis(100));
    assertThat(config.election()).isEqualTo(Duration.ofSeconds(1));
    assertThat(config.snapshotCount()).isEqualTo(100_000);
    assertThat(config.segmentBytes()).isEqualTo(64 << 20);
    assertThat(config.requestTimeout()).isEqualTo(Duration.ofSeconds(7));
  }

  @Test
  void flagsAreEtcds() {
    MemberConfig config =
        parse(
            "--name=b",
            "--data-dir",
            "/data",
            "--listen-client-urls=http://0.0.0.0:1,http://[::1]:2",
            "--advertise-client-urls=http://b:1",
            "--listen-peer-urls=http://0.0.0.0:1002",
            "--initial-advertise-peer-urls=http://127.0.0.1:1002",
            "--initial-cluster=" + THREE,
            "--initial-cluster-state=new",
            "--initial-cluster-token=t",
            "--heartbeat-interval=20",
            "--election-timeout=200",
            "--snapshot-count=500",
            "--snapshot-mib=8",
            "--quota-backend-bytes=1000000");
    assertThat(config.dataDirectory()).isEqualTo(Path.of("/data"));
    assertThat(config.listenClientUrls()).containsExactly("http://0.0.0.0:1", "http://[::1]:2");
    assertThat(config.advertiseClientUrls()).containsExactly("http://b:1");
    assertThat(config.cluster().peerUrls()).containsOnlyKeys("a", "b", "c");
    assertThat(config.cluster().token()).isEqualTo("t");
    assertThat(config.heartbeat()).isEqualTo(Duration.ofMillis(20));
    assertThat(config.snapshotCount()).isEqualTo(500);
    assertThat(config.snapshotBytes()).isEqualTo(8 << 20);
    assertThat(config.trailingBytes()).isEqualTo(2 << 20);
    assertThat(config.quotaBytes()).isEqualTo(1_000_000);
    assertThat(config.cluster().members().addresses().values())
        .containsExactlyInAnyOrder("127.0.0.1:1001", "127.0.0.1:1002", "127.0.0.1:1003");
  }

  @Test
  void theEnvironmentComesAfterTheCommandLine() {
    Map<String, String> environment =
        Map.of("ETCD_NAME", "env", "ETCD_DATA_DIR", "/env", "ETCD_HEARTBEAT_INTERVAL", "50");
    MemberConfig config = parse(environment, "--data-dir=/flag");
    assertThat(config.name()).isEqualTo("env");
    assertThat(config.dataDirectory()).isEqualTo(Path.of("/flag"));
    assertThat(config.heartbeat()).isEqualTo(Duration.ofMillis(50));
  }

  @Test
  void idsAreTheSameOnEveryMember() {
    MemberConfig a = parse("--name=a", "--initial-cluster=" + THREE);
    MemberConfig b = parse("--name=b", "--initial-cluster=" + THREE);
    assertThat(a.cluster().clusterId()).isEqualTo(b.cluster().clusterId());
    assertThat(a.cluster().memberId()).isPositive().isNotEqualTo(b.cluster().memberId());
    assertThat(a.cluster().members().addresses()).isEqualTo(b.cluster().members().addresses());
    assertThat(a.cluster().members().addresses())
        .containsEntry(b.cluster().memberId(), "127.0.0.1:1002");
    MemberConfig other =
        parse("--name=a", "--initial-cluster=" + THREE, "--initial-cluster-token=other");
    assertThat(other.cluster().clusterId()).isNotEqualTo(a.cluster().clusterId());
    assertThat(other.cluster().memberId()).isNotEqualTo(a.cluster().memberId());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--bogus | Unknown option: '--bogus'",
        "stray | Unmatched argument at index 0: 'stray'",
        "--heartbeat-interval=x | 'x' is not a whole number",
        "--heartbeat-interval=0 | --heartbeat-interval is from 1 to 10000 ms, not 0",
        "--election-timeout=100 | --election-timeout 100 is not from 5 times",
        "--snapshot-count=-1 | --snapshot-count is 0 or more, not -1",
        "--snapshot-mib=0 | --snapshot-mib is from 1 to 1048576, not 0",
        "--wal-segment-mib=0 | --wal-segment-mib is from 1 to 1024, not 0",
        "--auto-compaction-mode=some | --auto-compaction-mode is one of periodic, revision, not 'some'",
        "--auto-compaction-retention=1d | --auto-compaction-retention: '1d' is not a duration such",
        "--watch-progress-notify-interval=10 | '10' is not a duration such as 1h30m",
        "--watch-progress-notify-interval=999999h | '999999h' is more than a year, 8760h",
        "--log-level=loud | --log-level is one of debug, info, warn, error, panic, fatal, not",
        "--initial-cluster-state=old | is one of new, existing, not 'old'",
        "--initial-cluster=x=http://h:1 | names x, but not this member, 'default'; add it, or",
        "--initial-cluster=default | 'default' is not of the form NAME=URL",
        "--initial-cluster=default=h:1 | --initial-cluster: 'h:1' is not of the form http://",
        "--initial-cluster=default=http://h:0 | port 0 cannot be dialled",
        "--initial-cluster=default=http://h:1,b=http://H.:01 | b and default have the same address",
        "--listen-client-urls=https://h:1 | takes a certificate: give --cert-file and --key-file",
        "--listen-client-urls=http://h:1,https://h:2 | takes a certificate",
        "--cert-file=f | are for https:// URLs, and there is none among --listen-client-urls",
        "--client-cert-auth | --client-cert-auth is for https:// URLs",
        "--listen-peer-urls=https://h:1 | members prove who they are: give --peer-cert-file,",
        "--peer-key-file=f | are for an https:// URL in --listen-peer-urls",
        "--listen-client-urls=http://h | --listen-client-urls: 'http://h' is not of the form",
        "--listen-client-urls=http://h:99999 | is not of the form http://HOST:PORT",
        "--listen-client-urls=http://h:1/path | is not of the form http://HOST:PORT",
        "--listen-peer-urls=http://h:1,https://h:2 | all URLs must have the same scheme",
        "--listen-peer-urls=unix:///run/peer | name a peer's socket unix://NAME:NUMBER",
        "--feature-gates=Bogus=true | unknown gate 'Bogus'; use AllAlpha",
        "--feature-gates=InitialCorruptCheck | write InitialCorruptCheck=true or =false",
        "--max-txn-ops=-1 | --max-txn-ops is 0 or more, not -1",
        "--max-txn-ops=1__0 | '1__0' is not a whole number",
        "--name | --name needs a value",
        "--advertise-client-urls=:: | is not a URL; http://HOST:PORT or"
      })
  void whatIsWrongIsNamedWithTheRemedy(String flag, String message) {
    assertThatThrownBy(() -> parse(flag))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining(message);
  }

  @Test
  void whatHasTlsIsSaidByUrls() {
    MemberConfig config =
        parse(
            "--listen-client-urls=https://h:1",
            "--cert-file=c",
            "--key-file=k",
            "--listen-peer-urls=https://h:2",
            "--peer-cert-file=pc",
            "--peer-key-file=pk",
            "--peer-trusted-ca-file=pa",
            "--peer-client-cert-auth");
    TlsFiles peers = new TlsFiles(Path.of("pc"), Path.of("pk"), Path.of("pa"), null);
    TlsFiles clients = new TlsFiles(Path.of("c"), Path.of("k"), null, null);
    assertThat(config.tls()).isEqualTo(new TlsConfig(clients, false, peers));
    assertThat(parse().tls()).isEqualTo(TlsConfig.NONE);
  }

  @Test
  void whereMembersAreFoundIsNoWildcard() {
    String[] one = {"--name=b", "--listen-client-urls=http://0.0.0.0:1"};
    assertThat(parse(one).advertiseClientUrls()).containsExactly("http://0.0.0.0:1");
    assertThatThrownBy(() -> parse(one[0], one[1], "--initial-cluster=" + THREE))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining("at http://0.0.0.0:1 nobody else finds this member");
    String listen = "--listen-peer-urls=http://0.0.0.0:2380";
    assertThatThrownBy(
            () -> parse(listen, "--initial-cluster=default=http://0.0.0.0:2380,b=http://b:2380"))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining("nobody else finds a member at 0.0.0.0:2380; name");
    assertThat(parse(listen, "--initial-advertise-peer-urls=http://b:2380").listenPeerUrl())
        .isEqualTo("http://0.0.0.0:2380");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.0.0.0", "[::]", "[::0]", "[0:0:0:0:0:0:0:0]"})
  void aSoleMemberMayAdvertiseAWildcardInAnySpelling(String host) {
    MemberConfig config = parse("--initial-advertise-peer-urls=http://" + host + ":2380");

    assertThat(config.cluster().members().membership().members())
        .extracting(Members::addressOf)
        .containsExactly(PeerUrls.WILDCARD_PLACEHOLDER);
  }

  @Test
  void whiteSpaceInTheInitialClusterChangesNoId() {
    InitialCluster plain =
        parse("--name=a", "--initial-cluster=a=http://a:1,b=http://b:1").cluster();
    InitialCluster spaced =
        parse(
                "--name=a",
                "--initial-cluster= a = HTTP://a:1, b=http://b:1\r",
                "--initial-advertise-peer-urls=http://A:01")
            .cluster();
    assertThat(spaced).isEqualTo(plain);
  }

  @Test
  void aSingleMemberMayListenEverywhere() {
    MemberConfig config = parse("--listen-peer-urls=http://0.0.0.0:1002");
    assertThat(config.listenPeerUrl()).isEqualTo("http://0.0.0.0:1002");
    assertThat(config.cluster().peerUrls())
        .containsExactly(Map.entry("default", List.of("http://localhost:1002")));
  }

  @Test
  void howMuchOfThePastIsKeptIsUpToTheFlags() {
    assertThat(parse().autoCompaction()).isEqualTo(AutoCompaction.OFF);
    assertThat(parse("--auto-compaction-retention=72h").autoCompaction().age())
        .isEqualTo(Duration.ofHours(72));
    MemberConfig byCount =
        parse("--auto-compaction-mode=revision", "--auto-compaction-retention=1000");
    assertThat(byCount.autoCompaction().revisions()).isEqualTo(1_000);
    assertThat(parse().watchProgress()).isEqualTo(Duration.ofMinutes(1));
    assertThat(parse("--watch-progress-notify-interval=1s").watchProgress())
        .isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void theAdvertisedAddressMustBeTheOneInTheCluster() {
    assertThatThrownBy(
            () ->
                parse(
                    "--name=a",
                    "--initial-cluster=" + THREE,
                    "--initial-advertise-peer-urls=http://elsewhere:1"))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining("http://elsewhere:1; make them agree");
  }
}
