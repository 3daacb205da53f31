// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.yaml.snakeyaml.Yaml;

/**
 * Checks the library's alerts and dashboard with promtool. The input series are scraped from this
 * service, so a rule or panel that names a missing metric fails.
 */
@Tag("e2e")
@Timeout(300)
class MonitoringTest {
  private static final Path FILES = Path.of("../integrations/micrometer/monitoring");
  private static final Path ALERTS = FILES.resolve("alerts.yml").toAbsolutePath();
  private static final Path MANUAL = Path.of("../../docs");
  private static final String TARGET = "job=\"jobs\",instance=\"a\"";
  private static final String UP = "up{" + TARGET + "}";

  @TempDir static Path directory;
  private static Map<String, String> healthy;
  private static Map<String, String> withAbsentHost;

  @BeforeAll
  @Timeout(300)
  static void scrapeTheService() throws Exception {
    int port = FreePorts.port();
    try (var service =
        SpringApplication.run(
            JobsApplication.class,
            "--balsa.id=1",
            "--balsa.data-dir=" + directory.resolve("data"),
            "--balsa.members=1=" + FreePorts.address(),
            "--balsa.remote.bind=" + FreePorts.address(),
            "--balsa.wal.segment-bytes=1MB",
            "--balsa.node.request-timeout=60s",
            "--server.port=" + port,
            "--management.endpoints.web.exposure.include=prometheus",
            "--logging.level.root=warn")) {
      Shards<?, ?, ?> shards = service.getBean(Shards.class);
      shards.create(1, Set.of(1L)).get();
      List<String> gauges = gaugesOfTheManual();
      do {
        healthy = scrape(port);
        assertThat(healthy.keySet())
            .containsAll(gauges.stream().map(MonitoringTest::series).toList());
      } while (!gauges.stream().allMatch(gauge -> healthy.get(series(gauge)).equals("0.0")));
      shards.addHost(2, FreePorts.address()).get();
      do {
        withAbsentHost = scrape(port);
      } while (withAbsentHost.get(series("groups_missing_members")).equals("0.0"));
    }
  }

  /** The value of each series, with the labels that Prometheus would add. */
  private static Map<String, String> scrape(int port) throws Exception {
    Thread.sleep(100);
    Map<String, String> values = new TreeMap<>(Map.of(UP, "1"));
    URI endpoint = URI.create("http://127.0.0.1:" + port + "/actuator/prometheus");
    try (InputStream body = endpoint.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      Pattern.compile("(?m)^(balsa_\\w+)(?:\\{(.*)})? (\\S+)$")
          .matcher(new String(body.readAllBytes(), UTF_8))
          .results()
          .forEach(
              line -> {
                String labels = line.group(2) == null ? TARGET : TARGET + "," + line.group(2);
                values.put(line.group(1) + "{" + labels + "}", line.group(3));
              });
    }
    return values;
  }

  private static String series(String name) {
    return "balsa_" + name + "{" + TARGET + "}";
  }

  /** The states that need an operator. */
  private static List<String> gaugesOfTheManual() throws IOException {
    String section =
        Files.readString(MANUAL.resolve("4-operate/monitoring.md")).split("\n## ", -1)[1];
    List<String> gauges =
        Pattern.compile("(?m)^\\|`(\\w+)`\\|")
            .matcher(section)
            .results()
            .map(row -> row.group(1))
            .toList();
    assertThat(gauges).contains("groups_failed", "shards_lost");
    return gauges;
  }

  @SuppressWarnings("unchecked") // YAML has no static types
  private static List<Map<String, Object>> list(Map<String, Object> parent, String key) {
    return (List<Map<String, Object>>) parent.get(key);
  }

  private static List<Map<String, Object>> rules() throws IOException {
    return list(list(new Yaml().load(Files.readString(ALERTS)), "groups").get(0), "rules");
  }

  /** A scrape that repeats for 40 minutes, except for the series that are replaced. */
  private static Map<String, Object> scenario(
      Map<String, String> scrape, Map<String, String> replaced, List<Map<String, Object>> checks) {
    assertThat(scrape.keySet()).containsAll(replaced.keySet());
    List<Map<String, String>> input = new ArrayList<>();
    scrape.forEach(
        (series, value) ->
            input.add(
                Map.of(
                    "series", series, "values", replaced.getOrDefault(series, value + "+0x40"))));
    return Map.of("interval", "1m", "input_series", input, "promql_expr_test", checks);
  }

  /** Exactly these alerts are in that state after 40 minutes. */
  private static List<Map<String, Object>> alerts(String state, String... names) {
    List<Map<String, Object>> samples = new ArrayList<>();
    for (String name : names) {
      samples.add(Map.of("labels", "{alertname=\"" + name + "\"}", "value", 1));
    }
    String query = "count by (alertname) (ALERTS{alertstate=~\"" + state + "\"})";
    return List.of(Map.of("expr", query, "eval_time", "40m", "exp_samples", samples));
  }

