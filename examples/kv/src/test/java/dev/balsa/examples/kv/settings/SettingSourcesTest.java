// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.server.MemberConfig;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** The syntax of flags, variables and the configuration file, and which of them counts. */
class SettingSourcesTest {
  private static final String FILE =
      """
      # A comment
      name: 'a'
      data-dir:
      wal-dir: ""
      quota-backend-bytes: 8.589934592e+09
      listen-client-urls: https://h:1, http://h:2
      listen-peer-urls: [https://h:3]
      watch-progress-notify-interval: 5000000000
      auto-compaction-retention: 1
      strict-reconfig-check: no
      proxy: off
      cipher-suites: []
      client-transport-security:
        cert-file: c
        key-file: k
        client-cert-auth: true
      peer-transport-security:
        cert-file: pc
        key-file: pk
        trusted-ca-file: pa
        allowed-cn: [x, y]
        auto-tls: false
      """;

  @TempDir private Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private List<String> warnings = List.of();

  private MemberConfig parse(String... words) {
    CommandLine parser = ServerCommand.parser(environment::get);
    parser.parseArgs(words);
    ServerCommand command = parser.getCommand();
    MemberConfig config = command.call();
    warnings = command.warnings(environment);
    return config;
  }

  private String file(String text) throws IOException {
    return "--config-file=" + Files.writeString(directory.resolve("etcd.yml"), text);
  }

  @Test
  void theFileSaysWhatTheFlagsSayHoweverItWasSaved() throws IOException {
    MemberConfig expected =
        parse(
            ("--name a --quota-backend-bytes 8589934592 --listen-client-urls https://h:1,http://h:2"
                    + " --listen-peer-urls https://h:3 --watch-progress-notify-interval 5s"
                    + " --auto-compaction-retention 1h --strict-reconfig-check=false --cert-file c"
                    + " --key-file k --client-cert-auth --peer-cert-file pc --peer-key-file pk"
                    + " --peer-trusted-ca-file pa --peer-cert-allowed-cn x,y")
                .split(" "));
    assertThat(expected.options().limits().isStrictReconfig()).isFalse();
    for (String text :
        List.of(
            FILE,
            "\uFEFF" + FILE.replace("\n", " \r\n"),
            "# 🚀\n"
                + FILE.replace(": ", ":\t")
                    .replace("\n", "\t\t# note\n")
                    .replace("[x, y]", "[\n\tx,\n\ty\n\t]"),
            "---\n" + FILE + "---\n",
            FILE.replace("name:", "\"Name\":").replace("true", "TRUE # on"))) {
      assertThat(parse(file(text))).as(text).isEqualTo(expected);
      assertThat(warnings)
          .containsExactly("clients of http://h:2 need no certificate: it has no TLS");
    }
  }

