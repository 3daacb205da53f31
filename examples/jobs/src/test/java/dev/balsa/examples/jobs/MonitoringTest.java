// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static dev.balsa.raft.waiting.Waits.awaitValue;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.balsa.raft.diagnosis.status.ProblemKind;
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
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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
@Tag("extended")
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
      shards.read(1, machine -> true).get(); // for the series of one type
      System.gc(); // and of a pause
      List<String> gauges = gaugesOfTheManual();
      healthy =
          awaitValue(
              () -> scrape(port),
              values -> {
                assertThat(values.keySet())
                    .containsAll(gauges.stream().map(MonitoringTest::series).toList());
                // These series are registered in the background and one by one, so a scrape may
                // lack any of them.
                return has(values, "balsa_type_runs_total{", "query")
                    && has(values, "balsa_type_seconds_total{", "query")
                    && has(values, "jvm_gc_pause_seconds_max{", TARGET)
                    && gauges.stream().allMatch(gauge -> values.get(series(gauge)).equals("0.0"));
              });
      // Only a service with one group has a schedule; BackupScheduleTest checks these names.
      healthy.put(series("backup_rewindable"), "1");
      healthy.put(series("backup_timestamp_seconds"), "1900000000");
      shards.addHost(2, FreePorts.address()).get();
      withAbsentHost =
          awaitValue(
              () -> scrape(port),
              values -> !values.get(series("groups_missing_members")).equals("0.0"));
    }
  }

  /** The value of each series, with the labels that Prometheus would add. */
  private static Map<String, String> scrape(int port) throws Exception {

    Map<String, String> values = new TreeMap<>(Map.of(UP, "1"));
    URI endpoint = URI.create("http://127.0.0.1:" + port + "/actuator/prometheus");
    try (InputStream body = endpoint.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      Pattern.compile("(?m)^(balsa_\\w+|jvm_gc_pause_\\w+)(?:\\{(.*)})? (\\S+)$")
          .matcher(new String(body.readAllBytes(), UTF_8))
          .results()
          .forEach(
              line -> {
                String labels = line.group(2) == null ? TARGET : TARGET + "," + line.group(2);
                values.put(line.group(1) + "{" + labels + "}", line.group(3));
              });
    }
    // The heap is this test's, with its garbage.
    values.replace(series("heap_live_percent"), "10");
    return values;
  }

  private static boolean has(Map<String, String> values, String prefix, String label) {
    return values.keySet().stream()
        .anyMatch(name -> name.startsWith(prefix) && name.contains(label));
  }

  private static String series(String name) {
    return "balsa_" + name + "{" + TARGET + "}";
  }

  /** The states that need an operator. */
  private static List<String> gaugesOfTheManual() throws IOException {
    String section =
        Files.readString(MANUAL.resolve("5-reference/metrics.md")).split("\n## ", -1)[1];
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
    return list(list(new Yaml().load(Files.readString(ALERTS)), "groups").get(0), "rules").stream()
        .filter(rule -> rule.containsKey("alert"))
        .toList();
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
    return List.of(alertsAt("40m", state, names));
  }

  private static Map<String, Object> alertsAt(String time, String state, String... names) {
    List<Map<String, Object>> samples = new ArrayList<>();
    for (String name : names) {
      samples.add(Map.of("labels", "{alertname=\"" + name + "\"}", "value", 1));
    }
    String query = "group by (alertname) (ALERTS{alertstate=~\"" + state + "\"})";
    return Map.of("expr", query, "eval_time", time, "exp_samples", samples);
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
      Pattern raised = Pattern.compile("balsa_" + gauge + "\\)? > 0");
      var own = rules.stream().filter(rule -> raised.matcher((String) rule.get("expr")).find());
      var rule = own.findFirst().orElseThrow(() -> new AssertionError("no rule for " + gauge));
      causes.put((String) rule.get("alert"), Map.of(series(gauge), "0 1+0x39"));
    }
    causes.put("BalsaBackupBeyondLog", Map.of(series("backup_rewindable"), "1 0+0x39"));
    causes.put("BalsaHostDown", Map.of(UP, "1 0+0x39"));
    causes.put("BalsaHostRestarting", Map.of(UP, "1x30 0 1 0 1 0 1x4"));
    causes.put("BalsaServiceDown", Map.of(series("groups"), "2 stale"));
    causes.put("BalsaCorruptionFound", Map.of(series("corruptions_found_total"), "0 1+0x39"));
    causes.put("BalsaStatesMayDiffer", Map.of(series("state_check_warnings_total"), "0 1+0x39"));
    causes.put(
        "BalsaLeaderCallbackFailing", Map.of(series("leader_callback_failures_total"), "0+1x40"));
    causes.put("BalsaCallsOverloaded", Map.of(series("calls_overloaded_total"), "0+9x40"));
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
    causes.put(
        "BalsaReplicatedTimeAhead", Map.of(series("replicated_time_lead_seconds"), "0 60x39"));
    causes.put(
        "BalsaDiskSpaceLow",
        Map.of(series("disk_free_bytes"), "900 100x39", series("disk_needed_bytes"), "200x40"));
    causes.put("BalsaHeapFilling", Map.of(series("heap_live_percent"), "10 80x39"));
    causes.put(
        "BalsaCallsFailing",
        Map.of(series("calls_failed_total"), "0+9x40", series("calls_failing"), "0 1x39"));
    causes.put(
        "BalsaQueriesFailing",
        Map.of(series("queries_served_total"), "0 1x39", series("queries_throwing"), "0 1x39"));
    causes.put(
        "BalsaClientsLockedOut",
        Map.of(
            series("remote_served_total"),
            "0 1x39",
            series("remote_clients_locked_out"),
            "0 1x39"));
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
  void aHaltedGroupAndARemovedReplicaRaiseOnlyTheirOwnAlerts() throws Exception {
    String one = "1x40";
    promtool(
        List.of(
            scenario(
                healthy,
                Map.of(series("groups_failed"), one, series("groups_halted"), one),
                alerts("firing", "BalsaGroupHalted")),
            scenario(
                healthy,
                Map.of(series("groups_without_leader"), one, series("groups_removed"), one),
                alerts("firing", "BalsaReplicaRemoved"))));
  }

  /** Each line is an instance, a metric and its values, one a minute. */
  private static Map<String, Object> story(List<String> lines, List<Map<String, Object>> checks) {
    List<Map<String, String>> input = new ArrayList<>();
    for (String line : lines) {
      String[] words = line.split(" ", 3);
      String series = words[1] + "{job=\"jobs\",instance=\"" + words[0] + "\"}";
      input.add(Map.of("series", series, "values", words[2]));
    }
    return Map.of("interval", "1m", "input_series", input, "promql_expr_test", checks);
  }

  private static Map<String, Object> firing(String time, String... names) {
    return alertsAt(time, "firing", names);
  }

  private static List<Map<String, Object>> panels() throws IOException {
    return list(new Yaml().load(Files.readString(FILES.resolve("dashboard.json"))), "panels");
  }

  private static String query(Map<String, Object> target) {
    return ((String) target.get("expr"))
        .replace("$job", "jobs")
        .replace("$instance", ".*")
        .replace("$__rate_interval", "5m");
  }

  private static Map<String, Object> tile(String time, String legend, int value)
      throws IOException {
    var target =
        panels().stream()
            .flatMap(panel -> list(panel, "targets").stream())
            .filter(each -> each.get("legendFormat").equals(legend))
            .findFirst()
            .orElseThrow();
    var sample = List.of(Map.of("labels", "{}", "value", value));
    return Map.of("expr", query(target), "eval_time", time, "exp_samples", sample);
  }

  @Test
  void deadHostsStayVisibleAndNoTileKeepsItsLastValue() throws Exception {
    List<Map<String, Object>> gone = new ArrayList<>();
    for (Map<String, Object> panel : panels()) {
      if (panel.get("type").equals("stat")) {
        assertThat(list(panel, "targets"))
            .allMatch(target -> Objects.equals(target.get("instant"), true));
        // Grafana shows "no data" in the color of the first step.
        assertThat(panel.get("fieldConfig").toString()).contains("steps=[{color=red, value=null}");
      }
    }
    gone.add(firing("3h", "BalsaServiceDown"));
    gone.add(tile("3h", "hosts down", 1));
    gone.add(tile("3h", "hosts reporting", 0));
    promtool(
        List.of(
            story(List.of("a up 1x4 stale", "a balsa_groups 1x4 stale"), gone),
            story(
                List.of("a up 1x4 0x1600", "b up 1x4 0x1600", "a balsa_groups 1x4 stale"),
                List.of(
                    firing("26h", "BalsaServiceDown", "BalsaHostDown"),
                    tile("26h", "hosts down", 2))),
            // Another program's target is not a host.
            story(List.of("a up 0x20"), List.of(firing("20m")))));
  }

  @Test
  void aHostThatChangesItsAddressIsDownUntilItAnswersThere() throws Exception {
    promtool(
        List.of(
            story(
                List.of(
                    "a up 1x200",
                    "a balsa_groups 1x200",
                    "a balsa_transport_peers 1x200",
                    "old up 1x4 stale",
                    "old balsa_groups 1x4 stale",
                    "new up _x10 0x170 1x19",
                    "new balsa_groups _x181 1x19"),
                List.of(
                    tile("3m", "hosts down", 0),
                    tile("7m", "hosts down", 1),
                    firing("3h", "BalsaHostDown"),
                    tile("3h", "hosts down", 1),
                    firing("182m"),
                    tile("182m", "hosts down", 0),
                    tile("182m", "hosts reporting", 2))),
            // The leader that reports it changes, or gets a new address, within the alert's delay.
            story(
                List.of(
                    "a balsa_groups_missing_members 1x3 stale",
                    "b balsa_groups_missing_members _x4 1x3",
                    "a balsa_shards_with_problems 1x20 stale",
                    "b balsa_shards_with_problems _x21 1x20"),
                List.of(firing("6m", "BalsaMemberMissing"), firing("35m", "BalsaShardBlocked")))));
  }

  @Test
  void aMemberThatRunsButDoesNotReplicateRaisesAnAlert() throws Exception {
    promtool(
        List.of(
            // It is scraped, but its loop is blocked, or it cannot dial out.
            story(
                List.of(
                    "b up 1x20", "b balsa_groups 1x20", "a balsa_groups_missing_members 0 1x19"),
                List.of(firing("4m"), firing("7m", "BalsaMemberMissing"))),
            // It gets no large packets, and answers on each new connection.
            story(
                List.of(
                    "a balsa_groups_missing_members 0 1 0 1 1 0 1 0 1 1 0 1 0",
                    "a balsa_groups_lagging_members 0 1x11"),
                List.of(firing("9m"), firing("12m", "BalsaMemberLagging")))));
  }

  @Test
  void aShortGapBetweenBackupAndLogRaisesItsAlertButAFirstStartDoesNot() throws Exception {
    promtool(
        List.of(
            story(
                List.of(
                    "a balsa_backup_rewindable 0x9 1x49 0x1 1x60",
                    "a balsa_backup_timestamp_seconds 0x9 1900000000x112"),
                List.of(
                    firing("5m"),
                    firing("20m"),
                    firing("61m", "BalsaBackupBeyondLog"),
                    firing("80m", "BalsaBackupBeyondLog"),
                    firing("100m")))));
  }

  @Test
  void aReplayRaisesNoAlertWhileItAdvancesAndOneSlowClockRaisesNone() throws Exception {
    assertThat(healthy).containsKey(series("groups_replaying"));
    String lead = " balsa_replicated_time_lead_seconds ";
    promtool(
        List.of(
            story(
                List.of("a balsa_groups_apply_stalled 1x20", "a balsa_groups_replaying 1x9 0x10"),
                List.of(firing("9m"), firing("12m", "BalsaApplyStalled"))),
            story(
                List.of("a" + lead + "28800x20", "b" + lead + "59x9 60x10", "c" + lead + "0x20"),
                List.of(firing("9m"), firing("16m", "BalsaReplicatedTimeAhead")))));
  }

  @Test
  void corruptionThatIsFoundAtAStartRaisesItsAlertForAnHour() throws Exception {
    String found = "BalsaCorruptionFound";
    promtool(
        List.of(
            story(
                List.of("new balsa_corruptions_found_total _x10 1x100"),
                List.of(firing("12m", found), firing("80m"))),
            story(
                List.of(
                    "a balsa_corruptions_found_total 1x200", "a balsa_turns_total 9+9x100 1+9x99"),
                List.of(firing("90m"), firing("105m", found), firing("170m")))));
  }

  /** Scraped and evaluated as {@link #story}, but the values are 15 s apart. */
  private static Map<String, Object> fastStory(List<Map<String, Object>> checks, String... lines) {
    Map<String, Object> story = new TreeMap<>(story(List.of(lines), checks));
    story.put("interval", "15s");
    return story;
  }

  @Test
  void callsPageOnlyIfMostOfTheClustersFailForAMinute() throws Exception {
    String served = "a balsa_calls_served_total 0+1000x8 8000x20";
    String rejected = "a balsa_calls_rejected_total 0x28";
    String failed = "a balsa_calls_failed_total 0x8 5+5x19";
    String lasting = "a balsa_calls_failing 0x12 1x15";
    List<Map<String, Object>> quiet = List.of(firing("3m"), firing("4m"), firing("6m"));
    promtool(
        List.of(
            fastStory(
                List.of(firing("3m"), firing("4m", "BalsaCallsFailing")),
                served,
                rejected,
                failed,
                lasting),
            // Other hosts serve, or reject.
            fastStory(
                quiet, served, rejected, failed, lasting, "b balsa_calls_served_total 0+9x28"),
            fastStory(quiet, served, "a balsa_calls_rejected_total 0+9x28", failed, lasting),
            // Too few calls.
            fastStory(quiet, served, rejected, "a balsa_calls_failed_total 0+1x28", lasting),
            // A leader's kill, with a burst of calls in an otherwise idle service.
            fastStory(
                quiet,
                "a balsa_calls_served_total 0x10 100x17",
                rejected,
                "a balsa_calls_failed_total 0x10 900x17",
                "a balsa_calls_failing 0x28")));
  }

  @Test
  void overloadWarnsOnlyIfMostCallsAndAtLeastTenAreRefusedForTwoMinutes() throws Exception {
    String served = "a balsa_calls_served_total 0+14x28";
    String rejected = "a balsa_calls_rejected_total 0x28";
    String failed = "a balsa_calls_failed_total 0x28";
    String refused = "a balsa_calls_overloaded_total 0x8 86+86x19";
    List<Map<String, Object>> quiet = List.of(firing("4m"), firing("5m"), firing("7m"));
    promtool(
        List.of(
            fastStory(
                List.of(firing("4m"), firing("5m", "BalsaCallsOverloaded")),
                served,
                rejected,
                failed,
                refused),
            // Other hosts serve most calls.
            fastStory(
                quiet, served, rejected, failed, refused, "b balsa_calls_served_total 0+99x28"),
            // Too few calls.
            fastStory(
                quiet,
                "a balsa_calls_served_total 0x28",
                rejected,
                failed,
                "a balsa_calls_overloaded_total 0+1x28"),
            // One burst.
            fastStory(
                quiet, served, rejected, failed, "a balsa_calls_overloaded_total 0x9 9000x18")));
  }

  @Test
  void exceptionsAndExpiredClientsPageOnlyIfNoneSucceedsWhereSomeDid() throws Exception {
    List<Map<String, Object>> stories = new ArrayList<>();
    for (List<String> rule :
        List.of(
            List.of("BalsaQueriesFailing", "queries_throwing", "queries_served_total"),
            List.of("BalsaClientsLockedOut", "remote_clients_locked_out", "remote_served_total"))) {
      String failing = "a balsa_" + rule.get(1) + " 0x12 1x15";
      String served = " balsa_" + rule.get(2);
      List<Map<String, Object>> quiet = List.of(firing("6m"));
      // The deploy restarts the host, so its counter begins again.
      String deployed = "a" + served + " 0+9x8 0x19";
      stories.add(fastStory(List.of(firing("3m"), firing("4m", rule.get(0))), failing, deployed));
      stories.add(fastStory(quiet, failing, deployed, "b" + served + " 0+1x28"));
      stories.add(fastStory(quiet, failing, "a" + served + " 0x28"));
      stories.add(fastStory(quiet, "a balsa_" + rule.get(1) + " 0x28", deployed));
    }
    promtool(stories);
  }

  @Test
  void anAlertForAProblemHasItsNameAndNoAdviceOfItsOwn() throws IOException {
    List<String> names = Stream.of(ProblemKind.values()).map(ProblemKind::toString).toList();
    for (Map<String, Object> rule : rules()) {
      String problem = (String) ((Map<?, ?>) rule.get("labels")).get("problem");
      Map<?, ?> annotations = (Map<?, ?>) rule.get("annotations");
      String url = (String) annotations.get("runbook_url");
      if (problem == null) {
        assertThat(url).contains("4-operate/monitoring.md#");
      } else {
        assertThat(names).contains(problem);
        assertThat(url).endsWith("4-operate/runbook.md#" + problem);
        assertThat(annotations.get("description"))
            .isEqualTo("Run balsa-admin status, and do what it says.");
      }
    }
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
    for (Map<String, Object> panel : panels()) {
      for (Map<String, Object> target : list(panel, "targets")) {
        String query = query(target);
        var one = List.of(Map.of("labels", "{}", "value", 1));
        // A query by type gives a series for each, and the service may have run others.
        query = query.contains("by (kind, type)") ? "sum(" + query + ")" : query;
        checks.add(Map.of("expr", "count(" + query + ")", "eval_time", "10m", "exp_samples", one));
      }
    }
    assertThat(checks).hasSizeGreaterThan(40);
    promtool(List.of(scenario(healthy, Map.of(), checks)));
  }
}
