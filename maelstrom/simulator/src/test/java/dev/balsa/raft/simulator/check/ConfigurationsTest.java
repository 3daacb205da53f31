// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConfigurationsTest {
  private static final Membership FIRST = voters(1, 2, 3);

  private final Checkers checkers = new Checkers(NodeOptions.DEFAULTS, new Verdict(), true);
  private final Observed[] members = {started(1), started(2), started(3)};

  ConfigurationsTest() {
    checkers.configurations().begin(FIRST);
    for (Observed member : members) {
      checkers.onRecovered(member, member.acknowledged());
    }
  }

  private static Membership voters(long... ids) {
    return Membership.bootstrap(
        Arrays.stream(ids).mapToObj(id -> Member.of(id, "m" + id)).toList());
  }

  private static Membership joint(Membership from, Membership to) {
    Membership all = voters(from.voters().plus(to.voters()).toArray());
    IdSet none = IdSet.EMPTY;
    return new Membership(
        EntryId.ZERO, all.members(), to.voters(), from.voters(), none, none, true, 0);
  }

  private static Observed started(long id) {
    Observed member = new Observed(id);
    member.onStarted(new MemberLog(SnapshotMetadata.bootstrap(FIRST)));
    return member;
  }

  private static Entry configuration(EntryId id, Membership membership) {
    return Entry.of(id, EntryType.CONFIGURATION, MembershipCodec.encode(membership));
  }

  private static void write(Observed member, Entry... entries) {
    member.onWriting(new Persist(null, List.of(entries), new HardState(1, 1, 0), null, true));
    member.onWritten();
  }

  private static NodeView leader(Observed member, long commit, Membership membership) {
    NodeView view = new NodeView();
    MemberLog log = member.acknowledged();
    view.on(
        new TraceEvent.Started(
            new MemberId(member.id(), 0),
            new HardState(1, 1, commit),
            0,
            log.snapshot(),
            log.firstIndex(),
            log.lastIndex(),
            List.of(),
            membership));
    view.on(new TraceEvent.RoleChanged(1, 1, RoleType.LEADER, 1));
    if (commit > 0) {
      view.on(new TraceEvent.Committed(commit));
    }
    return view;
  }

  private void expect(Property property) {
    assertThat(checkers.verdict().violation()).isNotNull();
    assertThat(checkers.verdict().violation().property()).isEqualTo(property);
  }

  private void expectNothing() {
    assertThat(checkers.verdict().violation()).isNull();
  }

  @Test
  void quorumsOverlapOrNot() {
    assertThat(Quorums.overlap(FIRST, voters(1, 2, 3, 4))).isTrue();
    assertThat(Quorums.overlap(FIRST, voters(1, 2))).isTrue();
    assertThat(Quorums.overlap(FIRST, voters(1, 2, 3, 4, 5))).isFalse();
    assertThat(Quorums.overlap(FIRST, voters(3, 4, 5))).isFalse();
    assertThat(Quorums.overlap(FIRST, joint(FIRST, voters(4, 5, 6)))).isTrue();
    assertThat(Quorums.overlap(joint(FIRST, voters(4, 5, 6)), voters(4, 5, 6))).isTrue();
    assertThat(Quorums.overlap(joint(FIRST, voters(4, 5, 6)), voters(6, 7, 8))).isFalse();
  }

  @Test
  void whoDecidesNextSharesAMemberWithWhoDecidedBefore() {
    write(members[0], configuration(new EntryId(1, 1), voters(1, 2, 3, 4)));
    checkers.onTurn(members[0], leader(members[0], 1, voters(1, 2, 3, 4).at(new EntryId(1, 1))));
    expectNothing();
    assertThat(checkers.configurations().committed().voters()).isEqualTo(IdSet.of(1, 2, 3, 4));
    write(members[0], configuration(new EntryId(1, 2), voters(3, 4, 5)));
    checkers.onTurn(members[0], leader(members[0], 2, voters(3, 4, 5).at(new EntryId(1, 2))));
    expect(Property.CONFIGURATIONS);
  }

  @Test
  void aMemberGoesByTheConfigurationOfItsLog() {
    write(members[0], configuration(new EntryId(1, 1), joint(FIRST, voters(4, 5, 6))));
    checkers.onTurn(members[0], leader(members[0], 1, voters(4, 5, 6).at(new EntryId(1, 1))));
    expect(Property.CONFIGURATIONS);
  }

  @Test
  void aLeaderChangesOneConfigurationAtATime() {
    Membership second = voters(1, 2, 3, 4).at(new EntryId(1, 5));
    checkers.configurations().onConfigured(members[0], leader(members[0], 4, FIRST), second);
    Membership third = voters(1, 2, 3, 4, 5).at(new EntryId(1, 6));
    checkers.configurations().onConfigured(members[0], leader(members[0], 5, second), third);
    expectNothing();
    assertThat(checkers.configurations().uncommitted()).containsExactly(second, third);
    checkers.configurations().onConfigured(members[0], leader(members[0], 4, second), third);
    expect(Property.CONFIGURATIONS);
  }

  @Test
  void aFirstLeaderMayAddTheFoundingIdAndNothingElse() {
    NodeView elected = new NodeView();
    elected.on(new TraceEvent.Configured(FIRST));
    elected.on(new TraceEvent.RoleChanged(1, 1, RoleType.LEADER, 1));
    Founding founding = new Founding(7, 1);
    EntryId first = new EntryId(1, 1);
    checkers
        .configurations()
        .onConfigured(members[0], elected, FIRST.withFounding(founding).at(first));
    expectNothing();
    checkers
        .configurations()
        .onConfigured(members[0], elected, voters(1, 2).withFounding(founding).at(first));
    expect(Property.CONFIGURATIONS);
  }

  @Test
  void aLeaderChangesNothingBeforeItHasCommittedInItsTerm() {
    Membership second = voters(1, 2, 3, 4).at(new EntryId(1, 5));
    checkers.configurations().onConfigured(members[0], leader(members[0], 0, FIRST), second);
    expect(Property.CONFIGURATIONS);
  }

  @Test
  void whatALeaderCommitsIsStoredByAQuorumInItsTerm() {
    Entry entry = Entry.of(new EntryId(1, 1), EntryType.NORMAL, new byte[0]);
    write(members[0], entry);
    write(members[2], entry);
    checkers.onCommitted(members[0], leader(members[0], 0, FIRST), 1);
    expectNothing();
    checkers.onCommitted(members[0], leader(members[0], 0, voters(1, 2, 3, 4)), 1);
    expect(Property.COMMITMENT);
  }

  /** Figure 8: an entry of an earlier term is not committed by counting. */
  @Test
  void anEarlierTermsEntryIsNotCommittedByCounting() {
    for (Observed member : members) {
      write(member, Entry.of(new EntryId(0, 1), EntryType.NORMAL, new byte[0]));
    }
    checkers.onCommitted(members[0], leader(members[0], 0, FIRST), 1);
    expect(Property.COMMITMENT);
  }

  @Test
  void anAcknowledgedCommandIsWhereNoQuorumCanDoWithoutIt() {
    checkers.configurations().onAcknowledged(new EntryId(1, 1), IdSet.of(1, 3));
    expectNothing();
    checkers.configurations().onAcknowledged(new EntryId(1, 1), IdSet.of(1, 4));
    expect(Property.DURABILITY);
  }
}
