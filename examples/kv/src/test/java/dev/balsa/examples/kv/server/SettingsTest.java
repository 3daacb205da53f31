// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.tls.TlsConfig;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Every setting is taken literally and obeyed, or refused by name. */
class SettingsTest {
  private static final String[] HTTPS = {
    "--listen-client-urls=https://h:1", "--cert-file=c", "--key-file=k"
  };

  private static ServerCommand command(Map<String, String> environment, String... flags) {
    CommandLine parser = ServerCommand.parser(environment::get);
    parser.parseArgs(flags);
    return parser.getCommand();
  }

  private static MemberConfig parse(Map<String, String> environment, String... flags) {
    return command(environment, flags).call();
  }

  private static TlsConfig tls(Map<String, String> environment, String... flags) {
    return parse(
            environment, Stream.concat(Stream.of(HTTPS), Stream.of(flags)).toArray(String[]::new))
        .tls();
  }

  private static void assertRefused(Map<String, String> environment, String text, String... flags) {
    assertThatThrownBy(() -> parse(environment, flags))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining(text);
  }

  @ParameterizedTest
  @CsvSource({
    "true, --client-cert-auth, true",
    "false, --client-cert-auth, true",
    "'', --client-cert-auth, true",
    "true, --client-cert-auth=true, true",
    "false, --client-cert-auth=1, true",
    "true, --client-cert-auth=false, false",
    "TRUE, --name=a, true",
    "1, --name=a, true",
    "0, --name=a, false",
    "'', --name=a, false"
  })
  void aBooleanFlagWinsOverItsVariableAndNeverInvertsIt(String value, String flag, boolean on) {
    assertThat(tls(Map.of("ETCD_CLIENT_CERT_AUTH", value), flag).areClientsToProveThemselves())
        .isEqualTo(on);
  }

  @Test
  void aBooleanThatIsUnclearIsRefused() {
    assertRefused(Map.of("ETCD_CLIENT_CERT_AUTH", "yes"), "ETCD_CLIENT_CERT_AUTH");
    assertRefused(Map.of(), "--client-cert-auth", "--client-cert-auth=");
    assertRefused(Map.of("ETCD_CLIENT_CERT_AUTH", "null"), "ETCD_CLIENT_CERT_AUTH");

    assertRefused(Map.of(), "'false'", "--client-cert-auth", "false");
  }

  @Test
  void withClientCertAuthOffACertificateIsRequiredButNamesNoUser() {
    TlsConfig off = tls(Map.of("ETCD_CLIENT_CERT_AUTH", "false"), "--trusted-ca-file=a");
    assertThat(off.areClientsToProveThemselves()).isTrue();
    assertThat(off.isCommonNameUser()).isFalse();
    assertThat(tls(Map.of(), "--trusted-ca-file=a").isCommonNameUser()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--peer-client-cert-auth", "--peer-crl-file=f", "--client-crl-file=f"})
  void aSecuritySettingWithoutTlsIsRefused(String flag) {
    assertRefused(Map.of(), flag.replace("=f", ""), flag);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "${sys:user.name}",
        "${none:-x}",
        "a$$b",
        "\"quoted\"",
        "'a b'",
        "a,b",
        "a=b",
        "100%s",
        "-x",
        "@@x",
        "_NULL_",
        "--name",
        "null"
      })
  void valuesAreLiteral(String value) {
    for (MemberConfig config :
        new MemberConfig[] {
          parse(Map.of(), "--name", value, "--data-dir", value, "--initial-cluster-token", value),
          parse(
              Map.of(
                  "ETCD_NAME", value, "ETCD_DATA_DIR", value, "ETCD_INITIAL_CLUSTER_TOKEN", value))
        }) {
      assertThat(config.name()).isEqualTo(value);
      assertThat(config.dataDirectory()).isEqualTo(Path.of(value));
      assertThat(config.cluster().token()).isEqualTo(value);
    }
  }

  @Test
  void aValueThatBeginsWithAnAtSignNamesNoFile(@TempDir Path directory) throws IOException {
    String value = "@" + Files.writeString(directory.resolve("file"), "other");
    assertThat(parse(Map.of(), "--initial-cluster-token", value).cluster().token())
        .isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--listen-client-urls",
        "--advertise-client-urls",
        "--initial-advertise-peer-urls"
      })
  void aListWithoutUrlsIsRefused(String flag) {
    assertRefused(Map.of(), flag, flag + "=,");
  }

