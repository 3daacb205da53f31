// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.unit.DataSize;

@Tag("slow")
class PropertySyntaxTest {
  @EnableConfigurationProperties(BalsaProperties.class)
  @Import(PropertySyntax.class)
  static class OnlyProperties {}

  private static BalsaProperties bind(String yaml) throws IOException {
    return bind(yaml, Map.of());
  }

  private static BalsaProperties bind(String yaml, Map<String, Object> variables)
      throws IOException {
    try (var context = new AnnotationConfigApplicationContext()) {
      var sources = context.getEnvironment().getPropertySources();
      sources.replace(
          "systemEnvironment", new SystemEnvironmentPropertySource("systemEnvironment", variables));
      new YamlPropertySourceLoader()
          .load("yaml", new ByteArrayResource(("balsa:\n" + yaml.indent(2)).getBytes(UTF_8)))
          .forEach(sources::addLast);
      context.register(OnlyProperties.class);
      context.refresh();
      return context.getBean(BalsaProperties.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1=a:1,2=[::1]:2",
        "1=a:1, 2=[::1]:2,",
        "1=a:1 2=[::1]:2",
        "1=a:1; 2=[::1]:2;",
        "'\"1=a:1,2=[::1]:2\"'",
        "'[1=a:1, 2=[::1]:2]'",
        "|\n  1=a:1\n  2=[::1]:2",
        "\n  - 1=a:1\n  - 2=[::1]:2",
        "\n  1: a:1\n  2: '[::1]:2'",
        "\n  '2': '[::1]:2'\n  '1': a:1",
        "\n  - '1': a:1\n  - '2': '[::1]:2'",
        "{1: 'a:1', 2: '[::1]:2'}"
      })
  void everyFormOfMembersGivesTheSameTextAndSoTheSameCluster(String members) throws Exception {
    assertThat(bind("members: " + members).members()).containsExactly("1=a:1", "2=[::1]:2");
  }

  @Test
  void spacesThatArePartOfAClusterIdStay() throws Exception {
    assertThat(bind("members: 1 = a:1, 2= b:2").members()).containsExactly("1 = a:1", "2= b:2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"members: {1: 'a:1', 2: 'b:2'}", "members.1: a:1\nmembers.2: b:2"})
  void aVariableOverridesOneMemberOrAll(String yaml) throws Exception {
    assertThat(bind(yaml, Map.of("BALSA_MEMBERS_2", "c:3")).members())
        .containsExactly("1=a:1", "2=c:3");
    assertThat(bind(yaml, Map.of("BALSA_MEMBERS", "3=c:3")).members()).containsExactly("3=c:3");
  }

  @Test
  void readsUnitsSeparatorsAndQuotes() throws Exception {
    BalsaProperties properties =
        bind(
            """
            id: '"7"'
            preset: '"Yes"'
            join: '[::1]:1 b:2; c:3,'
            join-timeout: 1m30s
            peer.bind: '"a:1" '
            wal.segment-bytes: 16 MiB
            node:
              tick: '50ms '
              request-timeout: 2.5 seconds
              state-check-interval: 0
              inbox-capacity: 10,000
              checkpoint-bytes-per-second: 1.5mb/s
            """);
    assertThat(properties.id()).isEqualTo(7);
    assertThat(properties.preset()).isTrue();
    assertThat(properties.join()).containsExactly("[::1]:1", "b:2", "c:3");
    assertThat(properties.joinTimeout()).isEqualTo(Duration.ofSeconds(90));
    assertThat(properties.peer().bind()).isEqualTo("a:1");
    assertThat(properties.wal().segmentBytes()).isEqualTo(DataSize.ofMegabytes(16));
    assertThat(properties.node().tick()).isEqualTo(Duration.ofMillis(50));
    assertThat(properties.node().requestTimeout()).isEqualTo(Duration.ofMillis(2500));
    assertThat(properties.node().inboxCapacity()).isEqualTo(10_000);
    assertThat(properties.node().checkpointBytesPerSecond()).isEqualTo(DataSize.ofKilobytes(1536));
  }

  @Test
  void aDurationWithoutAUnitIsRefused() {
    assertThatThrownBy(() -> bind("join-timeout: 30"))
        .hasStackTraceContaining("balsa.join-timeout: 30 has no unit; write 30ms or 30s");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "node.tick: 1,5s|balsa.node.tick: '1,5s' is not a duration",
        "node.inbox-bytes: 64Mbit|balsa.node.inbox-bytes: '64Mbit' is not a size",
        "node.loops: 1.5|balsa.node.loops: '1.5' is not a whole number",
        "node.loops: 5,000,000,000|balsa.node.loops",
        "node.loops: 5000000000|balsa.node.loops",
        "members: {one: 'a:1'}|cannot read balsa.members.one",
        "members: [{id: 1, address: 'a:1'}]|balsa.members: cannot read balsa.members[0].id",
        "members: [{'1': 'a:1'}, {'1': 'b:2'}]|has both 1=a:1 and 1=b:2"
      })
  void anAmbiguousValueIsRefused(String yaml, String message) {
    assertThatThrownBy(() -> bind(yaml)).hasStackTraceContaining(message);
  }
}
