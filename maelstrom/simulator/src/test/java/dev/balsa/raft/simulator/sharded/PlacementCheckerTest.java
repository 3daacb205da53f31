// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.shard.UnexpectedReplica;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Marks;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlacementCheckerTest {
  private final Verdict verdict = new Verdict();
  private final Marks marks = new Marks();
  private final PlacementChecker checker = new PlacementChecker(verdict, marks);

  /** Shard 7 is in founding 2. Host 1 votes, learner 2 is bound, and learner 3 is not. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "an unbound learner of another founding, 3, 1, true, false",
    "an unbound learner of this founding, 3, 2, false, true",
    "a bound learner, 2, 1, false, true",
    "a voter, 1, 1, false, true",
    "no member, 4, 1, false, false"
  })
  void aDrillMayDiscardOnlyWhatTheShardHasNeverReliedOn(
      String name, long host, long founding, boolean isExcused, boolean isViolation) {
    EntryId id = new EntryId(1, 9);
    Member bound = new Member(new MemberId(2, 200), false, 0, true, "");
    List<Member> members = List.of(Member.of(1, ""), bound, Member.of(3, ""));
    Membership shard =
        new Membership(
            id, members, IdSet.of(1), IdSet.EMPTY, IdSet.of(2, 3), IdSet.EMPTY, false, 0);
    checker.allow(7, 1);
    checker.onCommitted(7, shard.withFounding(new Founding(2, 2)));
    Founding own = new Founding(founding, founding);

    checker.onDiscard(7, host, List.of(new UnexpectedReplica(7, host, own, id, List.of(), id, "")));
    checker.onReplicaDeleted(7, host);

    assertThat(verdict.violation() != null).as(name).isEqualTo(isViolation);
    assertThat(marks.reached()).as(name).hasSize(isExcused ? 1 : 0);
  }
}