  @Test
  void aFlagWithOneDashIsNoRequestForHelp() {
    assertThat(parse(Map.of(), "-heartbeat-interval=50").heartbeat()).hasMillis(50);
  }

  @Test
  void theHelpShowsDefaults() {
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs("--help");
    assertThat(parser.getUsageMessage())
        .contains("100000", "InitialCorruptCheck=true|false (ALPHA")
        .doesNotContain("${");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ETCD_", "ETCD_EXPERIMENTAL_"})
  void aVariableIsReadUnderEachNameOfItsFlag(String prefix) {
    String progress = prefix + "WATCH_PROGRESS_NOTIFY_INTERVAL";
    String check = prefix + "CORRUPT_CHECK_TIME";
    MemberConfig config = parse(Map.of(progress, "5s", check, "3m"));
    assertThat(config.watchProgress()).isEqualTo(Duration.ofSeconds(5));
    assertThat(config.corruptionCheck()).isEqualTo(Duration.ofMinutes(3));
    MemberConfig zero = parse(Map.of(progress, "0s", check, "0s"));
    assertThat(zero.watchProgress()).isEqualTo(Duration.ofMinutes(1));
    assertThat(zero.corruptionCheck()).isZero();
    assertRefused(Map.of(progress, "nonsense"), progress);
  }

  @Test
  void twoNamesOfOneSettingMustAgree() {
    Map<String, String> both =
        Map.of("ETCD_CORRUPT_CHECK_TIME", "1s", "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "2s");
    assertRefused(both, "ETCD_CORRUPT_CHECK_TIME are the same setting but differ");
    assertThat(parse(both, "--corrupt-check-time=3s").corruptionCheck()).hasSeconds(3);
  }

  @ParameterizedTest
  @CsvSource({
    "ETCD_WAL_DIR, /wal, ''",
    "ETCD_UNSAFE_NO_FSYNC, true, false",
    "ETCD_DISCOVERY_SRV, example.com, ''",
    "ETCD_PROXY, on, off",
  })
  void aVariableThatMustNotBeIgnoredStopsTheStart(String name, String value, String harmless) {
    assertRefused(Map.of(name, value), name + " is not supported");
    assertThat(parse(Map.of(name, harmless))).isEqualTo(parse(Map.of()));
  }

  @Test
  void autoTlsIsIgnoredWhereCertificateFilesAreGiven() {
    assertThat(tls(Map.of("ETCD_AUTO_TLS", "true"))).isEqualTo(tls(Map.of()));
  }

  @Test
  void httpsPeerUrlsWithAPlaintextListenerAreRefusedUnlessTheMemberHasData(@TempDir Path data)
      throws IOException {
    String[] flags = {"--initial-advertise-peer-urls=https://h:2380", "--data-dir=" + data};
    assertRefused(Map.of(), "not encrypted", flags);

    Wal.openOrFormat(WalConfig.of(data).withSegmentBytes(1 << 20), 1, 1, new Random(1)).close();
    ServerCommand command = command(Map.of(), flags);
    assertThat(command.call().tls().peers()).isNull();
    assertThat(command.warnings(Map.of())).singleElement().asString().contains("not encrypted");
  }

  @Test
  void switchingPeerCertificatesOffIsWarnedOf() {
    ServerCommand command =
        command(Map.of(), "--peer-cert-file=c", "--peer-client-cert-auth=false");
    assertThat(command.warnings(Map.of())).singleElement().asString().contains("is ignored");
  }

  @Test
  void otherVariablesAreNamedInWarningsWithoutTheirValues() {
    Map<String, String> environment =
        Map.of(
            "ETCD_PORT", "tcp://10.0.0.1:2379",
            "ETCD_DISCOVERY_SERVICE_HOST", "10.0.0.1",
            "ETCD_ROOT\nPASSWORD", "secret",
            "ETCD_MAX_WALS", "",
            "ETCD_NAME", "a",
            "ETCD_DATA_DIR", "same",
            "ETCD_CORRUPT_CHECK_TIME", "1s",
            "ETCDCTL_API", "3");
    ServerCommand command = command(environment, "--name=b", "--data-dir=same");
    assertThat(command.call().name()).isEqualTo("b");
    String ignoring = "ignoring the unknown or unsupported environment variable ";
    assertThat(command.warnings(environment))
        .containsExactly(
            "ETCD_NAME is overridden by --name",
            ignoring + "ETCD_DISCOVERY_SERVICE_HOST",
            ignoring + "ETCD_PORT",
            ignoring + "ETCD_ROOT?PASSWORD");
  }
}
