// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Verdict;
import dev.balsa.raft.node.machine.Findings;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ComparisonTest {
  /** One letter per member: its hash, in upper case under another schema, or '-' if it is down. */
  private static StateCheck compare(int voters, String hashes) {
    return compare(IdSet.of(LongStream.rangeClosed(1, voters).toArray()), IdSet.EMPTY, hashes);
  }

  private static StateCheck compare(IdSet voting, IdSet outgoing, String hashes) {
    Map<Long, Answer> answers = new TreeMap<>();
    for (int i = 0; i < hashes.length(); i++) {
      char hash = hashes.charAt(i);
      if (hash != '-') {
        long format = Character.isUpperCase(hash) ? 2 : 1;
        answers.put(i + 1L, new Answer(Answer.Stage.DONE, 0, format, 0, "" + hash));
      }
    }
    List<Member> all =
        LongStream.rangeClosed(1, hashes.length()).mapToObj(id -> Member.of(id, "m" + id)).toList();
    IdSet learning =
        IdSet.of(
            LongStream.rangeClosed(1, hashes.length())
                .filter(id -> !voting.plus(outgoing).contains(id))
                .toArray());
    return Comparison.of(
        9,
        new Membership(new EntryId(1, 1), all, voting, outgoing, learning, IdSet.EMPTY, false, 3),
        answers);
  }

  @Test
  void onlyAMajorityOfAllVotersNamesAnOddMember() {
    assertThat(compare(3, "aba").oddMembers()).containsExactly(2L);
    assertThat(compare(5, "abaca").oddMembers()).containsExactly(2L, 4L);
    assertThat(compare(3, "abc").verdict()).isEqualTo(Verdict.UNDECIDED);
    assertThat(compare(2, "ab").verdict()).isEqualTo(Verdict.UNDECIDED);
    assertThat(compare(5, "aab--").verdict()).isEqualTo(Verdict.UNDECIDED);
    assertThat(compare(1, "a").verdict()).isEqualTo(Verdict.EQUAL);
  }

  @Test
  void learnersAreComparedButDoNotCountTowardAMajority() {
    assertThat(compare(3, "aabbb").oddMembers()).containsExactly(3L, 4L, 5L);
    assertThat(compare(1, "abb").verdict()).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aJointConfigurationNeedsAMajorityOfEachHalf() {
    IdSet incoming = IdSet.of(3, 4, 5);
    IdSet outgoing = IdSet.of(1, 2, 3);
    assertThat(compare(incoming, outgoing, "baaab").oddMembers()).containsExactly(1L, 5L);
    assertThat(compare(incoming, outgoing, "bbaaa").verdict()).isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void aHalfWithOneVoterCanBePartOfAMajority() {
    assertThat(compare(IdSet.of(1, 2, 3), IdSet.of(1), "aab").oddMembers()).containsExactly(3L);
    assertThat(compare(IdSet.of(1), IdSet.of(1, 2, 3), "aab").oddMembers()).containsExactly(3L);
    assertThat(compare(IdSet.of(1, 2, 3), IdSet.of(1), "baa").verdict())
        .isEqualTo(Verdict.UNDECIDED);
  }

  @Test
  void replicasAreComparedWithinTheirSchema() {
    assertThat(compare(5, "aaaBB").verdict()).isEqualTo(Verdict.INCOMPLETE);
    assertThat(compare(5, "aaaBC").verdict()).isEqualTo(Verdict.UNDECIDED);
    assertThat(compare(3, "a--").members(StateCheck.Outcome.NOT_COMPARED)).hasSize(3);
  }

  @Test
  void aFindingStaysUntilThatMemberIsEqualOrGone() {
    Findings odd = Comparison.update(Findings.NONE, compare(3, "aab"), 0);
    assertThat(Comparison.update(odd, compare(3, "aa-"), 0).odd()).containsExactly(3L);
    assertThat(Comparison.update(odd, compare(3, "-ab"), 0).odd()).containsExactly(3L);
    assertThat(Comparison.update(odd, compare(3, "-aa"), 0).hasDifference()).isFalse();
    assertThat(Comparison.update(odd, compare(2, "aa"), 0).hasDifference()).isFalse();
  }

  @Test
  void aMalformedAnswerIsDropped() {
    byte[] good = Answer.failed("x".repeat(1000)).encode();
    assertThat(Answer.decode(good)).isEqualTo(Answer.failed("x".repeat(300)));
    assertThat(Answer.decode(Arrays.copyOf(good, 24))).isNull();
    assertThat(Answer.decode(Arrays.copyOf(good, 2000))).isNull();
    good[0] = -1;
    assertThat(Answer.decode(good)).isNull();
  }

  @Test
  void periodsAreSpreadOverTheGroupsAndSurviveAWrongClock() {
    Duration hour = Duration.ofHours(1);
    Findings atStart = new Findings(1, 1, List.of(), List.of());
    long dueAfterHalf =
        LongStream.range(0, 1000)
            .filter(id -> new CheckSchedule(hour, 7, id).isDue(atStart, hour.toMillis() / 2))
            .count();
    assertThat(dueAfterHalf).isBetween(400L, 600L);
    Findings inFuture = new Findings(1, Duration.ofDays(999).toMillis(), List.of(), List.of());
    assertThat(new CheckSchedule(hour, 7, 1).isDue(inFuture, 0)).isTrue();
  }
}
