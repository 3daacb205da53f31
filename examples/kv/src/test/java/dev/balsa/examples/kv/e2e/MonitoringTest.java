// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What members tell Prometheus, and that alerts and dashboard ask for nothing else. */
@Tag("e2e")
@Timeout(300)
@ExtendWith(SharedCluster.class)
class MonitoringTest {
  private static final Path MONITORING = Project.root().resolve("examples/kv/monitoring");
  private static final Pattern METRIC = Pattern.compile("\\b(?:etcd|grpc|process|jvm)_[a-z_]+\\b");

  /** What stands behind a name in what a counter or histogram tells. */
  private static final Pattern SUFFIX = Pattern.compile("_(bucket|sum|count)$");

  private static Cluster cluster;

  @BeforeAll
  static void useCluster(Cluster shared) {
    Shell.require("promtool", "prometheus (unpacked: installing it starts a service)");
    cluster = shared;
  }

  private static HttpResponse<String> get(MemberProcess member, String path) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create(member.clientUrl() + path)).build(),
            HttpResponse.BodyHandlers.ofString());
  }

  static String metrics(MemberProcess member) throws Exception {
    HttpResponse<String> reply = get(member, "/metrics");
    assertThat(reply.statusCode()).isEqualTo(200);
    assertThat(reply.headers().firstValue("content-type"))
        .contains("text/plain; version=0.0.4; charset=utf-8");
    return reply.body();
  }

  /** What this member says of it now. */
  static double value(MemberProcess member, String series) {
    try {
      return value(metrics(member), series);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  static double value(String metrics, String series) {
    return metrics
        .lines()
        .filter(line -> line.startsWith(series + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length() + 1)))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no " + series + " in\n" + metrics));
  }

  @Test
  void membersTellHowTheyDo() throws Exception {
    MemberProcess leader = cluster.awaitLeader();
    for (int i = 0; i < 20; i++) {
      cluster.client(leader).put("monitored", "" + i);
    }
    String told = metrics(leader);
    assertThat(value(told, "etcd_server_is_leader")).isEqualTo(1);
    assertThat(value(told, "etcd_server_has_leader")).isEqualTo(1);
    assertThat(value(told, "etcd_server_leader_changes_seen_total")).isPositive();
    assertThat(value(told, "etcd_server_proposals_committed_total")).isGreaterThanOrEqualTo(20);
    assertThat(value(told, "etcd_disk_wal_fsync_duration_seconds_count")).isPositive();
    assertThat(value(told, "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"}"))
        .isEqualTo(value(told, "etcd_disk_wal_fsync_duration_seconds_count"));
    assertThat(value(told, "etcd_debugging_mvcc_keys_total")).isPositive();
    String put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";
    assertThat(value(told, "grpc_server_started_total{" + put)).isGreaterThanOrEqualTo(20);
    assertThat(value(told, "grpc_server_handled_total{grpc_code=\"OK\"," + put))
        .isGreaterThanOrEqualTo(20);
    MemberProcess other = cluster.othersThan(leader).get(0);
    assertThat(value(metrics(other), "etcd_server_is_leader")).isZero();
    Shell.Output checked = Shell.feed(Path.of(""), told, "promtool", "check", "metrics");
    // 3 is for remarks on style: etcd's names are as they are.
    assertThat(checked.exit()).as("%s", checked).isIn(0, 3);
  }

  @Test
  @Tag("S20")
  void whatClientsKeepIsInNoLogAndNoMetric() throws Exception {
    for (MemberProcess member : cluster.members()) {
      Shell.etcdctl(member.endpoint(), "put", "a-secret-key", "a-secret-value").succeeds();
      // Refused, with what is wrong about it.
      Shell.etcdctl(member.endpoint(), "put", "a-secret-key", "a-secret-value", "--lease=1")
          .fails(1);
    }
    for (MemberProcess member : cluster.members()) {
      assertThat(member.log() + metrics(member)).doesNotContain("a-secret-");
    }
  }

  @Test
  void logSettingsApplySoLinesHaveTimestamps() {
    assertThat(cluster.member(1).log())
        .containsPattern("(?m)^\\d{4}-\\d\\d-\\d\\dT\\S+ INFO KvMember - memory budget");
  }

  @Test
  void alertsFireWhenTheyShould() {
    String directory = MONITORING.toString();
    Shell.run("promtool", "check", "rules", directory + "/alerts.yml").succeeds();
    Shell.run("promtool", "test", "rules", directory + "/alerts-test.yml").succeeds();
  }

  @Test
  void dashboardAndAlertsAskForWhatThereIs(@TempDir Path scratch) throws Exception {
    // Calls of each kind that is asked for.
    cluster.client(1).put("monitored", "once more");
    Set<String> told =
        METRIC
            .matcher(metrics(cluster.member(1)))
            .results()
            .map(found -> SUFFIX.matcher(found.group()).replaceAll(""))
            .collect(Collectors.toCollection(TreeSet::new));
    List<String> queries = queries();
    assertThat(queries).hasSizeGreaterThan(20);
    Set<String> wanted =
        METRIC
            .matcher(
                String.join("\n", queries) + Files.readString(MONITORING.resolve("alerts.yml")))
            .results()
            .map(found -> SUFFIX.matcher(found.group()).replaceAll(""))
            .filter(
                name ->
                    !Set.of("grpc_method", "grpc_code", "grpc_service", "grpc_type").contains(name))
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(told).containsAll(wanted);

    // Whatever Prometheus takes for a rule it takes for a query.
    StringBuilder rules = new StringBuilder("groups:\n  - name: dashboard\n    rules:\n");
    for (int i = 0; i < queries.size(); i++) {
      String query = queries.get(i).replace("$__rate_interval", "5m").replace("$job", "balsa-kv");
      rules.append("      - record: query:").append(i).append("\n        expr: |-\n          ");
      rules.append(query).append('\n');
    }
    Path file = scratch.resolve("queries.yml");
    Files.writeString(file, rules);
    Shell.run("promtool", "check", "rules", file.toString()).succeeds();
  }

  @Test
  void theMembersPanelFallsToZeroWhenAllAreGone(@TempDir Path scratch) throws Exception {
    StringBuilder test = new StringBuilder("tests:\n  - interval: 1m\n    promql_expr_test:\n");
    for (String query : queries().subList(0, 3)) {
      test.append("      - {expr: '%s', exp_samples: [{labels: '{}', value: 0}]}".formatted(query))
          .append('\n');
    }
    Path file = Files.writeString(scratch.resolve("test.yml"), test);
    Shell.run("promtool", "test", "rules", file.toString()).succeeds();
  }

  private static List<String> queries() throws IOException {
    Matcher query =
        Pattern.compile("\"expr\": \"((?:[^\"\\\\]|\\\\.)*)\"")
            .matcher(Files.readString(MONITORING.resolve("dashboard.json")));
    List<String> queries = new ArrayList<>();
    while (query.find()) {
      queries.add(query.group(1).replace("\\\"", "\""));
    }
    return queries;
  }

  @Test
  void healthIsForThoseWhoAskInTheirWay() throws Exception {
    assertThat(get(cluster.member(1), "/health").body())
        .isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
    Shell.etcdctl(cluster.member(1).endpoint(), "alarm", "list").succeeds();
    assertThat(get(cluster.member(1), "/health?exclude=NOSPACE&serializable=true").statusCode())
        .isEqualTo(200);
  }
}
