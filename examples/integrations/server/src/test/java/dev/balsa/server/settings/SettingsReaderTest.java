// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import static dev.balsa.server.settings.Setting.CLUSTER_TOKEN;
import static dev.balsa.server.settings.Setting.DATA_DIR;
import static dev.balsa.server.settings.Setting.ID;
import static dev.balsa.server.settings.Setting.JOIN;
import static dev.balsa.server.settings.Setting.MANAGEMENT_BIND;
import static dev.balsa.server.settings.Setting.MEMBERS;
import static dev.balsa.server.settings.Setting.NODE_LOOPS;
import static dev.balsa.server.settings.Setting.PEER_PLAINTEXT;
import static dev.balsa.server.settings.Setting.REMOTE_ADMINS;
import static dev.balsa.server.settings.Setting.REMOTE_ALLOW_ANY_ADMIN;
import static dev.balsa.server.settings.Setting.REMOTE_BIND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsReaderTest {
  @TempDir Path directory;

  private Settings read(byte[] file, Map<String, String> environment, String... arguments)
      throws IOException {
    Path path = Files.write(directory.resolve("service.properties"), file);
    return SettingsReader.read(
        Map.of("config", path, "node.loops", 9, "id", 9),
        environment,
        SettingsReader.arguments(arguments));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void readsTheItemsOfAListByTheirIndexes() throws Exception {
    byte[] file = utf8("leader-zone[1]=b\njoin[1]=y:1\nleader-zone[0]=a\njoin[0]=x:1");
    assertThat(read(file, Map.of()).list(Setting.LEADER_ZONE)).containsExactly("a", "b");
    assertThat(read(file, Map.of()).list(Setting.JOIN)).containsExactly("x:1", "y:1");
    Map<String, String> variables = Map.of("BALSA_LEADER_ZONE_10", "d", "BALSA_LEADER_ZONE_2", "c");
    assertThat(read(file, variables).list(Setting.LEADER_ZONE)).containsExactly("c", "d");
    assertThat(
            read(file, variables, "--leader-zone.1=f", "--leader-zone.0=e")
                .list(Setting.LEADER_ZONE))
        .containsExactly("e", "f");
  }

  @Test
  void laterSourcesOverrideEarlierOnes() throws Exception {
    Settings settings =
        read(
            utf8("id=1\ndata-dir=file\ncluster-token=file\njoin=a:1\nmembers=1=a:1,2=b:2"),
            Map.of(
                "BALSA_DATA_DIR",
                "variable",
                "BALSA_CLUSTERTOKEN",
                "variable",
                "BALSA_MEMBERS_2",
                "c:3",
                "BALSA_PORT",
                "unknown"),
            "--balsa.clusterToken",
            "argument",
            "--peer.plaintext",
            "--join=");
    assertThat(settings.count(NODE_LOOPS)).isEqualTo(9);
    assertThat(settings.number(ID)).isEqualTo(1);
    assertThat(settings.text(DATA_DIR)).isEqualTo("variable");
    assertThat(settings.text(CLUSTER_TOKEN)).isEqualTo("argument");
    assertThat(settings.list(MEMBERS)).containsExactly("1=a:1", "2=c:3");
    assertThat(settings.list(JOIN)).isEmpty();
    assertThat(settings.isOn(PEER_PLAINTEXT)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsAFileAsEditorsSaveIt(String encoding) throws Exception {
    String text =
        "\ufeffbalsa.data-dir = \"C:\\\\données\" \r\n# C:\\x\r\n\r\n\tremote.admins: \"Ann Lee\", \"ops\"";
    Settings settings = read(text.getBytes(Charset.forName(encoding)), Map.of());
    assertThat(settings.text(DATA_DIR)).isEqualTo("C:\\données");
    assertThat(settings.list(REMOTE_ADMINS)).containsExactly("Ann Lee", "ops");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "members=1=a:1, 2=[::1]:2,",
        "members=[1=a:1; 2=[::1]:2]",
        "members=1=a:1,\\ \n  2=[::1]:2",
        "members.1=a:1\nmembers.2=[::1]:2",
        "members[0]=1=a:1\nmembers[1]=2=[::1]:2"
      })
  void everyFormOfMembersGivesTheSameCluster(String file) throws Exception {
    assertThat(read(utf8(file), Map.of()).list(MEMBERS)).containsExactly("1=a:1", "2=[::1]:2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "data-dir=C:\\new|line 1: has a single backslash",
        "data-dir=/data # the SSD|has a comment",
        "data-dir=${HOME}/data|set BALSA_DATA_DIR",
        "data-dir=données|is not UTF-8",
        "'id=1\nbalsa.id=2'|to both",
        "'app.api-key=a\napp.apiKey=b'|sets app.apiKey to two values",
        "http-port=8080|own settings app.*",
        "apple=1|is unknown",
        "balsa:|is not name=value",
        "tick=1s|did you mean balsa.node.tick?",
        "token=a|did you mean balsa.cluster-token?",
        "peer.ssl-bundle=a|set cert-file",
        "preset=ture|neither true nor false",
        "node.loops=5000000000|is too large",
        "cluster-token=\"a|has an unmatched quote",
        "remote.bind-sessions|is not name=value"
      })
  void refusesWhatWouldBeMisread(String file, String message) {
    assertThatThrownBy(() -> read(file.getBytes(StandardCharsets.ISO_8859_1), Map.of()))
        .isInstanceOf(SettingException.class)
        .hasMessageContaining(message);
  }

  @Test
  void appSettingsComeFromEverySourceInTheSameOrder() throws IOException {
    Path file = directory.resolve("service.properties");
    Files.writeString(file, "app.b=file\napp.http-port=1\napp.d=file\napp.e=file\napp.id=$2a${x}");
    Settings settings =
        SettingsReader.read(
            Map.of("config", file, "app.a", 1, "app.b", 1),
            Map.of("APP_HTTP_PORT", "8080", "BALSA_APP_C", "variable", "APP_D", "variable"),
            SettingsReader.arguments("--app.d", "argument", "--app.verbose", "--app.e="));
    assertThat(settings.appText("app.a")).hasValue("1");
    assertThat(settings.appText("app.b")).hasValue("file");
    assertThat(settings.appText("app.http-port")).hasValue("8080");
    assertThat(settings.appText("app.c")).hasValue("variable");
    assertThat(settings.appText("app.d")).hasValue("argument");
    assertThat(settings.appText("app.verbose")).hasValue("true");
    assertThat(settings.appText("app.e")).isEmpty();
    assertThat(settings.appText("app.id")).hasValue("$2a${x}");
    assertThat(settings.has(ID)).isFalse();
    assertThatThrownBy(() -> settings.appText("http-port")).hasMessageContaining("with app.");
  }

  @Test
  void everySettingIsInTheManual() throws IOException {
    String page = Files.readString(Path.of("../../../docs/5-reference/settings.md"));
    for (Setting each : Setting.values()) {
      assertThat(page).contains("`" + each.key + "`");
    }
  }

  @Test
  void devOffersPlainHttpOnlyIfNoSettingNamesTheClientsPorts() {
    assertThat(optionalHttpBind("--dev")).contains("127.0.0.1:7501");
    assertThat(optionalHttpBind()).isEmpty();
    assertThat(optionalHttpBind("--dev", "--remote.bind=127.0.0.1:7202")).isEmpty();
    assertThat(optionalHttpBind("--dev", "--remote.http-bind=127.0.0.1:7501")).isEmpty();
  }

  private static Optional<String> optionalHttpBind(String... arguments) {
    return SettingsReader.read(Map.of(), Map.of(), SettingsReader.arguments(arguments))
        .optionalHttpBind();
  }

  @Test
  void onlyDevSuppliesAMemberAndGrantsAdministration() {
    Settings plain = SettingsReader.read(Map.of(), Map.of(), List.of());
    assertThat(List.of(ID, DATA_DIR, MEMBERS, REMOTE_BIND, MANAGEMENT_BIND)).noneMatch(plain::has);
    assertThat(plain.isOn(REMOTE_ALLOW_ANY_ADMIN)).isFalse();
    Settings dev = SettingsReader.read(Map.of(), Map.of(), SettingsReader.arguments("--dev"));
    assertThat(dev.text(DATA_DIR)).isEqualTo("balsa-data");
    assertThat(dev.list(MEMBERS)).containsExactly("1=127.0.0.1:7101");
    assertThat(dev.isOn(REMOTE_ALLOW_ANY_ADMIN)).isTrue();
  }
}