  private static void promtool(List<Map<String, Object>> scenarios) throws Exception {
    Path file = Files.createTempFile(directory, "test", ".yml");
    Files.writeString(
        file,
        new Yaml().dump(Map.of("rule_files", List.of(ALERTS.toString()), "tests", scenarios)));
    Process tool;
    try {
      tool =
          new ProcessBuilder("promtool", "test", "rules", file.toString())
              .redirectErrorStream(true)
              .start();
    } catch (IOException e) {
      tool = abort("promtool is not installed: " + e.getMessage());
    }
    String output = new String(tool.getInputStream().readAllBytes(), UTF_8);
    assertThat(tool.waitFor()).as(output).isZero();
  }

  @Test
  void aHealthyHostRaisesNothingAndAnAbsentMemberRaisesItsAlert() throws Exception {
    promtool(
        List.of(
            scenario(healthy, Map.of(), alerts("pending|firing")),
            scenario(withAbsentHost, Map.of(), alerts("firing", "BalsaMemberMissing"))));
  }

  @Test
  void everyStateThatNeedsAnOperatorRaisesOneAlertAndEveryRuleIsRaised() throws Exception {
    Map<String, Map<String, String>> causes = new TreeMap<>();
    List<Map<String, Object>> rules = rules();
    for (String gauge : gaugesOfTheManual()) {
      var own = rules.stream().filter(rule -> rule.get("expr").equals("balsa_" + gauge + " > 0"));
      var rule = own.findFirst().orElseThrow(() -> new AssertionError("no rule for " + gauge));
      causes.put((String) rule.get("alert"), Map.of(series(gauge), "0 1+0x39"));
    }
    causes.put("BalsaHostDown", Map.of(UP, "1 0+0x39"));
    causes.put("BalsaServiceDown", Map.of(series("groups"), "2 stale"));
    causes.put("BalsaCorruptionFound", Map.of(series("corruptions_found_total"), "0 1+0x39"));
    causes.put("BalsaOverloaded", Map.of(series("proposals_shed_total"), "0+9x40"));
    causes.put("BalsaRemoteOverloaded", Map.of(series("remote_overloaded_total"), "0+9x40"));
    causes.put(
        "BalsaRemoteConnectionsRefused",
        Map.of(series("remote_connections_refused_total"), "0+9x40"));
    causes.put("BalsaRemoteClientsEvicted", Map.of(series("remote_evictions_total"), "0+9x40"));
    causes.put("BalsaRemoteRequestsDenied", Map.of(series("remote_denied_total"), "0+9x40"));
    causes.put(
        "BalsaDiskSlow",
        Map.of(
            series("write_seconds_accumulated_total"), "0+2x40",
            series("write_seconds_observations_total"), "0+10x40"));
    assertThat(rules).extracting(rule -> rule.get("alert")).hasSameElementsAs(causes.keySet());

    List<Map<String, Object>> scenarios = new ArrayList<>();
    causes.forEach(
        (alert, cause) -> {
          String state = alert.equals("BalsaFeatureLevelBehind") ? "pending" : "firing";
          scenarios.add(scenario(healthy, cause, alerts(state, alert)));
        });
    promtool(scenarios);
  }

  @Test
  void everyRuleLinksToASectionOfTheManual() throws IOException {
    for (Map<String, Object> rule : rules()) {
      String url = (String) ((Map<?, ?>) rule.get("annotations")).get("runbook_url");
      String[] link = url.replace("{{ $externalLabels.balsa_manual }}", "").split("#", -1);
      Set<String> anchors = new TreeSet<>();
      for (String line : Files.readAllLines(MANUAL.resolve(link[0]))) {
        if (line.startsWith("#")) {
          anchors.add(
              line.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").strip().replace(' ', '-'));
        }
      }
      assertThat(anchors).as(url).contains(link[1]);
    }
  }

  @Test
  void everyQueryOfTheDashboardFindsItsSeries() throws Exception {
    List<Map<String, Object>> checks = new ArrayList<>();
    Map<String, Object> dashboard =
        new Yaml().load(Files.readString(FILES.resolve("dashboard.json")));
    for (Map<String, Object> panel : list(dashboard, "panels")) {
      for (Map<String, Object> target : list(panel, "targets")) {
        String query =
            ((String) target.get("expr"))
                .replace("$job", "jobs")
                .replace("$instance", ".*")
                .replace("$__rate_interval", "5m");
        var one = List.of(Map.of("labels", "{}", "value", 1));
        checks.add(Map.of("expr", "count(" + query + ")", "eval_time", "10m", "exp_samples", one));
      }
    }
    assertThat(checks).hasSizeGreaterThan(40);
    promtool(List.of(scenario(healthy, Map.of(), checks)));
  }
}
