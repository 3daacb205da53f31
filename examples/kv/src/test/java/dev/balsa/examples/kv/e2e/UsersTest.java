// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.probe.Probe;
import dev.balsa.raft.node.RaftHost;
import io.etcd.jetcd.ByteSequence;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/** A cluster that asks users who they are, and stock clients that say it. */
@Tag("e2e")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class UsersTest {
  private static final String ROOT = "--user=root:secret";
  private static final String ALICE = "--user=alice:a";

  private static Cluster cluster;

  @BeforeAll
  static void start() {
    Shell.require("etcdctl", "etcd-client");
    // Each etcdctl command logs in, and the default cost is 64 times as high.
    cluster = Cluster.start("accounts", 3, Cluster.program(), List.of("--bcrypt-cost=4"));
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  private static Shell.Output etcdctl(int member, String... words) {
    return Shell.etcdctl(cluster.member(member).endpoint(), words);
  }

  /** As anybody who is asked for a name. */
  private static void awaitServing(MemberProcess member) {
    await(
        member.name() + " serves",
        () -> Shell.etcdctl(member.endpoint(), ROOT, "get", "x").exit() == 0);
  }

  @Test
  @Order(1)
  void etcdctlMakesUsersAndRoles() {
    for (List<String> words :
        List.of(
            List.of("user", "add", "root:secret"),
            List.of("user", "add", "alice:a"),
            List.of("role", "add", "apples"),
            List.of("role", "grant-permission", "--prefix=true", "apples", "readwrite", "apple/"),
            List.of("user", "grant-role", "alice", "apples"),
            List.of("auth", "enable"))) {
      etcdctl(1, words.toArray(String[]::new)).succeeds();
    }
    assertThat(etcdctl(2, ROOT, "user", "list").succeeds().out()).isEqualTo("alice\nroot\n");
    assertThat(etcdctl(3, ALICE, "role", "get", "apples").succeeds().out())
        .contains("[apple/, apple0) (prefix apple/)");
  }

  @Test
  @Order(2)
  @Tag("S21")
  void eachMayDoWhatIsHis() {
    for (int member = 1; member <= 3; member++) {
      etcdctl(member, ALICE, "put", "apple/" + member, "red").succeeds();
      assertThat(etcdctl(member, ALICE, "put", "pear", "green").fails(1).err())
          .contains("etcdserver: permission denied");
      assertThat(etcdctl(member, "get", "apple/1").fails(1).err())
          .contains("etcdserver: user name is empty");
      assertThat(etcdctl(member, "--user=alice:b", "get", "apple/1").fails(2).err())
          .contains("etcdserver: authentication failed, invalid user ID or password");
      assertThat(etcdctl(member, ALICE, "member", "remove", "1").fails(1).err())
          .contains("etcdserver: permission denied");
      // Of the three at least two have the leader do it.
      String added =
          etcdctl(member, ROOT, "member", "add", "x", "--learner", "--peer-urls=http://127.0.0.9:1")
              .succeeds()
              .out();
      etcdctl(member, ROOT, "member", "remove", added.trim().split("\\s+")[1]).succeeds();
    }
    etcdctl(1, ALICE, "lock", "apple/lock", "true").succeeds();
  }

  /** The script for local clusters waits for its members without a user. */
  @Test
  @Order(2)
  void whoeverAsksLearnsThatAMemberServes() {
    probe("await", "--seconds", "60", "1=" + cluster.member(1).endpoint()).succeeds();
  }

  private static Shell.Output probe(String... words) {
    List<String> line =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Probe.class.getName()));
    line.addAll(List.of(words));
    return Shell.run(line.toArray(String[]::new));
  }

  /** As the script for local clusters finds it, without a user. */
  private static MemberProcess awaitLeader() {
    String[] words = {
      "status",
      "1=" + cluster.member(1).endpoint(),
      "2=" + cluster.member(2).endpoint(),
      "3=" + cluster.member(3).endpoint()
    };
    return awaitNonNull(
        "a leader",
        () -> {
          Matcher leader =
              Pattern.compile("([1-3]) leader [1-9][0-9]* [1-9]")
                  .matcher(probe(words).succeeds().out());
          return leader.find() ? cluster.member(Integer.parseInt(leader.group(1))) : null;
        });
  }

  /** The token that one member has given is good at the others, and after a restart. */
  @Test
  @Order(3)
  void theJavaClientGoesOnThroughTheDeathOfTheLeader() throws Exception {
    try (io.etcd.jetcd.Client client =
        io.etcd.jetcd.Client.builder()
            .endpoints(
                cluster.members().stream().map(MemberProcess::clientUrl).toArray(String[]::new))
            .user(ByteSequence.from("alice", UTF_8))
            .password(ByteSequence.from("a", UTF_8))
            .build()) {
      ByteSequence key = ByteSequence.from("apple/1", UTF_8);
      client
          .getKVClient()
          .put(key, ByteSequence.from("1", UTF_8))
          .get(DEADLINE_SECONDS, TimeUnit.SECONDS);
      MemberProcess leader = awaitLeader();
      leader.kill();
      client
          .getKVClient()
          .put(key, ByteSequence.from("2", UTF_8))
          .get(DEADLINE_SECONDS, TimeUnit.SECONDS);
      cluster.start(leader);
      awaitServing(leader);
      assertThat(
              Shell.etcdctl(leader.endpoint(), ALICE, "get", "apple/1", "--print-value-only")
                  .succeeds()
                  .text())
          .isEqualTo("2");
    }
  }

  @Test
  @Order(4)
  void aMemberIsReplacedByAnAdministrator() {
    MemberProcess lost = cluster.member(2);
    lost.kill();
    Cluster.deleteTree(lost.dataDirectory());
    String[] rejoin = {
      "rejoin",
      "--name=" + lost.name(),
      "--data-dir=" + lost.dataDirectory(),
      "--endpoints=" + cluster.member(1).endpoint(),
      ALICE
    };
    assertThat(Cluster.command(rejoin).fails(1).err()).contains("permission denied");
    assertThat(Cluster.command(Arrays.copyOf(rejoin, 4)).fails(1).err())
        .contains("authentication is enabled; give --user");
    rejoin[4] = "--user=root:wrong";
    assertThat(Cluster.command(rejoin).fails(1).err())
        .contains("cannot log in as root, nothing was changed");
    rejoin[4] = ROOT;
    Cluster.command(rejoin).succeeds();
    cluster.start(lost);
    awaitServing(lost);
    assertThat(etcdctl(2, ROOT, "get", "apple/3", "--print-value-only").succeeds().text())
        .isEqualTo("red");
  }

  @Test
  @Order(4)
  void theFeatureLevelIsRaisedByAnAdministratorOnly() {
    String endpoint = "--endpoints=" + cluster.member(1).endpoint();
    assertThat(Cluster.command("feature-level", "raise", endpoint, ROOT).succeeds().text())
        .isEqualTo(
            "feature level %1$s (supported: %1$s)".formatted(RaftHost.supportedFeatureLevel()));
    assertThat(Cluster.command("feature-level", "raise", endpoint, ALICE).fails(1).err())
        .contains("permission denied");
    assertThat(Cluster.command("feature-level", "lower").fails(2).err()).contains("'lower'");
  }

  @Test
  @Order(5)
  void nobodyIsAskedAnyMore() {
    etcdctl(3, ROOT, "auth", "disable").succeeds();
    etcdctl(1, "put", "pear", "green").succeeds();
  }
}
