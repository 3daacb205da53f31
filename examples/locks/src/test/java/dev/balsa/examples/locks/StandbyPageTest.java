// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.examples.locks.DeployedLocks.blocks;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the standby site of docs/4-operate/zones-and-regions.md. */
@Tag("e2e")
@EnabledOnOs({OS.LINUX, OS.MAC})
class StandbyPageTest {
  private static final String NO_SPARE = "is in a zone without a voter";

  /**
   * The standby receives the lock "copied". Voter 3 then stays down for longer than replace-after.
   * The lock "missed" is granted while the standby is down.
   */
  private static final String BEFORE_THE_LOSS =
      """
      java ProbeClient 127.0.0.1:7201 copied
      stop_member 3
      sleep 6
      for try in $(seq 20); do
        report=$(tool -e 127.0.0.1:7201 --cacert members-ca.crt --cert ops.crt --key ops.key \\
          status 2>&1) || true
        [[ $report != *'learner 4 is in a zone'* ]] || break
      done
      echo "$report"
      start_member 3 --zone=a
      for id in 4 5 6; do stop_member $id; done
      java ProbeClient 127.0.0.1:7201 missed
      await_ready 3
      """;

  private static final String STANDBY_RETURNS =
      """
      for id in 4 5 6; do start_member $id --zone=b; done
      for id in 4 5 6; do
        until curl -s -o /dev/null 127.0.0.1:740$id/livez
        do kill -0 ${pid[$id]}; sleep 1; done
      done
      sleep 6
      """;

  @TempDir Path directory;
  private final List<BalsaServer<Locks.Command, Long, Locks>> servers = new ArrayList<>();

  @Test
  void theStandbyTakesOverWithTheWritesThatItHasReceived() throws Exception {
    String takeover = blocks(section("### Take over", "### With replace-after"), "sh");
    int afterTheLoss = takeover.indexOf('\n') + 1;
    String output =
        new DeployedLocks(directory)
            .deployAndRun(
                "echo balsa.replace-after=3s >>locks.properties\n"
                    + blocks(section("### Set up the standby", "### Take over"), "sh")
                    + BEFORE_THE_LOSS
                    + takeover.substring(0, afterTheLoss)
                    + STANDBY_RETURNS
                    + takeover.substring(afterTheLoss)
                    + "java ProbeClient 127.0.0.1:7205 copied missed\n");

    assertThat(section("### With replace-after", "## Two sites")).contains(NO_SPARE);
    assertThat(output)
        .containsSubsequence(
            "does not survive the loss of zone a",
            "copied was free",
            "learner 4 " + NO_SPARE,
            "missed was free",
            "recovered group 1 from host",
            "healthy: 3 of 3 hosts answer",
            "copied was held",
            "missed was free");
    assertThat(Pattern.compile(", token (\\d+)").matcher(output).results())
        .map(token -> Long.parseLong(token.group(1)))
        .hasSize(4)
        .doesNotHaveDuplicates()
        .isSorted();
  }

  @Test
  void withoutZonesAStandbyLearnerGetsTheVoteOfADeadVoter() throws Exception {
    String seed = FreePorts.address();
    String members = "1=%s,2=%s,3=%s".formatted(seed, FreePorts.address(), FreePorts.address());
    for (int id = 1; id <= 3; id++) {
      start(id, "--members=" + members);
    }
    awaitSettled(node(1), node(2), node(3));
    String address = FreePorts.address();
    start(4, "--join=" + seed, "--peer.bind=" + address);
    node((int) node(1).status().leader())
        .changeMembership(MembershipChange.none().addLearner(Member.of(4, address)))
        .get();

    servers.get(2).close();

    awaitAsserted(
        () -> {
          var membership = node(1).status().membership();
          assertThat(membership.voters().toArray()).containsExactly(1, 2, 4);
          assertThat(membership.learners().toArray()).containsExactly(3);
        });
  }

  private static String section(String heading, String next) throws IOException {
    String page = DeployedLocks.page("zones-and-regions.md");
    return page.substring(page.indexOf(heading), page.indexOf(next));
  }

  private void start(int id, String... more) throws Exception {
    List<String> settings = new ArrayList<>(List.of(more));
    settings.add("--id=" + id);
    settings.add("--data-dir=" + directory.resolve("member-" + id));
    settings.add("--replace-after=3s");
    settings.add("--wal.segment-bytes=1MB");
    servers.add(BalsaServer.of(new Locks()).start(settings.toArray(String[]::new)));
  }

  private RaftNode<?> node(int id) {
    return servers.get(id - 1).group().node();
  }

  @AfterEach
  void stop() {
    servers.forEach(BalsaServer::close);
  }
}