  /** Each line follows the last one of the peer section. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "proxy: false",
        "  peer-client-cert-auth: true",
        "  ca-file: pa",
        "  peer-trusted-ca-file: other",
        "  peer-cert-allowed-cn: other",
        "  force-new-cluster: true",
        "  debug: false",
        "client-cert-auth: false",
        "peer-cert-allowed-cn: other",
        "client-transport-security: {peer-trusted-ca-file: other}",
        "client-transport-security: {skip-client-san-verification: true}",
        "socket-options: {reuse-port: true, backlog: 5}",
        "labels: {team: storage}",
        "x-tls: &tls {cert-file: other}",
        "log-level: INFO",
        "log-level: dpanic",
        "log-level: warning",
        "bcrypt-cost: 0",
        "wal-dir: ./d/member/wal/",
        "wal-dir: d"
      })
  void aHarmlessOrOverriddenLineChangesNothing(String line) throws IOException {
    String text = "data-dir: d\n" + FILE;
    assertThat(parse(file(text + line))).isEqualTo(parse(file(text)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "---\nname: b",
        "---\nnotes",
        "log-package-levels: {auth: DEBUG, etcdserver: INFO}",
        "log-package-levels: [{raft: INFO}]",
        "log-rotation-config-json: {\"maxsize\": 100}"
      })
  void ignoredStructuresAreWarnedOf(String text) throws IOException {
    MemberConfig expected = parse("--name=a");
    assertThat(parse(file("name: a\n" + text))).isEqualTo(expected);
    assertThat(warnings).singleElement().asString().startsWith("ignoring");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"watch-progress-notify-interval", "corrupt-check-time", "compact-hash-check-time"})
  void aVeryShortIntervalIsRaised(String name) throws IOException {
    String gate = "--feature-gates=CompactHashCheck=true";
    MemberConfig expected = parse(gate, "--" + name + "=100ms");
    assertThat(parse(gate, "--" + name + "=99ms")).isEqualTo(expected);
    assertThat(parse(file("feature-gates: CompactHashCheck=true\n" + name + ": 5")))
        .isEqualTo(expected);
    assertThat(warnings).contains("--" + name + " is raised from 5ns to its minimum, 100ms");
  }

  @Test
  void thePeerSectionDoesNotWeakenTlsForClients() throws IOException {
    String text = FILE.replace("key-file: k", "key-file: k\n  tls-min-version: TLS1.3");
    assertThat(parse(file(text + "  tls-min-version: TLS1.2")).tls().protocols())
        .isEqualTo(parse("--tls-min-version=TLS1.3").tls().protocols());
  }

  @Test
  void restrictionsInTheSectionsAreObeyed() throws IOException {
    String text =
        FILE.replace("allowed-cn", "peer-cert-allowed-cn")
            .replace("key-file: k", "key-file: k\n  allowed-cn: [app]");
    MemberConfig config = parse(file(text + "  tls-min-version: TLS1.3"));
    assertThat(config.tls().clients().options().commonNames()).containsExactly("app");
    assertThat(config.tls().peers().options().commonNames()).containsExactly("x", "y");
    assertThat(config.tls().protocols())
        .isEqualTo(parse("--tls-min-version=TLS1.3").tls().protocols());
  }

  @Test
  void jsonMayBeIndentedWithTabsAndValuesKeepTheirs() throws IOException {
    assertThat(parse(file("{\n\t\"name\":\t\"a\tb\",\n\t\"grpc-keepalive-interval\": -1\n}")))
        .isEqualTo(parse("--name=a\tb", "--grpc-keepalive-interval=0"));
  }

  @Test
  void anEmptyFileIsWarnedOf() throws IOException {
    parse(file("# nothing"));
    assertThat(warnings).singleElement().asString().contains("is empty");
  }

  @Test
  void aValidityOfZeroInAFileMeansOneYear() throws IOException {
    String text = "listen-client-urls: https://h:1\nauto-tls: true\nself-signed-cert-validity: 0";
    assertThat(parse(file(text)).tls().clients().options().selfSignedYears()).isEqualTo(1);
  }

  @Test
  void onlyAnEmptyWalDirectoryInsideTheDataDirectoryIsRemoved() throws IOException {
    Path data = directory.resolve("data");
    Path wal = Files.createDirectories(data.resolve("member/wal"));
    Path segment = Files.createFile(wal.resolve("0.wal"));
    CommandLine parser = ServerCommand.parser(environment::get);
    parser.parseArgs("--data-dir=" + data, "--wal-dir=" + wal);
    ServerCommand command = parser.getCommand();
    command.prepareDataDirectory();
    assertThat(segment).exists();
    Files.delete(segment);
    command.prepareDataDirectory();
    assertThat(data).isEmptyDirectory();

    Path elsewhere = Files.createDirectories(directory.resolve("disk/wal"));
    Files.createSymbolicLink(data.resolve("member"), elsewhere.getParent());
    command.prepareDataDirectory();
    assertThat(elsewhere).exists();
    assertThatThrownBy(() -> parse("--data-dir=" + data, "--wal-dir=" + wal))
        .hasMessageContaining("--wal-dir is not supported");
  }

  @Test
  void aLaterTopLevelLineStillRequiresClientCertificates() throws IOException {
    String text = FILE.replace("client-cert-auth: true", "client-cert-auth: false");
    assertThat(parse(file(text + "client-cert-auth: yes\n")))
        .isEqualTo(parse(file(FILE)))
        .isNotEqualTo(parse(file(text)));
  }

  @Test
  void aNewMemberDoesNotStartBesideEtcdsDefaultDirectory() throws IOException {
    // The default directories follow from the name.
    String name = "--name=" + directory.resolve("a");
    Files.createDirectory(directory.resolve("a.etcd"));
    Path own = parse(name).dataDirectory();
    Files.createDirectory(directory.resolve("a.etcd/member"));
    assertThatThrownBy(() -> parse(name))
        .hasMessageContainingAll("a.etcd", "balsa-kv snapshot restore");
    Files.createDirectory(own);
    assertThatThrownBy(() -> parse(name, "--data-dir=")).hasMessageContaining("a.etcd");
    assertThat(parse(name, "--data-dir=" + own).dataDirectory()).isEqualTo(own);

    Wal.openOrFormat(WalConfig.of(own).withSegmentBytes(1 << 20), 1, 1, new SecureRandom()).close();
    assertThat(parse(name).dataDirectory()).isEqualTo(own);
    assertThat(warnings).singleElement().asString().contains("a.etcd");
  }

  @Test
  void theFileReplacesFlagsAndVariables() throws IOException {
    environment.put("ETCD_WAL_DIR", "/wal");
    MemberConfig config = parse("--max-txn-ops=5", file("name: a\ncolour: red"));
    assertThat(config.options().limits()).isEqualTo(Limits.DEFAULTS);
    assertThat(warnings)
        .hasSize(3)
        .anyMatch(line -> line.startsWith("ignoring --max-txn-ops"))
        .anyMatch(line -> line.startsWith("ignoring ETCD_WAL_DIR"))
        .anyMatch(line -> line.matches("ignoring the unknown key colour in .*, line 2"));
    environment.put("ETCD_CONFIG_FILE", directory.resolve("etcd.yml") + "\r");
    assertThat(parse().cluster().self()).isEqualTo("a");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "name=a | line 1: expected lines of the form 'key: value'",
        "name: a;\tproxy: off | line 2 is not valid YAML",
        "name: [a, b] | name takes one value",
        "name: a;---;data-dir: b | line 3: a second YAML document",
        "name: a;---;client-transport-security: {auto-tls: true} | sets client-transport-security",
        "log-package-levels:;  client-cert-auth: true | check the indentation",
        "name: a;max-txn-ops: many | line 2)",
        "wal-dir: /wal | line 1 is not supported",
        "peer-transport-security:;  alowed-cn: x | line 2: unknown key 'alowed-cn'",
        "peer-transport-securty:;  allowed-cn: x | unknown key 'peer-transport-securty'",
        "data-dir: /d;wal-dir: /d/../wal | line 2 is not supported",
        "data-dir: /d;wal-dir: /d-wal | line 2 is not supported",
        "etcd:;  data-dir: /d | has settings below it",
        "peer-transport-securty: &a;  allowed-cn: x | has settings below it",
        "peer-transport-security:;  auth-token: jwt | correct its spelling or indentation",
        "trusted-ca-file: a;peer-transport-security:;  ca-file: a | use --peer-trusted-ca-file",
        "peer-transport-security:;  peer-client-cert-auth: true | needs an https:// URL",
        "client-transport-security:;  allowed-cn: [a] | unless clients need a certificate",
        "client-transport-security:;  allowed-cn: [''] | the allowed name is empty",
        "client-transport-security:;  allowed-cn: ['Acme, Inc'] | cannot contain a comma",
        "name: !!java.io.File [a] | cannot read --config-file"
      })
  void aWrongFileIsRefusedWithItsLine(String text, String message) {
    assertThatThrownBy(() -> parse(file(text.replace(';', '\n'))))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-max-txn-ops|1000",
        "-max-txn-ops=0x3E8",
        "--max-txn-ops=5|--max-txn-ops|1_000",
        "--experimental-max-txn-ops=+0o1750",
        "--max-txn-ops= 01000\r||--cert-file=|--initial-cluster||--"
      })
  void flagsHaveGosSyntax(String words) {
    assertThat(parse(words.split("\\|")).options().limits().maxTxnOps()).isEqualTo(1000);
  }

  @ParameterizedTest
  @CsvSource({
    "1.5h, PT1H30M",
    "1m.5s, PT1M0.5S",
    "+300us, PT0.0003S",
    "7ns, PT0.000000007S",
    "0, PT0S"
  })
  void durationsHaveGosSyntax(String text, Duration expected) {
    assertThat(GoDuration.parse(text)).isEqualTo(expected);
  }

  @Test
  void variablesFromAFileWithCrlfMeanTheSame() {
    environment.put("ETCD_NAME", "a\r");
    environment.put("ETCD_DATA_DIR", "\r");
    environment.put("ETCD_INITIAL_CLUSTER", "a=http://etcd_1:1,\r");
    environment.put("ETCD_ADVERTISE_CLIENT_URLS", "http://etcd_1:2, unix:///run/kv,\r");
    MemberConfig config = parse();
    assertThat(config.dataDirectory()).isEqualTo(Path.of("a.balsa"));
    assertThat(config.cluster().peerUrls())
        .containsExactly(Map.entry("a", List.of("http://etcd_1:1")));
    assertThat(config.advertiseClientUrls()).containsExactly("http://etcd_1:2", "unix:///run/kv");
  }

  @Test
  void dataUnderAnUntrimmedNameIsNotAbandoned() throws IOException {
    Path untrimmed = directory.resolve("data ");
    assertThat(parse("--data-dir=" + untrimmed).dataDirectory())
        .isEqualTo(directory.resolve("data"));
    Wal.openOrFormat(WalConfig.of(untrimmed).withSegmentBytes(1 << 20), 1, 1, new SecureRandom())
        .close();
    assertThat(parse("--data-dir=" + untrimmed).dataDirectory()).isEqualTo(untrimmed);
  }

  @Test
  void gatesFollowTheirStages() {
    assertThat(parse().options().gates())
        .noneMatch(gate -> gate.stage() == FeatureGate.Stage.ALPHA)
        .hasSize(4);
    MemberConfig config =
        parse(
            "--feature-gates=InitialCorruptCheck=false, LeaseCheckpoint=false",
            "--feature-gates=AllAlpha=true,AllBeta=false",
            "--corrupt-check-time=0");
    assertThat(config.options().gates())
        .contains(FeatureGate.COMPACT_HASH_CHECK, FeatureGate.LEASE_CHECKPOINT)
        .doesNotContain(
            FeatureGate.INITIAL_CORRUPT_CHECK, FeatureGate.TXN_MODE_WRITE_WITH_SHARED_BUFFER);
    assertThat(config.corruptionCheck()).hasMinutes(1);
    assertThat(warnings).containsExactly("the feature gate LeaseCheckpoint is stable and stays on");
    String flag = "--experimental-initial-corrupt-check";
    assertThat(parse(flag).options().gates()).contains(FeatureGate.INITIAL_CORRUPT_CHECK);
    assertThatThrownBy(() -> parse(flag, "--feature-gates=InitialCorruptCheck=0"))
        .hasMessageContaining("disagree");
  }

  @Test
  void theLogIsAppendedToEachFile() throws IOException {
    Path old = Files.writeString(directory.resolve("old"), "a");
    Path fresh = directory.resolve("fresh");
    LogOutputs.open(List.of(old.toString(), fresh.toString())).print("b");
    assertThat(old).hasContent("ab");
    assertThat(fresh).hasContent("b");
  }

  @Test
  void aKeepAliveIntervalThatGrpcRaisesIsReported() {
    parse("--grpc-keepalive-interval=3s");
    assertThat(warnings)
        .containsExactly("--grpc-keepalive-interval 3s is raised to gRPC's minimum, 10s");
    parse("--grpc-keepalive-interval=10s");
    assertThat(warnings).isEmpty();
  }
}
