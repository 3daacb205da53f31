// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.disk.Groups;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.host.LeaderCallbacks;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class GroupsTest {
  private static final Membership VOTERS =
      Members.of(Map.of(1L, "a:1", 2L, "b:1", 3L, "c:1")).membership();

  private final List<String> violations = new ArrayList<>();
  private final Groups groups =
      new Groups(
          NodeOptions.DEFAULTS,
          (group, foundings, property, detail) -> violations.add(group + " " + property));

  private record Disk(long member, Map<Long, Observed> logs) implements Watch.Storage {
    @Override
    public boolean mayHaveLostCompaction() {
      return false;
    }

    @Override
    public Entry read(long group, long index) {
      throw new AssertionError("the log is empty");
    }
  }

  private static Membership founding(long id, long term) {
    return VOTERS.withFounding(new Founding(id, 1)).at(new EntryId(term, 1));
  }

  private Watch lead(long group, long member, long founding) {
    return lead(group, member, founding, 1);
  }

  /** A replica that leads this term of this founding, from a snapshot. */
  private Watch lead(long group, long member, long founding, long term) {
    Membership membership = founding(founding, term);
    Watch watch = new Watch(group, groups, new Disk(member, new TreeMap<>()));
    watch.onTrace(
        new TraceEvent.Started(
            new MemberId(member, member),
            new HardState(term, member, 1),
            1,
            new SnapshotMetadata(membership.id(), membership),
            2,
            1,
            List.of(),
            membership));
    watch.onTrace(new TraceEvent.RoleChanged(term, member, RoleType.LEADER, member));
    watch.onTurn();
    return watch;
  }

  @Test
  void twoLeadersOfTheCatalogInOneTermAreAViolation() {
    lead(Shards.CATALOG_GROUP, 1, 7);
    lead(Shards.CATALOG_GROUP, 2, 7);
    assertThat(violations).containsExactly(Shards.CATALOG_GROUP + " Election Safety");
  }

  @Test
  void leaderCallbacksMustAlternateInEveryGroup() {
    LeaderCallbacks catalog = new LeaderCallbacks(lead(Shards.CATALOG_GROUP, 1, 7));
    catalog.onReady(1, 1);
    catalog.onLost(1);
    LeaderCallbacks shard = new LeaderCallbacks(lead(5, 1, 7));
    shard.onReady(1, 1);
    assertThat(violations).isEmpty();

    catalog.onLost(1);
    shard.onTerminated();
    assertThat(violations).containsExactly(Shards.CATALOG_GROUP + " Leadership", "5 Leadership");
  }

  @Test
  void eachGroupAndEachFoundingHasItsOwnTerms() {
    groups.allowSecondFoundings();
    lead(5, 1, 7);
    lead(6, 2, 7);
    lead(5, 3, 8);
    assertThat(violations).isEmpty();
    assertThat(groups.leaders()).isEqualTo(3);
  }

  @Test
  void aSecondFoundingIsAViolationIfNoLogWasLost() {
    lead(5, 1, 7);
    lead(5, 2, 8);
    assertThat(violations).containsExactly("5 Founding");
  }

  @Test
  void onlyALeaderOfATermBeforeTheFirstCommitMayDrawAnotherFoundingId() {
    lead(5, 1, 7, 2);
    Groups.Life life = groups.founded(5, founding(7, 2), null, VOTERS);

    assertThat(groups.founded(5, founding(8, 1), life, VOTERS)).isSameAs(life);
    assertThat(violations).isEmpty();

    groups.founded(5, founding(9, 2), life, VOTERS);
    assertThat(violations).containsExactly("5 Founding");
  }

  @Test
  void afterALostLogALeaderOfAnOlderTermBeginsAnotherLife() {
    lead(5, 1, 7, 2);
    Groups.Life life = groups.founded(5, founding(7, 2), null, VOTERS);
    groups.newLog(5, 1);

    assertThat(groups.founded(5, founding(8, 1), life, VOTERS)).isNotSameAs(life);
    assertThat(violations).isEmpty();
  }
}
