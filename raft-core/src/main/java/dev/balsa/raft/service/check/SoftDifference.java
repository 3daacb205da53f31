// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.StateCheck.Outcome;
import dev.balsa.raft.node.StateCheck.Replica;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * A difference that can be harmless. It only makes a result incomplete, and never enters the
 * group's findings.
 */
@NullMarked
enum SoftDifference {
  /** Such as the order of a list. {@code balsa-admin check --strict} looks for the first words. */
  STATE(
      "state() differs; not binding, because the state machine does not call requireEqualState()"),

  /** Such as a rejection that a deploy has reworded. */
  SESSIONS("the sessions differ; not binding in an automatic check");

  private final String detail;

  SoftDifference(String detail) {
    this.detail = detail;
  }

  /** Marks the replicas that are equal in {@code check}, but have this difference. */
  StateCheck mark(StateCheck check, Map<Long, Answer> answers) {
    List<Answer> hashed =
        check.members(Outcome.EQUAL).stream()
            .map(id -> Objects.requireNonNull(answers.get(id)))
            .filter(answer -> !hashIn(answer).isEmpty())
            .toList();
    return new StateCheck(
        check.index(),
        check.replicas().stream()
            .map(
                replica ->
                    replica.outcome() == Outcome.EQUAL
                            && differs(
                                Objects.requireNonNull(answers.get(replica.member())), hashed)
                        ? marked(replica)
                        : replica)
            .toList());
  }

  /** The members that {@link #mark} has marked. */
  List<Long> membersIn(StateCheck check) {
    return check.replicas().stream()
        .filter(replica -> replica.detail().equals(detail))
        .map(Replica::member)
        .toList();
  }

  private String hashIn(Answer answer) {
    return this == STATE ? answer.derivedHash() : answer.sessionsHash();
  }

  /** Whether at most half of the comparable replicas have this one's hash. */
  private boolean differs(Answer own, List<Answer> hashed) {
    // Code with another supported version may describe the same state with other fields.
    List<Answer> comparable = hashed.stream().filter(a -> a.format() == own.format()).toList();
    long equal = comparable.stream().filter(a -> hashIn(a).equals(hashIn(own))).count();
    return !hashIn(own).isEmpty() && 2 * equal <= comparable.size();
  }

  private Replica marked(Replica replica) {
    return new Replica(
        replica.member(),
        Outcome.NOT_COMPARED,
        replica.stateHash(),
        replica.sessionsHash(),
        replica.bytes(),
        detail);
  }
}
