// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.spi.InvalidOptionException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts publish their zones and priorities. Hosts 1, 2 and 3 are in the zones a, b and c. */
class ZonePublisherTest {
  private TestCluster cluster;
  private int groups;

  private void start(int count, String... leaderZones) {
    groups = count;
    cluster = new TestCluster(3, count, options -> {});
    cluster.tick(30);
    rollOut(leaderZones);
  }

  private void restart(long id, String zone, String... leaderZones) {
    cluster.crash(id);
    cluster.start(id, options -> options.zone(zone).leaderZones(List.of(leaderZones)));
  }

  private void rollOut(String... leaderZones) {
    for (int id = 1; id <= 3; id++) {
      restart(id, "abc".substring(id - 1, id), leaderZones);
      cluster.tick(60);
    }
    cluster.tick(100);
  }

  private Membership members(long group) {
    return SleepingCluster.leaderOf(cluster, group).nodes.get(group).status().membership();
  }

  private List<Integer> priorities(long group) {
    return members(group).members().stream().map(Member::priority).toList();
  }

  private List<String> zones() {
    return members(1).members().stream().map(each -> each.zone().orElse("")).toList();
  }

  private List<Long> leaders() {
    return LongStream.rangeClosed(1, groups)
        .mapToObj(group -> SleepingCluster.leaderOf(cluster, group).id)
        .toList();
  }

  private void change(MembershipChange change) {
    CompletableFuture<Membership> done = cluster.leader().node().changeMembership(change);
    cluster.tickUntilDone(done);
    assertThat(done).isCompleted();
    cluster.tick(30);
  }

  @Test
  void leadersFollowTheListAndThenTheGroupsSleep() {
    start(10, "c", "b");
    assertThat(zones()).containsExactly("a", "b", "c");
    assertThat(priorities(10)).containsExactly(0, 1, 2);
    assertThat(leaders()).containsOnly(3L);
    assertThat(SleepingCluster.isAllAsleep(cluster)).isTrue();
    cluster.crash(3);
    cluster.tick(200);
    assertThat(leaders()).containsOnly(2L);
  }

  @Test
  void eachHostWarnsOnceIfNoHostIsInALeaderZone() {
    try (CapturedLog log = new CapturedLog()) {
      start(3, "x", "y");
      change(MembershipChange.none().setPriority(2, 7));
      assertThat(log.lines("leader-zone"))
          .hasSize(3)
          .allMatch(line -> line.contains("[x, y], but the hosts are in the zones [a, b, c]"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "x,c"})
  void noHostWarnsOfNoneOrOfAListWithOneRealZone(String list) {
    try (CapturedLog log = new CapturedLog()) {
      start(1, list.split(",", -1));
      assertThat(log.text()).doesNotContain("leader-zone");
    }
  }

  @Test
  void hostsWithDifferentListsWriteOnlyTheirOwnPriority() {
    start(1, "a");
    restart(2, "b", "b", "c");
    cluster.tick(100);
    Membership settled = members(1);
    assertThat(priorities(1)).containsExactly(1, 2, 0);
    cluster.tick(300);
    assertThat(members(1)).isEqualTo(settled);
  }

  @Test
  void prioritiesStayWithoutTheSettingAndNoneResetsThem() {
    start(1);
    change(MembershipChange.none().setPriority(2, 7));
    rollOut();
    assertThat(priorities(1)).containsExactly(0, 7, 0);
    rollOut("none");
    assertThat(priorities(1)).containsExactly(0, 0, 0);
  }

  @Test
  void aLearnerPublishesItsZoneAndGetsItsPriorityAsAVoter() {
    start(1, "d");
    cluster.join(4);
    restart(4, "D", "d");
    change(MembershipChange.none().addLearner(Member.of(4, "m4")));
    assertThat(zones()).containsExactly("a", "b", "c", "d");
    assertThat(priorities(1)).containsOnly(0);
    change(MembershipChange.none().promote(4));
    assertThat(priorities(1)).containsExactly(0, 0, 0, 1);
  }

  @Test
  void theZoneSurvivesANewContextAndGoesWithItsSetting() {
    start(1);
    String context = Member.of(2, "m2\nrack 7").withClientAddress("client:1").context();
    change(MembershipChange.none().updateContext(2, context));
    Member second = members(1).member(2);
    assertThat(second.zone()).hasValue("b");
    assertThat(second.clientAddress()).hasValue("client:1");
    assertThat(Members.noteOf(second)).isEqualTo("rack 7");
    restart(2, "");
    cluster.tick(100);
    assertThat(members(1).member(2).context()).isEqualTo(context);
  }

  @Test
  void aHostChangesFourGroupsAtATime() {
    start(12, "a");
    restart(2, "b", "a", "b");
    List<Runnable> held = SleepingCluster.hold(cluster, ChangeMembership.class::isInstance);
    cluster.tickUntil(() -> !held.isEmpty());
    cluster.tick(3);
    assertThat(held).hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "a b", "a,b", "$(ZONE)", "a\nb", "-a"})
  void aBadZoneIsRefused(String zone) {
    assertThatThrownBy(() -> NodeOptions.builder().zone(zone).build())
        .isInstanceOf(InvalidOptionException.class)
        .hasMessageContaining("is not the name of a zone")
        .hasMessageNotContaining("\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,A", "a,none", ",a"})
  void anAmbiguousListIsRefused(String list) {
    assertThatThrownBy(() -> NodeOptions.builder().leaderZones(List.of(list.split(","))).build())
        .hasMessageContaining("name each zone once");
  }
}
