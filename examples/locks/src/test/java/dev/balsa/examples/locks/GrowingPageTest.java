// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.examples.locks.DeployedLocks.blocks;
import static dev.balsa.examples.locks.DeployedLocks.isInstalled;
import static dev.balsa.examples.locks.DeployedLocks.page;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shell blocks of docs/4-operate/growing.md, after those that deploy the service. */
@Tag("slow")
@Timeout(1200)
@EnabledOnOs({OS.LINUX, OS.MAC})
class GrowingPageTest {
  @TempDir Path directory;

  @Test
  @Tag("extended")
  void theLockServiceGrowsToSixShardsAndSurvivesAZone() throws Exception {
    String output =
        new DeployedLocks(directory)
            .deployAndRun(
                "java TlsClient 127.0.0.1:7201\n"
                    + blocks(page("growing.md"), "sh")
                    + "admin status\n");
    List<String> holders =
        Pattern.compile("(?m)^token \\d+, holder (\\d+)$")
            .matcher(output)
            .results()
            .map(line -> line.group(1))
            .toList();
    assertThat(holders).as(output).hasSize(3).containsOnly(holders.get(0));
    assertThat(output.substring(output.lastIndexOf("healthy: ")))
        .contains("5 of 5 hosts answer", "7 groups", "survives the loss of any one zone");
    assertThat(directory.resolve("backups/locks.prom"))
        .content()
        .startsWith("locks_backup_timestamp_seconds 1");
  }

  @Test
  void theRuleFiresForAnOldOrMissingBackup() throws Exception {
    assumeTrue(isInstalled("promtool"), "needs promtool");
    Files.writeString(directory.resolve("rules.yml"), blocks(page("growing.md"), "yaml"));
    Files.writeString(
        directory.resolve("test.yml"),
        """
        rule_files: [rules.yml]
        tests:
          - interval: 1m
            input_series: [{series: locks_backup_timestamp_seconds, values: 0x240}]
            promql_expr_test:
              - {eval_time: 2h, expr: 'count(ALERTS)', exp_samples: []}
              - {eval_time: 4h, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
          - interval: 1m
            promql_expr_test:
              - {eval_time: 20m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
        """);
    assertThat(new DeployedLocks(directory).run("promtool", "test", "rules", "test.yml"))
        .contains("SUCCESS");
  }
}
