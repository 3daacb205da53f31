// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.server.settings.Setting.PRESET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.TransportOptions;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.waiting.Waits;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.server.host.LibraryOptions;
import dev.balsa.server.settings.Setting;
import dev.balsa.server.settings.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class PropertiesTest extends Applications {
  @Test
  void runsOnTheIntendedVersionOfBoot() {
    assertThat(SpringBootVersion.getVersion()).isEqualTo(System.getProperty("expected.boot"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "balsa.idd=1|[balsa.idd] were left unbound",
        "balsa.node.tik=1s|[balsa.node.tik] were left unbound",
        "balsa.node.tick=soon|balsa.node.tick",
        "balsa.enabled=maybe|balsa.enabled: 'maybe' is neither",
        "balsa.id=|balsa.id",
        "balsa.zone=eu west|balsa.zone: 'eu west' is not the name of a zone",
        "balsa.leader-zone=a,none|balsa.leader-zone: name each zone once",
        "balsa.id=0|balsa.id: must be 1 or more",
        "balsa.id=4|balsa.id: 4 is not in balsa.members",
        "balsa.data-dir=|balsa.data-dir: is not set",
        "balsa.data-dir=pom.xml|balsa.data-dir:",
        "balsa.data-dir=\"data\"|starts with a quote",
        "balsa.members=|balsa.members: set either",
        "balsa.join=127.0.0.1:1|balsa.members: must be empty if balsa.join is set",
        "balsa.members=127.0.0.1:1|balsa.members: not a member",
        "balsa.members=1=127.0.0.1:0,2=127.0.0.1:7|balsa.members:",
        "balsa.node.request-timeout=5ms|balsa.node.request-timeout: requestTimeout must be at least",
        "balsa.node.state-check-interval=-1s|balsa.node.state-check-interval:",
        "balsa.node.heartbeat-ticks=6|balsa.node.election-ticks:",
        "balsa.node.max-command-bytes=4097MB|balsa.node.max-command-bytes:",
        "balsa.node.max-command-bytes=32MB|balsa.node.max-command-bytes or",
        "balsa.wal.segment-bytes=1000000|balsa.wal.segment-bytes:",
        "balsa.peer.event-loop-threads=0|balsa.peer.event-loop-threads:",
        "balsa.peer.bind=0.0.0.0:0|balsa.peer.plaintext=true",
        "balsa.peer.ssl-bundle=missing|balsa.peer.ssl-bundle:",
        "balsa.remote.bind=0.0.0.0:0|balsa.remote.bind: clients cannot connect",
        "balsa.remote.admins=alice|balsa.remote.admins:"
      })
  @Tag("slow")
  void aWrongPropertyStopsTheStartAndIsNamed(String property, String message) {
    assertRefused(OneGroup.class, message, property);
  }

  @Test
  @Tag("slow")
  void aWrongRemotePropertyCreatesNoLog() throws Exception {
    String address = FreePorts.address();
    assertRefused(
        OneGroup.class,
        "balsa.remote.max-message-bytes: ",
        "balsa.remote.bind=" + address,
        "balsa.remote.max-message-bytes=33MB");
    Map.of("memory-bytes", "1MB", "session-share-percent", "101", "bind-sessions", "true")
        .forEach(
            (name, value) ->
                assertRefused(
                    OneGroup.class,
                    "balsa.remote." + name + ": ",
                    "balsa.remote.bind=" + address,
                    "balsa.remote." + name + "=" + value));
    assertRefused(
        OneGroup.class,
        "balsa.remote.plaintext=true",
        "balsa.remote.bind=0.0.0.0:0",
        "balsa.remote.advertise=" + address);
    assertThat(directory.resolve("1/wal")).doesNotExist();
  }

  @Test
  @Tag("slow")
  void aFailedStartReleasesThePortAndTheLog() throws Exception {
    String members = "balsa.members=1=" + FreePorts.address();
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      assertRefused(OneGroup.class, "balsa.peer.bind: ", members, "balsa.peer.bind=" + address);
      assertRefused(OneGroup.class, "balsa.remote.bind: ", members, "balsa.remote.bind=" + address);
      assertRefused(
          OneGroup.class,
          "balsa.remote.max-requests: ",
          members,
          "balsa.remote.bind=" + address,
          "balsa.remote.max-requests=0");
      assertRefused(
          OneGroup.class,
          "balsa.remote.max-watches: ",
          members,
          "balsa.remote.bind=" + address,
          "balsa.remote.max-watches=0");
    }
    start(OneGroup.class, members).close();
    assertRefused(
        OneGroup.class,
        "balsa.id or balsa.data-dir: ",
        "balsa.id=2",
        "balsa.members=2=" + FreePorts.address(),
        "balsa.data-dir=" + directory.resolve("1") + " ");
  }

  @Test
  @Tag("slow")
  void unknownSystemPropertiesAndVariablesAreFound() {
    System.setProperty("balsa.node.tik", "1s");
    try {
      assertRefused(OneGroup.class, "balsa.node.tik: is unknown");
    } finally {
      System.clearProperty("balsa.node.tik");
    }
    assertThat(
            PropertyNames.unknown(
                "BALSA_", Set.of("BALSA_DATA_DIR", "BALSA_MEMBERS_0_", "BALSA_NODE_TIK", "HOME")))
        .containsExactly("BALSA_NODE_TIK");
  }

  @Test
  @Tag("slow")
  void needsAServiceUnlessDisabled() throws Exception {
    assertRefused(Bare.class, "GroupService or ShardedService, but found 0");
    assertThat(start(OneGroup.class, "balsa.enabled=false").getBeanNamesForType(RaftHost.class))
        .isEmpty();
    assertThat(start(OneGroup.class, "balsa.enabled=No ").getBeanNamesForType(RaftHost.class))
        .isEmpty();
    assertThat(start(Bare.class, "balsa.enabled=off").getBeanNamesForType(RaftHost.class))
        .isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @Tag("slow")
  void defaultsAreThoseOfTheLibrary() {
    BalsaProperties defaults = new Binder(List.of()).bindOrCreate("balsa", BalsaProperties.class);
    assertThat(LibraryOptions.node(defaults.toSettings()))
        .isEqualTo(NodeOptions.builder().balanceLeaders(true).build());
    assertThat(LibraryOptions.transport(defaults.toSettings(), libraryOptions()))
        .usingRecursiveComparison()
        .isEqualTo(libraryOptions());
    assertThat(defaults.wal().segmentBytes().toBytes()).isEqualTo(WalConfig.DEFAULT_SEGMENT_BYTES);
    assertThat(defaults.wal().spareSegments()).isEqualTo(WalConfig.DEFAULT_SPARE_SEGMENTS);
  }

  @Test
  void theServerHasTheSamePropertiesAndDefaults() {
    assertThat(PropertyNames.ALL)
        .filteredOn(name -> Setting.named(name).isEmpty())
        .allMatch(name -> name.matches("balsa.(enabled|probes|.*ssl-bundle)"));
    Settings starter =
        new Binder(List.of()).bindOrCreate("balsa", BalsaProperties.class).toSettings();
    Settings server = new Settings(Map.of(PRESET, false));
    for (Setting each : Setting.values()) {
      assertThat(starter.find(each).filter(value -> !value.equals(List.of())))
          .as(each.property())
          .isEqualTo(server.find(each));
    }
  }

  @Test
  @Tag("slow")
  void theZoneAndItsPriorityReachTheConfiguration() throws Exception {
    var context = start(OneGroup.class, "balsa.zone=B", "balsa.leader-zone=a, b,c");
    var node = context.getBean(RaftHost.class).find(1).orElseThrow();
    Waits.await("the priority", () -> node.status().membership().member(1).priority() == 2);
    assertThat(node.status().membership().member(1).zone()).hasValue("b");
  }

  @Test
  void theDefaultsAreTheLibrarysAndStrictModeCanBeRefusedOrAdopted() {
    assertThat(optionsOf(Map.of()))
        .returns(true, NodeOptions::strict)
        .returns(false, NodeOptions::adoptStrictMode)
        .returns(true, NodeOptions::repair)
        .returns(Duration.ofHours(6), NodeOptions::stateCheckInterval)
        .returns(Duration.ofMinutes(1), NodeOptions::earlyStateCheckInterval);
    assertThat(optionsOf(Map.of("balsa.node.strict", "true")).adoptStrictMode()).isTrue();
    assertThat(optionsOf(Map.of("balsa.preset", "true", "balsa.node.strict", "false")).strict())
        .isFalse();
  }

  private static NodeOptions optionsOf(Map<String, String> properties) {
    Binder binder = new Binder(new MapConfigurationPropertySource(properties));
    return LibraryOptions.node(binder.bindOrCreate("balsa", BalsaProperties.class).toSettings());
  }

  @Test
  @Tag("slow")
  void thePresetIsTheLibrarysAndYieldsToProperties() throws Exception {
    var plain = start(OneGroup.class, "balsa.preset=true");
    assertThat(plain.getBean(RaftHost.class).options())
        .extracting(
            NodeOptions::strict,
            NodeOptions::repair,
            NodeOptions::applyThreads,
            NodeOptions::stateCheckInterval)
        .containsExactly(true, true, 4, Duration.ofHours(6));
    var source =
        new MapConfigurationPropertySource(
            Map.of(
                "balsa.preset",
                "true",
                "balsa.node.repair",
                "false",
                "balsa.node.apply-threads",
                "1",
                "balsa.node.state-check-interval",
                "0"));
    assertThat(
            LibraryOptions.node(
                new Binder(source).bindOrCreate("balsa", BalsaProperties.class).toSettings()))
        .isEqualTo(
            NodeOptions.builder()
                .balanceLeaders(true)
                .strict(true)
                .repair(false)
                .stateCheckInterval(Duration.ZERO)
                .build());

    source.put("balsa.node.state-check-interval", "1h");
    source.put("balsa.node.early-state-check-interval", "2m");
    assertThat(
            LibraryOptions.node(
                new Binder(source).bindOrCreate("balsa", BalsaProperties.class).toSettings()))
        .extracting(NodeOptions::stateCheckInterval, NodeOptions::earlyStateCheckInterval)
        .containsExactly(Duration.ofHours(1), Duration.ofMinutes(2));
  }

  @Test
  @Tag("slow")
  void compressionOfSnapshotsReachesTheTransport() {
    var source =
        new MapConfigurationPropertySource(Map.of("balsa.peer.compress-snapshots", "true"));
    var settings = new Binder(source).bindOrCreate("balsa", BalsaProperties.class).toSettings();
    assertThat(LibraryOptions.transport(settings, libraryOptions()))
        .hasFieldOrPropertyWithValue("compressSnapshots", true);
  }

  private static TransportOptions libraryOptions() {
    List<TransportOptions> options = new ArrayList<>();
    NettyTransport.builder().options(options::add);
    return options.get(0);
  }

  @Test
  void everyPropertyHasMetadataAndIsInTheManual() throws IOException {
    String metadata =
        Files.readString(Path.of("target/classes/META-INF/spring-configuration-metadata.json"));
    String page = Files.readString(Path.of("../../../docs/5-reference/settings.md"));
    for (String name : PropertyNames.ALL) {
      assertThat(metadata).containsPattern("\"" + name + "\",[^}]*\"description\"");
      assertThat(page).contains("`" + name.replaceFirst("balsa\\.", "") + "`");
    }
  }
}
